/**
 * Detects a race in Valkey that leaves a slot without an owner. The source of an atomic migration gives the
 * slot to any node that claims it once it has granted the takeover, whatever the epoch
 * (clusterSlotFailoverGranted of Valkey). If its own epoch has just become the greater one, its last claim is
 * on its way and takes the slot back from the target: each has given way to the other, and deleted the keys.
 */
import { SlotBitmap } from '../../../server/cluster/slots/slot-bitmap.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { type Invariant, type LoggedEvent, stateOf, type Watched } from './invariant.js';

export function crossedClaims(watched: Watched, onCrossed: (slot: number) => void): Invariant {
  return {
    onEvent(source: TestNode, event: LoggedEvent): void {
      if (event.kind !== 'slot-migration' || event.operation !== 'export' || event.state !== 'success')
        return;
      const { myself, slots } = stateOf(source);
      // `event.slots` is a single number, because the simulation moves one slot at a time.
      const slot = Number.parseInt(event.slots, 10);
      if ((slots.ownerOf(slot)?.configEpoch ?? 0) >= myself.configEpoch) return;
      const crossed = new SlotBitmap();
      crossed.addRange(slot, slot);
      watched.abandonedSlots.add(crossed.snapshot());
      onCrossed(slot);
    },
  };
}
