/** Which nodes belong together in the web UI. It needs no history, so a report gets the same groups. */
import { TOPOLOGIES } from '../../api/topologies.js';
import type { TestNode } from '../components/nodes/test-node.js';
import { successorOfStopped } from '../topologies/cluster/stopped-nodes.js';
import type { Deployment } from '../topologies/deployment.js';

/** The master that has the keys of a replaced master; null for any other node. */
export function replacingMasterOf({ kit }: Deployment, node: TestNode): TestNode | null {
  const { nodes, topology } = kit;
  if (topology.primary !== undefined)
    return topology.dataNodes.includes(node) && nodes.isReplaced(node) ? topology.primary : null;
  // A stopped master loses its slots in a failover. One that is frozen or cut off goes on claiming them.
  const slot = node.slots[0]?.[0];
  if (slot === undefined) return successorOfStopped(kit, node);
  return nodes.isReplaced(node) ? nodes.nodeForSlot(slot) : null;
}

/**
 * Groups each master with its replicas and with the masters that it has replaced.
 * @returns for each data node, the first node of its shard in the order of `cluster.nodes`.
 */
export function shardsOf(cluster: Deployment): ReadonlyMap<TestNode, TestNode> {
  const { nodes, kit } = cluster;
  const { hasClusterMode } = TOPOLOGIES[kit.topology.kind];
  const firsts = new Map(nodes.map((node) => [node, node]));
  for (const node of nodes) {
    const relative = (hasClusterMode ? (node.master ?? replacingMasterOf(cluster, node)) : nodes[0]) ?? node;
    const joined = [firsts.get(node), firsts.get(relative)];
    const first = nodes.find((one) => joined.includes(one)) ?? node;
    for (const [member, former] of firsts) if (joined.includes(former)) firsts.set(member, first);
  }
  return firsts;
}
