/** Brings preconfigured nodes into the state that heartbeats would produce, without waiting for them. */
import { DeadEndLink } from '../bus/dead-end-link.js';
import { myExtensions } from '../bus/extensions.js';
import { buildHeader } from '../bus/header.js';
import type { PingMessage } from '../bus/message.js';
import { receiveMessage } from '../bus/receive.js';
import type { ClusterState } from '../cluster-state.js';
import { WRITABLE_DELAY_MS } from '../constants.js';
import { updateClusterState } from '../health.js';
import { replicateFrom } from '../shards/roles.js';

/** Starts the replication of a replica, as its first cron run would. */
export function followMyMaster(state: ClusterState): void {
  const master = state.myself.replicaOf;
  if (master !== null && state.host.replication.masterAddress() === null) replicateFrom(state, master);
}

/** A heartbeat that describes this node. */
export function initialPingOf(state: ClusterState): PingMessage {
  return { type: 'pong', ...buildHeader(state), gossip: [], extensions: myExtensions(state) };
}

/** Skips the delay in which a new master waits for news of a failover. */
export function skipWritableDelay(state: ClusterState): void {
  state.firstStateUpdateMs = state.host.nowMs() - WRITABLE_DELAY_MS;
  updateClusterState(state);
}

/** Processes the given heartbeats of the linked nodes. */
export function receiveInitialPings(
  state: ClusterState,
  introductions: ReadonlyMap<string, PingMessage>,
): void {
  // The real links are created when they are first used.
  const link = new DeadEndLink(0);
  for (const node of state.nodes.list) {
    const introduction = introductions.get(node.id);
    if (!node.hasLink || introduction === undefined) continue;
    link.node = node;
    receiveMessage(state, link, introduction);
    // Count a ping and a pong in each direction.
    state.messagesSent.ping++;
    state.messagesSent.pong++;
    state.messagesReceived.ping++;
  }
}
