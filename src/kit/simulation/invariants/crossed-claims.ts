/**
 * Detects a race in Valkey's atomic slot migration that leaves a slot without an owner:
 * 1. The source grants the takeover. From then on it gives the slot to any node that claims it, whatever the
 *    epoch (clusterSlotFailoverGranted of Valkey).
 * 2. The source's epoch has just become greater than the target's, and its last claim is still in flight.
 * 3. That claim makes the target give up the slot too. Both nodes have now deleted the keys.
 */
import { SlotBitmap } from '../../../server/cluster/slots/slot-bitmap.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { type Invariant, type LoggedEvent, type MonitoredCluster, requireClusterState } from './invariant.js';

export function ownerlessSlotDetector(
  monitored: MonitoredCluster,
  onCrossed: (slot: number) => void,
): Invariant {
  return {
    onEvent(source: TestNode, event: LoggedEvent): void {
      if (event.kind !== 'slot-migration' || event.operation !== 'export' || event.state !== 'success')
        return;
      const { myself, slots } = requireClusterState(source);
      // `event.slots` is a single number, because the simulation moves one slot at a time.
      const slot = Number.parseInt(event.slots, 10);
      if ((slots.ownerOf(slot)?.configEpoch ?? 0) >= myself.configEpoch) return;
      const crossed = new SlotBitmap();
      crossed.addRange(slot, slot);
      monitored.abandonedSlots.add(crossed.snapshot());
      onCrossed(slot);
    },
  };
}
