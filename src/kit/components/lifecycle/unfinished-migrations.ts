/** Finds the slot migrations that a test has left unfinished. */
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';

/** Whether a node imports a slot from a master that has been replaced. It is unhealthy until that migration ends. */
export function importsFromReplacedMaster({ members, topology }: DeploymentState): boolean {
  return members.some(({ isRunning, backendNode }) => {
    const slots = isRunning ? backendNode.node.cluster?.state.slots : undefined;
    return [...(slots?.importingFrom.keys() ?? [])].some((slot) => {
      const epochOf = (node: TestNode): number => topology.epochOfClaim(node, slot) ?? -1;
      const known = members.find(({ id }) => id === slots?.ownerOf(slot)?.id);
      return known !== undefined && members.some((node) => epochOf(node) > epochOf(known));
    });
  });
}

export function openSlots({ members }: DeploymentState): number[] {
  const open = members.flatMap(({ isRunning, backendNode }) => {
    const slots = isRunning ? backendNode.node.cluster?.state.slots : undefined;
    return slots === undefined ? [] : [...slots.migratingTo.keys(), ...slots.importingFrom.keys()];
  });
  return [...new Set(open)];
}

export function isInAtomicMigration({ isRunning, backendNode }: TestNode): boolean {
  const migrations = isRunning ? backendNode.builtIn?.node.slotMigrations : undefined;
  return migrations != null && (migrations.isActive || !migrations.holds.isEmpty);
}
