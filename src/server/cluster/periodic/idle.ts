/** Idle periods, in which a node only exchanges heartbeats, and the timestamps that skipping them must adjust. */

import { shiftTimestamp, startOfSecond } from '../../time/seconds.js';
import { excludesReceiverFromGossip } from '../bus/gossip.js';
import type { ClusterState } from '../cluster-state.js';
import { acceptsFailureReports, countsAsReporter, isOldFailure } from '../failover/failure-reports.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { pingIntervalMs } from './cron-deadline.js';

/** Nodes with these flags are not expected to answer. */
export const UNREACHABLE_FLAGS = NodeFlag.PFAIL | NodeFlag.FAIL | NodeFlag.NOADDR;
/** A node whose `lastMinorityMs` is at most this old is still in a minority, because the cron keeps renewing it. */
const CRON_MS = 1000;
/**
 * In a small cluster, random pings and gossip keep pongs younger than about this time multiplied by the number of
 * nodes.
 */
const PONG_AGE_PER_NODE_MS = 500;

/**
 * Checks whether this node is idle. Among other things, no failover or migration may be running, and each other node
 * must have either both links and no pending ping, or an UNREACHABLE_FLAGS flag. The caller must wait for consequences that take
 * several node timeouts: votes, replica migration and cleared failures.
 * @returns the Unix ms until which this node stays idle (possibly infinite); null if it is not idle.
 */
export function clusterIdleUntil(state: ClusterState): number | null {
  if (state.todo !== 0 || state.manualFailover.endMs !== 0 || state.droppedType !== null) return null;
  if (state.host.slotMigrations?.isActive === true) return null;
  if (isElectionPending(state) || !state.nodes.list.every(isSettled)) return null;
  // When a blacklist entry expires, gossip may bring the forgotten node back.
  let untilMs = Number.POSITIVE_INFINITY;
  for (const [, forgottenUntilMs] of state.nodes.blacklisted()) untilMs = Math.min(untilMs, forgottenUntilMs);
  return untilMs;
}

/** Shifts the heartbeat timestamps as if heartbeats had continued for that long. */
export function skipBusHeartbeats(state: ClusterState, durationMs: number): void {
  if (state.host.nowMs() - durationMs - state.lastMinorityMs <= CRON_MS) state.lastMinorityMs += durationMs;
  for (const node of state.nodes.list) {
    if (node.hasFailReports)
      for (const [reporter, timeMs] of node.failReports)
        if (renewsFailureReport(state, reporter, node)) node.failReports.set(reporter, timeMs + durationMs);
    if (node.hasFlag(UNREACHABLE_FLAGS)) continue;
    if (node.pongReceivedMs !== 0) node.pongReceivedMs += durationMs;
    if (node.dataReceivedMs !== 0) node.dataReceivedMs += durationMs;
    if (node.replicationOffsetTimeMs !== 0) node.replicationOffsetTimeMs += durationMs;
  }
}

/** Gives each node what heartbeats would have brought: the replication offsets, and the reports about old failures. */
export function applySkippedGossip(states: readonly ClusterState[]): void {
  addMissingReports(states);
  const offsets = offsetsOf(states);
  for (const state of states) {
    for (const node of state.nodes.list) {
      if (node.hasFlag(UNREACHABLE_FLAGS)) renewReports(state, node);
      else if (!node.isMyself) node.replicationOffset = offsets.get(node.id) ?? node.replicationOffset;
    }
  }
}

function offsetsOf(states: readonly ClusterState[]): ReadonlyMap<string, number> {
  return new Map(states.map(({ myself, host }) => [myself.id, host.replication.offset()]));
}

/** Randomizes the age of each answering peer's last pong, so that pings are not all due at once. */
function spreadHeartbeats(state: ClusterState): void {
  const { host, nodes, timing } = state;
  const nowMs = host.nowMs();
  const oldestMs = Math.max(1, Math.min(pingIntervalMs(state), nodes.size * PONG_AGE_PER_NODE_MS));
  // A node learns its own pong time from gossip, in whole seconds.
  if (nodes.size > 1 && !excludesReceiverFromGossip(state.version))
    state.myself.pongReceivedMs = startOfSecond(state.seconds(nowMs), host.secondPhaseMs ?? 0);
  for (const node of nodes.list) {
    if (node.hasFlag(UNREACHABLE_FLAGS | NodeFlag.MYSELF)) continue;
    node.pongReceivedMs = nowMs - timing.below(oldestMs);
    node.dataReceivedMs = node.pongReceivedMs;
  }
}

/**
 * Draws the ages of the pongs again from the seed and `checkpoint`, and completes the gossip, so that it does not
 * matter which heartbeats ran.
 */
