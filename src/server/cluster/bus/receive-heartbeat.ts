/**
 * Processes PING, PONG and MEET (cluster.c, the heartbeat part of clusterProcessPacket; specification, "Heartbeat and
 * gossip messages").
 */

import { since } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { resolveEpochCollision } from '../failover/epochs.js';
import { clearFailureIfNeeded, clearPossibleFailure, setFailing } from '../failover/failure-detection.js';
import { humanName, nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import {
  bindsLinkOnMeet,
  completeHandshake,
  handshakeTimeoutMs,
  onMeetOfUnknownNode,
  repeatsMeetUntilAnswered,
  resendsMeet,
} from '../membership/handshake.js';
import { loseAddress, updateAddressIfNeeded } from '../membership/node-address.js';
import { NodeFlag } from '../membership/node-flags.js';
import { isNodeId } from '../membership/node-id.js';
import { deleteNode } from '../membership/node-removal.js';
import { takeSlotsFromDemoted } from '../shards/demoted-master.js';
import { addReplica, removeReplica } from '../shards/replica-list.js';
import { followMasterOfMaster, setNodeAsMaster } from '../shards/roles.js';
import { applyRoleAndSlots, usesShardIds } from '../shards/shard-roles.js';
import { setShardId } from '../shards/shards.js';
import { updateSlotOwnership } from '../slots/slot-ownership.js';
import { sendFail, sendPing } from './broadcast.js';
import type { BusLink } from './bus-link.js';
import { noteExtensionSupport, processExtensions } from './extensions.js';
import { freeLink } from './links.js';
import type { MessageHeader, PingMessage } from './message.js';
import { processGossip } from './receive-gossip.js';
import { informOfNewerOwner } from './stale-claims.js';

/** A node is marked FAIL when another node answers at its address. */
const failsNodesWithoutAddress = since({ valkey: '8.1.0' });

/** Processes a heartbeat. `sender` is null if the id in the header is unknown. */
export function onHeartbeat(
  state: ClusterState,
  link: BusLink,
  message: PingMessage,
  sender: ClusterNode | null,
): void {
  noteExtensionSupport(message, link, sender);
  if (message.type !== 'pong') answer(state, link, message, sender);
  if (sender?.hasFlag(NodeFlag.MEET) && repeatsMeetUntilAnswered(state.version)) {
    sender.flags &= ~NodeFlag.MEET;
    state.host.log('notice', `Successfully completed handshake with ${nodeNameForLog(state, sender)}`);
  }
  const linkNode = link.inbound ? null : link.node;
  if (linkNode !== null && !checkIdentity(state, link, linkNode, message, sender)) return;

  if (sender !== null) {
    sender.flags = (sender.flags & ~NodeFlag.NOFAILOVER) | (message.flags & NodeFlag.NOFAILOVER);
    if (message.type === 'ping' && !sender.inHandshake) updateAddressIfNeeded(state, sender, link, message);
  }
  if (linkNode !== null && message.type === 'pong') {
    linkNode.pongReceivedMs = state.host.nowMs();
    linkNode.pingSentMs = 0;
    if (linkNode.isPossiblyFailing) clearPossibleFailure(state, linkNode);
    else if (linkNode.isFailing) clearFailureIfNeeded(state, linkNode);
  }
  if (sender === null) return;

  if (usesShardIds(state.version)) {
    if (!applyRoleAndSlots(state, sender, message)) return;
  } else {
    takeRole(state, sender, message);
    takeSlots(state, sender, message);
  }
  if (state.myself.isMaster && sender.isMaster && message.configEpoch === state.myself.configEpoch) {
    resolveEpochCollision(state, sender);
  }
  processGossip(state, link.node ?? sender, message.gossip);
  processExtensions(state, sender, message.extensions);
}

/** Answers with a PONG, also to unknown nodes, which learn this node's id from it. */
function answer(state: ClusterState, link: BusLink, message: PingMessage, sender: ClusterNode | null): void {
  const { host, myself } = state;
  // Learn this node's IP from the link. A MEET may replace a known IP, while a PING only sets a missing one.
  if ((message.type === 'meet' || myself.ip === '') && host.config['cluster-announce-ip'] === '') {
    if (link.localIp !== '' && link.localIp !== myself.ip) {
      myself.ip = link.localIp;
      host.log('notice', `IP address for this node updated to ${myself.ip}`);
      state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
    }
  }
  if (sender === null && message.type === 'meet') {
    // A second MEET may arrive before the handshake of the first has finished.
    if (link.node === null || !bindsLinkOnMeet(state.version)) onMeetOfUnknownNode(state, link, message);
    // An unknown sender's gossip adds nodes only if its link is bound to a node, as since Valkey 8.0.
    processGossip(state, link.node, message.gossip);
  } else if (message.type === 'meet' && sender?.link && resendsMeet(state.version)) {
    const ageMs = host.nowMs() - sender.createdAtMs;
    if (ageMs > handshakeTimeoutMs(state)) {
      host.log(
        'notice',
        `Freeing outbound link to node ${nodeNameForLog(state, sender)} after receiving a MEET packet from this known node`,
      );
      // The sender believes that this node does not know it. Reconnecting with a PING corrects that.
      freeLink(state, sender.link);
    }
  }
  sendPing(state, link, 'pong');
}

/** Checks that the expected node answers on an outbound link. @returns false if the message needs no more processing. */
function checkIdentity(
  state: ClusterState,
  link: BusLink,
  node: ClusterNode,
  header: MessageHeader,
  sender: ClusterNode | null,
): boolean {
  if (node.inHandshake) {
    if (sender !== null) {
      state.host.log(
        'verbose',
        `Handshake: we already know node ${sender.id} (${humanName(state, sender)}), updating the address if needed.`,
      );
      updateAddressIfNeeded(state, sender, link, header);
      deleteNode(state, node, 'handshake with a known node');
      return false;
    }
    // A node with an invalid id could never be looked up.
    if (!isNodeId(header.sender)) return false;
    completeHandshake(state, node, header);
    return true;
  }
  if (node.id === header.sender) return true;
  loseAddress(state, node);
  if (failsNodesWithoutAddress(state.version) && !node.isFailing) {
    // A node without an address is never pinged, so it would never be failed over.
    setFailing(state, node);
    sendFail(state, node);
  }
  return false;
}

/** The sender's role follows from the master id in its header, not from its flags. */
function takeRole(state: ClusterState, sender: ClusterNode, header: MessageHeader): void {
  if (header.replicaOf === null) {
    setNodeAsMaster(state, sender);
    return;
  }
  const wasMaster = sender.isMaster;
  const master = state.nodes.get(header.replicaOf);
  const isFailover = wasMaster && takeSlotsFromDemoted(state, sender, master, header.configEpoch);
  if (wasMaster) {
    sender.flags = (sender.flags & ~(NodeFlag.MASTER | NodeFlag.MIGRATE_TO)) | NodeFlag.REPLICA;
    state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE);
  }
  const hasNewMaster = master !== undefined && sender.replicaOf !== master;
  if (hasNewMaster) {
    if (sender.replicaOf !== null) removeReplica(sender.replicaOf, sender);
    addReplica(master, sender);
    sender.replicaOf = master;
    setShardId(state, sender, master.shardId);
    state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
  }
  if ((wasMaster || hasNewMaster) && sender !== state.myself) {
    state.host.emit({ kind: 'role-seen', node: sender.id, role: 'replica', of: header.replicaOf });
  }
  // The new master's own claim will change no slot, so this node follows it here.
  if (isFailover && state.myself.replicaOf === sender) followMasterOfMaster(state);
}

/** Applies a master's claim of slots, and corrects the stale claim of any sender with an UPDATE. */
function takeSlots(state: ClusterState, sender: ClusterNode, header: MessageHeader): void {
  const owner = sender.isMaster ? sender : sender.replicaOf;
  if (owner === null) return;
  if (owner.slots.snapshot().equals(header.slots)) {
    // Share the equal bitmap, which saves memory and lets later comparisons check identity.
    owner.slots.shareWith(header.slots);
    return;
  }
  if (sender.isMaster) updateSlotOwnership(state, sender, header.configEpoch, header.slots);
  informOfNewerOwner(state, sender, header);
}
