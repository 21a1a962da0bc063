/** connectSentinel(). The class of its handle is loaded by the first call. */
import { withCallSiteAsync } from '../../base/call-site.js';
import { type ConnectOptions, connectRemoteNodes } from './remote-nodes.js';
import type { RemoteSentinelGroup } from './remote-sentinel.js';

/**
 * Connects to a Sentinel group that another process or thread shares with shareCluster().
 * @param address Default: the environment variable REDIS_TEST_CLUSTER_ADDRESS.
 * @throws RedisTestClusterError as connectCluster() does.
 * @example
 * await using group = await connectSentinel(address);
 * const redis = new Redis({ name: group.name, sentinels: group.sentinels });
 */
export function connectSentinel(
  address?: string,
  options: ConnectOptions = {},
): Promise<RemoteSentinelGroup> {
  const call = 'connectSentinel()';
  return withCallSiteAsync(call, connectSentinel, async () => {
    const nodes = await connectRemoteNodes(call, 'sentinel', address, options);
    return new (await import('./remote-sentinel.js')).RemoteSentinelGroup(nodes);
  });
}
