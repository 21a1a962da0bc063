/** CLUSTER RESET (cluster.c, clusterReset). */
import { since } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { NODE_ID_LENGTH, SLOT_COUNT } from '../constants.js';
import { resetManualFailover } from '../failover/manual-failover.js';
import { setNodeAsMaster } from '../shards/roles.js';
import { joinShard } from '../shards/shards.js';
import { deleteSlot } from '../slots/slot-assignment.js';
import { deleteNode } from './node-removal.js';

/** Every reset gives the node a new shard id. */
const leavesShard = since({ valkey: '9.1.0' });
const replicasLeaveShard = since({ valkey: '9.0.0' });
/** Before 7.2, the blacklist of CLUSTER FORGET survives a reset. */
const clearsBlacklist = since('7.2');

/**
 * Forgets all slots and all other nodes, and turns a replica into an empty master. A hard reset also replaces the node
 * id and shard id, and zeroes the epochs.
 */
export function resetCluster(state: ClusterState, hard: boolean): void {
  const { host, myself } = state;
  if (myself.isReplica && !leavesShard(state.version)) {
    dropMaster(state);
    if (replicasLeaveShard(state.version)) myself.shardId = host.random.hex(NODE_ID_LENGTH);
  }
  state.slots.closeAllOpenSlots();
  resetManualFailover(state);
  for (let slot = 0; slot < SLOT_COUNT; slot++) deleteSlot(state, slot);
  for (const node of state.nodes.list) {
    if (node !== myself) deleteNode(state, node, 'cluster reset');
  }
  if (clearsBlacklist(state.version)) state.nodes.clearBlacklist();
  host.slotMigrations?.onOwnershipChanged();
  if (hard) {
    state.currentEpoch = 0;
    state.lastVoteEpoch = 0;
    myself.configEpoch = 0;
    host.log('notice', 'configEpoch set to 0 via CLUSTER RESET HARD');
    state.nodes.rename(myself, host.random.hex(NODE_ID_LENGTH));
    if (!leavesShard(state.version)) myself.shardId = host.random.hex(NODE_ID_LENGTH);
    host.log('notice', `Node hard reset, now I'm ${myself.id}`);
  }
  if (leavesShard(state.version)) {
    myself.shardId = host.random.hex(NODE_ID_LENGTH);
    host.log('notice', `Moving myself to a new shard ${myself.shardId}.`);
    if (myself.isReplica) dropMaster(state);
  }
  joinShard(state, myself);
  state.doBeforeSleep(
    BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.FSYNC_CONFIG,
  );
  host.emit({ kind: 'reset', hard });
}

/** CLUSTER REPLICATE NO ONE (Valkey 9). */
export function replicateNoOne(state: ClusterState): void {
  const { host, myself } = state;
  if (myself.isMaster) return;
  dropMaster(state);
  state.slots.closeAllOpenSlots();
  resetManualFailover(state);
  myself.shardId = host.random.hex(NODE_ID_LENGTH);
  joinShard(state, myself);
  if (leavesShard(state.version)) host.log('notice', `Moving myself to a new shard ${myself.shardId}.`);
  state.doBeforeSleep(BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.BROADCAST);
}

/** Turns a replica into an empty master. */
function dropMaster(state: ClusterState): void {
  setNodeAsMaster(state, state.myself);
  state.host.replication.stopReplicating();
  state.host.keys.emptyDataset();
}
