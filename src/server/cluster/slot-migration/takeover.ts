/**
 * The last step of an atomic slot migration, in which the target claims the slots (performSlotImportJobFailover of
 * cluster_migrateslots.c).
 */
import { inValkey } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { bumpConfigEpoch } from '../failover/epochs.js';
import { updateClusterState } from '../health.js';
import { addSlot, deleteSlot } from '../slots/slot-assignment.js';
import { type SlotRange, slotsInRanges } from './slot-ranges.js';

export function takeOverSlots(state: ClusterState, ranges: readonly SlotRange[]): void {
  const { host, myself } = state;
  // A greater config epoch makes other nodes accept the new owner.
  bumpConfigEpoch(state);
  let slotCount = 0;
  let from: string | null = null;
  for (const slot of slotsInRanges(ranges)) {
    from ??= state.slots.ownerOf(slot)?.id ?? null;
    deleteSlot(state, slot);
    addSlot(state, myself, slot);
    slotCount++;
  }
  host.emit({ kind: 'slots-moved', from, to: myself.id, slotCount, epoch: myself.configEpoch });
  // Redis skips this update, so a target that had no slots reports the old cluster_size until the next change.
  if (inValkey(state.version)) updateClusterState(state);
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.FSYNC_CONFIG | BeforeSleepFlag.BROADCAST);
}
