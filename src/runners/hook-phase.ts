/** The phase of the tests as our own hooks see it. Under `run`, which has none, TestActivity tells it. */
import { currentCaller } from '../api/calls/caller.js';
import { jestTestPath } from './jest-state.js';
import { testsInFunction } from './running-test.js';
import type { TestPhase } from './test-phase.js';
import { vitestWorker } from './vitest-worker.js';

/** @param areTestsRunning whether a file's hooks and tests have begun. */
export function phaseInHooks(areTestsRunning: boolean): TestPhase {
  const [test] = testsInFunction;
  return {
    // Work that a test has begun may end during the next hook.
    isInHook: areTestsRunning && test === undefined && currentCaller()?.kind !== 'test',
    file: vitestWorker()?.filepath ?? jestTestPath() ?? test?.sharedFile ?? '',
  };
}
