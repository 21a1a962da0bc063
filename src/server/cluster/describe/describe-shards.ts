/** The reply of CLUSTER SHARDS (cluster.c, clusterReplyShards). https://redis.io/docs/latest/commands/cluster-shards/ */
import { perRelease, since } from '../../releases/since.js';
import { MapReply, type Reply } from '../../resp/reply.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { nodesInShard } from '../shards/shards.js';
import { topMasterOf } from '../shards/top-master.js';
import { type AskingClient, ipForClient, preferredEndpoint } from './endpoint.js';

const knowsShards = since('7.2');

/**
 * The member whose slots are listed for a shard. A shard has two masters while one that was failed over is still down.
 */
const slotOwnerIn = perRelease<(members: readonly ClusterNode[]) => ClusterNode | undefined>(
  ([first]) => first && topMasterOf(first),
  [since({ redis: '7.4.7' }), (members) => members.filter(({ isFailing }) => !isFailing).map(topMasterOf)[0]],
  [since({ valkey: '7.2.6' }), (members) => members.find(({ slots }) => slots.count > 0)],
);
const listsShardIds = since({ valkey: '9.1.0' });

/**
 * Since 7.2, lists each shard with its nodes in the order in which they joined. 7.0 has no shard ids, and lists each
 * master.
 * @param nodes all known nodes, whose order decides that of the shards.
 */
export function describeShards(
  state: ClusterState,
  askingClient: AskingClient,
  nodes: readonly ClusterNode[] = state.nodes.list,
): Reply {
  const entries: Reply[] = [];
  const { version } = askingClient;
  if (!knowsShards(version)) {
    for (const node of nodes) {
      if (node.isMaster) entries.push(shardEntry(state, node, [node, ...node.replicas], askingClient));
    }
    return entries;
  }
  const described = new Set<string>();
  for (const { shardId, inHandshake } of nodes) {
    if (inHandshake || described.has(shardId)) continue;
    described.add(shardId);
    const members = nodesInShard(state, shardId);
    entries.push(shardEntry(state, slotOwnerIn(version)(members), members, askingClient));
  }
  return entries;
}

function shardEntry(
  state: ClusterState,
  master: ClusterNode | undefined,
  members: readonly ClusterNode[],
  askingClient: AskingClient,
): Reply {
  const slots = master?.slots.ranges.flat() ?? [];
  const nodes = members.map((node) => nodeEntry(state, node, askingClient));
  const entry: Reply[] = ['slots', slots, 'nodes', nodes];
  if (listsShardIds(state.version)) entry.push('id', members[0]?.shardId ?? '');
  return new MapReply(entry);
}

function nodeEntry(state: ClusterState, node: ClusterNode, askingClient: AskingClient): Reply {
  // Redis 7.0 knows a node's TLS port only if tls-cluster is on.
  const tlsPort = knowsShards(askingClient.version) || state.host.config['tls-cluster'] ? node.tlsPort : 0;
  const offset = node.isMyself ? state.host.replication.offset() : node.replicationOffset;
  const entry: Reply[] = ['id', node.id];
  const mapped = askingClient.announced?.(node.id)?.port;
  if (node.port !== 0) entry.push('port', mapped ?? (node.clientPort || node.port));
  if (tlsPort !== 0) entry.push('tls-port', mapped ?? (node.clientTlsPort || tlsPort));
  entry.push('ip', ipForClient(node, askingClient));
  entry.push('endpoint', preferredEndpoint(state.host.config, node, askingClient));
  if (node.hostname !== '') entry.push('hostname', node.hostname);
  entry.push('role', node.isReplica ? 'replica' : 'master');
  entry.push('replication-offset', offset, 'health', healthOf(node, offset));
  if (node.availabilityZone !== '') entry.push('availability-zone', node.availabilityZone);
  return new MapReply(entry);
}

function healthOf(node: ClusterNode, offset: number): string {
  if (node.isFailing) return 'fail';
  return node.isReplica && offset === 0 ? 'loading' : 'online';
}
