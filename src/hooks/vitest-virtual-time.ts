/** Makes a vitest `test` run the function of each test inside inVirtualTime(). The test's timeout stays in real time. */

import type { VirtualTimeOptions } from '../api/types/time.js';
import type { Deployment } from '../index.js';
import { withSource } from '../runners/fixture-definitions.js';
import { runFixtureTest } from '../session/test-setup.js';
import type { DeploymentProvider } from './vitest-deployment-provider.js';
import { adoptFixtures, adoptHooks } from './vitest-test-setup.js';

type Callable = (...args: unknown[]) => unknown;

/** Matches the members of `test` whose callbacks are not test functions, and so are not wrapped. */
const NOT_TESTS = /^(describe|suite|(before|after|around)(Each|All)|bind|call|apply|toString|constructor)$/;
const TAKES_FIXTURES = /^(extend|override|scoped)$/;

/**
 * Wraps a vitest `test` so that its tests run in virtual time, including those of `test.only`,
 * `test.for(...)` and `test.extend(...)`.
 * @param fixture the name of the deployment's fixture.
 */
export function inVirtualTimeOf<Api>(
  api: Api,
  fixture: string,
  provider: DeploymentProvider<Deployment>,
  options: VirtualTimeOptions,
): Api {
  const wrapTest = (test: Callable): Callable => {
    const wrapped = (...args: unknown[]): unknown => {
      const handle = Reflect.get(args.at(-1) as object, fixture) as Deployment;
      return runFixtureTest(handle, () => test(...args), options);
    };
    return withSource(String(test), wrapped);
  };
  const wrap = (value: unknown, owner?: unknown, method = ''): unknown =>
    typeof value !== 'function'
      ? value
      : new Proxy(value, {
          get: (target, key, proxy) => {
            if (typeof key === 'symbol' || NOT_TESTS.test(key)) return Reflect.get(target, key);
            if (key === 'each' && key in target) return eachOf(proxy);
            return wrap(Reflect.get(target, key), target, key);
          },
          apply: (target, _self, args: unknown[]) => {
            const call = (given: unknown[]): unknown => wrap(Reflect.apply(target, owner, given));
            if (TAKES_FIXTURES.test(method)) return call(adoptFixtures(args, fixture));
            const isTest = (arg: unknown, index: number) => index > 0 && typeof arg === 'function';
            // Functions in the table of test.for() are test data, and are not wrapped.
            if (method === 'for' || !args.some(isTest)) return call(args);
            const given = args.map((arg, index) => (isTest(arg, index) ? wrapTest(arg as Callable) : arg));
            return adoptHooks(provider, () => call(given));
          },
        });
  return wrap(api) as Api;
}

/**
 * Builds test.each() on test.for(), because vitest's own test.each() passes no context, and so no fixture.
 */
function eachOf(api: {
  for(...table: unknown[]): Callable;
}): (cases: unknown[], ...cells: unknown[]) => Callable {
  return (cases, ...cells) => {
    const spreads = cases.every((one) => Array.isArray(one));
    const withoutContext = (test: Callable): Callable =>
      Object.assign((one: unknown) => (spreads ? test(...(one as unknown[])) : test(one)), {
        toString: () => '() => {}',
      });
    return (name, ...rest) =>
      api.for(cases, ...cells)(
        name,
        ...rest.map((arg) => (typeof arg === 'function' ? withoutContext(arg as Callable) : arg)),
      );
  };
}
