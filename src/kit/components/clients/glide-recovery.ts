/**
 * valkey-glide reconnects on a thread of its own, and rejects every command until it is back. On real servers it does that in the
 * seconds that a restarted master takes to serve again. A fast-forward skips those, so it has to wait for the client instead.
 */

import { unlessCancelled } from '../../../api/calls/cancellation.js';
import { keepProcessAliveUntil, realNowMs, startRealTimer } from '../../../runtime/natives.js';
import type { Session } from '../../../server/commands/session.js';
import type { TestNode } from '../nodes/test-node.js';

/** valkey-glide gives this name to the second of its two connections to each node of a cluster. */
const NAME = 'glide_management_connection';
/**
 * The limit of the wait for valkey-glide: the least time that a real restarted master waits before it serves.
 */
const LIMIT_MS = 2000;
const POLL_MS = 10;
/**
 * valkey-glide's cluster client sleeps for 1,280 ms before it sends a failed command again, even if it
 * reconnects meanwhile.
 */
const CLUSTER_RESEND_MS = 1400;
/**
 * valkey-glide's standalone client resends a failed command after its handshake, but on a busy machine its
 * thread can lag behind ours.
 */
const STANDALONE_RESEND_MS = 150;

/**
 * How long after its reconnect a valkey-glide client may send a failed command again. 0 for other libraries.
 */
export function glideResendMs({ name, libName }: Session): number {
  if (name === NAME) return CLUSTER_RESEND_MS;
  return libName.startsWith('Glide') ? STANDALONE_RESEND_MS : 0;
}

export class GlideRecovery {
  /** The nodes that stopped while a valkey-glide client was connected. */
  readonly #lost = new Set<TestNode>();

  onClosed(node: TestNode, { name }: Session): void {
    if (name === NAME && node.backendNode.builtIn !== null && !node.isRunning) this.#lost.add(node);
  }

  clear(): void {
    this.#lost.clear();
  }

  /**
   * Waits in real time for valkey-glide to reconnect to restarted nodes, at most as long as the skipped time.
   */
  async afterFastForward(skippedMs: number): Promise<void> {
    const restarted = [...this.#lost].filter(({ state }) => state === 'running');
    for (const node of restarted) this.#lost.delete(node);
    if (!restarted.some(({ role }) => role === 'master')) return;
    const endMs = realNowMs() + Math.min(skippedMs, LIMIT_MS);
    // The loop sleeps once more after valkey-glide has reconnected, so that the client can read the replies
    // to its handshake.
    for (let isBack = false; !isBack && realNowMs() < endMs; ) {
      isBack = restarted.every((node) => !node.isRunning || isConnected(node));
      await keepProcessAliveUntil(
        unlessCancelled(new Promise<void>((resolve) => startRealTimer(POLL_MS, resolve))),
      );
    }
  }
}

function isConnected({ backendNode }: TestNode): boolean {
  return [...backendNode.node.sessions.values()].some(({ name }) => name === NAME);
}
