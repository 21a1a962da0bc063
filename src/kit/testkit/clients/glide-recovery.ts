/**
 * valkey-glide reconnects on a thread of its own, and rejects every command until it is back. On real servers it does that in the
 * seconds that a restarted master takes to serve again. A fast-forward skips those, so it has to wait for the client instead.
 */

import { unlessCancelled } from '../../../api/calls/cancellation.js';
import { holdProcessFor, realNowMs, startRealTimer } from '../../../runtime/natives.js';
import type { Session } from '../../../server/commands/session.js';
import type { TestNode } from '../nodes/test-node.js';

/** The client gives this name to the second of its two connections to each node of a cluster. */
const NAME = 'glide_management_connection';
/** The least time that a restarted master of a real cluster waits before it serves. */
const LIMIT_MS = 2000;
const POLL_MS = 10;
/** The cluster client sleeps for 1,280 ms before it sends a failed command again, even if it reconnects meanwhile. */
const CLUSTER_RESEND_MS = 1400;
/** The standalone client sends it after its handshake, but on a busy machine its thread can lag behind ours. */
const STANDALONE_RESEND_MS = 150;

/** How long after its reconnect the client of this connection may send a failed command again. 0 for other libraries. */
export function glideResendMs({ name, libName }: Session): number {
  if (name === NAME) return CLUSTER_RESEND_MS;
  return libName.startsWith('Glide') ? STANDALONE_RESEND_MS : 0;
}

export class GlideRecovery {
  /** The nodes that stopped while the client was connected. */
  readonly #lost = new Set<TestNode>();

  onClosed(node: TestNode, { name }: Session): void {
    if (name === NAME && node.instance.builtIn !== null && !node.isRunning) this.#lost.add(node);
  }

  clear(): void {
    this.#lost.clear();
  }

  /** Waits in real time, and no longer than the fast-forward has skipped. */
  async afterFastForward(skippedMs: number): Promise<void> {
    const restarted = [...this.#lost].filter(({ state }) => state === 'running');
    for (const node of restarted) this.#lost.delete(node);
    if (!restarted.some(({ role }) => role === 'master')) return;
    const endMs = realNowMs() + Math.min(skippedMs, LIMIT_MS);
    // The client needs one more pause to read the replies to its handshake.
    for (let isBack = false; !isBack && realNowMs() < endMs; ) {
      isBack = restarted.every((node) => !node.isRunning || isConnected(node));
      await holdProcessFor(unlessCancelled(new Promise<void>((resolve) => startRealTimer(POLL_MS, resolve))));
    }
  }
}

function isConnected({ instance }: TestNode): boolean {
  return [...instance.node.sessions.values()].some(({ name }) => name === NAME);
}
