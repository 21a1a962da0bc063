/** startCluster(): from options to a cluster that is ready. */

import type { OptionsInput } from '../../api/types/options-input.js';
import { withCallSiteAsync } from '../../base/call-site.js';
import { assertSocketsCanWork } from '../../server/io/fake-timers.js';
import { defaultSeed } from '../components/repeat/default-seed.js';
import { withReportOnTimeout } from '../report/failure-report.js';
import { Cluster } from '../topologies/cluster/cluster.js';
import { type ClusterOptions, optionsFromArguments, resolveClusterOptions } from './cluster-options.js';
import { DEPLOYMENT_SERVICES, launch } from './launch.js';

/**
 * Starts a Redis Cluster inside this process, on real ports, with a clock that you can move. Your timers stay real.
 *
 * Resolves when every node reports `cluster_state:ok`, every slot is served and every replica is in sync. Registers no
 * hooks: call `stop()` when you are done (or use `await using`). It does not keep the process alive.
 *
 * @param masters number of masters, default 3; or one object with all options.
 * @param replicasPerMaster replicas of each master, default 1.
 * @param options see ClusterOptions.
 * @throws RedisTestClusterError INVALID_ARGUMENT, PORT_IN_USE, START_FAILED,
 *   FAKED_TIMERS when process.nextTick is faked.
 * @example
 * const cluster = await startCluster(3, 1);
 * const redis = new Redis.Cluster(cluster.seeds);
 * await redis.set(keyForSlot(42), 'value');
 * await cluster.stop();
 */
export function startCluster(
  masters?: number,
  replicasPerMaster?: number,
  options?: OptionsInput<ClusterOptions>,
): Promise<Cluster>;
export function startCluster(options: OptionsInput<ClusterOptions>): Promise<Cluster>;
export function startCluster(
  mastersOrOptions?: number | object,
  replicasPerMaster?: number,
  options?: object,
): Promise<Cluster> {
  return withCallSiteAsync('startCluster()', startCluster, () =>
    start(optionsFromArguments(mastersOrOptions, replicasPerMaster, options), true),
  );
}

/**
 * A cluster without sockets, for this process alone: its nodes have the same addresses each time. Only the
 * test kit itself uses it.
 */
export function startClusterInMemory(options: ClusterOptions): Promise<Cluster> {
  return start(options, false);
}

async function start(options: ClusterOptions, hasSockets: boolean): Promise<Cluster> {
  assertSocketsCanWork('startCluster()');
  const resolved = resolveClusterOptions(options, defaultSeed);
  const { formCluster } = await import('../topologies/cluster/form-cluster.js');
  return await launch(resolved, {
    topology: 'cluster',
    hasSockets,
    form: async (startContext, readyAtMs) => {
      const cluster = new Cluster(startContext, DEPLOYMENT_SERVICES, resolved);
      await withReportOnTimeout(cluster, formCluster(cluster.kit, resolved, readyAtMs));
      if (resolved.mapAddresses !== null) cluster.kit.addresses.map(resolved.mapAddresses);
      return cluster;
    },
  });
}
