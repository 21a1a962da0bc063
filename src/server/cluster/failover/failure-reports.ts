/** Stores which masters have reported a node as failing (cluster.c, clusterNode*FailureReport*; specification, "Failure detection"). */
import { allOf, since, until } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import { FAIL_REPORT_VALIDITY_FACTOR } from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';

/** A report is dropped when its reporter has lost all slots. */
const forgetsVotelessReporters = allOf(since({ valkey: '8.1.0' }), until({ valkey: '9.0.0' }));

const ignoresReportsAfterFail = since({ valkey: '9.0.0' });
const countsVotersOnly = since({ valkey: '7.2.6' });

/** Whether the failure reports of `node` count. It must be a master, and in Valkey it must also have slots. */
export function countsAsReporter({ version }: ClusterState, node: ClusterNode): boolean {
  return node.isMaster && (node.slots.count > 0 || !countsVotersOnly(version));
}

/** Valkey 9 takes no reports about a node that it has marked FAIL, so their count falls to 0. */
export function acceptsFailureReports({ version }: ClusterState, node: ClusterNode): boolean {
  return !node.isFailing || !ignoresReportsAfterFail(version);
}

/**
 * Stores a report, or renews the time of an existing one, if acceptsFailureReports() allows it. @returns true if the report
 * is new.
 */
export function addFailureReport(state: ClusterState, failing: ClusterNode, reporter: ClusterNode): boolean {
  if (!acceptsFailureReports(state, failing)) return false;
  const isNew = !failing.failReports.has(reporter);
  failing.failReports.set(reporter, state.host.nowMs());
  return isNew;
}

/** Withdraws the report of `reporter` about `node`. @returns false if there was none. */
export function deleteFailureReport(state: ClusterState, node: ClusterNode, reporter: ClusterNode): boolean {
  // This runs for many gossip entries. `hasFailReports` comes first, because reading `failReports` allocates a map.
  if (!node.hasFailReports || !node.failReports.delete(reporter)) return false;
  dropOldReports(state, node);
  return true;
}

/** The number of valid reports about `node`, without this node's own opinion. */
export function countFailureReports(state: ClusterState, node: ClusterNode): number {
  if (!node.hasFailReports) return 0;
  dropOldReports(state, node);
  return node.failReports.size;
}

function dropOldReports(state: ClusterState, node: ClusterNode): void {
  const validityMs = state.host.config['cluster-node-timeout'] * FAIL_REPORT_VALIDITY_FACTOR;
  const nowMs = state.host.nowMs();
  const forgetsVoteless = forgetsVotelessReporters(state.version);
  for (const [reporter, timeMs] of node.failReports) {
    if (nowMs - timeMs > validityMs || (forgetsVoteless && !countsAsReporter(state, reporter)))
      node.failReports.delete(reporter);
  }
}

/** The size from which a cluster counts as large. Below it, gossip spreads failure reports within minutes. */
const LARGE_CLUSTER_NODES = 17;
const OLD_FAILURE_MS = 60_000;

/**
 * Whether a node of a large cluster has been FAIL for over a minute. Reports about it keep arriving for hours. They
 * rarely matter, so they are stored without an event, and skipping idle time does not wait for them.
 */
export function isOldFailure({ nodes, host }: ClusterState, node: ClusterNode): boolean {
  return (
    node.isFailing && nodes.size >= LARGE_CLUSTER_NODES && host.nowMs() - node.failTimeMs > OLD_FAILURE_MS
  );
}
