/** A cluster for a test file (or a suite), started and stopped by the hooks of whatever test runner is there. */

import { Cluster, type ClusterOptions, startCluster } from '../index.js';
import { areHooks, type BetweenTests, type TestHooks } from './test-hooks.js';
import { useDeployment } from './use-deployment.js';

export interface UseClusterOptions extends ClusterOptions {
  /**
   * What is done before each test. `'reset'` (default): faults end, nodes that are away come back, the data goes, and the
   * topology is the one it started with (`cluster.reset()`). What `cluster.snapshot()` gave: the same, and
   * then its data are there. `'flush'`: only the data goes. `'nothing'`: the tests build
   * on each other.
   */
  readonly betweenTests?: BetweenTests;
}

/**
 * Starts a cluster before the tests, brings it back to its beginning before each of them, and stops it after the last.
 * Call it where hooks may be called: at the top of a file or in a describe block.
 *
 * @param masters number of masters, default 3; or one object with all options.
 * @param replicasPerMaster default 1.
 * @param hooks the hooks to register with; default: the global ones (Jest, mocha, vitest with `globals`).
 * @param options as startCluster takes them, and `betweenTests`; before the hooks or after them.
 * @returns the cluster. It stands for the one that is started later: touch it in tests and hooks only.
 * @throws RedisTestClusterError INVALID_ARGUMENT when there are no hooks; NOT_STARTED when it is used too early.
 * @example
 * import test from 'node:test';
 * const cluster = useCluster(3, 1, test);
 * test('...', async () => { await new Redis.Cluster(cluster.seeds).set('key', 'value'); });
 */
export function useCluster(
  masters?: number,
  replicasPerMaster?: number,
  hooks?: TestHooks,
  options?: UseClusterOptions,
): Cluster;
export function useCluster(
  masters: number | undefined,
  replicasPerMaster: number | undefined,
  options: UseClusterOptions,
  hooks?: TestHooks,
): Cluster;
export function useCluster(options: UseClusterOptions, hooks?: TestHooks): Cluster;
export function useCluster(hooks: TestHooks, options?: UseClusterOptions): Cluster;
export function useCluster(
  ...given: readonly (number | UseClusterOptions | TestHooks | undefined)[]
): Cluster {
  const hooks = given.find(areHooks);
  const [first, second, ...rest] = hooks === undefined ? given : given.filter((one) => one !== hooks);
  const isOptions = typeof first === 'object';
  const third = rest.find((one) => one !== undefined);
  const { betweenTests = 'reset', ...options } = ((isOptions ? first : third) ?? {}) as UseClusterOptions;
  return useDeployment(
    'useCluster()',
    { hooks, betweenTests, example: 'useCluster(3, 1, hooks)' },
    Cluster.prototype,
    () =>
      isOptions
        ? startCluster(options)
        : startCluster(first as number | undefined, second as number | undefined, options),
  );
}
