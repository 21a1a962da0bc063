/** The timeout of a test that calls explore(). */
import { parseDuration } from '../base/duration.js';
import type { ExploreSettings } from '../kit/explore/types.js';
import { setupEntryHooks } from '../kit/start/current-deployment.js';

/**
 * The time added to the test's timeout. It covers the default search, and confirming what it found. explore()
 * ends runs that hang.
 */
const MARGIN_MS = 600_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export function exploreTimeoutMs({
  timeout,
  virtualTime,
}: Pick<ExploreSettings, 'timeout' | 'virtualTime'>): number {
  // In virtual time, which the setup entry can also turn on, the search has no time limit by default.
  const mayBeVirtual = virtualTime ?? setupEntryHooks.explorationHost !== null;
  const searchMs = parseDuration(timeout) ?? (mayBeVirtual ? Number.POSITIVE_INFINITY : 0);
  return Math.min(searchMs + MARGIN_MS, LONGEST_TIMER_MS);
}
