/** explore() as a vitest test. */
import { test } from 'vitest';
import { parseDuration } from '../base/duration.js';
import {
  type ExploreContext,
  type ExploreOptions,
  type ExploreServerContext,
  type ExploreServerOptions,
  explore,
} from '../index.js';

/** Covers the default search, and confirming what it found. explore() ends runs that hang. */
const MARGIN_MS = 600_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

type Scenario = (context: ExploreContext) => unknown;

/**
 * Declares a test that calls `explore()`. Its timeout is ten minutes plus the option `timeout`. The exploration stops when
 * the test is cancelled, and its coverage is attached to the test as an annotation.
 * @example
 * exploreTest('charges once', { depth: 2 }, async ({ cluster, withFaults, defer }) => { ... });
 */
export function exploreTest(
  name: string,
  options: ExploreOptions,
  scenario: (context: ExploreContext) => unknown,
): void;
/** Declares a test that explores a scenario on a standalone server. */
export function exploreTest(
  name: string,
  options: ExploreServerOptions,
  scenario: (context: ExploreServerContext) => unknown,
): void;
/** Declares a test that explores a scenario with the default options. */
export function exploreTest(name: string, scenario: (context: ExploreContext) => unknown): void;
export function exploreTest(name: string, ...args: unknown[]): void {
  const [options, scenario] = (args.length === 1 ? [{}, ...args] : args) as [ExploreOptions, Scenario];
  const timeout = Math.min((parseDuration(options.timeout) ?? 0) + MARGIN_MS, LONGEST_TIMER_MS);
  test(name, { timeout }, async ({ signal, annotate }) => {
    const { summary, coverage, unconfirmed } = await explore({ signal, ...options }, scenario);
    await annotate(summary, coverage.complete && unconfirmed.length === 0 ? 'notice' : 'warning');
  });
}
