/**
 * The connections that nodes have closed, and that no new one has replaced. This is all that is known about a native client or one
 * in another process. A connection does not identify its client, so each handshake stands for the oldest loss.
 */
import type { Session } from '../../../server/commands/session.js';

/** A test that closes more connections than this has no more clients to wait for. */
const MAX_KEPT = 10_000;

export interface LostConnection {
  /** On the clients' clock. */
  readonly atMs: number;
  readonly subscriptions: readonly string[];
  /** An ioredis Cluster connects to a node only when it has a command for it. */
  readonly isOnDemand: boolean;
  /** Its client's retry timers show whether it is coming back. */
  readonly isWatched: boolean;
}

export class LostConnections {
  #lost: LostConnection[] = [];

  get all(): readonly LostConnection[] {
    return this.#lost;
  }

  add(connection: LostConnection): void {
    if (this.#lost.length < MAX_KEPT) this.#lost.push(connection);
  }

  onHandshake(): void {
    // The handshake of a watched client must not pass for that of another one.
    const watched = this.#lost.findIndex(({ isWatched, isOnDemand }) => isWatched && !isOnDemand);
    const index = watched >= 0 ? watched : this.#lost.findIndex(({ isOnDemand }) => !isOnDemand);
    this.#lost.splice(Math.max(0, index), 1);
  }

  clear(): void {
    this.#lost = [];
  }
}

export function subscriptionsOf({ subscriptions }: Session): string[] {
  if (!subscriptions) return [];
  return [...subscriptions.channels, ...subscriptions.patterns, ...subscriptions.shardChannels];
}
