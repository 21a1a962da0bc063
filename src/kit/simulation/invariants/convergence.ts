/** Checks the liveness invariants L1 to L8, which must hold once all faults are over. */
import { NodeFlag } from '../../../server/cluster/membership/node-flags.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { AcknowledgedWrites } from './acknowledged-writes.js';
import { hasKey, requireClusterState } from './invariant.js';
import type { Violation } from './violations.js';

export type LivenessProblem = Omit<Violation, 'atMs'> | null;

/**
 * Why the nodes are not yet back in contact, or null. It ignores slot owners, on which open migrations can
 * prevent agreement.
 */
export function contactProblem(nodes: readonly TestNode[], deadId: string | null = null): LivenessProblem {
  return noneIsSuspected(nodes, deadId) ?? oneCurrentEpoch(nodes);
}

/**
 * Why the nodes have not converged; null if they have.
 * @param deadId the id of a node that stays down.
 */
export function convergenceProblem(
  nodes: readonly TestNode[],
  deadId: string | null = null,
): LivenessProblem {
  return (
    isOk(nodes) ??
    contactProblem(nodes, deadId) ??
    agreeOnOwners(nodes) ??
    (deadId === null ? null : followsLiving(nodes, deadId))
  );
}

/** What is wrong with a cluster that has converged, cheap checks first; null if nothing is. */
export function steadyStateProblem(
  nodes: readonly TestNode[],
  acknowledgedWrites: AcknowledgedWrites,
): LivenessProblem {
  return (
    convergenceProblem(nodes) ??
    distinctEpochs(nodes) ??
    noIdleMaster(nodes) ??
    orphanedMasterProblem(nodes) ??
    sameData(nodes) ??
    keptWrites(nodes, acknowledgedWrites)
  );
}

/** Checks invariant L4: every node reports cluster_state:ok. */
function isOk(nodes: readonly TestNode[]): LivenessProblem {
  const down = nodes.find((node) => !requireClusterState(node).ok);
  return down === undefined
    ? null
    : { invariant: 'L4', text: `${down.name} does not report cluster_state:ok` };
}

/** Checks invariant L6: no running node is marked PFAIL or FAIL. */
function noneIsSuspected(nodes: readonly TestNode[], deadId: string | null): LivenessProblem {
  for (const node of nodes) {
    const suspect = requireClusterState(node).nodes.list.find(
      (known) => (known.isFailing || known.isPossiblyFailing) && known.id !== deadId,
    );
    if (suspect !== undefined)
      return { invariant: 'L6', text: `${node.name} still marks ${suspect.id} as failing` };
  }
  return null;
}

/** Checks invariant L3: all nodes have the same current epoch. */
function oneCurrentEpoch(nodes: readonly TestNode[]): LivenessProblem {
  const epochs = new Set(nodes.map((node) => requireClusterState(node).currentEpoch));
  return epochs.size <= 1 ? null : { invariant: 'L3', text: `current epochs ${[...epochs].join(' ')}` };
}

/** Checks invariant L1: all nodes agree on the owner of every slot. */
function agreeOnOwners(nodes: readonly TestNode[]): LivenessProblem {
  const [first, ...others] = nodes;
  const other = others.find((node) => first !== undefined && !agree(first, node));
  if (first === undefined || other === undefined) return null;
  return { invariant: 'L1', text: `${first.name} and ${other.name} do not agree on the owners of the slots` };
}

function agree(one: TestNode, other: TestNode): boolean {
  const { nodes } = requireClusterState(other);
  return requireClusterState(one).nodes.list.every(
    ({ id, slots }) => nodes.get(id)?.slots.snapshot().equals(slots.snapshot()) === true,
  );
}

/** Checks invariant L5: no replica follows the dead master. */
function followsLiving(nodes: readonly TestNode[], deadId: string): LivenessProblem {
  const lost = nodes.find((node) => requireClusterState(node).myself.replicaOf?.id === deadId);
  return lost === undefined
    ? null
    : { invariant: 'L5', text: `${lost.name} still follows ${deadId}, which is dead` };
}

/** Checks invariant L2: no two masters have the same config epoch. */
function distinctEpochs(nodes: readonly TestNode[]): LivenessProblem {
  const epochs = mastersOf(nodes).map((node) => requireClusterState(node).myself.configEpoch);
  if (new Set(epochs).size === epochs.length) return null;
  return { invariant: 'L2', text: `the masters have config epochs ${epochs.join(' ')}` };
}

/** Checks invariant L5: every node without slots is a replica. */
function noIdleMaster(nodes: readonly TestNode[]): LivenessProblem {
  const idle = mastersOf(nodes).find((node) => node.slots.length === 0);
  return idle === undefined ? null : { invariant: 'L5', text: `${idle.name} is a master without slots` };
}

/** Checks invariant L7: each replica has as many keys as its master. */
function sameData(nodes: readonly TestNode[]): LivenessProblem {
  for (const replica of nodes.filter(({ role }) => role === 'replica')) {
    const size = requireClusterState(replica).host.keys.totalKeys();
    const { master } = replica;
    const expected = master === null ? null : requireClusterState(master).host.keys.totalKeys();
    if (size !== expected)
      return {
        invariant: 'L7',
        text: `${replica.name} has ${size} keys, its master ${expected ?? 'is unknown'}`,
      };
  }
  return null;
}

/**
 * Checks invariant L8: no master lacks replicas while another has one to spare. All replicas agree on which
 * one migrates: the smallest id at a master with the most replicas. But each keeps its own migrate-to flag
 * for masters, and clears it when it sees the last replica leave (clusterNodeRemoveSlave in cluster.c). If
 * the chosen replica lacks the flag, none migrates, as in Redis.
 */
export function orphanedMasterProblem(nodes: readonly TestNode[]): LivenessProblem {
  const masters = mastersOf(nodes);
  const orphans = masters.filter((node) => node.replicas.length === 0);
  if (orphans.length === 0) return null;
  const most = Math.max(...masters.map((node) => node.replicas.length));
  const candidates = masters.filter((node) => node.replicas.length === most).flatMap((node) => node.replicas);
  const [first, ...others] = candidates;
  if (first === undefined || most < 2) return null;
  const mover = others.reduce((least, node) => (node.id < least.id ? node : least), first);
  const { nodes: known, host } = requireClusterState(mover);
  if (!host.config['cluster-allow-replica-migration'] || most <= host.config['cluster-migration-barrier'])
    return null;
  const orphan = orphans.find((node) => known.get(node.id)?.hasFlag(NodeFlag.MIGRATE_TO) === true);
  if (orphan === undefined) return null;
  return { invariant: 'L8', text: `${orphan.name} has no replica, ${mover.master?.name} has ${most}` };
}

/**
 * Checks invariant S12: every acknowledged write is on its master and the replicas, unless its loss was
 * allowed.
 */
function keptWrites(nodes: readonly TestNode[], acknowledgedWrites: AcknowledgedWrites): LivenessProblem {
  const shards = mastersOf(nodes).map((master) => ({
    slots: requireClusterState(master).myself.slots,
    members: [master, ...master.replicas],
  }));
  for (const { key, slot } of acknowledgedWrites.kept) {
    for (const node of shards.find(({ slots }) => slots.has(slot))?.members ?? []) {
      if (!hasKey(node, key)) return { invariant: 'S12', text: `${node.name} has lost ${key}` };
    }
  }
  return null;
}

function mastersOf(nodes: readonly TestNode[]): TestNode[] {
  return nodes.filter(({ role }) => role === 'master');
}
