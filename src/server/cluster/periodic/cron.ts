/**
 * The cluster cron, which reconnects, pings, detects failures and runs failovers ten times a second (cluster.c,
 * clusterCron; specification, "Heartbeat and gossip messages" and "Failure detection").
 */

import { since } from '../../releases/since.js';
import { sendPing } from '../bus/broadcast.js';
import { DeadEndLink } from '../bus/dead-end-link.js';
import { freeLink, freeOverfullLinks } from '../bus/links.js';
import type { ClusterState } from '../cluster-state.js';
import { handleReplicaFailover } from '../failover/election.js';
import { markFailingIfNeeded } from '../failover/failure-detection.js';
import { countsAsReporter } from '../failover/failure-reports.js';
import { checkManualFailoverTimeout, handleManualFailover } from '../failover/manual-failover.js';
import { updateClusterState } from '../health.js';
import { nodeNameForLog } from '../log/logged-name.js';
import { updateMyHostname } from '../membership/announced-address.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { handshakeTimeoutMs, resendsMeet, resendsMeetOnlyIfSupported } from '../membership/handshake.js';
import { NodeFlag } from '../membership/node-flags.js';
import { deleteNode } from '../membership/node-removal.js';
import { considerReplicaMigration } from '../shards/replica-migration.js';
import { replicateFrom } from '../shards/roles.js';

const logsPfailAsNotice = since({ valkey: '8.0.0' });
/**
 * A cluster's only voter turns PFAIL into FAIL by itself. Since Valkey 8.1, every voter checks the quorum on PFAIL.
 */
const singleMasterMarksFail = since({ redis: '7.4.0', valkey: '7.2.6' });
const countsReportsAtOnce = since({ valkey: '8.1.0' });

function checksQuorumOnPfail(state: ClusterState): boolean {
  const { myself, version } = state;
  if (!countsAsReporter(state, myself) || !singleMasterMarksFail(version)) return false;
  return countsReportsAtOnce(version) || state.size === 1;
}

export const ITERATIONS_PER_RANDOM_PING = 10;
const RANDOM_PING_SAMPLES = 5;

export function runCron(state: ClusterState): void {
  state.cronIteration++;
  // Redis reads its announced hostname in each run, but the other announced values after CONFIG SET.
  updateMyHostname(state);
  state.host.slotMigrations?.proceed();
  if (!state.skipsReconnects) reconnect(state);
  if (state.cronIteration % ITERATIONS_PER_RANDOM_PING === 0 && !state.skipsRandomPings)
    pingRandomNode(state);

  const foundSuspect = watchNodes(state);

  const { host, myself } = state;
  const master = myself.replicaOf;
  if (
    myself.isReplica &&
    master !== null &&
    !master.hasFlag(NodeFlag.NOADDR) &&
    host.replication.masterAddress() === null
  ) {
    replicateFrom(state, master);
  }
  checkManualFailoverTimeout(state);
  if (myself.isReplica) {
    handleManualFailover(state);
    handleReplicaFailover(state);
    considerReplicaMigration(state);
  }
  if (foundSuspect || !state.ok) updateClusterState(state);
  while (state.refusedLinks.length > 0) freeLink(state, state.refusedLinks.pop() as DeadEndLink);
}

/**
 * Connects to the nodes that have an address but no link, with no back-off. Also counts the PFAIL nodes and ends
 * expired handshakes.
 */
