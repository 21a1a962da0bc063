/** A node's own view of its cluster. */

import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import type { TestNode } from './test-node.js';

/** The node's own view of the cluster; null while the node is stopped, and without cluster mode. */
export function clusterStateOf({ backendNode }: TestNode): ClusterState | null {
  return backendNode.isRunning ? (backendNode.node.cluster?.state ?? null) : null;
}
