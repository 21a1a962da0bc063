/** The timeout of a test that calls explore(). */
import { type Duration, parseDuration } from '../base/duration.js';

/**
 * The time added to the test's timeout. It covers the default search, and confirming what it found. explore()
 * ends runs that hang.
 */
const MARGIN_MS = 600_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export function exploreTimeoutMs(search: Duration | undefined): number {
  return Math.min((parseDuration(search) ?? 0) + MARGIN_MS, LONGEST_TIMER_MS);
}
