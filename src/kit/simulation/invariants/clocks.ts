/**
 * Checks invariant S23: no node accepts a PONG time in the future from the gossip of a node whose clock is
 * ahead. It would send no ping until then (clusterProcessGossipSection of cluster.c).
 */
import { type MonitoredCluster, nodeTimeMs, requireClusterState } from './invariant.js';

/** The clock difference that Redis tolerates. */
const TOLERANCE_MS = 500;

export function checkClocks({ cluster, report }: MonitoredCluster): void {
  for (const node of cluster.nodes) {
    // Skip a node whose clock was set back, because its own earlier PONG times now lie in the future.
    if (!node.isRunning || node.process.repeatsTime) continue;
    const nowMs = nodeTimeMs(node);
    const heard = requireClusterState(node).nodes.list.find(
      ({ pongReceivedMs }) => pongReceivedMs > nowMs + TOLERANCE_MS,
    );
    if (heard !== undefined)
      report(
        'S23',
        `${node.name} has a PONG of ${heard.id} from ${heard.pongReceivedMs - nowMs} ms in the future`,
      );
  }
}
