/** Runs deferred work after each input, before queued messages leave the node (cluster.c, clusterBeforeSleep). */

import { since } from '../../releases/since.js';
import { broadcastPong } from '../bus/broadcast.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { handleReplicaFailover } from '../failover/election.js';
import { handleManualFailover } from '../failover/manual-failover.js';
import { updateClusterState } from '../health.js';
import { saveConfig, saveConfigOrDie } from '../nodes-conf/saving.js';
import { hideUnownedKeys } from '../slots/unowned-keys.js';

const SAVE_FAILURE_LOG_PERIOD_S = 30;

/** The cluster state is updated before an election step. */
const updatesStateFirst = since({ valkey: '9.0.0' });

export function runBeforeSleep(state: ClusterState): void {
  const todo = state.todo;
  // The steps below may set new bits for the next call.
  state.todo = 0;
  const updatesFirst = updatesStateFirst(state.version);
  if (updatesFirst && (todo & BeforeSleepFlag.UPDATE_STATE) !== 0) updateClusterState(state);
  if ((todo & BeforeSleepFlag.HANDLE_MANUAL_FAILOVER) !== 0) {
    if (state.myself.isReplica) {
      handleManualFailover(state);
      handleReplicaFailover(state);
    }
  } else if ((todo & BeforeSleepFlag.HANDLE_FAILOVER) !== 0) {
    handleReplicaFailover(state);
  }
  if ((todo & BeforeSleepFlag.HANDLE_SLOT_MIGRATION) !== 0) state.host.slotMigrations?.proceed();
  if (!updatesFirst && (todo & BeforeSleepFlag.UPDATE_STATE) !== 0) updateClusterState(state);
  if ((todo & (BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG)) !== 0) hideUnownedKeys(state);
  if ((todo & BeforeSleepFlag.SAVE_CONFIG) !== 0) save(state, (todo & BeforeSleepFlag.FSYNC_CONFIG) !== 0);
  if ((todo & BeforeSleepFlag.BROADCAST) !== 0) broadcastPong(state, 'all');
}

/** A failed save stops the node, unless cluster-config-save-behavior (Valkey 9.1) is best-effort. */
function save(state: ClusterState, fsync: boolean): void {
  if (state.host.config['cluster-config-save-behavior'] !== 'best-effort') {
    saveConfigOrDie(state, fsync);
    return;
  }
  if (saveConfig(state, fsync) === null) return;
  const nowS = Math.floor(state.host.nowMs() / 1000);
  if (nowS - state.saveFailureLoggedAtS <= SAVE_FAILURE_LOG_PERIOD_S) return;
  state.saveFailureLoggedAtS = nowS;
  state.host.log(
    'warning',
    'Cluster config updated even though writing the cluster config file to disk failed.',
  );
}
