/** Rewrites the timestamps that a node has stored. */
import { restartClusterTiming, shiftClusterTime } from '../../cluster/index.js';
import type { Node } from '../node.js';

/** Shifts a node's timestamps to another date, so that the jump causes no timeouts. Keys keep their absolute expiry times, as in Redis. */
export function shiftNodeTime(node: Node, byMs: number): void {
  const { cluster, persistence, masterClient } = node;
  if (cluster !== null) {
    cluster.state.host.secondPhaseMs = node.clock.secondPhaseMs;
    shiftClusterTime(cluster.state, byMs);
  }
  node.replication.shiftTime(byMs);
  node.sentinel?.shiftTime(byMs);
  node.pause.shiftTime(byMs);
  for (const session of node.sessions.values()) session.shiftTime(byMs);
  masterClient?.shiftTime(byMs);
  node.stats.startedAtMs += byMs;
  persistence.rdb.lastSaveMs += byMs;
  persistence.aof.allowSync();
  node.cron.wake();
}

/** Resets idle times, as if the node had just heard from its clients, replicas and master. */
export function resetIdleTimes(node: Node): void {
  const { replication, masterClient, clock } = node;
  for (const session of node.sessions.values()) session.lastInteractionMs = clock.nowMs();
  if (masterClient) masterClient.lastInteractionMs = clock.nowMs();
  replication.restartTiming();
  replication.refreshGoodReplicas();
}

/** Gives a healthy node the same timestamps and cron phases whether it is new or has served earlier tests. */
export function restartTiming(node: Node, startedAtMs: number): void {
  const { cluster, persistence, clock } = node;
  node.cron.restart();
  if (cluster !== null) {
    cluster.state.host.secondPhaseMs = clock.secondPhaseMs;
    restartClusterTiming(cluster.state, startedAtMs);
  }
  node.replication.restartTiming();
  node.sentinel?.restartTiming(startedAtMs);
  node.stats.startedAtMs = startedAtMs;
  persistence.rdb.lastSaveMs = startedAtMs;
  persistence.aof.allowSync();
}
