/** Tells whether a run leaves out some tests, as with a filter by name. It cannot tell in Jest 29, or for `.only` in Mocha. */
import { mainFile } from './main-file.js';
import type { VitestSuite } from './vitest-suites.js';

const NODE_TEST_FILTER = /^--test-(only|(name|skip)-pattern)\b/;
const MOCHA_FILTER = /^(-[fg]$|--f?grep\b)/;

let hasSkippedTest = false;

/** For an adapter whose runner reports each test that it skips. */
export function noteSkippedTest(): void {
  hasSkippedTest = true;
}

/** @param vitestFile the task of the test file, in vitest. */
export function isPartialRun(vitestFile: VitestSuite | undefined): boolean {
  if (vitestFile !== undefined) return hasSkipped(vitestFile);
  return (
    hasSkippedTest ||
    process.execArgv.some((word) => NODE_TEST_FILTER.test(word)) ||
    (process.argv.some((word) => MOCHA_FILTER.test(word)) && /[\\/]mocha[-\d]*[\\/]/.test(mainFile()))
  );
}

function hasSkipped({ mode, tasks = [] }: VitestSuite): boolean {
  return mode === 'skip' || tasks.some(hasSkipped);
}
