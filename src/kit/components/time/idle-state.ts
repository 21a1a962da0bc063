/**
 * Decides whether the nodes are idle, and until when. Idle nodes only exchange heartbeats that change
 * nothing.
 *
 * Without network faults, this can be read from the nodes' state. With a partition, a paused node or a
 * cluster that is down, it cannot. The nodes are then assumed to be idle once nothing has happened for
 * several node timeouts.
 */

import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import { awaitsFailureReports, haveConverged } from '../../../server/cluster/index.js';
import { isExpiryObservable, isIdle, nextDeadlineMs } from '../../../server/node/lifecycle/idle.js';
import type { Node } from '../../../server/node/node.js';
import type { Network } from '../../../server/virtual-network/network.js';
import { needsLookup } from '../../routing-rules/hosts.js';
import type { TestNode } from '../nodes/test-node.js';
import type { HeartbeatSkipper } from '../topology.js';

/**
 * The virtual time that is never skipped after a change and at the end of an advance. Acknowledgements, the
 * AOF's fsync and the rates in INFO each take up to a second and can follow each other, so less would leave
 * one of them undone. More only costs time.
 */
export const SKIP_MARGIN_MS = 2000;
/**
 * The shortest time that is skipped. Running a shorter time costs less than proving that the nodes are idle.
 */
export const MIN_SKIP_MS = 200;

/**
 * The least time without a change after which nodes are assumed to be idle. UNCHANGED_PERIODS times the node
 * timeout or the replication ping period applies instead, if that is longer.
 */
const MIN_UNCHANGED_MS = 30_000;
const UNCHANGED_PERIODS = 4;
/**
 * While a cluster node awaits a peer's failure report, the nodes must be unchanged for this many times longer
 * than usual to count as idle. The wait has a limit because a fault may drop the report forever.
 */
const REPORT_TIMEOUT_FACTOR = 10;

export interface IdleState {
  /** The running nodes. */
  readonly nodes: readonly Node[];
  /** The first time at which a node has more to do than heartbeats; may be infinite, or in the past. */
  readonly untilMs: number;
  /**
   * Whether the nodes' state proves that they are idle. Otherwise it is assumed, after a long time without
   * changes.
   */
  readonly isProven: boolean;
  /**
   * Whether the idle time can be skipped: nothing else is in progress, and nothing observes the heartbeats.
   */
  readonly isSkippable: boolean;
}

/**
 * Finds out until when the nodes will only exchange heartbeats.
 * @param unchangedMs virtual time since the last event, client command or change of faults.
 * @returns null when they are not idle.
 */
export function idleStateOf(
  members: readonly TestNode[],
  network: Network,
  heartbeats: HeartbeatSkipper | null,
  unchangedMs: number,
): IdleState | null {
  const nodes: Node[] = [];
  const states = new Map<string, ClusterState>();
  let isFaultless = network.isFaultless;
  for (const { process } of members) {
    if (!process.isRunning) continue;
    const { node, state } = process;
    // A node whose clock was set back does not count as idle, because timestamps that it has recorded may now
    // lie in its future.
    if (process.repeatsTime || node.halted) return null;
    if (state === 'paused' || process.busFilter !== null || !process.hasTrueClock) isFaultless = false;
    if (state === 'paused') continue;
    nodes.push(node);
    if (node.cluster !== null) states.set(node.cluster.state.myself.id, node.cluster.state);
  }
  const neededMs = neededUnchangedMs(nodes);
  const isAssumed = unchangedMs >= neededMs && !nodes.some((node) => mayDialFormerAddress(node, unchangedMs));
  if (!isFaultless && !isAssumed) return null;
  const isCluster = states.size > 0;
  if (isCluster && unchangedMs < REPORT_TIMEOUT_FACTOR * neededMs && awaitsFailureReports(states))
    return null;
  const isProven = isFaultless && (!isCluster || haveConverged(states)) && replicateSteadily(nodes);
  if ((!isProven && !isAssumed) || knowsOutsiders(members, states)) return null;
  const untilMs = idleUntilMs(nodes, network.clock.nowMs(), (node) =>
    heartbeats === null ? Number.POSITIVE_INFINITY : heartbeats.idleUntilMs(node),
  );
  if (untilMs === null) return null;
  const isSkippable =
    (isAssumed || !network.hasFrameListeners) &&
    nodes.every(isIdle) &&
    areReplicationLinksLocal(nodes) &&
    (isProven || !nodes.some((node) => hasSilentLink(node, neededMs / 2)));
  return { nodes, untilMs, isProven, isSkippable };
}

