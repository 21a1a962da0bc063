/** Handles loaded keys in slots that this node does not own (cluster.c, verifyClusterConfigWithData). */

import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import { SLOT_COUNT } from '../constants.js';
import { saveConfigOrDie } from '../nodes-conf/saving.js';
import { addSlot } from './slot-assignment.js';
import { slotsIn } from './slot-bitmap.js';

/** Loaded keys in slots that other nodes own are deleted. */
const deletesForeignKeys = since({ redis: '8.6.0', valkey: '8.0.0' });

/**
 * Claims unassigned slots that have keys. If another node owns the slot, newer releases delete the keys, and older ones
 * mark it as importing for redis-cli to fix.
 */
export function reconcileSlotsWithLoadedKeys(state: ClusterState): void {
  const { host, myself, slots } = state;
  // A replica keeps whatever keys its master sends.
  if (myself.isReplica || host.keys.totalKeys() === 0) return;
  let changed = false;
  for (const slot of host.keys.slotsWithKeys?.(0, SLOT_COUNT - 1) ?? slotsIn([[0, SLOT_COUNT - 1]])) {
    if (host.keys.countKeysInSlot(slot) === 0) continue;
    const owner = slots.ownerOf(slot);
    if (owner === myself || slots.importingFrom.has(slot)) continue;
    changed = true;
    if (owner !== null && deletesForeignKeys(state.version)) {
      host.log(
        'notice',
        `I have keys for slot ${slot}, but the slot is assigned to another node. Deleting keys in the slot.`,
      );
      host.keys.deleteKeysInSlot(slot);
    } else if (owner === null) {
      host.log('notice', `I have keys for unassigned slot ${slot}. Taking responsibility for it.`);
      addSlot(state, myself, slot);
    } else {
      host.log(
        'notice',
        `I have keys for slot ${slot}, but the slot is assigned to another node. Setting it to importing state.`,
      );
      slots.importingFrom.set(slot, owner);
    }
  }
  if (changed) saveConfigOrDie(state, true);
}
