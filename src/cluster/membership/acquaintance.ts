/** What heartbeats bring about in time, at once: nodes that are started as a formed cluster know each other as if they had talked for long. */
import type { BusLink } from '../bus/bus-link.js';
import { myExtensions } from '../bus/extensions.js';
import { buildHeader } from '../bus/header.js';
import type { PingMessage } from '../bus/message.js';
import { receiveMessage } from '../bus/receive.js';
import type { ClusterState } from '../cluster-state.js';
import { WRITABLE_DELAY_MS } from '../constants.js';
import { updateClusterState } from '../health.js';
import { replicateFrom } from '../shards/roles.js';
import type { ClusterNode } from './cluster-node.js';

/** A replica turns to its master, as its first cron would let it. */
export function followMyMaster(state: ClusterState): void {
  const master = state.myself.replicaOf;
  if (master !== null && state.host.replication.masterAddress() === null) replicateFrom(state, master);
}

/** What the others have to know of this node. */
export function introductionOf(state: ClusterState): PingMessage {
  return { type: 'pong', ...buildHeader(state), gossip: [], extensions: myExtensions(state) };
}

/** The node serves. A master that has just started would wait for news of its failover first: there was none. */
export function beginToServe(state: ClusterState): void {
  state.firstStateUpdateMs = state.host.nowMs() - WRITABLE_DELAY_MS;
  updateClusterState(state);
}

/** Takes in what all others say of themselves. */
export function hearIntroductions(
  state: ClusterState,
  introductions: ReadonlyMap<string, PingMessage>,
): void {
  const link = new IntroductionLink();
  for (const node of state.nodes.list) {
    const introduction = introductions.get(node.id);
    if (!node.hasLink || introduction === undefined) continue;
    link.node = node;
    receiveMessage(state, link, introduction);
    // Each has asked the other and was answered.
    state.messagesSent.ping++;
    state.messagesSent.pong++;
    state.messagesReceived.ping++;
  }
  spreadHeartbeats(state);
}

/** Stands for the links over which the introductions would have come: those are made when they are needed. */
class IntroductionLink implements BusLink {
  node: ClusterNode | null = null;
  readonly inbound = false;
  readonly createdAtMs = 0;
  readonly peerIp = '';
  readonly localIp = '';
  readonly sendBufferBytes = 0;

  send(): void {
    // Nobody is answered.
  }

  close(): void {
    // There is nothing to close.
  }
}

/** Heartbeats with a node come at any time, not with all of them at once. */
function spreadHeartbeats(state: ClusterState): void {
  const { config, random } = state.host;
  const halfTimeoutMs = Math.floor(config['cluster-node-timeout'] / 2);
  const intervalMs = config['cluster-ping-interval'] || halfTimeoutMs;
  // Of myself others tell, in full seconds.
  state.myself.pongReceivedMs = Math.floor(state.host.nowMs() / 1000) * 1000;
  for (const node of state.nodes.list) {
    if (!node.hasLink) continue;
    node.pongReceivedMs -= random.below(Math.max(1, intervalMs));
    node.dataReceivedMs = node.pongReceivedMs;
  }
}
