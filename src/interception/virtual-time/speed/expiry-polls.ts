/**
 * Detects a loop that polls for a key to expire without sleeping, such as `while (await redis.exists(key));`.
 * Such a loop is slow, because virtual time advances only by one round trip per command.
 */
import { realMonotonicMs } from '../../../runtime/natives.js';

/**
 * The key count and the next expiry are checked once per this many deliveries of bytes. A command and its
 * reply are two deliveries, so that is every tenth command.
 */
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

export class ExpiryPollDetector {
  #exchanges = 0;
  #stretch: Stretch | null = null;

  /**
   * Measures how long a loop has polled for a key to expire. The measurement restarts when the key count or
   * the next expiry time changes, since the test is then filling the server or renewing a TTL.
   * @returns the real milliseconds of polling; 0 if this call has not detected any.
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
