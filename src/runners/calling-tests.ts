/** Tells for which tests the running code works, and how they end, as far as the runner lets us know. */
import { currentCaller } from '../api/calls/caller.js';
import type { TestCaller } from '../api/calls/pending-call.js';
import { type JestTest, stateOfJest } from './jest-state.js';
import { RunningTest } from './running-test.js';
import { afterVitestTest, type VitestTask } from './test-endings.js';
import { vitestWorker } from './vitest-worker.js';

export interface CallingTest {
  /** The same value for all calls of one test. */
  readonly identity: object;
  hasFailed(): boolean;
  /** Calls `run` after the test and its hooks. It is absent if the runner does not report that. */
  readonly onEnd?: ((run: () => void) => void) | undefined;
}

export interface CallingTests {
  /** Empty in a `beforeAll` hook, and wherever the runner does not tell. */
  readonly tests: readonly CallingTest[];
  /** False if the code may belong to a hook or a fixture. */
  readonly isTestFunction: boolean;
}

/** @param users the running tests that use the nodes in question. The code of a hook works for those. */
export function findCallingTests(users: Iterable<TestCaller>): CallingTests {
  let caller = currentCaller();
  while (caller?.kind === 'call') caller = caller.outer;
  const own = caller?.kind === 'test' ? RunningTest.ofOwner(caller) : undefined;
  if (own !== undefined) return { tests: [ofOurHooks(own)], isTestFunction: true };
  const tests = [...users].flatMap((owner) => RunningTest.ofOwner(owner) ?? []).map(ofOurHooks);
  if (tests.length > 0) return { tests, isTestFunction: false };
  const task = vitestWorker()?.current as VitestTask | undefined;
  if (task?.type === 'test')
    return { tests: [ofVitest(task)], isTestFunction: task.result?.hooks?.beforeEach !== 'run' };
  const entry = stateOfJest()?.currentlyRunningTest;
  return { tests: entry ? [ofJest(entry)] : [], isTestFunction: false };
}

function ofOurHooks(test: RunningTest): CallingTest {
  return {
    identity: test,
    hasFailed: () => test.outcome !== 'passing',
    onEnd: test.willEnd ? (run) => test.onEnd(run) : undefined,
  };
}

function ofVitest(task: VitestTask): CallingTest {
  return {
    identity: task,
    hasFailed: () => (task.result?.errors?.length ?? 0) > 0,
    onEnd: (run) => afterVitestTest(task, run),
  };
}

function ofJest(entry: JestTest): CallingTest {
  return { identity: entry, hasFailed: () => entry.errors.length > 0 };
}
