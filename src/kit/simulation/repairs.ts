/** Repairs of states that Redis does not leave without an operator, as redis-cli --cluster fix makes them. */
import { slotsIn } from '../../server/cluster/slots/slot-bitmap.js';
import type { TestNode } from '../components/nodes/test-node.js';
import type { SimulationContext } from './context.js';
import type { LivenessProblem } from './invariants/convergence.js';
import { requireClusterState } from './invariants/invariant.js';

/**
 * A simulation run after its last fault, with the means to repair the cluster as an operator would. Virtual
 * time passes during each method.
 */
export interface RepairContext extends SimulationContext {
  /** Sends a command and waits for the reply. */
  ask(node: TestNode, ...argv: readonly (string | number)[]): Promise<void>;
  /** Waits until there is no problem, and fails the run if that takes too long. */
  until(problem: () => LivenessProblem): Promise<void>;
  advance(durationMs: number): Promise<void>;
}

/**
 * Assigns the slots that lost their owner with its nodes.conf or through a known server defect. Any other
 * slot without an owner violates an invariant.
 * @returns false when there were none.
 */
export async function assignOwnerlessSlots({
  cluster,
  abandonedSlots,
  ask,
}: RepairContext): Promise<boolean> {
  const owners = cluster.masters.filter((node) => node.slots.length > 0);
  const suspected = new Set([...abandonedSlots].flatMap(({ ranges }) => [...slotsIn(ranges)]));
  const free = [...suspected].filter(
    (slot) => !owners.some((node) => requireClusterState(node).myself.slots.has(slot)),
  );
  const [newOwner] = owners;
  if (newOwner === undefined || free.length === 0) return false;
  const assigned = free.filter((slot) => requireClusterState(newOwner).slots.ownerOf(slot) !== null);
  if (assigned.length > 0) await ask(newOwner, 'CLUSTER', 'DELSLOTS', ...assigned);
  await ask(newOwner, 'CLUSTER', 'ADDSLOTS', ...free);
  await ask(newOwner, 'CLUSTER', 'BUMPEPOCH');
  return true;
}

/**
 * Turns promoted nodes without slots back into replicas. A replica that is promoted in place of a master
 * without slots has none either, and stays so until an operator gives it a master. CLUSTER FAILOVER TAKEOVER
 * causes this in every release. In Valkey 8.1 an election can too: a replica that hears of a new master from
 * the old one does not yet give it the slots (clusterProcessPacket).
 */
export async function demoteEmptyMasters({ cluster, emptyWinners, ask }: RepairContext): Promise<void> {
  const owner = cluster.masters.find(({ slots }) => slots.length > 0);
  for (const master of cluster.masters) {
    if (owner === undefined || master.slots.length > 0 || !emptyWinners.has(master)) continue;
    await ask(master, 'FLUSHALL');
    await ask(master, 'CLUSTER', 'REPLICATE', owner.id);
  }
}
