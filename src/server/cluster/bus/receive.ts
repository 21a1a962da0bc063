/**
 * Dispatches bus messages by type (cluster.c, clusterProcessPacket). No input may make it throw.
 *
 * Nodes keep two links to each other, one opened by each side, and normally send their pings on the one that they
 * opened. The receiver of a message identifies the sender, takes the epochs and the replication offset from the header,
 * and then handles the type. So a known sender's full header spreads a newer epoch. From an unknown sender only
 * heartbeats are processed. A MEET or a known node's gossip makes it known, but a PING does not, which keeps separate
 * clusters from merging.
 */
import { since } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { onVote } from '../failover/election.js';
import { onFail } from '../failover/failure-detection.js';
import { onManualFailoverStart, onPausedMasterOffset } from '../failover/manual-failover.js';
import { onVoteRequest } from '../failover/votes.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { CAPABILITY_FLAGS } from '../membership/node-flags.js';
import { setNodeAsMaster } from '../shards/roles.js';
import { updateSlotOwnership } from '../slots/slot-ownership.js';
import type { BusLink } from './bus-link.js';
import { supportsLightHeader } from './light-messages.js';
import { bindInboundLink, countsBusTraffic, freeLink } from './links.js';
import {
  BUS_MESSAGE_TYPES,
  type BusMessage,
  type BusMessageType,
  type MessageHeader,
  type ModuleMessage,
  type PublishMessage,
  type UpdateMessage,
} from './message.js';
import { onHeartbeat } from './receive-heartbeat.js';

const learnsEpochsOfMastersOnly = since({ valkey: '8.0.0' });
const namesDroppedType = since({ valkey: '8.1.0' });
const restartsLostElections = since({ valkey: '8.1.0' });

export function receiveMessage(state: ClusterState, link: BusLink, message: BusMessage): void {
  state.messagesReceived[message.type]++;
  if (countsBusTraffic(state.version)) state.traffic.countReceived(message);
  if (message.type === state.droppedType || state.droppedType === 'all') {
    const which = namesDroppedType(state.version) ? ` of type ${message.type}` : '';
    state.host.log('warning', `Dropping packet${which} that matches debug drop filter`);
    if (state.closesLinkOnDrop) {
      freeLink(state, link);
      state.host.log(
        'warning',
        `Closing link for matching packet type ${BUS_MESSAGE_TYPES.indexOf(message.type)}`,
      );
    }
    return;
  }
  if ('light' in message && message.light === true) {
    receiveLightMessage(state, link, message);
    return;
  }
  const sender = identifySender(state, link, message.sender);
  if (sender !== null) {
    sender.dataReceivedMs = state.host.nowMs();
    if (supportsLightHeader(state.version))
      sender.flags = (sender.flags & ~CAPABILITY_FLAGS) | (message.flags & CAPABILITY_FLAGS);
    if (!sender.inHandshake) takeHeader(state, sender, message);
  }

  if (message.type === 'ping' || message.type === 'pong' || message.type === 'meet') {
    onHeartbeat(state, link, message, sender);
    return;
  }
  // Only heartbeats are accepted from unknown nodes.
  if (sender === null) {
    if (message.type === 'fail') {
      state.host.log(
        'notice',
        `Ignoring FAIL message from unknown node ${message.sender} about ${message.failedNode}`,
      );
    }
    return;
  }
  switch (message.type) {
    case 'fail': {
      const failing = state.nodes.get(message.failedNode);
      if (failing !== undefined) onFail(state, sender, failing);
      return;
    }
    case 'publish':
    case 'publishshard':
      state.host.clients.deliverPublish(message.channel, message.payload, message.type === 'publishshard');
      return;
    case 'auth-req':
      onVoteRequest(state, sender, message);
      return;
    case 'auth-ack':
      // The epoch of a node in handshake is not read from its header.
      onVote(state, sender, sender.inHandshake ? 0 : message.currentEpoch);
      return;
    case 'mfstart':
      onManualFailoverStart(state, sender, link);
      return;
    case 'update':
      onUpdate(state, message);
      return;
    case 'module':
      // No module here receives bus messages.
      return;
  }
}

