/** Builds and sends this node's bus messages (cluster.c, clusterSend* and clusterBroadcast*). */
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ClusterState } from '../cluster-state.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { nodesInShard } from '../shards/shards.js';
import { SlotSet } from '../slots/slot-bitmap.js';
import type { BusLink } from './bus-link.js';
import { pingExtensionsFor, withholdsExtensions } from './extensions.js';
import { chooseGossip } from './gossip.js';
import { buildHeader } from './header.js';
import { acceptsLightPublish, supportsLightHeader } from './light-messages.js';
import { sendMessage } from './links.js';
import type { BusMessage, PingMessage, PublishMessage } from './message.js';

const logsHeartbeats = since({ valkey: '9.1.0' });

/** Sends PING, PONG or MEET. A PING on an outbound link starts the timeout of the failure detection. */
export function sendPing(state: ClusterState, link: BusLink, type: PingMessage['type']): void {
  if (state.host.config.loglevel === 'debug' && logsHeartbeats(state.version)) {
    const name = link.node === null ? '<unknown> (<unknown>)' : nodeNameForLog(state, link.node);
    state.host.log(
      'debug',
      `Sending ${type} packet to node ${name} on ${link.inbound ? 'inbound' : 'outbound'} link`,
    );
  }
  if (!link.inbound && link.node !== null) {
    if (type === 'ping') link.node.pingSentMs = state.host.nowMs();
    else if (type === 'meet') link.node.meetSentMs = state.host.nowMs();
  }
  // The spread is deliberate: V8 would allocate a plain literal in the old generation, which doubles the
  // memory of large clusters.
  const heartbeat = {
    type,
    ...buildHeader(state),
    gossip: chooseGossip(state, link.node),
    extensions: pingExtensionsFor(state, link),
  };
  sendMessage(
    state,
    link,
    withholdsExtensions(state, link) ? { ...heartbeat, takesExtensions: true } : heartbeat,
  );
}

/** Announces a change (a promotion, an imported slot, the offset) without waiting for the next ping. */
export function broadcastPong(state: ClusterState, to: 'all' | 'replicas-of-my-shard'): void {
  const { myself } = state;
  for (const node of state.nodes.list) {
    if (node.link === null || node === myself || node.inHandshake) continue;
    if (to === 'replicas-of-my-shard') {
      const master = node.isReplica ? node.replicaOf : null;
      if (master === null || (master !== myself && master !== myself.replicaOf)) continue;
    }
    sendPing(state, node.link, 'pong');
  }
}

export function sendFail(state: ClusterState, failedNode: ClusterNode): void {
  broadcast(state, { type: 'fail', ...buildHeader(state), failedNode: failedNode.id });
}

/** Sends UPDATE about `subject`, without the slots that it no longer claims. */
export function sendUpdate(state: ClusterState, link: BusLink | null, subject: ClusterNode): void {
  sendMessage(state, link, {
    type: 'update',
    ...buildHeader(state),
    subject: subject.id,
    subjectConfigEpoch: subject.configEpoch,
    subjectSlots: claimedSlots(state, subject),
  });
}

/**
 * Asks for votes.
 * @param forceAck asks masters to vote even if they have not flagged this replica's master FAIL.
 */
export function sendVoteRequest(state: ClusterState, forceAck: boolean): void {
  broadcast(state, { type: 'auth-req', ...buildHeader(state, forceAck) });
}

export function sendVote(state: ClusterState, to: ClusterNode): void {
  sendMessage(state, to.link, { type: 'auth-ack', ...buildHeader(state) });
}

export function sendManualFailoverStart(state: ClusterState, master: ClusterNode): void {
  sendMessage(state, master.link, { type: 'mfstart', ...buildHeader(state) });
}

/** Forwards a PUBLISH to the other nodes, and an SPUBLISH to those of this shard. */
export function sendPublish(
  state: ClusterState,
  channel: ByteString,
  payload: ByteString,
  sharded: boolean,
): void {
  const type = sharded ? 'publishshard' : 'publish';
  const targets = sharded ? nodesInShard(state, state.myself.shardId) : state.nodes.list;
  const message: PublishMessage = { type, ...buildHeader(state), channel, payload };
  if (!supportsLightHeader(state.version)) {
    sendToAll(state, targets, message);
    return;
  }
  const light: PublishMessage = { ...message, light: true };
  for (const node of targets) {
    if (node.hasFlag(NodeFlag.MYSELF | NodeFlag.HANDSHAKE)) continue;
    sendMessage(state, node.link, acceptsLightPublish(state, node) ? light : message);
  }
}

function broadcast(state: ClusterState, message: BusMessage): void {
  sendToAll(state, state.nodes.list, message);
}

function sendToAll(state: ClusterState, nodes: readonly ClusterNode[], message: BusMessage): void {
  for (const node of nodes) {
    if (!node.hasFlag(NodeFlag.MYSELF | NodeFlag.HANDSHAKE)) sendMessage(state, node.link, message);
  }
}

function claimedSlots(state: ClusterState, node: ClusterNode): SlotSet {
  const slots = node.slots.snapshot();
  if (state.slots.ownerNotClaiming.count === 0) return slots;
  const unclaimed = state.slots.ownerNotClaiming.snapshot().bytes;
  return new SlotSet(slots.bytes.map((byte, index) => byte & ~(unclaimed[index] ?? 0)));
}
