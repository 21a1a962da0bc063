/** Virtual time passes only while no command can run. A client that polls without sleeping would stop it, so it is made to rest. */
import type { Exchange } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { RunClock } from './run-clock.js';

/** Round trips of one command in one instant, with no write between them. A loop that ends by itself seldom has as many. */
const FREE_POLLS = 5000;
const REST_MS = 100;

export class BusyPolls {
  /** Their next command waits. */
  readonly resting = new Set<InterceptedConnection>();
  readonly #clock: RunClock;
  readonly #wake: () => void;
  /** By fingerprint. */
  readonly #counts = new Map<string, number>();
  readonly #polls = new Set<string>();
  #atMs = 0;

  constructor(clock: RunClock, wake: () => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  afterCommand(connection: InterceptedConnection, { fingerprint, wrote }: Exchange): void {
    if (this.#clock.settle === null) return;
    const nowMs = this.#clock.nowMs();
    if (wrote || nowMs !== this.#atMs) this.#counts.clear();
    this.#atMs = nowMs;
    if (wrote || connection.head !== undefined) return;
    const count = (this.#counts.get(fingerprint) ?? 0) + 1;
    this.#counts.set(fingerprint, count);
    if (count > FREE_POLLS) this.#polls.add(fingerprint);
    if (!this.#polls.has(fingerprint)) return;
    this.resting.add(connection);
    this.#clock.after(REST_MS, () => {
      this.resting.delete(connection);
      this.#wake();
    });
  }
}
