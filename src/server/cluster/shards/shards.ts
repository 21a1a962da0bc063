/** Shard membership: a master and its replicas share a shard id (cluster.c, clusterAddNodeToShard and updateShardId). */
import { since } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { topMasterOf } from './top-master.js';

/** A replica's shard id is rejected if it differs from its master's. */
const rejectsDivergentShardIds = since({ valkey: '8.1.0' });
/** A replica takes no shard id but its master's, and moves with the master when the master's id changes. */
const mastersDecideShardId = since({ redis: '7.4.7' });

/** Makes a node the last member of its shard. */
export function joinShard(state: ClusterState, node: ClusterNode): void {
  state.shardJoins++;
  node.shardOrder = state.shardJoins;
}

/** Applies the shard id that a node announced or got from its master. */
export function setShardId(state: ClusterState, node: ClusterNode, shardId: string): void {
  const { myself } = state;
  if (mastersDecideShardId(state.version)) {
    const { replicaOf } = node;
    if (node.shardId === shardId || (replicaOf !== null && replicaOf.shardId !== shardId)) return;
    for (const member of replicaOf === null ? [node, ...node.replicas] : [node])
      moveToShard(state, member, shardId);
    return;
  }
  if (rejectsDivergentShardIds(state.version) && node.isReplica && topMasterOf(node).shardId !== shardId) {
    state.host.log(
      'notice',
      `Shard id ${shardId} update request for node id ${node.id} diverges from existing primary shard id ${topMasterOf(node).shardId}, rejecting!`,
    );
    return;
  }
  if (node.shardId !== shardId) moveToShard(state, node, shardId);
  // The shard ids of this replica and its master can differ after an upgrade from a release without shard ids.
  if (node !== myself && myself.replicaOf === node && myself.shardId !== shardId) {
    moveToShard(state, myself, shardId);
    state.doBeforeSleep(BeforeSleepFlag.FSYNC_CONFIG);
  }
}

function moveToShard(state: ClusterState, node: ClusterNode, shardId: string): void {
  node.shardId = shardId;
  joinShard(state, node);
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
}

export function isInSameShard(one: ClusterNode, other: ClusterNode): boolean {
  return one.shardId === other.shardId;
}

/** The members of a shard in the order in which they joined it, without nodes in handshake. */
export function nodesInShard(state: ClusterState, shardId: string): ClusterNode[] {
  const members: ClusterNode[] = [];
  for (const node of state.nodes.list) {
    if (node.shardId === shardId && !node.inHandshake) members.push(node);
  }
  return members.sort(byShardOrder);
}

function byShardOrder(first: ClusterNode, second: ClusterNode): number {
  return first.shardOrder - second.shardOrder;
}
