/** Changes the roles of nodes (cluster.c, clusterSetNodeAsMaster and clusterSetMaster). */

import { since } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { SLOT_COUNT } from '../constants.js';
import { resetManualFailover } from '../failover/manual-failover.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { addReplica, removeReplica } from './replica-list.js';
import { setShardId } from './shards.js';

/**
 * Migrating and importing slots survive a failover within the shard, and getting a new master cancels a
 * pending election.
 */
const keepsStateInShardFailover = since({ valkey: '8.0.0' });
/** A change of master or config epoch is broadcast immediately. */
export const broadcastsRoleChanges = since({ valkey: '8.1.0' });
/** A node broadcasts at once that it has a new master, whatever the reason. */
const announcesNewMaster = since({ redis: '8.6.0' });
const dropsChannelsOfOtherShards = since({ redis: '7.4.0', valkey: '8.0.0' });
const logsRoleChanges = since({ valkey: '9.0.0' });

/** Records that a replica has become a master. */
export function setNodeAsMaster(state: ClusterState, node: ClusterNode): void {
  if (node.isMaster) return;
  if (node.replicaOf !== null) {
    removeReplica(node.replicaOf, node);
    // The node's shard had replicas, so replicas may migrate to it.
    if (node !== state.myself) node.flags |= NodeFlag.MIGRATE_TO;
  }
  if (logsRoleChanges(state.version)) {
    state.host.log(
      'notice',
      `Reconfiguring node ${nodeNameForLog(state, node)} as primary for shard ${node.shardId}`,
    );
  }
  node.flags = (node.flags & ~NodeFlag.REPLICA) | NodeFlag.MASTER;
  node.replicaOf = null;
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE);
  if (node !== state.myself) state.host.emit({ kind: 'role-seen', node: node.id, role: 'master', of: null });
}

export interface SetMasterOptions {
  /** The master has another replication history, so Valkey 8 and later attempt no partial resync. */
  readonly afresh?: boolean;
  /** Keeps the migrating and importing slots, after a failover within the shard. */
  readonly keepsOpenSlots?: boolean;
}

/** Makes this node a replica of `master`. This node must have no slots. */
export function setMyMaster(state: ClusterState, master: ClusterNode, how: SetMasterOptions = {}): void {
  const { myself } = state;
  if (master === myself) throw new Error(`node ${myself.id} was told to replicate itself`);
  if (myself.slots.count !== 0) {
    throw new Error(
      `node ${myself.id} was told to become a replica while it owns ${myself.slots.count} slots`,
    );
  }
  if (myself.isMaster) {
    myself.flags &= ~(NodeFlag.MASTER | NodeFlag.MIGRATE_TO);
    myself.flags |= NodeFlag.REPLICA;
    if (!keepsStateInShardFailover(state.version)) state.slots.closeAllOpenSlots();
  } else if (myself.replicaOf !== null) {
    removeReplica(myself.replicaOf, myself);
  }
  if (keepsStateInShardFailover(state.version) && how.keepsOpenSlots !== true)
    state.slots.closeAllOpenSlots();
  myself.replicaOf = master;
  setShardId(state, myself, master.shardId);
  addReplica(master, myself);
  replicateFrom(state, master, how.afresh === true && keepsStateInShardFailover(state.version));
  if (dropsChannelsOfOtherShards(state.version)) dropChannelsOutside(state, master);
  resetManualFailover(state);
  state.host.slotMigrations?.onOwnershipChanged();
  if (keepsStateInShardFailover(state.version)) state.election.timeMs = 0;
  if (announcesNewMaster(state.version)) state.doBeforeSleep(BeforeSleepFlag.BROADCAST);
  state.host.emit({ kind: 'became-replica', of: master.id });
}

/**
 * A replica whose master has become a replica follows that node's master. @returns false if there is none, or it is
 * this node.
 */
export function followMasterOfMaster(state: ClusterState): boolean {
  const grandmaster = state.myself.replicaOf?.replicaOf ?? null;
  if (grandmaster === null || grandmaster === state.myself) return false;
  state.host.log(
    'notice',
    `I'm a sub-replica! Reconfiguring myself as a replica of grandmaster ${grandmaster.id} (${grandmaster.nodename})`,
  );
  setMyMaster(state, grandmaster);
  state.doBeforeSleep(
    BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.FSYNC_CONFIG,
  );
  return true;
}

/**
 * Unsubscribes clients from shard channels outside the master's slots, which would get no messages (Valkey's
 * removeAllNotOwnedShardChannelSubscriptions).
 */
function dropChannelsOutside({ host }: ClusterState, master: ClusterNode): void {
  let first = 0;
  for (const [start, end] of master.slots.ranges) {
    host.clients.dropShardChannels(first, start - 1);
    first = end + 1;
  }
  host.clients.dropShardChannels(first, SLOT_COUNT - 1);
}

/** Points the replication of this node at the address that `master` has now. */
export function replicateFrom(state: ClusterState, master: ClusterNode, afresh = false): void {
  const { config, clients, replication } = state.host;
  // Blocked clients are dealt with whenever the node gets a master, even if it was a replica already.
  clients.disconnectBlockedClients();
  replication.replicateFrom(master.ip, config['tls-replication'] ? master.tlsPort : master.port, !afresh);
}
