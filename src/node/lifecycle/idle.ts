/** Stretches of time in which nodes do nothing but their crons: they can be left out (testkit/time/idle-time.ts). */
import { clusterIdleUntil, leaveOutHeartbeats } from '../../cluster/idle.js';
import type { Node } from '../node.js';

/**
 * Looks whether nothing happens on the node but heartbeats, if nobody sends it anything.
 * @returns until when, by what it has to do at some time without a timer: expiring keys, closing silent clients (Unix ms,
 *   maybe infinite); null when something is under way. Timers are the clock's affair.
 */
export function idleUntil(node: Node): number | null {
  const { cluster, persistence, replication, sessions } = node;
  if (cluster === null || node.halted || node.loading || node.asyncLoading || node.isInScript) return null;
  if (node.debugSwitches.cronPaused || node.shutdown.remainingMs !== null) return null;
  if (!persistence.isIdle) return null;
  for (const { overSoftLimitSinceMs } of sessions.values()) if (overSoftLimitSinceMs !== null) return null;
  const clusterMs = clusterIdleUntil(cluster.state);
  const replicationMs = replication.idleUntil();
  if (clusterMs === null || replicationMs === null) return null;
  return Math.min(nextExpiryMs(node), clusterMs, replicationMs, nextClosingMs(node));
}

/** As if these nodes had done nothing but their crons for so long, and had heard each other. */
export function passIdly(nodes: readonly Node[], durationMs: number): void {
  // Masters and replicas of one stream have the same replication id.
  const pings = new Map<string, number>();
  for (const { replication } of nodes) {
    const sent = replication.heartbeatsWithin(durationMs);
    if (sent > 0) pings.set(replication.replicationId, sent);
  }
  for (const { cluster, replication } of nodes) {
    if (cluster !== null) leaveOutHeartbeats(cluster.state, durationMs);
    replication.leaveOutHeartbeats(durationMs, pings.get(replication.replicationId) ?? 0);
  }
}

/**
 * A replica deletes keys when its master says so, but for those that it was written itself. Where nobody could tell at which
 * moment a key went, those whose time comes in a stretch all go after it.
 */
function nextExpiryMs(node: Node): number {
  const { keyspace, isReplica, debugSwitches } = node;
  if (!debugSwitches.activeExpire || (isReplica && keyspace.ownExpiries.size === 0))
    return Number.POSITIVE_INFINITY;
  return isExpiryNoticed(node)
    ? (keyspace.nextExpiryAtMs ?? Number.POSITIVE_INFINITY)
    : Number.POSITIVE_INFINITY;
}

/** By notifications, by a client that waits for keys or keeps copies of them, or by a save point. */
function isExpiryNoticed({ config: { values }, sessions }: Node): boolean {
  if (values['notify-keyspace-events'] !== '' || values.save.length > 0) return true;
  for (const { blocked, tracking } of sessions.values())
    if (blocked !== null || tracking !== null) return true;
  return false;
}

/** The directive timeout: when the client that has been silent for longest is closed; see ServerCron. */
function nextClosingMs({ config, sessions }: Node): number {
  const timeoutMs = config.values.timeout * 1000;
  let nextMs = Number.POSITIVE_INFINITY;
  if (timeoutMs === 0) return nextMs;
  for (const { lastInteractionMs, isReplica, isMonitor, blocked, subscriptions } of sessions.values()) {
    if (!isReplica && !isMonitor && blocked === null && subscriptions === null)
      nextMs = Math.min(nextMs, lastInteractionMs + timeoutMs);
  }
  return nextMs;
}
