/** Tells whether a run leaves out some tests, as with a filter by name. */
import { stateOfJest } from './jest-state.js';
import { mainFile, readCodeWithoutComments } from './main-file.js';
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
  const jest = stateOfJest();
  return (
    hasSkippedTest ||
    Boolean(jest?.testNamePattern || jest?.hasFocusedTests) ||
    process.execArgv.some((word) => NODE_TEST_FILTER.test(word)) ||
    (process.argv.some((word) => MOCHA_FILTER.test(word)) && isInMocha())
  );
}

/**
 * Whether the run may be partial although isPartialRun() denies it. Mocha and node:test do not show `.only`, so the
 * text of the file is asked.
 */
export function mayHaveOnly(file: string): boolean {
  return /\.only\s*\(|\bonly:\s*true/.test(readCodeWithoutComments(file));
}

function isInMocha(): boolean {
  return /[\\/]mocha[-\d]*[\\/]/.test(mainFile());
}

function hasSkipped({ mode, tasks = [] }: VitestSuite): boolean {
  return mode === 'skip' || tasks.some(hasSkipped);
}
