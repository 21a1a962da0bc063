/** attachCluster(): the handle on a cluster that somebody else runs. */

import { whileAwake } from '../backends/process/while-awake.js';
import { assertSocketsCanWork } from '../io/fake-timers.js';
import { EventLog } from '../testkit/events/event-log.js';
import { Cluster } from '../topologies/cluster/cluster.js';
import { type AttachOptions, type ClusterSeed, resolveAttachOptions } from './attach-options.js';
import { observerOf, SERVICES } from './launch.js';

/**
 * The handle of any cluster on one that runs already: in Docker, in Kubernetes, in a cloud. Clients that are given its `seeds` go
 * through this process, so that `inject()`, `counters` and `whenCommand()` work; whoever knows the real addresses goes on as before.
 *
 * It reads and writes keys, and leaves the cluster as it is otherwise, unless `allow` says what may happen to it. `stop()` ends the
 * handle and not the cluster. New nodes are found by themselves.
 *
 * @param seeds some of its nodes: `'host:port'`, `'rediss://user:password@host:port'`, `{ host, port }`.
 * @throws RedisTestClusterError INVALID_ARGUMENT; START_FAILED when no seed answers as a node of a cluster. Calls that are not
 *   allowed are refused with NOT_ALLOWED, what nobody can do from here with UNSUPPORTED.
 * @example
 * await using cluster = await attachCluster('redis.staging:6379', { password, allow: ['failover'] });
 * const redis = new Redis.Cluster(cluster.seeds, { redisOptions: { password } });
 * await cluster.failover(cluster.nodeForKey('cart'));
 */
export async function attachCluster(
  seeds: ClusterSeed | readonly ClusterSeed[],
  options: AttachOptions = {},
): Promise<Cluster> {
  assertSocketsCanWork('attachCluster()');
  const resolved = resolveAttachOptions(seeds, options);
  const { AttachedBackend } = await import('../backends/attached/attached-backend.js');
  const { firstContact } = await import('../backends/attached/first-contact.js');
  return await whileAwake(async () => {
    const log = new EventLog();
    const backend = new AttachedBackend(
      resolved,
      await firstContact(resolved),
      observerOf(log, resolved.onLog),
    );
    try {
      const foundation = { seed: 0, log, backend, reportFolder: null };
      const cluster = new Cluster(foundation, SERVICES, { zones: [], masters: 1, formed: true });
      const { parts } = cluster;
      await backend.discover({
        onAdded: (instance) => parts.addNode(instance),
        onRemoved: (instance) => parts.topology.members.drop(instance),
      });
      await parts.life.rememberBaseline();
      parts.clients.reset();
      parts.events.beginTimeline();
      return cluster;
    } catch (error) {
      await backend.close();
      throw error;
    }
  });
}
