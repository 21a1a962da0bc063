/** Whether the cluster is ok or fail as this node sees it (cluster.c, clusterUpdateState; specification, "Availability" and "Replica election and promotion"). */
import { since } from '../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from './cluster-state.js';
import { REJOIN_DELAY_MAX_MS, REJOIN_DELAY_MIN_MS, SLOT_COUNT, WRITABLE_DELAY_MS } from './constants.js';
import { NodeFlag } from './membership/node-flags.js';

/** Recomputes the size of the cluster and its state. */
export function updateClusterState(state: ClusterState): void {
  const { host, myself } = state;
  const nowMs = host.nowMs();
  state.todo &= ~BeforeSleepFlag.UPDATE_STATE;

  // A master that has just started may have been replaced, so it waits before it accepts writes. Redis counts from the
  // first call, so that loading the dataset does not use up the delay.
  if (state.firstStateUpdateMs === 0) state.firstStateUpdateMs = nowMs;
  state.mayVote = !myself.isMaster || state.ok || nowMs - state.firstStateUpdateMs >= WRITABLE_DELAY_MS;
  if (!state.mayVote) return;

  let size = 0;
  let reachable = 0;
  let covered = state.slots.assignedCount === SLOT_COUNT;
  for (const node of state.nodes.list) {
    if (node.slots.count === 0) continue;
    // An owner flagged PFAIL still covers its slots.
    if (node.isFailing) covered = false;
    if (!node.isMaster) continue;
    size++;
    if (!node.hasFlag(NodeFlag.FAIL | NodeFlag.PFAIL)) reachable++;
  }
  state.size = size;

  let ok = covered || !host.config['cluster-require-full-coverage'];
  let failReason: ClusterState['failReason'] = ok ? null : 'coverage';
  if (reachable < state.quorum) {
    ok = false;
    failReason = 'minority';
    state.lastMinorityMs = nowMs;
  }
  if (ok === state.ok) {
    logFailReason(state, failReason);
    return;
  }

  // After a minority partition, a master waits so that it can learn of a new configuration first.
  if (ok && myself.isMaster && nowMs - state.lastMinorityMs < rejoinDelayMs(state)) return;
  host.log(ok ? 'notice' : 'warning', `Cluster state changed: ${ok ? 'ok' : 'fail'}`);
  state.ok = ok;
  logFailReason(state, failReason);
  host.emit({ kind: 'state-changed', ok });
}

const logsFailReason = since({ valkey: '8.1.0' });
const REASONS = {
  coverage:
    "At least one hash slot is not served by any available node. Please check the 'cluster-require-full-coverage' configuration.",
  minority: 'I am part of a minority partition.',
};

/** Since Valkey 8.1, logs why the cluster is down each time the reason changes. */
function logFailReason(state: ClusterState, reason: ClusterState['failReason']): void {
  if (reason === state.failReason) return;
  state.failReason = reason;
  if (reason === null || !logsFailReason(state.version)) return;
  state.host.log('warning', `Cluster is currently down: ${REASONS[reason]}`);
}

function rejoinDelayMs(state: ClusterState): number {
  const nodeTimeoutMs = state.host.config['cluster-node-timeout'];
  return Math.max(REJOIN_DELAY_MIN_MS, Math.min(nodeTimeoutMs, REJOIN_DELAY_MAX_MS));
}
