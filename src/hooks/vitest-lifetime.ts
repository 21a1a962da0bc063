/**
 * Stops a deployment when the vitest test, fixture or file that started it ends. Vitest's own hooks cannot do that: the global
 * onTestFinished() registers with whichever concurrent test began last, and afterAll() has no effect once tests run.
 */
import type { RunnerTask, RunnerTestCase, RunnerTestFile, TestContext } from 'vitest';
import * as vitest from 'vitest';
import type { Deployment } from '../index.js';
import { attachToTest } from '../notes/failure-report.js';
import { FixtureLifetime, watchScopedFixtures } from '../runners/fixture-lifetime.js';
import { stopAfterCalls } from '../runners/running-test.js';
import {
  beforeVitestTestListeners,
  reportVitestFailure,
  vitestTestOf,
  wrapVitestTestFunctions,
} from '../runners/vitest-adapter.js';
import { ensureTeardown } from '../runners/vitest-suites.js';
import { currentTask, internals, runAfterSuiteHooks } from './vitest-internals.js';

wrapVitestTestFunctions(internals);
watchScopedFixtures(vitest.test);

type Started = Promise<Deployment | null>;

/** Calls `start` and arranges the stop. The owner is determined first, because other tests begin and end meanwhile. */
export async function startWithAutoStop<Handle extends Deployment>(
  start: () => Promise<Handle>,
): Promise<Handle> {
  const file = currentTask()?.file;
  if (file?.result?.startTime === undefined) {
    // Vitest is still collecting the tests.
    const handle = await start();
    stopWithSuite(handle);
    return handle;
  }
  const fixture = FixtureLifetime.current();
  const callers = possibleCallers(file);
  const starting = start();
  const started = starting.catch(() => null);
  if (fixture !== undefined) await stopWithFixture(fixture, callers, started);
  else if (!(await stopWithTests(callers, started))) await stopWithFile(file, started);
  return await starting;
}

async function useIn(context: TestContext, deployment: Deployment): Promise<void> {
  await attachToTest(vitestTestOf(context), deployment);
}

async function stop(started: Started): Promise<void> {
  const deployment = await started;
  if (deployment !== null) await stopAfterCalls(deployment);
}

/** The running tests, any of which may be the caller. Empty if the caller may be a hook of a suite. */
function possibleCallers(file: RunnerTestFile): RunnerTestCase[] {
  const running: RunnerTask[] = [];
  const visit = (task: RunnerTask): void => {
    if (task.result?.startTime === undefined || task.result.duration !== undefined) return;
    running.push(task);
    if (task.type === 'suite') for (const child of task.tasks) visit(child);
  };
  visit(file);
  const isInSuiteHook = running.some(({ result }) => result?.hooks?.beforeAll === 'run');
  return isInSuiteHook ? [] : running.filter((task) => task.type === 'test');
}

/**
 * Arranges to stop the deployment when the last of these tests has finished.
 * @returns false if none of them can still take an onTestFinished() callback.
 */
async function stopWithTests(callers: readonly RunnerTestCase[], started: Started): Promise<boolean> {
  let left = 0;
  const onFinished = async (task: object): Promise<void> => {
    await reportVitestFailure(task);
    if (--left === 0) await stop(started);
  };
  const tests = callers.flatMap(({ context }) => {
    try {
      const test = vitestTestOf(context);
      // This comes first, because no teardown must be left behind if it throws.
      context.onTestFinished(() => finish());
      const finish = ensureTeardown(context.task, () => onFinished(context.task));
      left++;
      return [test];
    } catch {
      // onTestFinished() throws if the test is already running its callbacks.
      return [];
    }
  });
  if (tests.length === 0) return false;
  const deployment = await started;
  if (deployment !== null) for (const test of tests) await attachToTest(test, deployment);
  return true;
}

async function stopWithFixture(
  fixture: FixtureLifetime,
  callers: readonly RunnerTestCase[],
  started: Started,
): Promise<void> {
  fixture.onEnd(() => stop(started));
  const deployment = await started;
  if (deployment === null) return;
  // Attach the deployment to each later test just before its function runs. A hook would not do: a
  // worker-scoped fixture also serves later files, whose hooks do not exist yet.
  const use = (context: object): Promise<void> => useIn(context as TestContext, deployment);
  beforeVitestTestListeners.add(use);
  fixture.onEnd(async () => void beforeVitestTestListeners.delete(use));
  // A calling test may have ended while the deployment was starting.
  for (const { context, result } of callers) if (result?.state === 'run') await use(context);
}

async function stopWithFile(file: RunnerTestFile, started: Started): Promise<void> {
  runAfterSuiteHooks(file, () => stop(started));
  const deployment = await started;
  if (deployment !== null)
    internals.getSuiteHooks(file).beforeEach.unshift((context) => useIn(context as TestContext, deployment));
}

function stopWithSuite(deployment: Deployment): void {
  // The nodes must stop after the user's afterAll hooks, which may still use them. That order can be arranged
  // only once tests run, so the first beforeEach does it and sets this flag.
  let isMoved = false;
  vitest.afterAll(() => (isMoved ? undefined : stopAfterCalls(deployment)));
  const { suite } = internals.getCurrentSuite();
  vitest.beforeEach(({ task }) => {
    if (!isMoved) runAfterSuiteHooks(suite ?? task.file, () => stopAfterCalls(deployment));
    isMoved = true;
    return useIn(task.context, deployment);
  });
}
