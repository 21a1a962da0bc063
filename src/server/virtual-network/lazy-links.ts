/**
 * The bus links of nodes that start out connected. Each link is created only when it is needed, because a
 * thousand nodes have a million links.
 */

import type { ClusterState } from '../cluster/cluster-state.js';
import type { ClusterNode } from '../cluster/membership/cluster-node.js';
import type { Network } from './network.js';
import type { NodeProcess } from './node-process.js';
import type { ProcessBusLink } from './process-bus-link.js';

export interface LinkedNode {
  readonly process: NodeProcess;
  readonly state: ClusterState;
}

type LinkEnds = readonly [outbound: ProcessBusLink, inbound: ProcessBusLink];

/**
 * Clusters of up to this many nodes keep their links. In larger clusters, links would take most of the
 * memory, so a link is usually freed after use.
 */
const FEW_NODES = 64;
/** A timer with this rank runs before all cron ticks of the same millisecond. */
const BEFORE_ALL_TICKS = -1;

/** Links all members with each other, in both directions. They must be running and know each other. */
export function linkAllNodes(members: readonly LinkedNode[]): void {
  const byId = new Map(members.map((member) => [member.state.myself.id, member]));
  const network = members[0]?.process.network;
  const release = network !== undefined && members.length > FEW_NODES ? releaserFor(network) : null;
  for (const member of members) {
    const { process, state } = member;
    state.nodes.joinLazily((node, inbound) => {
      const other = byId.get(node.id);
      const seen = other?.state.nodes.get(state.myself.id);
      if (other === undefined || seen === undefined) return;
      const ends = inbound ? makeLink(other, member, seen, node) : makeLink(member, other, node, seen);
      if (ends !== null) release?.(ends);
    });
    process.network.connectLazily(process.name, () => state.nodes.makeLazyLinks());
  }
}

/**
 * Creates the link from `from` to `to`. `subject` is the entry for `to` in the node table of `from`. `caller`
 * is the entry for `from` in the node table of `to`.
 */
function makeLink(
  from: LinkedNode,
  to: LinkedNode,
  subject: ClusterNode,
  caller: ClusterNode,
): LinkEnds | null {
  const ends = from.process.joinBus(to.process);
  if (ends === null) return null;
  subject.takeLazyLink(ends[0]);
  caller.takeLazyLink(ends[1]);
  return ends;
}

/**
 * @returns a function that frees a link in the next millisecond. The link stays if a message on it is still
 * unhandled, if the network has a fault or latency, or if the network changes meanwhile.
 */
function releaserFor(network: Network): (ends: LinkEnds) => void {
  const made: LinkEnds[] = [];
  let changes = 0;
  const releaseAll = (): void => {
    for (const ends of made.splice(0))
      if (network.changes === changes && ends[0].isIdle && ends[1].isIdle)
        for (const end of ends) end.release();
  };
  return (ends) => {
    if (!network.isFaultless || made.push(ends) > 1) return;
    changes = network.changes;
    network.clock.scheduleHeartbeat(network.clock.nowMs() + 1, releaseAll, BEFORE_ALL_TICKS);
  };
}
