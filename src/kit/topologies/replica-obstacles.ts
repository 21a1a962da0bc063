/** Explains, in the timeout error of a failover, why replicas could not be promoted. */
import type { LinkFaults } from '../components/faults/link-faults.js';
import type { TestNode } from '../components/nodes/test-node.js';
import { isLoadingData } from './replication.js';

/**
 * A line for each replica that a fault keeps from being promoted; undefined if there is none.
 * @param links the link faults, given only for a cluster.
 */
export function replicaObstacles(replicas: readonly TestNode[], links?: LinkFaults): string | undefined {
  const lines = replicas.flatMap((node) => {
    if (node.isDark || links?.isolates('bus', node))
      return `The replica ${node.name} is cut off by blackhole() or a partition. End that fault first.`;
    return isLoadingData(node) ? `The replica ${node.name} is loading its data. Let it finish first.` : [];
  });
  return lines.length === 0 ? undefined : lines.join('\n');
}
