/**
 * Updates migrating and importing slots when one of the two shards fails over or ends the migration. This applies since
 * Valkey 8.0, whose replicas also know these slots (cluster_legacy.c, clusterUpdateSlotsConfigWith).
 */

import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { bumpConfigEpoch } from '../failover/epochs.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { isInSameShard } from '../shards/shards.js';
import { addSlot, deleteSlot } from './slot-assignment.js';
import type { SlotSet } from './slot-bitmap.js';

const SAVE_AND_UPDATE =
  BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.FSYNC_CONFIG;

/** Updates the migration state of a slot that has just passed to `claimer`. */
export function updateOpenSlotOnClaim(state: ClusterState, claimer: ClusterNode, slot: number): void {
  const { host, myself } = state;
  const { migratingTo, importingFrom } = state.slots;
  const target = migratingTo.get(slot);
  // A claim from this shard is a failover, and the migration continues. Any other claim ends it.
  if (target !== undefined && !isInSameShard(claimer, myself)) {
    host.log('notice', `Slot ${slot} is no longer being migrated to node ${inShard(state, target)}.`);
    migratingTo.delete(slot);
  }
  const source = importingFrom.get(slot);
  if (source === undefined || source === claimer) return;
  if (isInSameShard(claimer, source)) {
    host.log(
      'verbose',
      `Failover occurred in migration source. Update importing source for slot ${slot} to node ${inShard(state, claimer)}.`,
    );
    importingFrom.set(slot, claimer);
  } else {
    host.log('notice', `Slot ${slot} is no longer being imported from node ${inShard(state, source)}.`);
    importingFrom.delete(slot);
  }
}

/** Updates the migration state of open slots that `owner` does not claim. */
export function updateUnclaimedOpenSlots(
  state: ClusterState,
  owner: ClusterNode,
  epoch: number,
  claimed: SlotSet,
): void {
  const { host, myself, slots } = state;
  for (const [slot, target] of slots.migratingTo) {
    if (claimed.has(slot) || target === owner || !isInSameShard(target, owner)) continue;
    if (target.configEpoch >= epoch && !target.isReplica) continue;
    host.log(
      'verbose',
      `Failover occurred in migration target. Slot ${slot} is now being migrated to node ${inShard(state, owner)}.`,
    );
    slots.migratingTo.set(slot, owner);
    if (myself.isMaster) host.onSlotSet?.(slot);
    state.doBeforeSleep(SAVE_AND_UPDATE);
  }
  for (const [slot, source] of slots.importingFrom) {
    if (claimed.has(slot) || source !== owner || !myself.isMaster) continue;
    host.log(
      'notice',
      `Slot ${slot} is no longer being imported from node ${inShard(state, owner)}; Clear my importing source for the slot.`,
    );
    slots.importingFrom.delete(slot);
    if (slots.ownerOf(slot) === myself) continue;
    // The source has released the slot, probably to this node's former master, which failed before it could take it.
    deleteSlot(state, slot);
    addSlot(state, myself, slot);
    bumpConfigEpoch(state);
    state.doBeforeSleep(SAVE_AND_UPDATE);
  }
}

function inShard(state: ClusterState, node: ClusterNode): string {
  return `${nodeNameForLog(state, node)} in shard ${node.shardId}`;
}
