/** Where the keys of a cluster are: by slots. */
import { SLOT_COUNT } from '../cluster/constants.js';
import type { TestNode } from '../testkit/nodes/test-node.js';

export interface KeysPicture {
  readonly total: number;
  /** Keys in each 128th of the slots. */
  readonly byPart: readonly number[];
  /** The slots with most keys. */
  readonly fullest: readonly (readonly [slot: number, keys: number])[];
}

const PARTS = 128;
const MOST_SLOTS = 24;

export function keysOf(nodes: readonly TestNode[]): KeysPicture {
  const counts: [slot: number, keys: number][] = [];
  for (const node of nodes) {
    if (!node.isRunning || node.role !== 'master') continue;
    for (const database of node.instance.builtIn?.node.keyspace.databases ?? []) {
      if (database.size === 0) continue;
      for (const [first, last] of node.slots) {
        for (let slot = first; slot <= last; slot++) {
          const keys = database.countInSlot(slot);
          if (keys > 0) counts.push([slot, keys]);
        }
      }
    }
  }
  return keysPicture(counts);
}

export function keysPicture(counts: (readonly [slot: number, keys: number])[]): KeysPicture {
  const byPart = new Array<number>(PARTS).fill(0);
  let total = 0;
  for (const [slot, keys] of counts) {
    total += keys;
    const part = Math.floor((slot * PARTS) / SLOT_COUNT);
    byPart[part] = (byPart[part] ?? 0) + keys;
  }
  const fullest = counts.sort(([slot, keys], [other, others]) => others - keys || slot - other);
  return { total, byPart, fullest: fullest.slice(0, MOST_SLOTS) };
}
