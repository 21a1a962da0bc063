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
  const dependency = dependencyOn(name);
  /** By name, the sources of the scoped fixtures. */
  const sources = new Map<string, string>();
  const reachesNodes = (source: string, seen = new Set<string>()): boolean =>
    dependency.test(source) ||
    [...sources].some(
      ([other, text]) =>
        !seen.has(other) && dependencyOn(other).test(source) && reachesNodes(text, seen.add(other)),
    );
  let lent: Deployment | undefined;
  const withDeployment = (fixture: Fixture): Fixture =>
    // `task` is a dependency that vitest accepts in every scope.
    withSource(String(fixture).replace(dependency, '$1task'), async (context, helpers) => {
      const pool = lender.poolOf(currentTask() as RunnerTask);
      FixtureLifetime.current()?.onEnd(pool.retain());
      lent = await pool.first();
      return await setUpOn(lent, name, fixture, context, helpers);
    });
  // It has not asked for the deployment, but needs it to join virtual time. Vitest has set up the fixtures between them first.
  const withLent = (fixture: Fixture): Fixture =>
    withSource(String(fixture), (context, helpers) =>
      lent !== undefined && reachesNodes(String(fixture))
        ? setUpOn(lent, name, fixture, context, helpers)
        : fixture(context, helpers),
    );
  const reset = withSource(`({ ${name} }, use) => {}`, (_context: object, use: () => unknown) => use());
  return interceptExtend(api, (args, extend) => {
    let hasDependent = false;
    const definitions = mapFixtures(args, (fixture, { name: own, scope }) => {
      if (scope === 'test') return fixture;
      sources.set(own, String(fixture));
      if (!dependency.test(String(fixture))) return withLent(fixture);
      if (scope === 'worker' && lender.workerPool === undefined)
        throw new RedisTestClusterError(
          'INVALID_ARGUMENT',
          `a fixture with scope: 'worker' depends on ${name}, which stops after each file. Pass scope: 'worker' to clusterTest(), serverTest() or sentinelTest() too.`,
        );
      if (scope === 'worker' && lender.workerPool !== undefined) lender.workerPool.hasWorkerFixture = true;
      hasDependent = true;
      return withDeployment(fixture);
    });
    if (!hasDependent) return extend(...definitions);
    lender.isSingle = true;
    // A test that names only the application also needs the reset, ahead of the user's fixtures.
    const resetting = extend({ [`${name}Reset`]: [reset, { auto: true }] });
    return Reflect.apply(resetting.extend, resetting, definitions) as TestAPI;
  });
}

/** Matches the source of a function whose first parameter destructures that fixture. */
function dependencyOn(name: string): RegExp {
  return new RegExp(`^([^(]*\\([^)]*?)(?<![\\w$]|:\\s*)${name.replace(/\W/g, '\\$&')}(?=\\s*[,:=}])`);
}

/** Vitest sets a scoped fixture up during the first test, but its clients belong to the file. */
async function setUpOn(
  handle: Deployment,
  name: string,
  fixture: Fixture,
  context: object,
  helpers: unknown,
): Promise<unknown> {
  const ready = <Value>(value: Value): Value => {
    handle.parts.clients.returning.noteKept();
    return value;
  };
  const given = typeof helpers === 'function' ? (value: unknown) => helpers(ready(value)) : helpers;
  const result = await fixture({ ...context, [name]: handle }, given as never);
  return given === helpers ? ready(result) : result;
}
