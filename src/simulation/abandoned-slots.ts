/** Slots that no master claims any more, and that no node takes by itself: an operator gives them an owner, as redis-cli --cluster fix does. */
import { slotsIn } from '../cluster/slots/slot-bitmap.js';
import type { Ask } from './ask.js';
import { stateOf, type Watched } from './invariants/invariant.js';

/**
 * Only those of which it is known how they came to that; any other slot without an owner breaks an invariant.
 * @returns false when there were none.
 */
export async function coverAbandonedSlots({ cluster, abandonedSlots }: Watched, ask: Ask): Promise<boolean> {
  const owners = cluster.masters.filter((node) => node.slots.length > 0);
  const suspected = new Set([...abandonedSlots].flatMap(({ ranges }) => [...slotsIn(ranges)]));
  const free = [...suspected].filter((slot) => !owners.some((node) => stateOf(node).myself.slots.has(slot)));
  const [heir] = owners;
  if (heir === undefined || free.length === 0) return false;
  const assigned = free.filter((slot) => stateOf(heir).slots.ownerOf(slot) !== null);
  if (assigned.length > 0) await ask(heir, ['CLUSTER', 'DELSLOTS', ...assigned.map(String)]);
  await ask(heir, ['CLUSTER', 'ADDSLOTS', ...free.map(String)]);
  await ask(heir, ['CLUSTER', 'BUMPEPOCH']);
  return true;
}
