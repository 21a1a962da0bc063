/** Processes the gossip section (cluster.c, clusterProcessGossipSection; specification, "Heartbeat packet content" and "Failure detection"). */

import { allOf, perRelease, since, until } from '../../releases/since.js';
import { startOfSecond } from '../../time/seconds.js';
import type { ClusterState } from '../cluster-state.js';
import { markFailingIfNeeded } from '../failover/failure-detection.js';
import {
  addFailureReport,
  countFailureReports,
  countsAsReporter,
  deleteFailureReport,
  isOldFailure,
} from '../failover/failure-reports.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { addNodeFromGossip } from '../membership/handshake.js';
import { addressInMessage, followNewAddress, setAddress } from '../membership/node-address.js';
import { NodeFlag } from '../membership/node-flags.js';
import { isNodeId } from '../membership/node-id.js';
import { CompactGossip } from './compact-gossip.js';
import { freeLink } from './links.js';
import type { Gossip, GossipEntry } from './message.js';

const FAILING = NodeFlag.FAIL | NodeFlag.PFAIL;
/** A gossiped pong time may be this far in the future, because the nodes' clocks differ. */
const CLOCK_TOLERANCE_MS = 500;

/** One invalid node id discards the whole gossip section. */
const checksIds = since({ redis: '7.4.0', valkey: '8.0.0' });
/** Gossip from any known node can withdraw a failure report or trigger the quorum check. */
const takesGossipOfAllNodes = since({ valkey: '8.1.0' });
const skipsMyself = since({ redis: '7.4.0', valkey: '8.0.0' });
/** Gossiped pong times are ignored for nodes that are failing or in handshake. */
const ignoresGossipedPongsOfSuspects = since({ valkey: '9.1.0' });
const followsGossipedAddresses = since({ valkey: '7.2.7' });
const levelOfReports = perRelease<'verbose' | 'notice'>('verbose', [
  allOf(since({ valkey: '8.1.0' }), until({ valkey: '9.1.0' })),
  'notice',
]);

/** Applies a gossip section. If `sender` is null (an unknown node), it updates known nodes but adds none. */
export function processGossip(state: ClusterState, sender: ClusterNode | null, gossip: Gossip): void {
  // Nodes that were preconfigured together know each other by the same indexes, so most entries need no lookup by ID.
  if (gossip instanceof CompactGossip && gossip.initialNodes === state.nodes.rows.initialNodes) {
    const latestMs = state.host.nowMs() + CLOCK_TOLERANCE_MS;
    gossip.hear(state.nodes.rows, latestMs, (entry) => processEntry(state, sender, entry));
    return;
  }
  if (checksIds(state.version)) {
    const invalid = [...gossip].filter(({ id }) => !isNodeId(id)).length;
    if (invalid > 0) {
      const who = sender === null ? 'Unknown node' : `Node ${nodeNameForLog(state, sender)}`;
      state.host.log('warning', `${who} gossiped ${invalid} nodes with invalid IDs.`);
      return;
    }
  }
  for (const entry of gossip) processEntry(state, sender, entry);
}

function processEntry(state: ClusterState, sender: ClusterNode | null, entry: GossipEntry): void {
  const node = state.nodes.get(entry.id);
  if (node !== undefined) {
    processKnownNode(state, sender, node, entry);
  } else if (
    sender !== null &&
    (entry.flags & NodeFlag.NOADDR) === 0 &&
    !state.nodes.isBlacklisted(entry.id) &&
    isNodeId(entry.id)
  ) {
    addNodeFromGossip(state, entry);
  }
}

function processKnownNode(
  state: ClusterState,
  sender: ClusterNode | null,
  node: ClusterNode,
  entry: GossipEntry,
): void {
  if (node === state.myself && skipsMyself(state.version)) return;
  const saidToFail = (entry.flags & FAILING) !== 0;
  if (
    sender !== null &&
    node !== state.myself &&
    (countsAsReporter(state, sender) || takesGossipOfAllNodes(state.version))
  )
    takeReport(state, sender, node, saidToFail);

  // Adopt a newer pong time from the gossip, which saves this node a ping.
  const isDoubted =
    node.hasFlag(FAILING | NodeFlag.HANDSHAKE | NodeFlag.MEET) &&
    ignoresGossipedPongsOfSuspects(state.version);
  if (!saidToFail && !isDoubted && node.pingSentMs === 0 && countFailureReports(state, node) === 0) {
    const pongMs = startOfSecond(entry.pongReceivedS, state.host.secondPhaseMs ?? 0);
    if (pongMs > node.pongReceivedMs && pongMs <= state.host.nowMs() + CLOCK_TOLERANCE_MS) {
      node.pongReceivedMs = pongMs;
    }
  }

  // The sender reaches the node at another address, so try that one.
  if (!saidToFail && node.hasFlag(FAILING) && (entry.flags & NodeFlag.NOADDR) === 0) {
    const address = addressInMessage(state, entry, entry.ip);
    if (
      node.ip.toLowerCase() === address.ip.toLowerCase() &&
      node.port === address.port &&
      node.tlsPort === address.tlsPort &&
      node.busPort === address.busPort
    ) {
      return;
    }
    if (node.link !== null) freeLink(state, node.link);
    setAddress(node, address);
    node.flags &= ~NodeFlag.NOADDR;
    if (followsGossipedAddresses(state.version)) followNewAddress(state, node);
  }
}

function takeReport(state: ClusterState, sender: ClusterNode, node: ClusterNode, failing: boolean): void {
  if (failing) {
    if (countsAsReporter(state, sender) && addFailureReport(state, node, sender)) {
      logReport(state, sender, node, 'as not reachable');
      if (!isOldFailure(state, node))
        state.host.emit({ kind: 'failure-reported', node: node.id, reporter: sender.id });
    }
    markFailingIfNeeded(state, node);
  } else if (deleteFailureReport(state, node, sender)) {
    logReport(state, sender, node, 'is back online');
  }
}

function logReport(state: ClusterState, sender: ClusterNode, node: ClusterNode, news: string): void {
  state.host.log(
    levelOfReports(state.version),
    `Node ${nodeNameForLog(state, sender)} reported node ${nodeNameForLog(state, node)} ${news}.`,
  );
}
