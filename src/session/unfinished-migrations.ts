/** Finds the slot migrations that a test has left unfinished. It reads the nodes, since a call that was cancelled leaves no handle. */
import type { Kit } from '../kit/testkit/kit.js';
import type { TestNode } from '../kit/testkit/nodes/test-node.js';

/** @returns what ends the migrations that begin from now on, and tells whether there were any. */
export function watchMigrations(kit: Kit): () => Promise<boolean> {
  const earlierSlots = new Set(openSlots(kit));
  const earlierNodes = new Set(kit.members.filter(isInAtomicMigration));
  return async () => {
    const slots = openSlots(kit).filter((slot) => !earlierSlots.has(slot));
    const nodes = kit.members.filter((node) => isInAtomicMigration(node) && !earlierNodes.has(node));
    if (slots.length + nodes.length === 0) return false;
    const { cancelAtomicMigrations, closeSlots } = await import('../kit/topologies/cluster/moves/fix.js');
    await cancelAtomicMigrations(kit, nodes);
    await closeSlots(kit, slots);
    return true;
  };
}

function openSlots({ members }: Kit): number[] {
  const open = members.flatMap(({ isRunning, instance }) => {
    const slots = isRunning ? instance.node.cluster?.state.slots : undefined;
    return slots === undefined ? [] : [...slots.migratingTo.keys(), ...slots.importingFrom.keys()];
  });
  return [...new Set(open)];
}

function isInAtomicMigration({ isRunning, instance }: TestNode): boolean {
  const migrations = isRunning ? instance.builtIn?.node.slotMigrations : undefined;
  return migrations != null && (migrations.isActive || !migrations.holds.isEmpty);
}
