/** Adds, removes and replaces nodes, and redistributes their slots. */

import { uninterrupted, unlessCancelled } from '../../../api/calls/cancellation.js';
import { invalid, show } from '../../../base/arguments.js';
import { ConfigError } from '../../../server/config/config-error.js';
import { chooseVersion } from '../../../server/io/choose-version.js';
import { listOf } from '../../testkit/faults/message-filter.js';
import { stateOf } from '../../testkit/nodes/cluster-state-of.js';
import { runOn } from '../../testkit/nodes/operator.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { hasZones } from '../../testkit/nodes/zones.js';
import type {
  AddNodeOptions,
  RebalanceOptions,
  Replacement,
  ReshardOptions,
  RollingReplaceOptions,
} from '../../testkit/types.js';
import type { ClusterKit } from './cluster-topology.js';
import { failover } from './moves/failover.js';
import { lacksElection } from './moves/failover-plan.js';
import { join, leave } from './moves/membership.js';
import { checkMaster } from './moves/node-commands.js';
import { moveSlots, planRebalance, planReshard, slotsOf } from './moves/resharding.js';
import {
  problemApartFromLag,
  untilOkApartFromLag,
  untilReplicasAreListed,
  untilSettled,
} from './moves/settling.js';
import { createInstance, librariesToCopy, planNewNode } from './new-node.js';
import { readinessProblem } from './readiness.js';

export async function addNode(kit: ClusterKit, options: AddNodeOptions = {}): Promise<TestNode> {
  const call = 'addNode()';
  await untilSettled(kit);
  const { replicaOf, zone } = options;
  const version = chooseVersion(options.version) ?? kit.backend.version;
  const master = replicaOf === undefined ? null : checkMaster(call, 'replicaOf', replicaOf);
  const libraries =
    options.functions && master === null ? await librariesToCopy(kit, actingMasters(kit), version) : [];
  const instance = await createInstance(
    kit,
    planNewNode({ version, master, zone }, kit.topology.shape.zones, kit.members),
  );
  kit.assertRunning();
  const node = kit.addNode(instance);
  try {
    kit.pump.input(() => instance.start());
    if (node.zone !== zone && zone)
      invalid(call, 'zone conflicts with availability-zone in config. Use the option zones instead.');
    if (instance.settled !== undefined) await instance.settled();
    for (const code of libraries) await runOn(node, kit.pump, 'FUNCTION', 'LOAD', 'REPLACE', code);
    kit.addresses.assign(node);
  } catch (error) {
    await uninterrupted(() => node.kill());
    await instance.ports.close();
    kit.topology.drop(instance);
    if (error instanceof ConfigError)
      invalid(call, `release ${version} does not start with this cluster's config: ${error.message}`);
    throw error;
  }
  await join(kit, node, master);
  return node;
}

function actingMasters(kit: ClusterKit): TestNode[] {
  return kit.nodes.masters.filter((master) => !kit.nodes.isReplaced(master));
}

/** The master that serves the node's shard now. */
function actingMasterOf(kit: ClusterKit, node: TestNode): TestNode | null {
  const master = node.role === 'master' ? node : node.master;
  if (master === null || !master.isRunning || master.role === 'replica') {
    // The replica's master is outdated, as after a missed failover, so look up the owner of one of its slots.
    const slot = stateOf(node)?.myself.replicaOf?.slots.ranges[0]?.[0];
    return slot === undefined ? (master?.master ?? master) : kit.nodes.nodeForSlot(slot);
  }
  if (!kit.nodes.isReplaced(master)) return master;
  return kit.nodes.nodeForSlot(slotsOf(master)[0] as number);
}

/**
 * Moves a node's slots and replicas to other masters, and removes it.
 * @param successor gets the node's replicas. Default: the master that has the fewest.
 */
