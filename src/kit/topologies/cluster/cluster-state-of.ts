/** A node's own view of its cluster. */

import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';

/** The node's own view of the cluster; null while the node is stopped. */
export function stateOf({ instance }: TestNode): ClusterState | null {
  return instance.isRunning ? (instance.node.cluster?.state ?? null) : null;
}
