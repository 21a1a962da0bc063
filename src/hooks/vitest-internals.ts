/** What vitest 3.2 exports from `vitest/suite` and `vitest/runners`, and later releases as members of `TestRunner`. */
import type { RunnerTask, RunnerTestSuite, TestAPI, TestContext } from 'vitest';
import * as vitest from 'vitest';
import { beforeVitestTests, warningAboutVitest } from '../runners/vitest-adapter.js';
import { ensureTeardown } from '../runners/vitest-suites.js';
import { vitestWorker } from '../runners/vitest-worker.js';
import type { TestHooks } from '../session/test-hooks.js';

interface SuiteHooks {
  readonly afterAll: (() => Promise<void>)[];
  readonly beforeEach: ((context: TestContext, suite: RunnerTestSuite) => unknown)[];
}

interface Internals {
  readonly Runner: { readonly prototype: object };
  hooksOf(suite: RunnerTestSuite): SuiteHooks;
  functionOf(task: never): () => unknown;
  /** Creates a `test` that declares its tests with the given function. */
  createTest(declare: (...args: unknown[]) => void): TestAPI;
  /** The collector of the describe block that is being defined. At the top of a file it has no suite. */
  currentCollector(): {
    readonly suite?: RunnerTestSuite;
    readonly tasks: readonly object[];
    on(name: string, hook: (given: never) => unknown): void;
  };
}

const warning = warningAboutVitest();
if (warning !== undefined) process.emitWarning(warning, 'RedisTestClusterWarning');

export const internals: Internals = await loadInternals();

/**
 * Vitest's hooks, with a beforeEach that resets the nodes before automatic fixtures and aroundEach() hooks.
 */
export const hooks: TestHooks = {
  beforeAll: vitest.beforeAll,
  afterAll: vitest.afterAll,
  beforeEach: (hook) =>
    beforeVitestTests(
      Reflect.get(vitest as object, 'TestRunner') ?? { getCurrentSuite: internals.currentCollector },
      hook,
    ),
};

/** The file, suite or test that vitest began last. Vitest 3 to 5 have no public way to get it. */
export function currentTask(): RunnerTask | undefined {
  return vitestWorker()?.current as RunnerTask | undefined;
}

/** Runs `stop` after the suite's own afterAll() hooks. Unlike afterAll(), it works while tests run. */
export function runAfterSuiteHooks(suite: RunnerTestSuite, stop: () => Promise<void>): void {
  const { afterAll } = internals.hooksOf(suite);
  const hook = ensureTeardown(suite, stop);
  if (vitestWorker()?.config.sequence?.hooks === 'stack') afterAll.unshift(hook);
  else afterAll.push(hook);
}

async function loadInternals(): Promise<Internals> {
  const Runner = Reflect.get(vitest as object, 'TestRunner');
  if (Runner !== undefined) {
    const { getSuiteHooks, getTestFn, createTaskCollector, getCurrentSuite } = Runner;
    return {
      Runner,
      hooksOf: getSuiteHooks,
      functionOf: getTestFn,
      createTest: createTaskCollector,
      currentCollector: getCurrentSuite,
    };
  }
  // The import path is computed, because vitest 5 lacks these entries and bundlers would look for them.
  const load = (entry: string) => import(['vitest', entry].join('/'));
  const { getHooks, getFn, createTaskCollector, getCurrentSuite } = await load('suite');
  const { VitestTestRunner } = await load('runners');
  return {
    Runner: VitestTestRunner,
    hooksOf: getHooks,
    functionOf: getFn,
    createTest: createTaskCollector,
    currentCollector: getCurrentSuite,
  };
}
