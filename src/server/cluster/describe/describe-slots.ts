/** The reply of CLUSTER SLOTS (cluster.c, clusterReplyMultiBulkSlots). https://redis.io/docs/latest/commands/cluster-slots/ */

import { since } from '../../releases/since.js';
import { MapReply, type Reply } from '../../resp/reply.js';
import type { ClusterState } from '../cluster-state.js';
import { SLOT_COUNT } from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { listedReplicas } from '../shards/replica-list.js';
import { type AskingClient, ipForClient, portForClient, preferredEndpoint } from './endpoint.js';

const listsMetadata = since('7.0');

export function describeSlots(state: ClusterState, askingClient: AskingClient): Reply {
  const ranges: Reply[] = [];
  /** Caches the node entries of each master, which are the same for all of its ranges. */
  const nodesOf = new Map<ClusterNode, Reply[]>();
  for (let first = 0, last = 0; first < SLOT_COUNT; first = last + 1) {
    last = state.slots.endOfRun(first, SLOT_COUNT - 1);
    const owner = state.slots.ownerOf(first);
    if (owner === null) continue;
    const nodes = nodesOf.get(owner) ?? nodesServing(state, owner, askingClient);
    nodesOf.set(owner, nodes);
    ranges.push([first, last, ...nodes]);
  }
  return ranges;
}

function nodesServing(state: ClusterState, owner: ClusterNode, askingClient: AskingClient): Reply[] {
  const nodes = [nodeEntry(state, owner, askingClient)];
  for (const replica of listedReplicas(owner, state.version)) {
    if (isAvailable(state, replica)) nodes.push(nodeEntry(state, replica, askingClient));
  }
  return nodes;
}

/**
 * Whether CLUSTER SLOTS lists a replica. The offset 0 is taken to mean that its first synchronization has not finished.
 * This node's own offset is not in the node table.
 */
function isAvailable(state: ClusterState, replica: ClusterNode): boolean {
  if (replica.isFailing) return false;
  return (replica.isMyself ? state.host.replication.offset() : replica.replicationOffset) !== 0;
}

function nodeEntry(state: ClusterState, node: ClusterNode, askingClient: AskingClient): Reply {
  const preferred = state.host.config['cluster-preferred-endpoint-type'];
  const endpoint =
    preferred === 'unknown-endpoint' ? null : preferredEndpoint(state.host.config, node, askingClient);
  const metadata: Reply[] = [];
  if (preferred !== 'ip') metadata.push('ip', ipForClient(node, askingClient));
  if (preferred !== 'hostname' && node.hostname !== '') metadata.push('hostname', node.hostname);
  if (node.availabilityZone !== '') metadata.push('availability-zone', node.availabilityZone);
  const entry = [endpoint, portForClient(state.host.config, node, askingClient), node.id];
  return listsMetadata(state.version) ? [...entry, new MapReply(metadata)] : entry;
}
