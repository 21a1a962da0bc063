/** Ends a run with one line on what was skipped and how to run it. */
import type { Reporter, TestModule } from 'vitest/node';
import type { Need } from './needs.js';

/** @param otherScripts the npm scripts whose tests are not part of this run. */
export function skippedReporter(otherScripts: readonly string[]): Reporter {
  return {
    onTestRunEnd(modules: readonly TestModule[]) {
      const tests = modules.flatMap((module) => [...module.children.allTests('skipped')]);
      const missing = tests.map((test) => test.meta().missing).filter((each) => each !== undefined);
      process.stdout.write(`${skippedLine(missing, otherScripts)}\n`);
    },
  };
}

/** @param missing for each skipped test, the needs that are not met. */
export function skippedLine(missing: readonly Need[][], otherScripts: readonly string[]): string {
  const listed = (field: 'name' | 'remedy'): string =>
    [...new Set(missing.flat().map((need) => need[field]))].sort().join(', ');
  const count = missing.length === 1 ? '1 test that needs' : `${missing.length} tests that need`;
  const skipped =
    missing.length === 0
      ? 'No test was skipped for a missing program.'
      : `Skipped ${count} ${listed('name')}: ${listed('remedy')}, then run again.`;
  if (otherScripts.length === 0) return skipped;
  return `${skipped} "npm run test:all" also runs ${otherScripts.join(', ')}.`;
}
