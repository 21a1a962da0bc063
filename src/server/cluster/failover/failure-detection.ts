/**
 * Sets the flag FAIL on other nodes, and clears FAIL and PFAIL (cluster.c, markNodeAsFailingIfNeeded and
 * clearNodeFailureIfNeeded; specification, "Failure detection").
 *
 * A node flags another PFAIL when that has been silent for the node timeout since a ping (periodic/cron.ts). That may
 * be a local problem, so it waits for a majority of the masters to agree. It then sets FAIL and broadcasts a FAIL
 * message.
 */
import { termsFor } from '../../releases/releases.js';
import { inValkey, since } from '../../releases/since.js';
import { sendFail } from '../bus/broadcast.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { FAIL_UNDO_TIME_FACTOR } from '../constants.js';
import { humanName, nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { countFailureReports, countsAsReporter } from './failure-reports.js';

/** Marks a node FAIL when this node cannot reach it and the reports of masters make a majority. */
export function markFailingIfNeeded(state: ClusterState, node: ClusterNode): void {
  if (!node.isPossiblyFailing || node.isFailing) return;
  let failures = countFailureReports(state, node);
  if (countsAsReporter(state, state.myself)) failures++;
  if (failures < state.quorum) return;

  state.host.log(
    'notice',
    `Marking node ${node.id} (${humanName(state, node)}) as failing (quorum reached).`,
  );
  setFailing(state, node);
  state.host.emit({ kind: 'fail', node: node.id, by: 'quorum', from: state.myself.id });
  // Replicas broadcast FAIL too: the reports that made the quorum came from masters.
  sendFail(state, node);
}

/** Applies a FAIL message, even if this node can reach the failed one. */
export function onFail(state: ClusterState, sender: ClusterNode, failing: ClusterNode): void {
  if (failing.hasFlag(NodeFlag.FAIL | NodeFlag.MYSELF)) return;
  state.host.log(
    'notice',
    `FAIL message received from ${nodeNameForLog(state, sender)} about ${nodeNameForLog(state, failing)}`,
  );
  setFailing(state, failing);
  state.host.emit({ kind: 'fail', node: failing.id, by: 'message', from: sender.id });
}

/** A replica flags in its headers that its master has failed. As in Valkey, the replica never clears that flag. */
const flagsFailedMaster = since({ valkey: '9.1.0' });

export function setFailing(state: ClusterState, node: ClusterNode): void {
  const { myself } = state;
  node.flags = (node.flags & ~NodeFlag.PFAIL) | NodeFlag.FAIL;
  node.failTimeMs = state.host.nowMs();
  if (myself.isReplica && myself.replicaOf === node && flagsFailedMaster(state.version)) {
    myself.flags |= NodeFlag.MY_MASTER_FAILS;
    state.doBeforeSleep(BeforeSleepFlag.HANDLE_FAILOVER);
  }
  state.doBeforeSleep(BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG);
}

/** Clears PFAIL of a node that has answered a ping. */
export function clearPossibleFailure(state: ClusterState, node: ClusterNode): void {
  node.flags &= ~NodeFlag.PFAIL;
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE);
  state.host.emit({ kind: 'pfail-cleared', node: node.id });
}

/**
 * Clears FAIL of a node that has answered a ping. A master with slots keeps the flag for two node timeouts, so that a
 * replica has time to replace it. Any other node loses the flag at once.
 */
export function clearFailureIfNeeded(state: ClusterState, node: ClusterNode): void {
  if (node.isReplica || node.slots.count === 0) {
    const { primary } = termsFor(state.version);
    const role = node.isReplica ? 'replica' : `${primary} without slots`;
    const named = `Clear FAIL state for node ${nodeNameForLog(state, node)}:${inValkey(state.version) ? ' ' : ''}`;
    clearFailure(state, node, `${named}${role} is reachable again.`);
    return;
  }
  const undoMs = state.host.config['cluster-node-timeout'] * FAIL_UNDO_TIME_FACTOR;
  if (node.isMaster && state.host.nowMs() - node.failTimeMs > undoMs) {
    clearFailure(
      state,
      node,
      `Clear FAIL state for node ${nodeNameForLog(state, node)}: is reachable again and nobody is serving its slots after some time.`,
    );
  }
}

function clearFailure(state: ClusterState, node: ClusterNode, text: string): void {
  state.host.log('notice', text);
  node.flags &= ~NodeFlag.FAIL;
  state.doBeforeSleep(BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG);
  state.host.emit({ kind: 'fail-cleared', node: node.id });
}
