/** Ends a run with one line on what was skipped, how to run it, and why some tests fail. */
import type { Reporter, TestCase, TestModule } from 'vitest/node';
import type { Prerequisite } from './needs.js';

/** The skipped tests of a run, by their reason. */
interface Skipped {
  /** For each test, the needs that are not met. */
  readonly missing: readonly Prerequisite[][];
  readonly slow: number;
  /** The number of tests that a filter has skipped, or that do not apply to this platform or release. */
  readonly other: number;
}

/** @param otherScripts the npm scripts whose tests are not part of this run. */
export function skippedReporter(otherScripts: readonly string[]): Reporter {
  const isSlow = (test: TestCase): boolean =>
    otherScripts.includes('test:slow') && test.tags.includes('slow');
  return {
    onTestRunEnd(modules: readonly TestModule[]) {
      const tests = modules.flatMap((module) => [...module.children.allTests('skipped')]);
      const quick = tests.filter((test) => !isSlow(test));
      const missing = quick.map((test) => test.meta().missing).filter((each) => each !== undefined);
      const skipped = { missing, slow: tests.length - quick.length, other: quick.length - missing.length };
      const passed = modules.flatMap((module) => [...module.children.allTests('passed')]);
      const failures = expectedFailures(passed.filter((test) => test.options.fails).length);
      process.stdout.write(`${skippedLine(skipped, otherScripts)}${failures}\n`);
    },
  };
}

/** Explains the "expected fail" of vitest's summary, which can look like a list of known defects. */
export function expectedFailures(count: number): string {
  if (count === 0) return '';
  const subject =
    count === 1 ? 'The expected failure provokes an error' : `The ${count} expected failures provoke errors`;
  return ` ${subject} on purpose, to check what a failing test gets.`;
}

export function skippedLine({ missing, slow, other }: Skipped, otherScripts: readonly string[]): string {
  const listed = (field: 'name' | 'remedy'): string =>
    [...new Set(missing.flat().map((need) => need[field]))].sort().join(', ');
  const reasons = [
    slow > 0 && `${slow} slow`,
    missing.length > 0 && `${missing.length} without ${listed('name')} (${listed('remedy')})`,
    other > 0 && `${other} filtered out or not applicable here`,
  ].filter((reason) => reason !== false);
  const total = slow + missing.length + other;
  const skipped = total === 0 ? 'No test was skipped.' : `Skipped ${total}: ${reasons.join('; ')}.`;
  if (otherScripts.length === 0) return skipped;
  return `${skipped} "npm run test:all" also runs ${otherScripts.join(', ')}.`;
}
