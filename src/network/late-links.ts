/** The bus links of nodes that are born connected with each other: each is made when it is first needed, and most of a million never are. */

import type { ClusterState } from '../cluster/cluster-state.js';
import type { ClusterNode } from '../cluster/membership/cluster-node.js';
import type { NodeProcess } from './node-process.js';

export interface Member {
  readonly process: NodeProcess;
  readonly state: ClusterState;
}

/** Connects all of them with each other, in both directions. All run, and know each other. */
export function joinMembers(members: readonly Member[]): void {
  const byId = new Map(members.map((member) => [member.state.myself.id, member]));
  for (const member of members) {
    const { process, state } = member;
    state.nodes.joinLate((node, inbound) => {
      const other = byId.get(node.id);
      const seen = other?.state.nodes.get(state.myself.id);
      if (other === undefined || seen === undefined) return;
      if (inbound) makeLink(other, member, [seen, node]);
      else makeLink(member, other, [node, seen]);
    });
    process.network.connectLate(process.name, () => state.nodes.makeLateLinks());
  }
}

/** @param views what each of the two knows the other as. */
function makeLink(from: Member, to: Member, [subject, caller]: readonly [ClusterNode, ClusterNode]): void {
  const ends = from.process.joinBus(to.process);
  if (ends === null) return;
  subject.takeLateLink(ends[0]);
  caller.takeLateLink(ends[1]);
}
