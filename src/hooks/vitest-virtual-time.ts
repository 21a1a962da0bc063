/** Finds the tests and suites of a fixture with `virtualTime`, and runs them in its virtual time. */

import { test as base, type RunnerTask, type RunnerTestSuite, type TestAPI, type TestContext } from 'vitest';
import { replaceMethod } from '../runners/fixture-definitions.js';
import { watchScopedFixtures } from '../runners/fixture-lifetime.js';
import {
  beforeVitestSuiteListeners,
  beforeVitestTestListeners,
  vitestTestOf,
} from '../runners/vitest-adapter.js';
import { isConcurrent, wrapHook } from '../runners/vitest-suites.js';
import { isThreadTaken } from '../test-lifecycle/fixture-deployment.js';
import type { DeploymentProvider } from './vitest-deployment-provider.js';
import { internals } from './vitest-internals.js';

type Callable = (...args: unknown[]) => unknown;

/** The source of the deployment for each test that runs in virtual time, by vitest's task. */
const providers = new WeakMap<object, DeploymentProvider>();

/** Creates a vitest `test` whose tests run in virtual time. vitest derives `only`, `each`, `for` and the others from it. */
export function testInVirtualTime(provider: DeploymentProvider): TestAPI {
  beforeVitestSuiteListeners.add(beginSuite as never);
  beforeVitestTestListeners.add(beginTest as never);
  // vitest looks for the test's line in ten stack frames. With test.for(), this function takes the only spare one.
  const wrapping = (declare: Callable): TestAPI =>
    internals.createTaskCollector(function (this: unknown, ...args: unknown[]) {
      declare.call(this, ...args);
      providers.set(internals.getCurrentSuite().tasks.at(-1) as object, provider);
    });
  const api = wrapping(Reflect.get(base, 'fn') as Callable);
  // Before vitest 3.2.4, the `test` of extend() declares its tests directly, so each one needs the wrapper again.
  const losesWrapper = String(api.extend).includes('collector.test.fn');
  const wrapAgain = (extended: TestAPI): TestAPI =>
    replaceMethod(wrapping(declarerOf(extended)), 'extend', (args) =>
      wrapAgain(Reflect.apply(extended.extend, extended, args)),
    );
  watchScopedFixtures(api);
  return losesWrapper ? replaceMethod(api, 'extend', (args, extend) => wrapAgain(extend(...args))) : api;
}

/** Declares a test with the fixtures of `api`, and with the flags in `this`, such as `only`. */
function declarerOf(api: TestAPI): Callable {
  return function (this: object, ...args: unknown[]) {
    // Each variant has a copy of the fixtures and flags.
    const copy = api.skip as unknown as Callable & { mergeContext(flags: object): void };
    copy.mergeContext({ skip: false, ...this });
    return copy(...args);
  };
}

async function beginSuite(suite: RunnerTestSuite): Promise<void> {
  const tests = testsIn(suite);
  const [provider, ...others] = new Set(tests.map((test) => providers.get(test)));
  if (provider === undefined && others.length === 0) return;
  const { beforeEach, afterEach, aroundEach = [] } = internals.getSuiteHooks(suite);
  for (const hooks of [beforeEach, afterEach, aroundEach])
    for (const [index, hook] of hooks.entries())
      hooks[index] = onClockOfTest(hook, hooks === aroundEach ? 1 : 0);
  // The suite as a whole can have the clock only if no test in it needs another one, and the thread has none.
  const isOwn = others.length === 0 && !tests.some(isConcurrent);
  const willRun = tests.some(({ mode }) => mode !== 'skip');
  if (isOwn && willRun && !isThreadTaken()) await provider?.cover(suite);
}

function testsIn(task: RunnerTask): RunnerTask[] {
  if (task.type === 'suite') return task.tasks.flatMap(testsIn);
  return task.mode === 'todo' ? [] : [task];
}

/** Waits for the test's nodes and their virtual time. If that fails, the automatic fixture throws the error. */
async function beginTest(context: TestContext): Promise<void> {
  await providers
    .get(context.task)
    ?.reservationOf(context)
    .handle.catch(() => undefined);
}

/** @param position that of the test's context among the hook's arguments. */
function onClockOfTest(hook: Callable, position: number): Callable {
  return wrapHook(hook, (...args) => {
    const context = args[position] as TestContext;
    if (!providers.has(context.task)) return hook(...args);
    return beginTest(context).then(() => vitestTestOf(context).enter(() => hook(...args)));
  });
}
