/** Moves a spare replica to a master that has no working replica (cluster.c, clusterHandleSlaveMigration; specification, "Replica migration"). */
import { termsFor } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import { REPLICA_MIGRATION_DELAY_MS } from '../constants.js';
import { nodeAndShardForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { ReplicaCounts } from './replica-counts.js';
import { countNonFailingReplicas } from './replica-list.js';
import { setMyMaster } from './roles.js';

const namesShard = since({ valkey: '8.0.0' });

/** The replica counts of the masters, which are cached until the node table changes. */
function censusOf(state: ClusterState): ReplicaCounts {
  const { nodes, census } = state;
  if (census?.at === nodes.changes) return census.count;
  const count = new ReplicaCounts(state.myself);
  for (const node of nodes.list) {
    if (!node.hasFlag(NodeFlag.MYSELF | NodeFlag.NOADDR | NodeFlag.HANDSHAKE)) count.count(node);
  }
  state.census = { at: nodes.changes, count };
  return count;
}

/** Whether a master is orphaned and this replica may leave. Its own master must have the most replicas, and at least two. */
export function mayMigrate(state: ClusterState): boolean {
  if ((state.myself.replicaOf?.replicas.length ?? 0) < 2) return false;
  const { orphanedMasters, maxReplicas, siblings } = censusOf(state);
  if (orphanedMasters === 0 || maxReplicas < 2 || siblings !== maxReplicas) return false;
  return state.host.config['cluster-allow-replica-migration'] && state.ok && leavesEnoughReplicas(state);
}

export function considerReplicaMigration(state: ClusterState): void {
  if (!mayMigrate(state)) return;
  const { maxReplicas } = censusOf(state);
  const { target, candidate } = findTargetAndCandidate(state, maxReplicas);
  if (target === null || candidate !== state.myself) return;
  // During a failover a new master looks orphaned until its replicas have said that they follow it.
  if (state.host.nowMs() - target.orphanedTimeMs <= REPLICA_MIGRATION_DELAY_MS) return;
  const name = namesShard(state.version) ? nodeAndShardForLog(state, target) : target.id;
  state.host.log('notice', `Migrating to orphaned ${termsFor(state.version).primary} ${name}`);
  state.host.emit({ kind: 'replica-migration', to: target.id });
  setMyMaster(state, target, { afresh: true });
}

/** Whether this node's master keeps at least cluster-migration-barrier working replicas if this node leaves. */
function leavesEnoughReplicas(state: ClusterState): boolean {
  const master = state.myself.replicaOf;
  if (master === null) return false;
  let working = 0;
  for (const replica of master.replicas) {
    if (!replica.hasFlag(NodeFlag.FAIL | NodeFlag.PFAIL)) working++;
  }
  return working > state.host.config['cluster-migration-barrier'];
}

/**
 * Finds an orphaned master, and the replica that should move to it. Replicas with the same view choose the same one, so
 * only one moves.
 */
function findTargetAndCandidate(
  state: ClusterState,
  maxReplicas: number,
): { target: ClusterNode | null; candidate: ClusterNode } {
  const nowMs = state.host.nowMs();
  let target: ClusterNode | null = null;
  let candidate = state.myself;
  for (const node of state.nodes.list) {
    const working = node.isMaster ? countNonFailingReplicas(node) : 0;
    const orphaned = !node.isReplica && !node.isFailing && node.hasFlag(NodeFlag.MIGRATE_TO) && working === 0;
    if (orphaned) {
      if (target === null && node.slots.count > 0) target = node;
      if (node.orphanedTimeMs === 0) node.orphanedTimeMs = nowMs;
    } else {
      node.orphanedTimeMs = 0;
    }
    if (working !== maxReplicas) continue;
    for (const replica of node.replicas) {
      if (replica.id < candidate.id) candidate = replica;
    }
  }
  return { target, candidate };
}
