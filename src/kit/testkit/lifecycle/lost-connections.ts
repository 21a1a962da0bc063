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
  /** For this long after it has reconnected, its client may still send a failed command again. */
  readonly resendMs: number;
}

export class LostConnections {
  #missing: LostConnection[] = [];
  /** Those that a handshake has replaced after the test. Their clients may have yet to subscribe. */
  #replaced: LostConnection[] = [];

  get missing(): readonly LostConnection[] {
    return this.#missing;
  }

  get all(): readonly LostConnection[] {
    return [...this.#replaced, ...this.#missing];
  }

  add(connection: LostConnection): void {
    if (this.#missing.length < MAX_KEPT) this.#missing.push(connection);
  }

  onHandshake(isAfterTest: boolean): void {
    const missing = this.#missing;
    // The handshake of a watched client must not pass for that of another one.
    const watched = missing.findIndex(({ isWatched, isOnDemand }) => isWatched && !isOnDemand);
    const index = watched >= 0 ? watched : missing.findIndex(({ isOnDemand }) => !isOnDemand);
    const replaced = missing.splice(Math.max(0, index), 1);
    if (isAfterTest) this.#replaced.push(...replaced);
  }

  clear(): void {
    this.#missing = [];
    this.#replaced = [];
  }
}

export function subscriptionsOf({ subscriptions }: Session): string[] {
  if (!subscriptions) return [];
  return [...subscriptions.channels, ...subscriptions.patterns, ...subscriptions.shardChannels];
}
