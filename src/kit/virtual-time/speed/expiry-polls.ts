/** Recognises a loop that sends commands without sleeping until a key expires. Its round trips are all that moves the clock. */
import { realMonotonicMs } from '../../../runtime/natives.js';

/** The nodes are checked once in this many exchanges of bytes, which are ten commands in a row. */
const EXCHANGES_PER_CHECK = 20;
/**
 * How many unchanged checks make a polling loop. A test that sends fewer commands between long computations
 * is not one.
 */
const MIN_CHECKS = 5;

interface Keys {
  readonly steadyMs: number;
  readonly msToNextExpiry: number;
  readonly keyCount: number;
}

interface Stretch {
  readonly startMs: number;
  readonly deadlineMs: number;
  readonly keyCount: number;
  checks: number;
}

export class ExpiryPolls {
  #exchanges = 0;
  #stretch: Stretch | null = null;

  /**
   * Measures how long a loop has polled for an expiry. A test that fills a server changes the number of keys,
   * and one that renews a TTL moves the deadline.
   * @returns for how many real milliseconds neither has changed; 0 if that is not known yet.
   */
  onExchange(nodes: Keys): number {
    if (++this.#exchanges % EXCHANGES_PER_CHECK !== 0) return 0;
    const { keyCount, msToNextExpiry, steadyMs } = nodes;
    const deadlineMs = steadyMs + msToNextExpiry;
    if (this.#stretch?.deadlineMs !== deadlineMs || this.#stretch.keyCount !== keyCount)
      this.#stretch = { startMs: realMonotonicMs(), deadlineMs, keyCount, checks: 0 };
    const isPolling = ++this.#stretch.checks >= MIN_CHECKS && Number.isFinite(deadlineMs);
    return isPolling ? realMonotonicMs() - this.#stretch.startMs : 0;
  }

  /** Restarts the measurement, when the code has slept or another test begins. */
  clear(): void {
    this.#stretch = null;
  }
}
