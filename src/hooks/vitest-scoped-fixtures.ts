/**
 * Lets a file- or worker-scoped fixture depend on the deployment. Vitest refuses that, because our fixture is test-scoped in order to
 * reset the nodes. So the dependency is hidden from vitest, and provided here.
 */
import type { RunnerTask, TestAPI } from 'vitest';
import { RedisTestClusterError } from '../index.js';
import {
  type Fixture,
  interceptExtend,
  mapFixtures,
  withSourceText,
} from '../runners/fixture-definitions.js';
import { FixtureLifetime } from '../runners/fixture-lifetime.js';
import type { FixtureDeployment } from '../test-lifecycle/fixture-deployment.js';
import type { DeploymentProvider } from './vitest-deployment-provider.js';
import { currentTask } from './vitest-internals.js';

/**
 * Wraps test.extend() so that file- and worker-scoped fixtures can depend on the deployment.
 * @param name the name of the deployment's fixture.
 */
export function allowScopedDependents(api: TestAPI, name: string, provider: DeploymentProvider): TestAPI {
  const dependency = dependencyOn(name);
  /** The source code of the scoped fixtures, by name. */
  const sources = new Map<string, string>();
  const reachesNodes = (source: string, seen = new Set<string>()): boolean =>
    dependency.test(source) ||
    [...sources].some(
      ([other, text]) =>
        !seen.has(other) && dependencyOn(other).test(source) && reachesNodes(text, seen.add(other)),
    );
  let provided: FixtureDeployment | undefined;
  const withDeployment = (fixture: Fixture): Fixture =>
    // The dependency on the deployment is replaced by `task`, which vitest accepts in every scope.
    withSourceText(String(fixture).replace(dependency, '$1task'), async (context, helpers) => {
      const pool = provider.poolOf(currentTask() as RunnerTask);
      FixtureLifetime.current()?.onEnd(pool.retain());
      provided = await pool.first();
      return await setUpOn(provided, name, fixture, context, helpers);
    });
  // Passes the deployment to a fixture that depends on it only indirectly, so that it can join virtual time.
  // Vitest has already set up the fixtures in between.
  const withIndirectDeployment = (fixture: Fixture): Fixture =>
    withSourceText(String(fixture), (context, helpers) =>
      provided !== undefined && reachesNodes(String(fixture))
        ? setUpOn(provided, name, fixture, context, helpers)
        : fixture(context, helpers),
    );
  const reset = withSourceText(`({ ${name} }, use) => {}`, (_context: object, use: () => unknown) => use());
  return interceptExtend(api, (args, extend) => {
    let hasDependent = false;
    const definitions = mapFixtures(args, (fixture, { name: own, scope }) => {
      if (scope === 'test') return fixture;
      sources.set(own, String(fixture));
      if (!dependency.test(String(fixture))) return withIndirectDeployment(fixture);
      if (scope === 'worker' && provider.workerPool === undefined)
        throw new RedisTestClusterError(
          'INVALID_ARGUMENT',
          `a fixture with scope: 'worker' depends on ${name}, which stops after each file. Pass scope: 'worker' to clusterTest(), serverTest() or sentinelTest() too.`,
        );
      if (scope === 'worker' && provider.workerPool !== undefined)
        provider.workerPool.hasWorkerFixture = true;
      hasDependent = true;
      return withDeployment(fixture);
    });
    if (!hasDependent) return extend(...definitions);
    provider.isSingle = true;
    // Reset the nodes in an automatic fixture that is defined before the user's fixtures. A test that uses
    // the nodes only through the user's fixtures then gets the reset too.
    const resetting = extend({ [`${name}Reset`]: [reset, { auto: true }] });
    return Reflect.apply(resetting.extend, resetting, definitions) as TestAPI;
  });
}

/** Matches the source of a function whose first parameter destructures that fixture. */
function dependencyOn(name: string): RegExp {
  return new RegExp(`^([^(]*\\([^)]*?)(?<![\\w$]|:\\s*)${name.replace(/\W/g, '\\$&')}(?=\\s*[,:=}])`);
}

/**
 * Sets up a scoped fixture, and marks its clients as kept between tests. They belong to the file, although
 * vitest sets the fixture up during the first test.
 */
async function setUpOn(
  deployment: FixtureDeployment,
  name: string,
  fixture: Fixture,
  context: object,
  helpers: unknown,
): Promise<unknown> {
  const { handle } = deployment;
  const ready = <Value>(value: Value): Value => {
    handle.kit.clients.reconnecting.noteKept();
    return value;
  };
  const given = typeof helpers === 'function' ? (value: unknown) => helpers(ready(value)) : helpers;
  const result = await deployment.setUp(() => fixture({ ...context, [name]: handle }, given as never));
  return given === helpers ? ready(result) : result;
}
