/** Adds a deployment of any kind to a vitest `test` as a fixture. https://vitest.dev/guide/test-context */

import { randomUUID } from 'node:crypto';
import type { TestAPI, TestContext } from 'vitest';
import type { Deployment, VirtualTimeOptions } from '../index.js';
import { withSource } from '../runners/fixture-definitions.js';
import { isLatest, withFixtureTime } from '../session/test-setup.js';
import type { DeploymentPool } from './deployment-pool.js';
import type { TestWithNodes } from './vitest-builder-types.js';
import { DeploymentProvider } from './vitest-deployment-provider.js';
import { allowScopedDependents } from './vitest-scoped-fixtures.js';
import { inVirtualTimeOf } from './vitest-virtual-time.js';

type Use<Value> = (value: Value) => Promise<void>;

interface FixtureOptions {
  readonly scope?: 'file' | 'worker';
  readonly betweenTests?: 'reset' | 'rollback';
  readonly strict?: boolean | 'latest';
  readonly port?: number | undefined;
  readonly sentinelPort?: number | undefined;
  readonly virtualTime?: boolean | VirtualTimeOptions;
}

/**
 * Extends a vitest `test` with a fixture that provides a deployment.
 * @param name the fixture's name.
 * @param start starts the deployment. It gets the options without those of the fixture.
 */
export function withDeployment<
  Fixtures,
  Name extends string,
  Handle extends Deployment,
  Options extends FixtureOptions,
>(
  api: TestAPI<Fixtures>,
  name: Name,
  start: (options: Omit<Options, 'scope' | 'betweenTests' | 'virtualTime'>) => Promise<Handle>,
  given: Options,
): TestWithNodes<Fixtures & { readonly [Key in Name]: Handle }> {
  const { scope = 'file', betweenTests = 'reset', virtualTime = false, ...options } = given;
  const startWithTime = async () => await withFixtureTime(await start(options), virtualTime);
  const provider = new DeploymentProvider(startWithTime, scope, {
    isVirtual: virtualTime !== false,
    betweenTests,
  });
  provider.isSingle = Boolean(given.port || given.sentinelPort);
  provider.hasVirtualSetUp = virtualTime !== false && isLatest(given.strict);
  const ofWorker = provider.workerPool === undefined ? {} : fixtureThatOwns(provider.workerPool);
  const provide = async (context: TestContext, use: Use<Handle>): Promise<void> => {
    const reservation = provider.reservationOf(context);
    const handle = await reservation.handle;
    const release = reservation.retain();
    await use(handle);
    release();
  };
  const source = `({ ${Object.keys(ofWorker)} }, use) => {}`;
  // The fixtures are defined in the object form of test.extend(), which also works in vitest 3.
  const fixtures = { ...ofWorker, [name]: [withSource(source, provide), { auto: virtualTime !== false }] };
  const extended = allowScopedDependents(
    (api as unknown as TestAPI).extend<object>(fixtures) as TestAPI,
    name,
    provider,
  );
  if (virtualTime === false) return extended as never;
  return inVirtualTimeOf(extended, name, provider, virtualTime === true ? {} : virtualTime) as never;
}

/** A worker-scoped fixture, whose teardown stops the deployments. */
function fixtureThatOwns(pool: DeploymentPool<Deployment>): object {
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
