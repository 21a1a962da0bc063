/**
 * Finds node failures that a cluster has yet to detect or recover from. Real servers need real time for that,
 * so advance() cannot skip over it.
 */

import type { ClusterNode } from '../../../server/cluster/membership/cluster-node.js';
import type { ActivityInProgress } from '../../backends/backend.js';
import type { TestNode } from '../../components/nodes/test-node.js';

/**
 * Describes a node failure that the cluster has yet to detect or recover from; null if there is none.
 * @param problem why the cluster is not healthy; null if it is.
 */
export function pendingFailures(
  nodes: readonly TestNode[],
  problem: string | null,
): ActivityInProgress | null {
  if (problem === null) return unnoticedFailure(nodes);
  const lost = nodes.find((node) => !node.isRunning && isIrreplaceable(node, nodes));
  return lost === undefined
    ? { description: problem, isTransient: true }
    : { description: `${lost.name} is stopped`, isTransient: false };
}

/** Reports a stopped node that not all others have flagged as failing yet; null if there is none. */
function unnoticedFailure(nodes: readonly TestNode[]): ActivityInProgress | null {
  const stopped = nodes.find(
    (node) =>
      !node.isRunning && viewsOf(node, nodes).some((seen) => !seen.isFailing && !seen.isPossiblyFailing),
  );
  return stopped === undefined
    ? null
    : { description: `the failure of ${stopped.name} has not been detected`, isTransient: true };
}

/** Whether the node is a master that no automatic failover can replace. */
function isIrreplaceable(node: TestNode, nodes: readonly TestNode[]): boolean {
  const views = viewsOf(node, nodes);
  if (views.length === 0) return node.role === 'master';
  return views.every(({ slots }) => slots.count > 0) && !node.replicas.some(({ isRunning }) => isRunning);
}

function viewsOf({ id }: TestNode, nodes: readonly TestNode[]): ClusterNode[] {
  return nodes
    .filter(({ isRunning }) => isRunning)
    .flatMap(({ backendNode }) => backendNode.node.cluster?.state.nodes.get(id) ?? []);
}
