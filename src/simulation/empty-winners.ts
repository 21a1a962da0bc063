/**
 * A replica that is promoted in place of a master without slots has none either, and stays so until an operator gives it a master.
 * CLUSTER FAILOVER TAKEOVER does that in every release. In Valkey 8.1 an election can too: a replica that hears of a new master
 * from the old one does not yet give it the slots (clusterProcessPacket).
 */
import type { Ask } from './ask.js';
import type { Watched } from './invariants/invariant.js';

export async function attachEmptyWinners({ cluster }: Watched, ask: Ask): Promise<void> {
  const owner = cluster.masters.find(({ slots }) => slots.length > 0);
  for (const master of cluster.masters) {
    if (owner === undefined || master.slots.length > 0) continue;
    const promotion = cluster.events.findLast(
      ({ node, event }) => node === master.name && event.kind === 'promoted',
    )?.event;
    if (promotion?.kind !== 'promoted' || promotion.slotCount > 0) continue;
    await ask(master, ['FLUSHALL']);
    await ask(master, ['CLUSTER', 'REPLICATE', owner.id]);
  }
}
