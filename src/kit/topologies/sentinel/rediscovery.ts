/** The extra time that Sentinels need to find members after reschedule(). */
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { SentinelTopology } from './sentinel-topology.js';

/**
 * The extra time that Sentinels need to find rescheduled nodes. A hostname has to move, and a Sentinel has to
 * give up its silent link, which takes half of down-after-milliseconds.
 */
export function rediscoveryMs(
  { topology, hostnames }: Kit<SentinelTopology>,
  nodes: readonly TestNode[],
): number {
  if (!nodes.some((node) => node.backendNode.builtIn?.machine)) return 0;
  const running = topology.sentinels.filter(({ state }) => state === 'running');
  return (
    hostnames.remainingDelayMs + Math.max(0, ...running.map((one) => topology.viewOf(one)?.downAfterMs ?? 0))
  );
}

/**
 * Whether the Sentinel still uses the node's address from before reschedule(). What it sends there is lost,
 * although it may still consider the node connected.
 */
export function usesOldAddress(topology: SentinelTopology, sentinel: TestNode, node: TestNode): boolean {
  return topology.viewOf(sentinel)?.peerAt(node.backendNode.addressForNodes.port)?.isAtOldAddress === true;
}
