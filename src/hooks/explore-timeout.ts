/** The timeout of a test that calls explore(). */
import { type Duration, parseDuration } from '../base/duration.js';

/** The time that the test gets beyond the search, to confirm what it found. explore() ends runs that hang. */
const MARGIN_MS = 600_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Without `timeout`, only the runs limit a search in virtual time, which the setup entry can also turn on. */
export function exploreTimeoutMs(search: Duration | undefined): number {
  return Math.min((parseDuration(search) ?? Number.POSITIVE_INFINITY) + MARGIN_MS, LONGEST_TIMER_MS);
}
