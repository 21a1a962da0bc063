/** The list of replicas a master has (cluster.c, clusterNodeAddSlave, clusterNodeRemoveSlave, clusterCountNonFailingSlaves). */
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';

const sortsReplicas = since({ valkey: '8.0.0' });

/** The replicas as CLUSTER SLOTS and CLUSTER REPLICAS list them: as learned, or by id since Valkey 8. */
export function listedReplicas(master: ClusterNode, version: RedisVersion): readonly ClusterNode[] {
  const { replicas } = master;
  if (replicas.length < 2 || !sortsReplicas(version)) return replicas;
  return [...replicas].sort((one, other) => (one.id < other.id ? -1 : 1));
}

/** Adds a replica, and makes the master a valid target of replica migration (MIGRATE_TO). */
export function addReplica(master: ClusterNode, replica: ClusterNode): void {
  if (master.replicas.includes(replica)) return;
  // concat() saves memory: push() would reserve 17 elements in each of up to half a million entries.
  master.replicas = master.replicas.concat([replica]);
  master.watcher?.onNodeChanged(master);
  master.flags |= NodeFlag.MIGRATE_TO;
}

export function removeReplica(master: ClusterNode, replica: ClusterNode): void {
  const index = master.replicas.indexOf(replica);
  if (index === -1) return;
  master.replicas = master.replicas.filter((other) => other !== replica);
  master.watcher?.onNodeChanged(master);
  if (master.replicas.length === 0) master.flags &= ~NodeFlag.MIGRATE_TO;
}

/** Counts the replicas that are not flagged FAIL, including those flagged PFAIL. */
export function countNonFailingReplicas(master: ClusterNode): number {
  let count = 0;
  for (const replica of master.replicas) {
    if (!replica.isFailing) count++;
  }
  return count;
}
