/**
 * Repairs a cluster in which nodes lost their nodes.conf, as when a machine gets a new disk. Each comes back with a new id and knows
 * no other node, while the others wait for its former id.
 */
import { slotsIn } from '../../server/cluster/slots/slot-bitmap.js';
import type { TestNode } from '../components/nodes/test-node.js';
import type { LivenessProblem } from './invariants/convergence.js';
import { requireClusterState } from './invariants/invariant.js';
import { pick } from './pick.js';
import type { RepairContext } from './repairs.js';

/** A failover may need several attempts, because other elections take its votes. */
const MAX_ATTEMPTS = 4;
const ATTEMPT_MS = 6000;

/** Joins the new nodes. The slots of each former id go to a replica that has the data, or else to the new node. */
export async function rejoinReplacedNodes(operator: RepairContext): Promise<void> {
  const { cluster, formerIds, abandonedSlots, random, ask, until, advance } = operator;
  if (formerIds.size === 0) return;
  const { nodes } = cluster;
  const newcomers = [...new Set(formerIds.values())];
  const members = nodes.filter((node) => !newcomers.includes(node));
  await until(() => formerIdProblem(members, formerIds));
  const host = pick(members, random);
  // Wait until no node is loading. A loading node refuses CLUSTER MEET, and a loading new node answers too
  // late, so that it knows the others but they do not know it (clusterCron of cluster.c).
  while (nodes.some(({ process }) => process.node.loading)) await advance(ATTEMPT_MS);
  for (const newcomer of newcomers)
    await ask(host, 'CLUSTER', 'MEET', newcomer.host, newcomer.port, newcomer.busPort);
  await until(() => handshakeProblem(nodes));
  for (const [id, newcomer] of formerIds) {
    const replicas = (): TestNode[] =>
      nodes.filter((node) => requireClusterState(node).myself.replicaOf?.id === id);
    // `newcomer` had this id before it lost its nodes.conf. Give its former slots to one of its former
    // replicas, or else back to `newcomer`. If `newcomer` has meanwhile become a replica
    // (clusterUpdateSlotsConfigWith of cluster.c), give them to its master.
    const successor = (await promoteOneOf(operator, replicas())) ?? newcomer.master ?? newcomer;
    // Move the replicas first, because CLUSTER FORGET refuses a replica's own master.
    for (const replica of replicas()) await ask(replica, 'CLUSTER', 'REPLICATE', successor.id);
    const ranges = requireClusterState(host).nodes.get(id)?.slots.ranges ?? [];
    for (const node of nodes) {
      const former = requireClusterState(node).nodes.get(id);
      if (former === undefined) continue;
      // Record the slots that each node attributes to the lost node id. Their views can differ, because not
      // all of them have heard of its latest slots.
      abandonedSlots.add(former.slots.snapshot());
      await ask(node, 'CLUSTER', 'FORGET', id);
    }
    const free = [...slotsIn(ranges)].filter(
      (slot) => requireClusterState(successor).slots.ownerOf(slot) === null,
    );
    if (free.length > 0) await ask(successor, 'CLUSTER', 'ADDSLOTS', ...free);
  }
  await advance(ATTEMPT_MS);
  for (const newcomer of newcomers) await attachIfEmpty(operator, newcomer);
  formerIds.clear();
}

/**
 * Tries CLUSTER FAILOVER FORCE on each replica until one is promoted. It fails on one that believes its
 * master to be a replica (clusterHandleSlaveFailover).
 */
async function promoteOneOf(
  { ask, advance }: RepairContext,
  replicas: readonly TestNode[],
): Promise<TestNode | null> {
  for (const replica of replicas) {
    for (
      let attempt = 0;
      attempt < MAX_ATTEMPTS && !requireClusterState(replica).myself.isMaster;
      attempt++
    ) {
      await ask(replica, 'CLUSTER', 'FAILOVER', 'FORCE');
      await advance(ATTEMPT_MS);
    }
    if (requireClusterState(replica).myself.isMaster) return replica;
  }
  return null;
}

/** Makes a new master without slots a replica of the master with the fewest replicas. */
async function attachIfEmpty({ cluster, ask }: RepairContext, newcomer: TestNode): Promise<void> {
  const { myself } = requireClusterState(newcomer);
  if (myself.isReplica || myself.slots.count > 0) return;
  const leastReplicated = cluster.nodes
    .filter((node) => node.slots.length > 0)
    .reduce((one, other) => (other.replicas.length < one.replicas.length ? other : one));
  await ask(newcomer, 'FLUSHALL');
  await ask(newcomer, 'CLUSTER', 'REPLICATE', leastReplicated.id);
}

/**
 * Checks invariant L10: a node drops the address of an id when another id answers there (clusterProcessPacket
 * of cluster.c).
 */
function formerIdProblem(
  members: readonly TestNode[],
  formerIds: ReadonlyMap<string, TestNode>,
): LivenessProblem {
  for (const member of members) {
    for (const [id, newcomer] of formerIds) {
      if (requireClusterState(member).nodes.get(id)?.port)
        return { invariant: 'L10', text: `${member.name} still mistakes ${newcomer.name} for ${id}` };
    }
  }
  return null;
}

/** Checks that every node knows every other one. */
function handshakeProblem(nodes: readonly TestNode[]): LivenessProblem {
  for (const node of nodes) {
    const unknownNode = nodes.find(
      ({ id }) => requireClusterState(node).nodes.get(id)?.inHandshake !== false,
    );
    if (unknownNode !== undefined)
      return { invariant: 'L1', text: `${node.name} has not met ${unknownNode.name}` };
  }
  return null;
}
