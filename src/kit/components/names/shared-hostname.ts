/** Cluster nodes that announce one hostname and differ by port, as on one Docker host or behind a load balancer. */
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';

/**
 * Maps the ports of a shared hostname to the nodes that announce them.
 * @param isName whether a hostname resolves to the IP address that a client has dialed.
 * @returns the ports that exactly one node announces with such a hostname.
 */
export function nodesByPort(
  { members }: DeploymentState,
  isName: (host: string) => boolean,
): Map<number, TestNode> {
  const owners = new Map<number, TestNode | null>();
  for (const node of members) {
    const announced = announcedAddressOf(node, members);
    if (announced !== null && isName(announced.host))
      owners.set(announced.port, owners.has(announced.port) ? null : node);
  }
  return new Map([...owners].filter((entry): entry is [number, TestNode] => entry[1] !== null));
}

/** The hostname and port that a node announces. For a stopped node, they come from a running node's view. */
function announcedAddressOf(
  node: TestNode,
  members: readonly TestNode[],
): { host: string; port: number } | null {
  const viewer = node.isRunning ? node : members.find(({ isRunning }) => isRunning);
  const seen = viewer?.process.node.cluster?.state.nodes.get(node.id);
  if (seen === undefined) return null;
  const port = node.ports.isSecure ? seen.tlsPort : seen.port;
  return node.backendNode.advertisedAddresses?.(node.id) ?? { host: seen.hostname, port };
}