function neededUnchangedMs(nodes: readonly Node[]): number {
  let periodMs = 0;
  for (const {
    cluster,
    config: { values },
  } of nodes) {
    periodMs = Math.max(periodMs, values['repl-ping-replica-period'] * 1000);
    if (cluster !== null) periodMs = Math.max(periodMs, values['cluster-node-timeout']);
  }
  return Math.max(MIN_UNCHANGED_MS, UNCHANGED_PERIODS * periodMs);
}

/**
 * Whether a replica may still be connecting to its master's former IP address. The master's hostname may have
 * got a new address, but the replica resolves it again only after `repl-timeout`.
 */
function mayDialFormerAddress({ replication, config }: Node, unchangedMs: number): boolean {
  const master = replication.isMasterLinkUp() ? null : replication.masterAddress();
  return (
    master !== null &&
    needsLookup(master.host) &&
    unchangedMs < config.values['repl-timeout'] * 1000 + SKIP_MARGIN_MS
  );
}

/**
 * Returns the first deadline of any node, before which a skip of idle time must end.
 * @param protocolUntilMs a node's next deadline in the protocol of its topology, by its own clock; null when
 * it is busy now.
 * @returns a time on the shared clock; null when a handshake, a failover or a slot migration is in progress.
 */
export function idleUntilMs(
  nodes: readonly Node[],
  nowMs: number,
  protocolUntilMs: (node: Node) => number | null,
): number | null {
  const countsExpiry = nodes.some(isExpiryObservable);
  let firstMs = Number.POSITIVE_INFINITY;
  for (const node of nodes) {
    const untilMs = protocolUntilMs(node);
    if (untilMs === null) return null;
    firstMs = Math.min(firstMs, Math.min(untilMs, nextDeadlineMs(node, countsExpiry)) - node.nowMs() + nowMs);
  }
  return firstMs;
}

/** Whether every replica is connected, and is pinged often enough to stay so. */
function replicateSteadily(nodes: readonly Node[]): boolean {
  const periodS = Math.max(...nodes.map(({ config }) => config.values['repl-ping-replica-period']));
  return nodes.every(
    ({ replication, config }) =>
      !replication.isReplica || (replication.isMasterLinkUp() && config.values['repl-timeout'] > periodS),
  );
}

/** False when a replication link leads to a real server, or is about to time out because its other end is gone. */
export function areReplicationLinksLocal(nodes: readonly Node[]): boolean {
  const balances = new Map<string, number>();
  for (const { replication } of nodes) {
    const balance = replication.replicas.length - Number(replication.isMasterLinkUp());
    balances.set(replication.replicationId, (balances.get(replication.replicationId) ?? 0) + balance);
  }
  return [...balances.values()].every((balance) => balance === 0);
}

/**
 * Whether a replication link of the node has been silent for `silenceMs`, and so is going to time out. Its
 * offsets do not show that when only the hellos of Sentinels are unacknowledged.
 */
function hasSilentLink(node: Node, silenceMs: number): boolean {
  const { replication } = node;
  const sinceMs = node.nowMs() - silenceMs;
  if (replication.isMasterLinkUp() && replication.lastMasterInteractionMs() < sinceMs) return true;
  return replication.replicas.some(({ ackAtMs }) => ackAtMs < sinceMs);
}

/**
 * Whether the cluster includes nodes outside this deployment, such as a real redis-server. Those run in real
 * time.
 */
function knowsOutsiders(members: readonly TestNode[], states: ReadonlyMap<string, ClusterState>): boolean {
  const ids = new Set(members.map(({ id }) => id));
  return [...states.values()].some(({ nodes }) => nodes.list.some(({ id }) => !ids.has(id)));
}
