/** Whether replicas have caught up with their masters, in any topology. */
import type { TestNode } from '../testkit/nodes/test-node.js';

/** Which replica is not in sync with its running master, in words; null when all are. */
export function syncProblem(nodes: readonly TestNode[]): string | null {
  for (const node of nodes) {
    if (node.state !== 'running' || node.role !== 'replica') continue;
    const { master } = node;
    if (master?.isRunning !== true) continue;
    if (!node.instance.node.replication.isMasterLinkUp() || !isOnline(master, node))
      return `${node.name} is not in sync with ${master.name}`;
  }
  return null;
}

/** The master streams to the replica, and both are at the same offset. */
export function isOnline(master: TestNode, replica: TestNode): boolean {
  return master.instance.node.replication.offset() === replica.instance.node.replication.offset();
}
