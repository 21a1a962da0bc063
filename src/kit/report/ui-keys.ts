/** How the keys of a cluster are distributed over its slots. */
import { hashSlotOfBytes } from '../../../fixtures/key-slot.js';
import { SLOT_COUNT } from '../../server/cluster/constants.js';
import type { TestNode } from '../components/nodes/test-node.js';

export interface UiKeyDistribution {
  readonly total: number;
  /** The number of keys in each of 128 equal ranges of slots. */
  readonly byPart: readonly number[];
  /** The slots with most keys. */
  readonly fullest: readonly (readonly [slot: number, keys: number])[];
}

interface NodeKeys {
  readonly total: number;
  /** The number of keys in each slot. Empty for a replica. */
  readonly bySlot: ReadonlyMap<number, number>;
}

const PARTS = 128;
const MAX_SLOTS = 24;
/** The most keys whose names are fetched from a real server to count them by slot. */
const MAX_KEYS = 10_000;

export async function countKeys({ isRunning, backendNode, role, slots }: TestNode): Promise<NodeKeys> {
  const bySlot = new Map<number, number>();
  const add = (slot: number, keys: number) => keys > 0 && bySlot.set(slot, (bySlot.get(slot) ?? 0) + keys);
  if (!isRunning) return { total: 0, bySlot };
  const keyspace = backendNode.builtIn?.node.keyspace;
  if (keyspace !== undefined) {
    for (const database of keyspace.databases.filter(({ size }) => size > 0 && role === 'master'))
      for (const [first, last] of slots)
        for (let slot = first; slot <= last; slot++) add(slot, database.countInSlot(slot));
    return { total: keyspace.totalKeys, bySlot };
  }
  const total = (await backendNode.countKeys?.()) ?? 0;
  if (role === 'master' && total > 0 && total <= MAX_KEYS)
    for (const name of await backendNode.keyNames().catch(() => [])) add(hashSlotOfBytes(name), 1);
  return { total, bySlot };
}

export function keyDistributionOf(masters: readonly NodeKeys[]): UiKeyDistribution {
  const counts = masters.flatMap(({ bySlot }) => [...bySlot]);
  const byPart = new Array<number>(PARTS).fill(0);
  for (const [slot, keys] of counts) {
    const part = Math.floor((slot * PARTS) / SLOT_COUNT);
    byPart[part] = (byPart[part] ?? 0) + keys;
  }
  const fullest = counts.sort(([slot, keys], [other, others]) => others - keys || slot - other);
  return {
    total: masters.reduce((sum, { total }) => sum + total, 0),
    byPart,
    fullest: fullest.slice(0, MAX_SLOTS),
  };
}