function reconnect(state: ClusterState): void {
  const { host } = state;
  const nowMs = host.nowMs();
  const timeoutMs = handshakeTimeoutMs(state);
  const sendBufferLimit = host.config['cluster-link-sendbuf-limit'];
  const { changes } = state.nodes;
  if (changes === state.reconnectedAt && sendBufferLimit === 0 && !resendsMeet(state.version)) {
    // No node has changed since the last full pass, so only lost links need attention.
    for (const node of state.nodes.unlinked)
      if (!node.hasFlag(NodeFlag.MYSELF | NodeFlag.NOADDR)) connect(state, node, nowMs);
    return;
  }
  state.pfailCount = 0;
  let isAnyNew = false;
  for (const node of state.nodes.list) {
    if (sendBufferLimit > 0) freeOverfullLinks(state, node, sendBufferLimit);
    if (node.hasFlag(NodeFlag.MYSELF | NodeFlag.NOADDR)) continue;
    if (node.isPossiblyFailing) state.pfailCount++;
    if (node.inHandshake) isAnyNew = true;
    if (node.inHandshake && nowMs - node.createdAtMs > timeoutMs) {
      if (resendsMeet(state.version))
        host.log('warning', `Clusterbus handshake timeout ${node.ip}:${node.busPort}`);
      deleteNode(state, node, 'handshake timed out');
      continue;
    }
    if (resendsMeet(state.version)) meetIfUnknown(state, node, nowMs, timeoutMs);
    if (!node.hasLink) connect(state, node, nowMs);
  }
  // A handshake can expire without any change to the table, so it forces a full pass in the next run.
  state.reconnectedAt = isAnyNew ? -1 : changes;
}

/** Sends MEET to a node that has had no inbound link for a while: it may not know this one. */
function meetIfUnknown(state: ClusterState, node: ClusterNode, nowMs: number, timeoutMs: number): void {
  const isSettled = !node.hasFlag(NodeFlag.HANDSHAKE | NodeFlag.MEET | NodeFlag.PFAIL | NodeFlag.FAIL);
  if (!isSettled || !node.hasLink || node.hasInboundLink) return;
  if (nowMs - node.inboundLinkLostAtMs <= timeoutMs || nowMs - node.meetSentMs <= timeoutMs) return;
  if (resendsMeetOnlyIfSupported(state.version) && !node.hasFlag(NodeFlag.LIGHT_MODULE)) return;
  node.flags |= NodeFlag.MEET;
  state.host.log(
    'notice',
    `Sending MEET packet to node ${nodeNameForLog(state, node)} because there is no inbound link for it`,
  );
  if (node.link !== null) sendPing(state, node.link, 'meet');
}

function connect(state: ClusterState, node: ClusterNode, nowMs: number): void {
  // On loopback a refusal takes microseconds. Redis keeps the link until this cron run ends, and may queue a ping on
  // it.
  const isRefused = state.host.isRefused?.(node.ip, node.busPort) === true;
  const link = isRefused ? new DeadEndLink(nowMs) : state.host.connect(node.ip, node.busPort);
  if (link !== null) {
    if (isRefused) state.refusedLinks.push(link);
    link.node = node;
    node.link = link;
    return;
  }
  // Without a link no ping gets sent, and without a pending ping the node would never time out.
  if (node.pingSentMs === 0) node.pingSentMs = nowMs;
  state.host.log('debug', `Unable to connect to Cluster Node [${node.ip}]:${node.busPort}`);
}

/** Draws a few random nodes, and pings the one with the oldest pong. */
function pingRandomNode(state: ClusterState): void {
  const { list } = state.nodes;
  let oldest: ClusterNode | null = null;
  for (let sample = 0; sample < RANDOM_PING_SAMPLES; sample++) {
    const node = list[state.timing.below(list.length)] as ClusterNode;
    if (!node.hasLink || node.pingSentMs !== 0) continue;
    if (node.hasFlag(NodeFlag.MYSELF | NodeFlag.HANDSHAKE)) continue;
    if (oldest === null || oldest.pongReceivedMs > node.pongReceivedMs) oldest = node;
  }
  if (oldest?.link) sendPing(state, oldest.link, 'ping');
}

/**
 * Pings the nodes whose last pong is old, drops silent links, and flags silent nodes as PFAIL.
 *
 * Redis visits every node on every tick. This has the same result, but visits only the nodes whose check is
 * due, and reads a healthy node's pong time from its row. membership/node-arrays.ts defines "row" and "place".
 * @returns true if a node was newly flagged as PFAIL.
 */
