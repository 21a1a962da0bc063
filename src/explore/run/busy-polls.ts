/**
 * Throttles clients that poll without sleeping. They would stop virtual time, which passes only while no
 * command can run.
 */
import type { TracedCommand } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { RunClock } from './run-clock.js';

/**
 * How often a command may repeat at one virtual instant, with no write in between, before it is throttled. A
 * loop that ends by itself seldom has as many rounds.
 */
const UNTHROTTLED_POLLS = 5000;
const THROTTLE_MS = 100;

export class BusyPollThrottle {
  /** The throttled connections, whose next command has to wait. */
  readonly throttled = new Set<InterceptedConnection>();
  readonly #clock: RunClock;
  readonly #wake: () => void;
  /** How often each command has run at this virtual instant since the last write, by fingerprint. */
  readonly #counts = new Map<string, number>();
  readonly #polls = new Set<string>();
  #atMs = 0;

  constructor(clock: RunClock, wake: () => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  afterCommand(connection: InterceptedConnection, { fingerprint, wrote }: TracedCommand): void {
    if (this.#clock.settle === null) return;
    const nowMs = this.#clock.nowMs();
    if (wrote || nowMs !== this.#atMs) this.#counts.clear();
    this.#atMs = nowMs;
    if (wrote || connection.head !== undefined) return;
    const count = (this.#counts.get(fingerprint) ?? 0) + 1;
    this.#counts.set(fingerprint, count);
    if (count > UNTHROTTLED_POLLS) this.#polls.add(fingerprint);
    if (!this.#polls.has(fingerprint)) return;
    this.throttled.add(connection);
    this.#clock.after(THROTTLE_MS, () => {
      this.throttled.delete(connection);
      this.#wake();
    });
  }
}
