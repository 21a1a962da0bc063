/**
 * Checks the invariants of failure detection: FAIL needs a majority (S8), a minority accepts no writes (S10),
 * and a master waits before it serves again (S11).
 */
import type { ClusterNode } from '../../../server/cluster/membership/cluster-node.js';
import { NodeFlag } from '../../../server/cluster/membership/node-flags.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import {
  type Invariant,
  type LoggedEvent,
  type MonitoredCluster,
  nodeTimeMs,
  quorumOf,
  requireClusterState,
} from './invariant.js';

const CRON_MS = 100;
const WRITABLE_DELAY_MS = 2000;
const REJOIN_DELAY_MIN_MS = 500;
const REJOIN_DELAY_MAX_MS = 5000;
/** The tolerance for network latency and for timers that fire slightly late. */
const SLACK_MS = 200;

export class AvailabilityInvariants implements Invariant {
  readonly #monitored: MonitoredCluster;
  // The times in these maps are on each node's own clock, which may be skewed.
  readonly #startedAtMs = new Map<TestNode, number>();
  /** When a node saw a majority again, since its last start. */
  readonly #minorityEndedAtMs = new Map<TestNode, number>();
  /** Nodes that see no majority; updated at their events. */
  readonly #inMinority = new Set<TestNode>();
  readonly #pausedAtMs = new Map<TestNode, number>();
  /** When each node was last resumed, or had its clock set. */
  readonly #countsFromMs = new Map<TestNode, number>();

  constructor(monitored: MonitoredCluster) {
    this.#monitored = monitored;
  }

  onEvent(node: TestNode, event: LoggedEvent): void {
    switch (event.kind) {
      case 'started':
        this.#startedAtMs.set(node, nodeTimeMs(node));
        this.#minorityEndedAtMs.delete(node);
        this.#inMinority.delete(node);
        return;
      // A loading node pings nobody, so its delays start when it has loaded (clusterCron of cluster.c does
      // not run before).
      case 'loaded':
        this.#startedAtMs.set(node, nodeTimeMs(node));
        return;
      case 'process':
        if (event.step === 'paused') this.#pausedAtMs.set(node, nodeTimeMs(node));
        if (event.step === 'resumed') this.#onResumed(node);
        return;
      // After a forward clock jump, all peers seem to have been silent for long. The node pings them, and its
      // timeouts count from then.
      case 'clock-jumped':
        this.#countsFromMs.set(node, nodeTimeMs(node) + event.byMs);
        return;
      case 'pfail':
        this.#wasSilent(node, event.node);
        return;
      case 'fail':
        if (event.by === 'quorum') this.#hasReports(node, event.node);
        return;
      case 'state-changed':
        if (event.ok) this.#waitedLongEnough(node);
        return;
    }
  }

  onEventDone(node: TestNode): void {
    if (node.state !== 'running') return;
    if (!seesMajority(node, (known) => !known.isFailing && !known.isPossiblyFailing)) {
      this.#inMinority.add(node);
      return;
    }
    // Record when the node left a minority partition. A master in its startup delay is exempt, because it
    // does not count reachable masters yet, and so never noticed the minority.
    if (this.#inMinority.delete(node) && !this.#isStarting(node))
      this.#minorityEndedAtMs.set(node, nodeTimeMs(node));
  }

  /**
   * Checks invariant S10: a node accepts no write after it has not heard from a majority for so long that it
   * must have noticed.
   */
  onWrite(node: TestNode, key: string): void {
    const boundMs = 1.5 * this.#monitored.nodeTimeoutMs + 2 * CRON_MS + SLACK_MS;
    const nowMs = nodeTimeMs(node);
    const sinceMs = nowMs - boundMs;
    // A node that has only just started or resumed is exempt, because it had no time to notice the lost
    // majority.
    const wentOnAtMs = Math.max(
      this.#countsFromMs.get(node) ?? 0,
      this.#startedAtMs.get(node) ?? 0,
      node.process.frozenUntilMs - this.#monitored.nowMs() + nowMs,
    );
    if (wentOnAtMs >= sinceMs) return;
    const heard = seesMajority(
      node,
      (known) =>
        Math.max(known.pongReceivedMs, known.dataReceivedMs) >= sinceMs ||
        known.isMyself ||
        countsAsReachable(known),
    );
    if (!heard)
      this.#monitored.report(
        'S10',
        `${node.name} accepted ${key}, ${boundMs} ms after it last heard from a majority`,
      );
  }

