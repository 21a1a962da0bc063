/**
 * Valkey replaces masters without slots too. In 8.1 a replica that hears of a new master from the old one does not yet give it the
 * slots (clusterProcessPacket); if the new one dies then, the replica is elected in its place and has nothing. It stays so until
 * an operator gives it a master.
 */
import { allOf, inValkey, until } from '../../releases/since.js';
import type { Ask } from './ask.js';
import type { Watched } from './invariants/invariant.js';

const leavesSlotsBehind = allOf(inValkey, until({ valkey: '9.0.0' }));

export async function attachEmptyWinners({ cluster }: Watched, ask: Ask): Promise<void> {
  const owner = cluster.masters.find(({ slots }) => slots.length > 0);
  for (const master of cluster.masters) {
    if (owner === undefined || master.slots.length > 0 || !leavesSlotsBehind(master.version)) continue;
    const promotion = cluster.events.findLast(
      ({ node, event }) => node === master.name && event.kind === 'promoted',
    )?.event;
    if (promotion?.kind !== 'promoted' || promotion.slotCount > 0) continue;
    await ask(master, ['FLUSHALL']);
    await ask(master, ['CLUSTER', 'REPLICATE', owner.id]);
  }
}
