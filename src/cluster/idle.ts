/** Stretches of time in which a node does nothing for its cluster but exchange heartbeats, and what remembers when they came. */

import type { ClusterState } from './cluster-state.js';
import type { ClusterNode } from './membership/cluster-node.js';
import { NodeFlag } from './membership/node-flags.js';

/** Nobody waits for an answer of these any more. */
const GIVEN_UP = NodeFlag.PFAIL | NodeFlag.FAIL | NodeFlag.NOADDR;
/** The cron looks more often than that whether the node is still in a minority. */
const CRON_MS = 1000;

/**
 * Tells whether everybody is connected both ways and has answered, or was given up, and no failover is under way. What
 * follows such news within some node timeouts (votes, migrating replicas, failures that are taken back) is for the caller to
 * wait for.
 * @returns until when it stays so by itself (Unix ms, maybe infinite); null when something is under way.
 */
export function clusterIdleUntil(state: ClusterState): number | null {
  if (state.todo !== 0 || state.manualFailover.endMs !== 0 || state.droppedType !== null) return null;
  if (state.host.slotMigrations?.isActive === true) return null;
  if (standsForElection(state) || !state.nodes.list.every(isSettled)) return null;
  // Then gossip may bring the node back.
  let untilMs = Number.POSITIVE_INFINITY;
  for (const [, forgottenUntilMs] of state.nodes.blacklisted()) untilMs = Math.min(untilMs, forgottenUntilMs);
  return untilMs;
}

/** As if the heartbeats had gone on for so long: who was heard of a moment ago still was. */
export function leaveOutHeartbeats(state: ClusterState, durationMs: number): void {
  if (state.host.nowMs() - durationMs - state.lastMinorityMs <= CRON_MS) state.lastMinorityMs += durationMs;
  for (const node of state.nodes.list) {
    if (node.hasFailReports)
      for (const [reporter, timeMs] of node.failReports) node.failReports.set(reporter, timeMs + durationMs);
    if (node.hasFlag(GIVEN_UP)) continue;
    if (node.pongReceivedMs !== 0) node.pongReceivedMs += durationMs;
    if (node.dataReceivedMs !== 0) node.dataReceivedMs += durationMs;
    if (node.replicationOffsetTimeMs !== 0) node.replicationOffsetTimeMs += durationMs;
  }
}

function isSettled(node: ClusterNode): boolean {
  if (node.isMyself || node.hasFlag(GIVEN_UP)) return true;
  return !node.inHandshake && node.hasLink && node.hasInboundLink && node.pingSentMs === 0;
}

/** A replica of a failed master tries again and again, until its data are too old. */
function standsForElection({ myself, host, election }: ClusterState): boolean {
  const master = myself.replicaOf;
  if (!myself.isReplica || master?.isFailing !== true || master.slots.count === 0) return false;
  return !host.config['cluster-replica-no-failover'] && election.stalledReason !== 'data-age';
}
