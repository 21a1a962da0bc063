/**
 * Applies the CLUSTER commands that change slots, once the commands have validated them (cluster.c, clusterCommand;
 * specification, "Cluster live reconfiguration").
 */
import { since } from '../../releases/since.js';
import { broadcastPong } from '../bus/broadcast.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { broadcastsNewEpoch, bumpConfigEpoch } from '../failover/epochs.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { broadcastsRoleChanges, setMyMaster } from '../shards/roles.js';
import { addSlot, deleteSlot, deleteSlotsOf } from './slot-assignment.js';

/** CLUSTER SETSLOT is replicated. */
export const replicatesSetSlot = since({ valkey: '8.0.0' });

const SAVE_AND_UPDATE = BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE;

/** CLUSTER ADDSLOTS and ADDSLOTSRANGE. */
export function addSlotsToMyself(state: ClusterState, slots: Iterable<number>): void {
  let added = 0;
  for (const slot of slots) {
    state.slots.importingFrom.delete(slot);
    if (!addSlot(state, state.myself, slot)) throw new Error(`slot ${slot} was to be added but has an owner`);
    added++;
  }
  emitMoved(state, null, state.myself, added);
  state.doBeforeSleep(SAVE_AND_UPDATE);
}

/** CLUSTER DELSLOTS and DELSLOTSRANGE: makes this node forget the owners, whoever they are. */
export function unassignSlots(state: ClusterState, slots: Iterable<number>): void {
  for (const slot of slots) {
    state.slots.importingFrom.delete(slot);
    if (!deleteSlot(state, slot)) throw new Error(`slot ${slot} was to be deleted but has no owner`);
  }
  state.doBeforeSleep(SAVE_AND_UPDATE);
}

export function flushMySlots(state: ClusterState): void {
  deleteSlotsOf(state, state.myself);
  state.doBeforeSleep(SAVE_AND_UPDATE);
}

export function setSlotMigrating(state: ClusterState, slot: number, target: ClusterNode): void {
  state.slots.migratingTo.set(slot, target);
  state.host.onSlotSet?.(slot);
  state.doBeforeSleep(SAVE_AND_UPDATE);
}

export function setSlotImporting(state: ClusterState, slot: number, source: ClusterNode): void {
  state.slots.importingFrom.set(slot, source);
  state.host.onSlotSet?.(slot);
  state.doBeforeSleep(SAVE_AND_UPDATE);
}

export function setSlotStable(state: ClusterState, slot: number): void {
  state.slots.importingFrom.delete(slot);
  state.slots.migratingTo.delete(slot);
  state.host.onSlotSet?.(slot);
  state.doBeforeSleep(SAVE_AND_UPDATE);
}

/** CLUSTER SETSLOT NODE: ends a migration, or repairs the view of this node. */
export function setSlotNode(state: ClusterState, slot: number, node: ClusterNode): void {
  const { host, myself, slots } = state;
  if (host.keys.countKeysInSlot(slot) === 0) slots.migratingTo.delete(slot);
  const former = slots.ownerOf(slot);
  deleteSlot(state, slot);
  addSlot(state, node, slot);
  if (former !== node) emitMoved(state, former, node, 1);

  const { myMaster } = state;
  const isMyShardEmpty =
    former !== null && former === myMaster && former !== node && former.slots.count === 0;
  if (isMyShardEmpty && (myself.isMaster || replicatesSetSlot(state.version))) followSlot(state, node);
  const isImported = node === myself || (node === myself.replicaOf && replicatesSetSlot(state.version));
  if (isImported && slots.importingFrom.delete(slot) && node === myself) {
    // A greater epoch makes other nodes accept the new owner, and an election per slot would be too slow.
    const bumped = broadcastsRoleChanges(state.version) ? 'ConfigEpoch' : 'configEpoch';
    if (bumpConfigEpoch(state)) host.log('notice', `${bumped} updated after importing slot ${slot}`);
    if (broadcastsNewEpoch(state.version)) state.doBeforeSleep(BeforeSleepFlag.BROADCAST);
    else broadcastPong(state, 'all');
  }
  host.onSlotSet?.(slot);
  state.doBeforeSleep(SAVE_AND_UPDATE);
}

/** Makes this node a replica of `owner`, which took its shard's last slot, if replica migration is allowed. */
function followSlot(state: ClusterState, owner: ClusterNode): void {
  const { host, myself } = state;
  const name = nodeNameForLog(state, owner);
  if (host.config['cluster-allow-replica-migration']) {
    host.log(
      'notice',
      replicatesSetSlot(state.version)
        ? `Lost my last slot during slot migration. Reconfiguring myself as a replica of ${name} in shard ${owner.shardId}`
        : `Configuration change detected. Reconfiguring myself as a replica of ${name}`,
    );
    setMyMaster(state, owner, { afresh: true });
    state.doBeforeSleep(BeforeSleepFlag.FSYNC_CONFIG);
    if (broadcastsRoleChanges(state.version)) state.doBeforeSleep(BeforeSleepFlag.BROADCAST);
  } else if (myself.isMaster && replicatesSetSlot(state.version)) {
    host.log(
      'notice',
      `My last slot was migrated to node ${name} in shard ${owner.shardId}. I am now an empty primary.`,
    );
  }
}

function emitMoved(state: ClusterState, from: ClusterNode | null, to: ClusterNode, slotCount: number): void {
  if (slotCount === 0) return;
  state.host.emit({
    kind: 'slots-moved',
    from: from === null ? null : from.id,
    to: to.id,
    slotCount,
    epoch: to.configEpoch,
  });
}