/** Only the link identifies the sender, so a light message cannot be the first one on it. */
function receiveLightMessage(
  state: ClusterState,
  link: BusLink,
  message: PublishMessage | ModuleMessage,
): void {
  const { node } = link;
  if (node === null || node.inHandshake) {
    const name = node === null ? '<unknown> (<unknown>)' : nodeNameForLog(state, node);
    state.host.log(
      'notice',
      `Closing link for node ${name} that sent a lightweight message of type ${message.type} as its first message on the link`,
    );
    freeLink(state, link);
    return;
  }
  node.dataReceivedMs = state.host.nowMs();
  if (message.type === 'module') return;
  state.host.clients.deliverPublish(message.channel, message.payload, message.type === 'publishshard');
}

/** A packet that is not processed, as the wire codec reports it. */
export interface IgnoredPacket {
  /** The type under which CLUSTER INFO counts the packet; null if it is not counted. */
  readonly type: BusMessageType | null;
  /** The warning that Redis logs about the packet; null if none. */
  readonly warning: string | null;
  /** The header if it is a full one and the packet's type is unknown, otherwise null. */
  readonly header: MessageHeader | null;
}

export function receiveIgnoredPacket(state: ClusterState, link: BusLink, packet: IgnoredPacket): void {
  if (packet.type !== null) state.messagesReceived[packet.type]++;
  if (packet.warning !== null) state.host.log('warning', packet.warning);
  if (packet.header === null) return;
  const sender = identifySender(state, link, packet.header.sender);
  if (sender === null) return;
  sender.dataReceivedMs = state.host.nowMs();
  if (!sender.inHandshake) takeHeader(state, sender, packet.header);
}

/**
 * Returns the node that the link is bound to, unless that is in handshake and still has a random id. Otherwise looks up
 * the id from the header, and binds an unbound inbound link to that node.
 */
function identifySender(state: ClusterState, link: BusLink, id: string): ClusterNode | null {
  if (link.node !== null && !link.node.inHandshake) return link.node;
  const sender = state.nodes.get(id) ?? null;
  if (sender !== null && link.node === null && link.inbound) bindInboundLink(state, sender, link);
  return sender;
}

/** Applies the epochs and the offset of a full header. */
function takeHeader(state: ClusterState, sender: ClusterNode, header: MessageHeader): void {
  const { myself, manualFailover } = state;
  if (header.currentEpoch > state.currentEpoch) state.currentEpoch = header.currentEpoch;
  // All releases except Valkey 8 and later also store a replica's config epoch, although its header carries that of its
  // master.
  if (
    header.configEpoch > sender.configEpoch &&
    (header.replicaOf === null || !learnsEpochsOfMastersOnly(state.version))
  ) {
    sender.configEpoch = header.configEpoch;
    state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.FSYNC_CONFIG);
    if (restartsLostElections(state.version)) restartLostElection(state, sender);
  }
  sender.replicationOffset = header.offset;
  sender.replicationOffsetTimeMs = state.host.nowMs();
  if (
    header.paused &&
    manualFailover.endMs !== 0 &&
    manualFailover.masterOffset === -1 &&
    myself.isReplica &&
    myself.replicaOf === sender
  ) {
    onPausedMasterOffset(state, header.offset);
  }
}

/** Restarts the election when another node has reached its epoch, because it can no longer be won. */
function restartLostElection(state: ClusterState, sender: ClusterNode): void {
  const { election, host } = state;
  if (election.timeMs === 0 || !election.sent || sender.configEpoch < election.epoch) return;
  election.timeMs = 0;
  host.log(
    'warning',
    `Failover election in progress for epoch ${election.epoch}, but received a claim from node ${nodeNameForLog(state, sender)} with an equal or higher epoch ${sender.configEpoch}. Resetting the election since we cannot win an election in the past.`,
  );
  state.doBeforeSleep(BeforeSleepFlag.HANDLE_FAILOVER);
}

/** Applies an UPDATE message, which reports a node's slots under a newer config epoch. */
function onUpdate(state: ClusterState, message: UpdateMessage): void {
  const subject = state.nodes.get(message.subject);
  if (subject === undefined || subject.configEpoch >= message.subjectConfigEpoch) return;
  if (subject.isReplica) setNodeAsMaster(state, subject);
  subject.configEpoch = message.subjectConfigEpoch;
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.FSYNC_CONFIG);
  updateSlotOwnership(state, subject, message.subjectConfigEpoch, message.subjectSlots);
}