  /**
   * Records that a paused node has resumed, so that the checks count its timeouts from now. If the node was
   * in a minority partition, that period counts as ended when the pause began. The reason is that a resumed
   * node reads the waiting bus messages before it checks the cluster state.
   */
  #onResumed(node: TestNode): void {
    this.#countsFromMs.set(node, nodeTimeMs(node));
    const pausedAtMs = this.#pausedAtMs.get(node);
    if (pausedAtMs !== undefined && this.#inMinority.delete(node))
      this.#minorityEndedAtMs.set(node, pausedAtMs);
  }

  #isStarting(node: TestNode): boolean {
    const { myself, ok } = requireClusterState(node);
    const startedAtMs = this.#startedAtMs.get(node) ?? Number.NEGATIVE_INFINITY;
    return myself.isMaster && !ok && nodeTimeMs(node) - startedAtMs < WRITABLE_DELAY_MS + CRON_MS;
  }

  /** Checks invariant S8: a node that sent something within the node timeout is not marked PFAIL. */
  #wasSilent(viewer: TestNode, id: string): void {
    const suspect = requireClusterState(viewer).nodes.get(id);
    const silentMs = nodeTimeMs(viewer) - (suspect?.dataReceivedMs ?? 0);
    if (silentMs <= this.#monitored.nodeTimeoutMs)
      this.#monitored.report('S8', `${viewer.name} suspects ${id}, which it heard from ${silentMs} ms ago`);
  }

  /**
   * Checks invariant S8: FAIL needs reports from a majority, counting the node's own, and none older than two
   * node timeouts.
   */
  #hasReports(viewer: TestNode, id: string): void {
    const state = requireClusterState(viewer);
    const oldestMs = nodeTimeMs(viewer) - 2 * this.#monitored.nodeTimeoutMs;
    const reports = [...(state.nodes.get(id)?.failReports.values() ?? [])].filter((atMs) => atMs >= oldestMs);
    const count = reports.length + (state.myself.isMaster ? 1 : 0);
    const needed = quorumOf(state.size);
    if (count < needed)
      this.#monitored.report('S8', `${viewer.name} marks ${id} as FAIL with ${count} of ${needed} reports`);
  }

  /**
   * Checks invariant S11: a master that restarted or left a minority waits the required delay before it
   * serves.
   */
  #waitedLongEnough(node: TestNode): void {
    if (!requireClusterState(node).myself.isMaster) return;
    const { report, nodeTimeoutMs } = this.#monitored;
    const sinceStartMs = nodeTimeMs(node) - (this.#startedAtMs.get(node) ?? Number.NEGATIVE_INFINITY);
    if (sinceStartMs < WRITABLE_DELAY_MS)
      report('S11', `${node.name} is ok ${sinceStartMs} ms after its start as a master`);
    const delayMs = Math.min(REJOIN_DELAY_MAX_MS, Math.max(REJOIN_DELAY_MIN_MS, nodeTimeoutMs));
    const sinceMs = nodeTimeMs(node) - (this.#minorityEndedAtMs.get(node) ?? Number.NEGATIVE_INFINITY);
    // Allow one cron interval, because a node updates its state only ten times a second.
    if (sinceMs < delayMs - CRON_MS)
      report('S11', `${node.name} is ok ${sinceMs} ms after it was in a minority`);
  }
}

/**
 * Whether a node counts as reachable because it has no address: it is no longer pinged, so it never fails
 * (clusterCron, clusterUpdateState).
 */
function countsAsReachable(known: ClusterNode): boolean {
  return known.hasFlag(NodeFlag.NOADDR) && !known.isFailing && !known.isPossiblyFailing;
}

/** True when the condition holds for a majority of the masters with slots that a node knows. */
function seesMajority(viewer: TestNode, condition: (known: ClusterNode) => boolean): boolean {
  let size = 0;
  let good = 0;
  for (const known of requireClusterState(viewer).nodes.list) {
    if (!known.isMaster || known.slots.count === 0) continue;
    size++;
    if (condition(known)) good++;
  }
  return good >= quorumOf(size);
}
