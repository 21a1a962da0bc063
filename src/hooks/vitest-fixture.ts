/** Adds a deployment of any kind to a vitest `test` as a fixture. https://vitest.dev/guide/test-context */

import { randomUUID } from 'node:crypto';
import { test as base, type TestAPI, type TestContext } from 'vitest';
import type { Deployment } from '../index.js';
import { interceptExtend, withSourceText } from '../runners/fixture-definitions.js';
import {
  checkFixtureOptions,
  FixtureDeployment,
  type FixtureOptions,
} from '../test-lifecycle/fixture-deployment.js';
import type { DeploymentPool } from './deployment-pool.js';
import type { TestWithNodes } from './vitest-builder-types.js';
import { DeploymentProvider } from './vitest-deployment-provider.js';
import { allowScopedDependents } from './vitest-scoped-fixtures.js';
import { testInVirtualTime } from './vitest-virtual-time.js';

type Use<Value> = (value: Value) => Promise<void>;

interface TestOptions extends FixtureOptions {
  readonly scope?: 'file' | 'worker';
  readonly port?: number | undefined;
  readonly sentinelPort?: number | undefined;
}

/**
 * Creates a vitest `test` with a fixture that provides a deployment.
 * @param name the fixture's name.
 * @param start starts the deployment. It gets the options without those of the fixture.
 * @param api a `test` of an earlier call, whose fixtures to keep. It cannot be combined with `virtualTime`.
 */
export function withDeployment<
  Name extends string,
  Handle extends Deployment,
  Options extends TestOptions,
  Fixtures = object,
>(
  name: Name,
  start: (options: Omit<Options, 'scope' | 'betweenTests' | 'virtualTime'>) => Promise<Handle>,
  given: Options,
  api?: TestAPI<Fixtures>,
): TestWithNodes<Fixtures & { readonly [Key in Name]: Handle }> {
  const { scope = 'file', betweenTests: _, virtualTime, ...options } = given;
  checkFixtureOptions(given);
  const isVirtual = Boolean(virtualTime);
  const provider = new DeploymentProvider(
    async () => await FixtureDeployment.of(await start(options), given),
    scope,
  );
  provider.isSingle = Boolean(given.port || given.sentinelPort);
  const ofWorker = provider.workerPool === undefined ? {} : fixtureThatOwns(provider.workerPool);
  const provide = async (context: TestContext, use: Use<Deployment>): Promise<void> => {
    const reservation = provider.reservationOf(context);
    const handle = await reservation.handle;
    const release = reservation.retain();
    await use(handle);
    release();
  };
  const source = `({ ${Object.keys(ofWorker)} }, use) => {}`;
  // The fixtures are defined in the object form of test.extend(), which also works in vitest 3.
  const fixtures = {
    ...ofWorker,
    [name]: [withSourceText(source, provide), { auto: isVirtual }],
  };
  const root = isVirtual ? testInVirtualTime(provider) : base;
  const extended = (api as TestAPI | undefined)?.extend<object>(fixtures) ?? extendFlatly(root, fixtures);
  return allowScopedDependents(extended as TestAPI, name, provider) as never;
}

/**
 * Extends `root`, so that further calls of extend() add no stack frame to the declaration of a test. vitest looks for
 * the test's line in ten frames, and each extend() wraps the `test` that the method belongs to. Since vitest 4.1, which
 * added override(), the method takes the earlier fixtures from `this`. So that of `root` can serve all derived tests.
 */
function extendFlatly(root: TestAPI, fixtures: object): TestAPI {
  const extended = root.extend<object>(fixtures) as TestAPI;
  if (!('override' in base)) return extended;
  return interceptExtend(
    extended,
    (args, _extend, test) => Reflect.apply(root.extend, test, args) as TestAPI,
  );
}

/** A worker-scoped fixture, whose teardown stops the deployments. */
function fixtureThatOwns(pool: DeploymentPool): object {
  // biome-ignore lint/correctness/noEmptyPattern: vitest reads from the pattern which fixtures this one needs.
  const provide = async ({}: object, use: Use<null>): Promise<void> => {
    const release = pool.retain();
    await use(null);
    await release();
  };
  // The fixture's name is random, because vitest 3 keeps one value per name for the whole worker, in which
  // this module may be loaded again.
  return { [`pool${randomUUID().replaceAll('-', '')}`]: [provide, { scope: 'worker' }] };
}