function watchNodes(state: ClusterState): boolean {
  const { host, myself, manualFailover, nodes } = state;
  const nowMs = host.nowMs();
  const timeoutMs = host.config['cluster-node-timeout'];
  const halfTimeoutMs = Math.floor(timeoutMs / 2);
  const pingIntervalMs = host.config['cluster-ping-interval'] || halfTimeoutMs;
  const pausedFor = myself.isMaster && manualFailover.endMs !== 0 ? manualFailover.replica : null;
  const { list, rows, rowAt } = nodes;
  const restMs = Math.min(pingIntervalMs, halfTimeoutMs);
  if (restMs !== state.watchedWithMs || nowMs < state.watchedAtMs || pausedFor !== null) nodes.checkAll();
  state.watchedAtMs = nowMs;
  state.watchedWithMs = restMs;
  let foundSuspect = false;
  for (const place of nodes.takeDuePlaces(nowMs)) {
    const row = rowAt[place] as number;
    // A healthy node needs no ping yet if gossip has refreshed its pong time since this check was scheduled.
    if (row !== -1 && pausedFor === null && rows.isGossipedAsRow(row) && !rows.isPinged(row)) {
      const pongMs = rows.pongReceivedMs[row] as number;
      if (nowMs - pongMs <= pingIntervalMs) {
        nodes.checkAgainAt(place, Math.min(pongMs, nowMs) + restMs);
        continue;
      }
    }
    const node = list[place] as ClusterNode;
    if (watch(state, node, { nowMs, timeoutMs, halfTimeoutMs, pingIntervalMs, pausedFor }))
      foundSuspect = true;
    // A linked node without a pending ping needs no check before its next ping is due.
    if (node.pingSentMs === 0 && node.hasLink)
      nodes.checkAgainAt(place, Math.min(node.pongReceivedMs, nowMs) + restMs);
    else nodes.checkAgainAt(place, node.isMyself ? Number.POSITIVE_INFINITY : 0);
  }
  return foundSuspect;
}

interface Watch {
  readonly nowMs: number;
  readonly timeoutMs: number;
  readonly halfTimeoutMs: number;
  readonly pingIntervalMs: number;
  /** The replica for whose manual failover this master has paused. */
  readonly pausedFor: ClusterNode | null;
}

/** Checks one node as clusterCron does. @returns true if it was newly flagged as PFAIL. */
function watch(state: ClusterState, node: ClusterNode, when: Watch): boolean {
  const { nowMs, timeoutMs, halfTimeoutMs } = when;
  const { host } = state;
  if (node.hasFlag(NodeFlag.MYSELF | NodeFlag.NOADDR | NodeFlag.HANDSHAKE)) return false;
  const pingDelayMs = nowMs - node.pingSentMs;
  const dataDelayMs = nowMs - node.dataReceivedMs;
  if (
    node.pingSentMs !== 0 &&
    pingDelayMs > halfTimeoutMs &&
    dataDelayMs > halfTimeoutMs &&
    node.link !== null &&
    nowMs - node.link.createdAtMs > timeoutMs
  ) {
    // The node may be alive behind a broken connection, so the next run of the cron connects again.
    freeLink(state, node.link);
  }

  if (node.pingSentMs === 0 && nowMs - node.pongReceivedMs > when.pingIntervalMs && node.link !== null) {
    sendPing(state, node.link, 'ping');
    return false;
  }
  if (node === when.pausedFor && node.link !== null) {
    // The replica waits for a header that carries the final offset.
    sendPing(state, node.link, 'ping');
    return false;
  }
  if (node.pingSentMs === 0) return false;

  // Any data shows that the node is alive, because a pong may be late under load.
  if (Math.min(pingDelayMs, dataDelayMs) <= timeoutMs || node.hasFlag(NodeFlag.PFAIL | NodeFlag.FAIL))
    return false;
  node.flags |= NodeFlag.PFAIL;
  host.emit({ kind: 'pfail', node: node.id });
  if (checksQuorumOnPfail(state)) markFailingIfNeeded(state, node);
  else if (logsPfailAsNotice(state.version))
    host.log('notice', `NODE ${nodeNameForLog(state, node)} possibly failing.`);
  else host.log('debug', `*** NODE ${node.id} possibly failing`);
  return true;
}
