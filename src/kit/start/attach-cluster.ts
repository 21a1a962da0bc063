/** attachCluster(): a handle for a cluster that is already running. */

import type { OptionsInput } from '../../api/types/options-input.js';
import { withCallSiteAsync } from '../../base/call-site.js';
import { keepProcessAliveUntil } from '../../runtime/natives.js';
import { assertSocketsCanWork } from '../../server/io/fake-timers.js';
import { EventLog } from '../components/events/event-log.js';
import { Cluster } from '../topologies/cluster/cluster.js';
import { type AttachOptions, type ClusterSeed, resolveAttachOptions } from './attach-options.js';
import { DEPLOYMENT_SERVICES, nodeObserverOf } from './launch.js';

/**
 * Returns a handle for a cluster that is already running, for example in Docker, in Kubernetes or at a cloud provider. Clients that
 * use its `seeds` connect through this process, so `inject()`, `counters` and `whenCommand()` work for them.
 *
 * Anything beyond reading and writing keys needs a permission in `allow`. New nodes are discovered automatically. `stop()` closes
 * the handle and leaves the cluster running.
 *
 * @param seeds one or more of its nodes: `'host:port'`, `'rediss://user:password@host:port'` or `{ host, port }`.
 * @throws RedisTestClusterError INVALID_ARGUMENT; START_FAILED if no node can be reached, or the release is older than Redis 7.0.
 * @example
 * await using cluster = await attachCluster('redis.staging:6379', { password, allow: ['failover'] });
 * const redis = new Redis.Cluster(cluster.seeds, { redisOptions: { password } });
 * await cluster.failover(cluster.nodeForKey('cart'));
 */
export function attachCluster(
  seeds: ClusterSeed | readonly ClusterSeed[],
  options: OptionsInput<AttachOptions> = {},
): Promise<Cluster> {
  return withCallSiteAsync('attachCluster()', attachCluster, () => attach(seeds, options as AttachOptions));
}

async function attach(seeds: ClusterSeed | readonly ClusterSeed[], options: AttachOptions): Promise<Cluster> {
  assertSocketsCanWork('attachCluster()');
  const resolved = resolveAttachOptions(seeds, options);
  const { AttachedBackend } = await import('../backends/attached/attached-backend.js');
  const { discoverCluster } = await import('../backends/attached/discovery.js');
  const open = async (): Promise<Cluster> => {
    const log = new EventLog();
    const backend = new AttachedBackend(
      resolved,
      await discoverCluster(resolved),
      nodeObserverOf(log, resolved.onLog),
    );
    try {
      const startContext = { seed: 0, strict: resolved.strict, log, backend, reportFolder: null };
      const cluster = new Cluster(startContext, DEPLOYMENT_SERVICES, { zones: [], formed: true });
      const { kit } = cluster;
      await backend.discover({
        onAdded: (backendNode) => kit.addNode(backendNode),
        onRemoved: (backendNode) => kit.topology.drop(backendNode),
      });
      if (resolved.hazards) await kit.clients.recordHazards(1);
      await kit.lifecycle.rememberBaseline();
      kit.clients.reset();
      kit.events.beginTimeline();
      return cluster;
    } catch (error) {
      await backend.close();
      throw error;
    }
  };
  return await keepProcessAliveUntil(open());
}
