/**
 * The last step of an atomic slot migration, in which the target claims the slots (performSlotImportJobFailover of
 * cluster_migrateslots.c).
 */
import { inValkey } from '../../releases/since.js';
import { type ClusterState, Todo } from '../cluster-state.js';
import { bumpConfigEpoch } from '../failover/epochs.js';
import { updateClusterState } from '../health.js';
import { addSlot, deleteSlot } from '../slots/slot-assignment.js';
import { type SlotRange, slotsOf } from './slot-ranges.js';

export function takeOverSlots(state: ClusterState, ranges: readonly SlotRange[]): void {
  const { host, myself } = state;
  // A greater config epoch makes other nodes accept the new owner.
  bumpConfigEpoch(state);
  let slotCount = 0;
  let from: string | null = null;
  for (const slot of slotsOf(ranges)) {
    from ??= state.slots.ownerOf(slot)?.id ?? null;
    deleteSlot(state, slot);
    addSlot(state, myself, slot);
    slotCount++;
  }
  host.emit({ kind: 'slots-moved', from, to: myself.id, slotCount, epoch: myself.configEpoch });
  // Redis skips this update, so a target that had no slots reports the old cluster_size until the next change.
  if (inValkey(state.version)) updateClusterState(state);
  state.doBeforeSleep(Todo.SAVE_CONFIG | Todo.FSYNC_CONFIG | Todo.BROADCAST);
}
