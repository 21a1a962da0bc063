/** Makes a vitest `test` run the function of each test inside inVirtualTime(). The test's timeout stays in real time. */

import { test as base, type TestAPI } from 'vitest';
import type { VirtualTimeOptions } from '../api/types/time.js';
import type { Deployment } from '../index.js';
import { interceptExtend, replaceMethod, withSourceText } from '../runners/fixture-definitions.js';
import { watchScopedFixtures } from '../runners/fixture-lifetime.js';
import { runFixtureTest } from '../session/test-setup.js';
import type { DeploymentProvider } from './vitest-deployment-provider.js';
import { internals } from './vitest-internals.js';
import { wrapFixturesInVirtualTime, wrapHooksInVirtualTime } from './vitest-test-setup.js';

type Callable = (...args: unknown[]) => unknown;

/**
 * Creates a vitest `test` whose tests run in virtual time. vitest derives `only`, `each`, `for` and the others from it.
 * @param fixture the name of the deployment's fixture, which must be automatic.
 */
export function testInVirtualTime(
  fixture: string,
  provider: DeploymentProvider<Deployment>,
  options: VirtualTimeOptions,
): TestAPI {
  const wrapTest = (test: Callable): Callable => {
    const wrapped = (context: unknown): unknown =>
      runFixtureTest(Reflect.get(context as object, fixture) as Deployment, () => test(context), options);
    // test.for() notes on its function which parameter names the fixtures.
    return Object.defineProperties(
      withSourceText(String(test), wrapped),
      Object.getOwnPropertyDescriptors(test),
    );
  };
  // vitest looks for the test's line in ten stack frames. With test.for(), this function takes the only spare one.
  const wrapping = (declare: Callable): TestAPI =>
    internals.createTest(function (this: unknown, name: unknown, ...rest: unknown[]) {
      const isTest = (arg: unknown): arg is Callable => typeof arg === 'function';
      declare.call(this, name, ...rest.map((arg) => (isTest(arg) ? wrapTest(arg) : arg)));
      if (rest.some(isTest)) wrapHooksInVirtualTime(provider);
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

/**
 * Makes the fixtures that are added to a `test`, or replaced in it, join the virtual time of its tests.
 * @param fixture the name of the deployment's fixture.
 */
export function withFixturesInVirtualTime(api: TestAPI, fixture: string): TestAPI {
  // Since vitest 4.1, scoped() calls override().
  const method = 'override' in base ? 'override' : 'scoped';
  const withOverride = (test: TestAPI): TestAPI => {
    // These can be taken from a `test` in virtual time, as in `const { each } = test`.
    for (const name of ['each', 'for', 'skipIf', 'runIf'] as const)
      Reflect.set(test, name, test[name].bind(test));
    return replaceMethod(test, method, (args, override) =>
      override(...wrapFixturesInVirtualTime(args, fixture)),
    );
  };
  return interceptExtend(withOverride(api), (args, extend) =>
    withOverride(extend(...wrapFixturesInVirtualTime(args, fixture))),
  );
}
