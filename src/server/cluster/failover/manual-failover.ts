/**
 * The steps of CLUSTER FAILOVER before the election: the master pauses and the replica catches up (cluster.c, "CLUSTER
 * manual failover"; specification, "Manual failover").
 *
 * Without FORCE or TAKEOVER, the replica sends MFSTART. Its master pauses writes and answers with its final replication
 * offset. The election starts once the replica has reached that offset, so that no acknowledged write is lost.
 */
import { termsFor } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { sendPing } from '../bus/broadcast.js';
import type { BusLink } from '../bus/bus-link.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { MANUAL_FAILOVER_PAUSE_FACTOR, MANUAL_FAILOVER_TIMEOUT_MS } from '../constants.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';

/** A manual failover resets a running or recent election. */
const restartsElections = since({ valkey: '8.1.0' });

export function manualFailoverTimeoutMs(state: ClusterState): number {
  return state.host.config['cluster-manual-failover-timeout'] ?? MANUAL_FAILOVER_TIMEOUT_MS;
}

/** On the replica: allows the election to start. */
export function letManualFailoverStart(state: ClusterState): void {
  const { election, host, manualFailover, version } = state;
  if (restartsElections(version) && election.timeMs !== 0) {
    election.timeMs = 0;
    host.log(
      'warning',
      `Failover election in progress for epoch ${election.epoch}, but received a new manual failover. Resetting the election.`,
    );
  }
  manualFailover.canStart = true;
}

/** Ends or clears a manual failover on either side; a paused master serves writes again. */
export function resetManualFailover(state: ClusterState): void {
  const { manualFailover } = state;
  if (manualFailover.endMs !== 0) state.host.emit({ kind: 'manual-failover', step: 'ended' });
  clear(state);
}

/** On the master: pauses writes for a replica that wants to take over, and sends it the final offset. */
export function onManualFailoverStart(state: ClusterState, sender: ClusterNode, link: BusLink): void {
  if (sender.replicaOf !== state.myself) return;
  const { host, manualFailover } = state;
  resetManualFailover(state);
  const nowMs = host.nowMs();
  const timeoutMs = manualFailoverTimeoutMs(state);
  manualFailover.endMs = nowMs + timeoutMs;
  manualFailover.replica = sender;
  host.clients.pauseWritesForFailover(nowMs + timeoutMs * MANUAL_FAILOVER_PAUSE_FACTOR);
  host.log('notice', `Manual failover requested by replica ${nodeNameForLog(state, sender)}.`);
  host.emit({ kind: 'manual-failover', step: 'paused' });
  // The header of this ping carries the offset. It uses the link of the request, which is known to work.
  sendPing(state, link, 'ping');
}

/** On the replica: stores the final offset that the paused master has sent. */
export function onPausedMasterOffset(state: ClusterState, offset: number): void {
  state.manualFailover.masterOffset = offset;
  state.doBeforeSleep(BeforeSleepFlag.HANDLE_MANUAL_FAILOVER);
  const { primary } = termsFor(state.version);
  state.host.log('notice', `Received replication offset for paused ${primary} manual failover: ${offset}`);
}

/** On the replica: allows the election to start once it has reached the paused master's offset. */
export function handleManualFailover(state: ClusterState): void {
  const { host, manualFailover } = state;
  if (manualFailover.endMs === 0 || manualFailover.canStart || manualFailover.masterOffset === -1) return;
  if (manualFailover.masterOffset !== host.replication.offset()) {
    state.doBeforeSleep(BeforeSleepFlag.HANDLE_MANUAL_FAILOVER);
    return;
  }
  letManualFailoverStart(state);
  const { primary } = termsFor(state.version);
  host.log('notice', `All ${primary} replication stream processed, manual failover can start.`);
  host.emit({ kind: 'manual-failover', step: 'offset-reached' });
  state.doBeforeSleep(BeforeSleepFlag.HANDLE_FAILOVER);
}

/** Aborts a manual failover that has timed out, on the master or the replica. */
export function checkManualFailoverTimeout(state: ClusterState): void {
  const { host, manualFailover } = state;
  if (manualFailover.endMs === 0 || manualFailover.endMs >= host.nowMs()) return;
  host.log('warning', 'Manual failover timed out.');
  host.emit({ kind: 'manual-failover', step: 'timed-out' });
  clear(state);
}

function clear(state: ClusterState): void {
  const { host, manualFailover } = state;
  if (manualFailover.replica !== null) host.clients.endFailoverPause();
  manualFailover.endMs = 0;
  manualFailover.canStart = false;
  manualFailover.replica = null;
  manualFailover.masterOffset = -1;
}
