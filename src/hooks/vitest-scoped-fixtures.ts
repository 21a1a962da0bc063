/**
 * Lets a file- or worker-scoped fixture depend on the deployment. Vitest refuses that, because our fixture is test-scoped in order to
 * reset the nodes. So the dependency is hidden from vitest, and provided here.
 */
import type { RunnerTask, TestAPI } from 'vitest';
import { type Deployment, RedisTestClusterError } from '../index.js';
import { type Fixture, interceptExtend, mapFixtures, withSource } from '../runners/fixture-definitions.js';
import { FixtureLifetime } from '../runners/fixture-lifetime.js';
import { currentTask } from './vitest-internals.js';
import type { Lender } from './vitest-lender.js';

/** @param name of the deployment's fixture. */
export function allowScopedDependents(api: TestAPI, name: string, lender: Lender<Deployment>): TestAPI {
  const dependency = new RegExp(`^([^(]*\\([^)]*?)(?<![\\w$]|:\\s*)${name}(?=\\s*[,:=}])`);
  const withDeployment = (fixture: Fixture): Fixture =>
    // `task` is a dependency that vitest accepts in every scope.
    withSource(String(fixture).replace(dependency, '$1task'), async (context, helpers) => {
      const pool = lender.poolOf(currentTask() as RunnerTask);
      FixtureLifetime.current()?.onEnd(pool.retain());
      return await fixture({ ...context, [name]: await pool.first() }, helpers);
    });
  const reset = withSource(`({ ${name} }, use) => {}`, (_context: object, use: () => unknown) => use());
  return interceptExtend(api, (args, extend) => {
    let hasDependent = false;
    const definitions = mapFixtures(args, (fixture, { scope }) => {
      if (scope === 'test' || !dependency.test(String(fixture))) return fixture;
      if (scope === 'worker' && lender.workerPool === undefined)
        throw new RedisTestClusterError(
          'INVALID_ARGUMENT',
          `a fixture with scope: 'worker' depends on ${name}, which stops after each file. Pass scope: 'worker' to clusterTest(), serverTest() or sentinelTest() too.`,
        );
      hasDependent = true;
      return withDeployment(fixture);
    });
    if (!hasDependent) return extend(...args);
    lender.isSingle = true;
    // A test that names only the application also needs the reset, ahead of the user's fixtures.
    const resetting = extend({ [`${name}Reset`]: [reset, { auto: true }] });
    return Reflect.apply(resetting.extend, resetting, definitions) as TestAPI;
  });
}
