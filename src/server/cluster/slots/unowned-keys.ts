/**
 * Hides a node's keys in slots of other shards: leftovers of an abandoned migration, or what a replica's master is
 * importing.
 */
import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import { SLOT_COUNT } from '../constants.js';

/** Keys in slots of other shards are not listed, expired or evicted. */
export const hidesUnownedKeys = since({ redis: '8.4.0' });

export function isHiddenAsUnowned({ version, slots, myMaster }: ClusterState, slot: number): boolean {
  return hidesUnownedKeys(version) && myMaster?.slots.has(slot) !== true && !slots.importingFrom.has(slot);
}

/**
 * Updates the hidden slots. Call it when slots or roles have changed, and before listing keys: a replica may have
 * received new ones.
 */
export function hideUnownedKeys(state: ClusterState): void {
  if (!hidesUnownedKeys(state.version)) return;
  const { keys } = state.host;
  const foreign = new Set<number>();
  let first = 0;
  for (const [start, end] of [...(state.myMaster?.slots.ranges ?? []), [SLOT_COUNT, SLOT_COUNT] as const]) {
    for (const slot of keys.slotsWithKeys?.(first, start - 1) ?? [])
      if (isHiddenAsUnowned(state, slot)) foreign.add(slot);
    first = end + 1;
  }
  keys.hideForeignSlots?.(foreign);
}
