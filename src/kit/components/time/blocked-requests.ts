/**
 * Finds the requests, such as `BLPOP jobs 0`, that were blocked without a timeout on a node when it stopped. A client
 * that retries them does so in real time. Commands with a timeout are left out, because every idle BullMQ worker
 * has one, and survives the outage.
 */

import { inspect } from 'node:util';
import { promiseHooks } from 'node:v8';
import { LIBRARIES } from '../../../runtime/libraries.js';
import type { Session } from '../../../server/commands/session.js';
import type { TestNode } from '../nodes/test-node.js';

type Stop = () => void;

export class BlockedRequests {
  /** The number of such requests that each stopped node had. */
  readonly #counts = new Map<TestNode, number>();
  /** The promises that were created before the first such request lost its node, and have settled since. */
  #settled: object[] = [];
  #stopFollowing: Stop | null = null;

  onStopping(node: TestNode, sessions: readonly Session[]): void {
    // If the node's packets are dropped, its clients stay blocked, as they would in production.
    const count = node.isDark ? 0 : sessions.filter(isBlockedForEver).filter(mayResend).length;
    if (count === 0) return;
    this.#counts.set(node, count);
    this.#followPromises();
  }

  /** Forgets the requests of a node that runs again. The promise hook slows every await, so it ends with the last of them. */
  onStarted(name: string): void {
    for (const node of this.#counts.keys()) if (node.name === name) this.#counts.delete(node);
    if (this.#counts.size === 0) this.clear();
  }

  /** The number of requests that were blocked on those of these nodes that are still stopped. */
  countOn(nodes: readonly TestNode[]): number {
    const stopped = nodes.filter(({ state }) => state === 'stopped');
    return stopped.reduce((sum, node) => sum + (this.#counts.get(node) ?? 0), 0);
  }

  /**
   * The most requests that their clients can have given up since. The promise of a blocked
   * request is unknown, so every rejected promise from before the stop counts.
   */
  get mostFailed(): number {
    return this.#settled.filter(isRejected).length;
  }

  clear(): void {
    this.#stopFollowing?.();
    this.#stopFollowing = null;
    this.#settled = [];
    this.#counts.clear();
  }

  #followPromises(): void {
    const newer = new WeakSet<object>();
    try {
      this.#stopFollowing ??= promiseHooks.createHook({
        init: (promise) => void newer.add(promise),
        settled: (promise) => void (newer.has(promise) || this.#settled.push(promise)),
      }) as Stop;
    } catch {
      // Only Node.js has promise hooks.
    }
  }
}

function isBlockedForEver({ blocked }: Session): boolean {
  return (blocked?.kind === 'keys' || blocked?.kind === 'wait') && blocked.timeoutAtMs === 0;
}

/** ioredis sends the command again, while node-redis rejects it at once. Older clients and nodes have no library name. */
function mayResend({ libName }: Session): boolean {
  return libName === '' || LIBRARIES.ioredis.libName.test(libName);
}

/** Reads the state without adding a handler, which would hide an unhandled rejection. */
function isRejected(promise: object): boolean {
  return inspect(promise, { depth: 0, maxStringLength: 0, customInspect: false }).includes('<rejected>');
}
