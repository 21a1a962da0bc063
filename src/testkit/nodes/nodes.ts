/** The nodes of a cluster in this process, and who of them has which slot by the views of all. */

import type { ClusterState } from '../../cluster/cluster-state.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import { NodeDirectory } from './node-directory.js';
import type { TestNode } from './test-node.js';

export class Nodes extends NodeDirectory<TestNode> {
  constructor(nodes: readonly TestNode[]) {
    super(nodes, {
      epochOfClaim: (node, slot) => {
        const myself = stateOf(node)?.myself;
        return myself?.slots.has(slot) === true ? myself.configEpoch : null;
      },
      ownerByHearsay: (slot) => {
        for (const viewer of nodes) {
          const id = stateOf(viewer)?.slots.ownerOf(slot)?.id;
          const seen = id === undefined ? undefined : nodes.find((candidate) => candidate.id === id);
          if (seen !== undefined) return seen;
        }
        return undefined;
      },
    });
  }

  /** How the running nodes see this one; null when none knows it. */
  seenByOthers(node: TestNode): ClusterNode | null {
    const { id } = node;
    for (const other of this.nodes) {
      if (other === node) continue;
      const state = stateOf(other);
      const seen = state?.nodes.get(id);
      if (seen !== undefined && state?.ok === true) return seen;
    }
    return null;
  }
}

function stateOf(node: TestNode): ClusterState | null {
  return node.isRunning ? (node.process.node.cluster?.state ?? null) : null;
}
