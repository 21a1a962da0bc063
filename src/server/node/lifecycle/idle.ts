/**
 * The node's side of skipping idle time, in which nodes only exchange heartbeats. See kit/components/time/idle-time.ts.
 */
import { skipBusHeartbeats } from '../../cluster/index.js';
import type { SkippedPings } from '../../replication/primary-side.js';
import type { Node } from '../node.js';

/** Whether the cron, replication and MIGRATE links are idle and no client watches heartbeats. Cluster state is not checked. */
export function isIdle({ cron, replication, migrationLinks, monitors }: Node): boolean {
  if (cron.isBusy || migrationLinks.count > 0 || replication.idleUntil() === null) return false;
  // On a replica, MONITOR shows the master's pings, so they cannot be skipped.
  return monitors.isEmpty || !replication.isMasterLinkUp();
}

/**
 * The next time, by its own clock, at which the node acts without a timer or an input.
 * @param countsExpiry false to ignore key expiry; due keys are then deleted after the skip.
 */
export function nextDeadlineMs({ cron, replication }: Node, countsExpiry: boolean): number {
  const deadlineMs = Math.min(cron.clients.deadlineMs, replication.idleUntil() ?? Number.POSITIVE_INFINITY);
  return countsExpiry ? Math.min(deadlineMs, cron.nextExpiryMs) : deadlineMs;
}

/** Whether the moment at which a key expires may matter to a client, to a file or to the replication stream. */
export function isExpiryObservable({ config: { values }, sessions, keyspace }: Node): boolean {
  if (values['notify-keyspace-events'] !== '' || values.save.length > 0) return true;
  for (const { blocked, tracking } of sessions.values())
    if (blocked !== null || tracking !== null) return true;
  return keyspace.databases.some((database) => database.keysWithExpiringFields > 0);
}

/** Updates the nodes as if they had exchanged heartbeats during the time that the clock just skipped. */
export function applySkippedIdleTime(nodes: readonly Node[], durationMs: number): void {
  for (const { sentinel } of nodes) sentinel?.passHeartbeats(nodes, durationMs);
  // Masters and replicas of one stream have the same replication id.
  const pings = new Map<string, SkippedPings>();
  for (const { replication } of nodes) {
    const sent = replication.heartbeatsWithin(durationMs);
    if (sent !== null) pings.set(replication.replicationId, sent);
  }
  for (const { cluster, replication, cron, masterClient, sessions } of nodes) {
    if (cluster !== null) skipBusHeartbeats(cluster.state, durationMs);
    replication.skipHeartbeats(durationMs, pings.get(replication.replicationId));
    if (masterClient !== null) masterClient.lastInteractionMs = replication.lastMasterInteractionMs();
    for (const { session, state } of replication.replicas) {
      const own = sessions.get(session.id);
      if (own !== undefined && state === 'online') own.lastInteractionMs += durationMs;
    }
    cron.onSkipped(durationMs);
  }
}