export async function removeNode(kit: ClusterKit, node: TestNode, successor?: TestNode): Promise<void> {
  const call = 'removeNode()';
  await untilSettled(kit);
  // Some node must be running, because the others have to forget the node.
  if (!kit.members.some(({ isRunning }) => isRunning))
    invalid(call, 'no node is running; restart() one first');
  const others = actingMasters(kit).filter((master) => master !== node && master.state === 'running');
  const slots = kit.nodes.isReplaced(node) ? [] : slotsOf(node);
  if (slots.length > 0) {
    if (others.length === 0)
      invalid(call, `${node.name} is the last running master. Add another master to take its slots.`);
    if (node.state !== 'running') {
      const remedy = node.state === 'paused' ? 'resume() it, or kill() it and failover()' : 'failover()';
      invalid(call, `${node.name} is ${node.state} and has ${slots.length} slots; ${remedy} first`);
    }
    const share = slots.length / others.length;
    await moveSlots(
      kit,
      slots.map((slot, index) => ({
        slot,
        from: node,
        to: others[Math.floor(index / share)] as TestNode,
      })),
    );
  }
  const newMaster =
    successor ?? others.toSorted((one, other) => one.replicas.length - other.replicas.length)[0] ?? null;
  await leave(kit, node, node.role === 'master' || slots.length > 0 ? newMaster : null);
  await node.kill();
  kit.topology.drop(node.instance);
  kit.clients.onNodeRemoved();
}

export async function reshard(kit: ClusterKit, options: ReshardOptions): Promise<{ readonly moved: number }> {
  const call = 'reshard()';
  await untilSettled(kit);
  const to = checkMaster(call, 'to', options.to);
  const from =
    options.from === undefined
      ? actingMasters(kit).filter((master) => master !== to)
      : [...new Set(listOf(options.from))].map((node) => checkMaster(call, 'from', node));
  if (from.includes(to)) invalid(call, `from and to are both ${to.name}`);
  const available = from.reduce((sum, node) => sum + slotsOf(node).length, 0);
  const { slots } = options;
  if (slots > available)
    invalid(
      call,
      `slots must be a whole number from 1 to ${available}, the number that the source masters own; got ${show(slots)}`,
    );
  const moves = planReshard(from, to, slots);
  await moveSlots(kit, moves);
  return { moved: moves.length };
}

export async function rebalance(
  kit: ClusterKit,
  options: RebalanceOptions = {},
): Promise<{ readonly moved: number }> {
  const call = 'rebalance()';
  await untilSettled(kit);
  const { weights = new Map<TestNode, number>(), threshold = 2 } = options;
  for (const node of weights.keys()) {
    checkMaster(call, 'weights', node);
  }
  const weightOf = (node: TestNode): number => weights.get(node) ?? 1;
  const masters = actingMasters(kit).filter(({ state }) => state === 'running');
  if (masters.every((node) => weightOf(node) === 0))
    invalid(call, 'at least one master needs a weight above 0');
  const moves = planRebalance(masters, weightOf, threshold);
  await moveSlots(kit, moves);
  return { moved: moves.length };
}

export async function rollingReplace(
  kit: ClusterKit,
  options: RollingReplaceOptions = {},
): Promise<readonly Replacement[]> {
  const call = 'rollingReplace()';
  await untilSettled(kit);
  await untilReplicasAreListed(kit);
  const { onStep } = options;
  const problem = problemApartFromLag(kit);
  if (problem !== null)
    invalid(call, `the cluster must be ok: ${readinessProblem(kit, () => true) ?? problem}`);
  const steps: Replacement[] = [];
  // First replace the masters that have lost their slots in a failover. The node that took over from such a
  // master may have no replica. Replica migration would otherwise move a replica to it that we have just
  // added to a different shard.
  const deposed = kit.nodes.masters.filter((master) => kit.nodes.isReplaced(master));
  for (const replaced of [...deposed, ...kit.nodes.replicas, ...actingMasters(kit)]) {
    const isEmpty = replaced.role === 'master' && lacksElection(replaced, kit.backend);
    const master = isEmpty ? null : actingMasterOf(kit, replaced);
    const by = await addNode(kit, {
      ...(master !== null && { replicaOf: master }),
      ...(replaced.zone !== null && hasZones(kit.backend.version) && { zone: replaced.zone }),
    });
    // If the new replica has migrated to a master without one, another replica takes over.
    if (master === replaced) await failover(kit, by.master === replaced ? by : replaced);
    await untilOkApartFromLag(kit);
    await removeNode(kit, replaced, isEmpty ? by : undefined);
    await untilOkApartFromLag(kit);
    steps.push({ replaced, by });
    await unlessCancelled(Promise.resolve(onStep?.({ replaced, by })));
  }
  return steps;
}
