/**
 * Lets commands in flight get their replies before advance() or another wait returns, without moving the
 * clock. Tests advance by a timer's delay, or by 0, and then assert both the time and the result. So after a
 * timer and after advance(0), commands get COMPLETING_ROUNDS iterations of the clock driver's loop.
 */
import type { CommandCompletion } from '../../../kit/components/time/time-control.js';
import type { InMemoryConnections } from '../sockets/connections.js';
import type { DriverState } from './driver-state.js';
import type { NodeClocks } from './node-clocks.js';

/**
 * How many rounds of the clock driver's loop the commands in flight get at the end of a wait. One Redis round
 * trip takes two. The manual promises this number.
 */
const COMPLETING_ROUNDS = 200;

export class InFlightCommands implements CommandCompletion {
  readonly #nodes: NodeClocks;
  readonly #connections: InMemoryConnections;
  readonly #driver: DriverState;
  /**
   * The total number of rounds of the clock driver's loop in which the application was busy. It is never
   * reset.
   */
  #round = 0;
  /**
   * The latest timer or advance(0) call. `atMs` is its time. The commands that it has caused take no virtual
   * time until #round reaches `lastRound`.
   */
  #event: { readonly atMs: number; readonly lastRound: number } | null = null;
  /**
   * The loop iteration (#round) at which a returning advance() stops waiting for commands in flight; null
   * while it is not waiting for any.
   */
  #lastRound: number | null = null;

  constructor(nodes: NodeClocks, connections: InMemoryConnections, driver: DriverState) {
    this.#nodes = nodes;
    this.#connections = connections;
    this.#driver = driver;
  }

  get hasCommandsUnderWay(): boolean {
    return this.#connections.hasBytesInTransit;
  }

  /** Whether commands in flight are being completed, so that their round trips take no virtual time. */
  get isActive(): boolean {
    return this.#lastRound !== null;
  }

  onEvent(): void {
    this.#event = { atMs: this.#driver.steadyMs, lastRound: this.#round + COMPLETING_ROUNDS };
  }

  /**
   * Counts a busy iteration of the clock driver's loop.
   * @returns 'running' while an advance() waits for commands in flight, and 'used-up' once it has reached its
   * limit of iterations.
   */
  onBusyRound(): 'none' | 'running' | 'used-up' {
    this.#round++;
    if (this.#lastRound === null) return 'none';
    return this.#round < this.#lastRound ? 'running' : 'used-up';
  }

  flush(): Promise<void> {
    this.onEvent();
    return this.#complete(this.#round + COMPLETING_ROUNDS);
  }

  afterAdvance(): Promise<void> | null {
    const event = this.#event;
    const isBusy = this.#driver.rounds > 0;
    if (!isBusy || event?.atMs !== this.#driver.steadyMs || this.#round >= event.lastRound) return null;
    return this.#complete(event.lastRound);
  }

  async #complete(lastRound: number): Promise<void> {
    this.#lastRound ??= lastRound;
    await this.#nodes.endOfInstant();
    this.#lastRound = null;
  }
}
