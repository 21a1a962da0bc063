/** Decides from the nodes' states whether heartbeats still have news to spread. */
import type { ClusterState } from '../cluster-state.js';
import { isOldFailure } from '../failover/failure-reports.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { NodeDescription } from '../membership/node-description.js';
import { NodeFlag } from '../membership/node-flags.js';
import { hasPendingWork } from './cron-deadline.js';
import { missingFailureReporters, UNREACHABLE_FLAGS } from './idle.js';

/** The states of all running nodes, by node id. */
export type ClusterStatesById = ReadonlyMap<string, ClusterState>;

/** The flags that a node announces about itself. */
const ANNOUNCED = NodeFlag.MASTER | NodeFlag.REPLICA | NodeFlag.NOFAILOVER;

/**
 * Whether all nodes have a current view of each running node, have flagged all others FAIL, and have no pending work or
 * epoch collision.
 */
export function haveConverged(states: ClusterStatesById): boolean {
  const [first] = states.values();
  if (first === undefined) return true;
  const masterEpochs = new Set<number>();
  for (const state of states.values()) {
    const { myself, nodes } = state;
    if (hasPendingWork(state) || state.currentEpoch !== first.currentEpoch) return false;
    if (nodes.size !== first.nodes.size) return false;
    if (myself.isMaster) {
      if (masterEpochs.has(myself.configEpoch)) return false;
      masterEpochs.add(myself.configEpoch);
    }
    for (const seen of nodes.list) {
      const other = states.get(seen.id);
      const known = first.nodes.counterpart(seen);
      if (known === undefined) return false;
      const agrees =
        other === undefined ? seen.isFailing && hasSameRole(seen, known) : isCurrent(seen, other);
      if (!agrees) return false;
    }
  }
  return true;
}

/**
 * True if a failure report is still to be gossiped, unless isOldFailure() applies. It will arrive at a random moment
 * and cause an event.
 */
export function awaitsFailureReports(states: ClusterStatesById): boolean {
  for (const state of states.values()) {
    for (const failed of state.nodes.list) {
      if (!failed.hasFlag(UNREACHABLE_FLAGS) || isOldFailure(state, failed)) continue;
      if (missingFailureReporters(state, failed, states).length > 0) return true;
    }
  }
  return false;
}

function isCurrent(seen: ClusterNode, { myself }: ClusterState): boolean {
  if (seen === myself) return true;
  return (
    !seen.hasFlag(UNREACHABLE_FLAGS | NodeFlag.MEET) &&
    !seen.hasFailReports &&
    hasSameRole(seen, myself) &&
    (seen.isReplica || seen.configEpoch === myself.configEpoch) &&
    (seen.description === myself.description || isSame(seen.description, myself.description))
  );
}

function hasSameRole(one: ClusterNode, other: ClusterNode): boolean {
  return (
    ((one.flags ^ other.flags) & ANNOUNCED) === 0 &&
    one.replicaOf?.id === other.replicaOf?.id &&
    (one.slots === other.slots || one.slots.snapshot().equals(other.slots.snapshot()))
  );
}

function isSame(one: NodeDescription, other: NodeDescription): boolean {
  return (Object.keys(one) as (keyof NodeDescription)[]).every((name) => one[name] === other[name]);
}
