/** The master at the end of a chain of replicas (clusterNodeGetMaster of cluster.c). */
import type { ClusterNode } from '../membership/cluster-node.js';

export function topMasterOf(node: ClusterNode): ClusterNode {
  if (node.replicaOf?.replicaOf == null) return node.replicaOf ?? node;
  const seen = new Set<ClusterNode>();
  let master = node;
  // After a takeover, two nodes may each be listed as the other's replica, so guard against a cycle.
  while (master.replicaOf !== null && !seen.has(master)) {
    seen.add(master);
    master = master.replicaOf;
  }
  return master;
}
