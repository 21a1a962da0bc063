/**
 * Tracks the client connections that nodes have closed, until new connections replace them. For a native
 * client or one in another process, this is the only way to tell whether it has reconnected. A connection
 * does not identify its client, so each new one is taken to replace the oldest lost one.
 */
import type { Session } from '../../../server/commands/session.js';

/**
 * The most lost connections that are tracked. A test that closes more does not have that many clients to wait
 * for.
 */
const MAX_KEPT = 10_000;

export interface LostConnection {
  /** When the connection was lost, on the clients' clock. */
  readonly atMs: number;
  readonly subscriptions: readonly string[];
  /** Whether the client reconnects only when it has a command for the node, as an ioredis Cluster does. */
  readonly isOnDemand: boolean;
  /** Whether RetryTimers can see the client's retry timers, which show whether it is going to reconnect. */
  readonly isWatched: boolean;
  /** How long after its reconnect the client may still send a failed command again. */
  readonly resendMs: number;
}

export class LostConnections {
  #missing: LostConnection[] = [];
  /**
   * The lost connections that a new one has replaced after the test. Their clients may have yet to subscribe.
   */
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
    // It is unknown which client has reconnected, so prefer one whose retry timers we can see. Otherwise its
    // reconnect could end the wait for a client that we cannot observe.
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