export function restartBusHeartbeats(states: readonly ClusterState[], checkpoint: number): void {
  const offsets = offsetsOf(states);
  addMissingReports(states);
  for (const state of states) restartView(state, checkpoint, offsets);
}

/** Adds the missing reports about the failures that isOldFailure() selects. renewReports() sets their times. */
function addMissingReports(states: readonly ClusterState[]): void {
  const byId = new Map(states.map((state) => [state.myself.id, state]));
  for (const state of states)
    for (const failed of state.nodes.list)
      if (isOldFailure(state, failed))
        for (const reporter of missingFailureReporters(state, failed, byId))
          failed.failReports.set(reporter, 0);
}

/**
 * The masters whose gossip has yet to bring their report about `failed`.
 * @param states the running nodes' states, by id.
 */
export function missingFailureReporters(
  state: ClusterState,
  failed: ClusterNode,
  states: ReadonlyMap<string, ClusterState>,
): ClusterNode[] {
  return state.nodes.list.filter((reporter) => {
    if (!renewsFailureReport(state, reporter, failed) || failed.failReports.has(reporter)) return false;
    const seen = states.get(reporter.id)?.nodes.counterpart(failed);
    return seen?.hasFlag(UNREACHABLE_FLAGS) === true && !seen.hasFlag(NodeFlag.NOADDR);
  });
}

function restartView(state: ClusterState, checkpoint: number, offsets: ReadonlyMap<string, number>): void {
  state.timing.restart(checkpoint);
  spreadHeartbeats(state);
  state.nodes.checkAll();
  for (const node of state.nodes.list) {
    if (!node.hasFlag(UNREACHABLE_FLAGS | NodeFlag.MYSELF)) {
      node.replicationOffset = offsets.get(node.id) ?? node.replicationOffset;
      node.replicationOffsetTimeMs = node.pongReceivedMs;
    } else {
      renewReports(state, node);
    }
  }
}

/** Sets the time of each repeated failure report to that of its reporter's last pong. */
function renewReports(state: ClusterState, failed: ClusterNode): void {
  if (!failed.hasFailReports) return;
  for (const reporter of failed.failReports.keys())
    if (renewsFailureReport(state, reporter, failed))
      failed.failReports.set(reporter, reporter.pongReceivedMs);
}

/** Resets the cron's phase and the start times, for restartTiming() in node/lifecycle/timestamps.ts. */
export function restartClusterTiming(state: ClusterState, startedAtMs: number): void {
  state.cronIteration = 0;
  state.firstStateUpdateMs = startedAtMs;
  state.lastMinorityMs = state.ok ? 0 : state.host.nowMs();
  for (const node of state.nodes.list) node.createdAtMs = startedAtMs;
}

/** After a shift of the clock, moves the times of nodes, failovers and slot migrations. */
export function shiftClusterTime(state: ClusterState, byMs: number): void {
  const { election, manualFailover } = state;
  state.nodes.shiftTime(byMs);
  state.firstStateUpdateMs = shiftTimestamp(state.firstStateUpdateMs, byMs);
  state.lastMinorityMs = shiftTimestamp(state.lastMinorityMs, byMs);
  election.timeMs = shiftTimestamp(election.timeMs, byMs);
  election.stalledLoggedAtMs = shiftTimestamp(election.stalledLoggedAtMs, byMs);
  manualFailover.endMs = shiftTimestamp(manualFailover.endMs, byMs);
  state.host.slotMigrations?.shiftTime(byMs);
}

/** Whether the reporter's heartbeats keep renewing its failure report about `failed`. */
export function renewsFailureReport(
  state: ClusterState,
  reporter: ClusterNode,
  failed: ClusterNode,
): boolean {
  return (
    !reporter.hasFlag(UNREACHABLE_FLAGS | NodeFlag.MYSELF) &&
    countsAsReporter(state, reporter) &&
    acceptsFailureReports(state, failed)
  );
}

function isSettled(node: ClusterNode): boolean {
  if (node.hasFlag(NodeFlag.MYSELF | NodeFlag.NOADDR)) return true;
  if (node.hasFlag(UNREACHABLE_FLAGS)) return node.pingSentMs !== 0;
  return !node.inHandshake && node.hasLink && node.hasInboundLink && node.pingSentMs === 0;
}

/** Whether this replica still tries to replace a failed master that has slots. It retries until its data is too old. */
function isElectionPending({ myself, host, election }: ClusterState): boolean {
  const master = myself.replicaOf;
  if (!myself.isReplica || master?.isFailing !== true || master.slots.count === 0) return false;
  return !host.config['cluster-replica-no-failover'] && election.stalledReason !== 'data-age';
}
