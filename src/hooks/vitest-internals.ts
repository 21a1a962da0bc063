/** What vitest 3.2 exports from `vitest/suite` and `vitest/runners`, and later releases as members of `TestRunner`. */
import type { RunnerTask, RunnerTestSuite, TestAPI } from 'vitest';
import * as vitest from 'vitest';
import {
  beforeVitestTests,
  runnerOfVitest3,
  type VitestRunner,
  warningAboutVitest,
} from '../runners/vitest-adapter.js';
import { ensureTeardown } from '../runners/vitest-suites.js';
import { vitestWorker } from '../runners/vitest-worker.js';
import type { TestHooks } from '../test-lifecycle/test-hooks.js';

interface Internals extends VitestRunner {
  /** Creates a `test` that declares its tests with the given function. */
  createTaskCollector(declare: (...args: unknown[]) => void): TestAPI;
  /** The collector of the describe block that is being defined. At the top of a file it has no suite. */
  getCurrentSuite(): ReturnType<VitestRunner['getCurrentSuite']> & {
    readonly suite?: RunnerTestSuite;
    readonly tasks: readonly object[];
  };
}

const warning = warningAboutVitest();
if (warning !== undefined) process.emitWarning(warning, 'RedisTestClusterWarning');

// The import path is computed, because vitest 5 lacks these entries and bundlers would look for them.
const load = (entry: string) => import(['vitest', entry].join('/'));
export const internals: Internals =
  Reflect.get(vitest as object, 'TestRunner') ?? runnerOfVitest3(await load('suite'), await load('runners'));

/**
 * Vitest's hooks, with a beforeEach that resets the nodes before automatic fixtures and aroundEach() hooks.
 */
export const hooks: TestHooks = {
  beforeAll: vitest.beforeAll,
  afterAll: vitest.afterAll,
  beforeEach: (hook) => beforeVitestTests(internals, hook),
};

/** The file, suite or test that vitest began last. Vitest 3 to 5 have no public way to get it. */
export function currentTask(): RunnerTask | undefined {
  return vitestWorker()?.current as RunnerTask | undefined;
}

/** Runs `stop` after the suite's own afterAll() hooks. Unlike afterAll(), it works while tests run. */
export function runAfterSuiteHooks(suite: RunnerTestSuite, stop: () => Promise<void>): void {
  const { afterAll } = internals.getSuiteHooks(suite);
  const hook = ensureTeardown(suite, stop);
  if (vitestWorker()?.config.sequence?.hooks === 'stack') afterAll.unshift(hook);
  else afterAll.push(hook);
}
