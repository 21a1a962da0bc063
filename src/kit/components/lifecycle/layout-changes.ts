/** Compares the nodes and their slots with those of the start, to which every reset returns. */

import { abbreviateSlotRanges, slotRangeText } from '../../../base/slot-text.js';
import { countWithNoun } from '../../../base/words.js';
import { SlotBitmap, type SlotRanges, slotsIn } from '../../../server/cluster/slots/slot-bitmap.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import type { UndoableChanges } from './undone-by-reset.js';

/** Where a node belongs at the start. */
interface Shard {
  /** The name of the shard's first master. */
  readonly name: string;
  readonly slots: SlotRanges;
}

export type StartingLayout = ReadonlyMap<TestNode, Shard & { readonly isMaster: boolean }>;

export function captureLayout({ members }: DeploymentState): StartingLayout {
  return new Map(
    members.map((node) => {
      const master = node.master ?? node;
      return [node, { name: master.name, slots: master.slots, isMaster: master === node }];
    }),
  );
}

/**
 * Lists the nodes that were added or removed, and the slots that have moved to another shard. Each node and
 * each slot has an identity of its own, and several can share one description.
 */
export function layoutChanges({ members }: DeploymentState, start: StartingLayout): UndoableChanges {
  const added = members.filter((node) => !start.has(node));
  const removed = [...start.keys()].filter((node) => !members.includes(node));
  // An added node is not named, because it gets another port each time.
  const addition = `${countWithNoun(added.length, 'node')} ${added.length === 1 ? 'was' : 'were'} added`;
  return new Map([
    ...added.map(({ name }) => [`added ${name}`, addition] as const),
    ...removed.map(({ name }) => [`removed ${name}`, `${name} was removed`] as const),
    ...members.flatMap((node) => slotsMovedTo(node, start)),
  ]);
}

function slotsMovedTo(node: TestNode, start: StartingLayout): [string, string][] {
  const { slots } = node;
  const shard = start.get(node);
  const owned = String(slots);
  if (slots.length === 0 || owned === String(shard?.slots)) return [];
  // A replica that has joined another shard takes over exactly that shard's slots in a failover.
  if (shard?.isMaster !== true && [...start.values()].some((other) => String(other.slots) === owned))
    return [];
  const gained = new SlotBitmap();
  for (const slot of slotsIn(slots)) gained.add(slot);
  for (const slot of slotsIn(shard?.slots ?? [])) gained.remove(slot);
  const words = `${describeSlots(gained.ranges)} moved to ${shard === undefined ? 'an added node' : node.name}`;
  return [...slotsIn(gained.ranges)].map((slot) => [`${slot} in ${(shard ?? node).name}`, words]);
}

/** Returns the start of a sentence, such as "slot 7 was" or "slots 0-99 200 were". */
function describeSlots(ranges: SlotRanges): string {
  const text = abbreviateSlotRanges(ranges.map(slotRangeText));
  return /^\d+$/.test(text) ? `slot ${text} was` : `slots ${text} were`;
}
