/**
 * Decides which commands complete at the end of a test's wait, without moving the clock. Tests advance by a
 * timer's delay, or by 0, and then assert both the time and the result. So each of those two events gets its
 * own count of rounds. Without `strict: 'latest'`, any other wait gets the rounds that the application has
 * not used since it was last quiet.
 */
import type { CommandCompletion } from '../testkit/time/time-control.js';
import type { Connections } from './connections.js';
import type { DriverState } from './driver-state.js';
import type { NodeClocks } from './node-clocks.js';

/**
 * How many rounds of the driver commands get to complete at the end of a wait. Two rounds make a round trip.
 * The manual promises this number, and seeded runs depend on it.
 */
const COMPLETING_ROUNDS = 200;

export class Completion implements CommandCompletion {
  readonly #nodes: NodeClocks;
  readonly #connections: Connections;
  readonly #driver: DriverState;
  /** The total number of busy rounds. Unlike the driver's count, it never restarts. */
  #round = 0;
  /**
   * The latest fired timer or advance(0): its time on the steady clock, and the last round for its commands.
   */
  #event: { readonly atMs: number; readonly lastRound: number } | null = null;
  /** The round at which the completion for a timer or advance(0) ends; null if none is running. */
  #lastRound: number | null = null;
  /** The number of waits that are completing commands without a preceding timer or advance(0). */
  #otherWaits = 0;

  constructor(nodes: NodeClocks, connections: Connections, driver: DriverState) {
    this.#nodes = nodes;
    this.#connections = connections;
    this.#driver = driver;
  }

  get isExact(): boolean {
    return this.#driver.options.isLatest;
  }

  get hasCommandsUnderWay(): boolean {
    return this.#connections.hasBytesInTransit;
  }

  /** Whether bytes take no time in this round. */
  get isActive(): boolean {
    return this.#lastRound !== null || (this.#otherWaits > 0 && this.#driver.rounds < COMPLETING_ROUNDS);
  }

  onEvent(): void {
    // Stored replay strings depend on the round in which each wait ends.
    if (this.#driver.options.isExploration) return;
    this.#event = { atMs: this.#driver.steadyMs, lastRound: this.#round + COMPLETING_ROUNDS };
  }

  /** Counts a round, and returns the state of the completion for a timer or advance(0). */
  onBusyRound(): 'none' | 'running' | 'used-up' {
    this.#round++;
    if (this.#lastRound === null) return 'none';
    return this.#round < this.#lastRound ? 'running' : 'used-up';
  }

  flush(): Promise<void> | null {
    this.onEvent();
    if (this.#driver.options.roundTripMs === 0 && !this.isExact) return null;
    return this.#completeEvent() ?? this.#completeOther();
  }

  afterAdvance(): Promise<void> | null {
    const isBusy = this.#driver.rounds > 0;
    return (isBusy ? this.#completeEvent() : null) ?? this.afterWait();
  }

  afterWait(): Promise<void> | null {
    const isInTransit = this.#driver.options.roundTripMs > 0 && this.#connections.hasPending;
    return isInTransit && !this.isExact ? this.#completeOther() : null;
  }

  #completeEvent(): Promise<void> | null {
    const event = this.#event;
    if (event?.atMs !== this.#driver.steadyMs || this.#round >= event.lastRound) return null;
    this.#lastRound ??= event.lastRound;
    return this.#nodes.endOfInstant().then(() => {
      this.#lastRound = null;
    });
  }

  async #completeOther(): Promise<void> {
    this.#otherWaits++;
    await this.#nodes.endOfInstant();
    this.#otherWaits--;
  }
}
