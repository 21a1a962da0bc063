/**
 * The cluster state machine of one node. It takes ticks, messages and commands, acts through `ClusterHost`, and does
 * no IO itself.
 */

import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { broadcastPong, sendPing, sendPublish } from './bus/broadcast.js';
import type { BusLink } from './bus/bus-link.js';
import { BusTraffic } from './bus/bus-traffic.js';
import { unbindLink } from './bus/links.js';
import { BUS_MESSAGE_TYPES, type BusMessage } from './bus/message.js';
import { type IgnoredPacket, receiveIgnoredPacket, receiveMessage } from './bus/receive.js';
import type { ClusterHost } from './cluster-host.js';
import { BeforeSleepFlag, ClusterState } from './cluster-state.js';
import { BLACKLIST_TTL_MS, NODE_ID_LENGTH } from './constants.js';
import { bumpConfigEpoch, setConfigEpoch } from './failover/epochs.js';
import { type FailoverMode, type FailoverRequester, requestFailover } from './failover/failover-request.js';
import { countFailureReports } from './failover/failure-reports.js';
import {
  updateMyClientEndpoint,
  updateMyFlags,
  updateMyHostname,
  updateMyIp,
  updateMyNodename,
  updateMyPorts,
} from './membership/announced-address.js';
import { ClusterNode } from './membership/cluster-node.js';
import { type HandshakeStart, repeatsMeetUntilAnswered, startHandshake } from './membership/handshake.js';
import { NodeFlag } from './membership/node-flags.js';
import { deleteNode } from './membership/node-removal.js';
import type { PreconfiguredState } from './membership/preconfigured-view.js';
import { replicateNoOne, resetCluster } from './membership/reset.js';
import { readNodesConf } from './nodes-conf/nodes-conf.js';
import { saveConfig, saveConfigOrDie } from './nodes-conf/saving.js';
import { runBeforeSleep } from './periodic/before-sleep.js';
import { runCron } from './periodic/cron.js';
import { clusterCronDeadline, cronDeadlineRevision } from './periodic/cron-deadline.js';
import { broadcastsRoleChanges, setMyMaster } from './shards/roles.js';
import { reconcileSlotsWithLoadedKeys } from './slots/dataset-check.js';
import { isSlot } from './slots/slot-assignment.js';
import {
  addSlotsToMyself,
  flushMySlots,
  setSlotImporting,
  setSlotMigrating,
  setSlotNode,
  setSlotStable,
  unassignSlots,
} from './slots/slot-commands.js';
import { hideUnownedKeys } from './slots/unowned-keys.js';

const resetsBusCounters = since({ valkey: '9.1.0' });

/** After CONFIG SET port, the node lists itself with the new port. Earlier releases keep the old one. */
const followsPortChanges = since({ redis: '7.4.7', valkey: '9.0.0' });

export class ClusterStateMachine {
  readonly state: ClusterState;

  /**
   * @param saved the text of nodes.conf, or a preconfigured state. Null or '' creates a new node with a random id.
   * @throws CorruptNodesConfError
   */
  constructor(host: ClusterHost, saved: string | PreconfiguredState | null) {
    if (saved === null || saved === '') {
      this.state = newNode(host);
      saveConfigOrDie(this.state, true);
    } else {
      this.state = typeof saved === 'string' ? readNodesConf(saved, host) : saved.stateFor(host);
      host.log('notice', `Node configuration loaded, I'm ${this.state.myself.id}`);
    }
    const { state } = this;
    updateMyPorts(state);
    updateMyFlags(state);
    updateMyIp(state);
    updateMyHostname(state);
    updateMyNodename(state);
    updateMyClientEndpoint(state);
  }

  /** Runs the cluster cron. Call it every CRON_PERIOD_MS. */
  cron(): void {
    runCron(this.state);
  }

  /** The time before which the cron has no work, or 0. Read it right after cron(). */
  get cronDeadlineMs(): number {
    return clusterCronDeadline(this.state);
  }

  /** Changes whenever a heartbeat may have made `cronDeadlineMs` earlier. */
  get deadlineVersion(): number {
    return cronDeadlineRevision(this.state);
  }

  /** Runs deferred work. Call it after each input, before queued messages leave the node. */
  beforeSleep(): void {
    if (this.state.todo !== 0) runBeforeSleep(this.state);
  }

  onMessage(link: BusLink, message: BusMessage): void {
    receiveMessage(this.state, link, message);
  }

  /** Handles a dropped packet. Redis may still count it, and reads its header if the type is unknown. */
  onDroppedPacket(link: BusLink, packet: IgnoredPacket): void {
    receiveIgnoredPacket(this.state, link, packet);
  }

  /** Sends the first PING or MEET once an outbound link has connected. */
  onLinkConnected(link: BusLink): void {
    const { node } = link;
    if (node === null) return;
    const pendingSinceMs = node.pingSentMs;
    sendPing(this.state, link, node.hasFlag(NodeFlag.MEET) ? 'meet' : 'ping');
    // Keep the time of the unanswered ping, or reconnecting would reset failure detection.
    if (pendingSinceMs !== 0) node.pingSentMs = pendingSinceMs;
    // One MEET is enough; if no answer comes, the handshake times out. Since 8.0, Valkey repeats it until it is
    // answered.
    if (!repeatsMeetUntilAnswered(this.state.version)) node.flags &= ~NodeFlag.MEET;
  }

  /** Called when a link has failed to connect, was closed by the peer, or has broken. */
  onLinkClosed(link: BusLink): void {
    unbindLink(link, this.state.host.nowMs());
  }

  /** A peer connected. Its first message identifies it. */
  onInboundLink(link: BusLink): void {
    link.node = null;
    this.state.host.log('verbose', `Accepting cluster node connection from ${link.peerIp}:${link.peerPort}`);
  }

  /** Sends this node's state without waiting for the next heartbeats. */
  announce(to: 'all' | 'my-master'): void {
    const { state } = this;
    if (to === 'all') broadcastPong(state, 'all');
    else if (state.myMaster?.link) sendPing(state, state.myMaster.link, 'pong');
  }

  /** CLUSTER MEET. The next cron run connects to the node. */
  meet(ip: string, port: number, busPort: number): HandshakeStart {
    return startHandshake(this.state, ip, port, busPort);
  }

  /** CLUSTER FORGET. */
  forget(node: ClusterNode): void {
    const ttlS = this.state.host.config['cluster-blacklist-ttl'];
    this.state.nodes.blacklist(node.id, ttlS === undefined ? BLACKLIST_TTL_MS : ttlS * 1000);
    deleteNode(this.state, node, 'forgotten');
    this.state.doBeforeSleep(BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG);
  }

  /** CLUSTER REPLICATE. Also moves a replica, and starts its replication anew when `master` is its master already. */
  replicate(master: ClusterNode): void {
    setMyMaster(this.state, master, { afresh: true });
    this.state.doBeforeSleep(BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG);
    if (broadcastsRoleChanges(this.state.version)) this.state.doBeforeSleep(BeforeSleepFlag.BROADCAST);
  }

  /** CLUSTER REPLICATE NO ONE: a replica becomes a master without slots or keys, in a new shard. */
  replicateNobody(): void {
    replicateNoOne(this.state);
  }

  requestFailover(mode: FailoverMode, requester?: FailoverRequester): void {
    requestFailover(this.state, mode, requester);
  }

  /** CLUSTER ADDSLOTS. The slots must be unassigned. */
  addSlots(slots: Iterable<number>): void {
    addSlotsToMyself(this.state, slots);
  }

  /** CLUSTER DELSLOTS. The slots must be assigned. */
  deleteSlots(slots: Iterable<number>): void {
    unassignSlots(this.state, slots);
  }

  flushSlots(): void {
    flushMySlots(this.state);
  }

  setSlotMigrating(slot: number, target: ClusterNode): void {
    assertSlot(slot);
    setSlotMigrating(this.state, slot, target);
  }

  setSlotImporting(slot: number, source: ClusterNode): void {
    assertSlot(slot);
    setSlotImporting(this.state, slot, source);
  }

  setSlotStable(slot: number): void {
    assertSlot(slot);
    setSlotStable(this.state, slot);
  }

  setSlotNode(slot: number, node: ClusterNode): void {
    assertSlot(slot);
    setSlotNode(this.state, slot, node);
  }

  /** CLUSTER BUMPEPOCH. @returns false if the epoch is unchanged. */
  bumpConfigEpoch(): boolean {
    return bumpConfigEpoch(this.state);
  }

  setConfigEpoch(epoch: number): void {
    setConfigEpoch(this.state, epoch);
  }

  reset(hard: boolean): void {
    resetCluster(this.state, hard);
  }

  /** CONFIG RESETSTAT. */
  resetStats(): void {
    const { state } = this;
    state.slots.usage.reset();
    if (!resetsBusCounters(state.version)) return;
    for (const type of BUS_MESSAGE_TYPES) {
      state.messagesSent[type] = 0;
      state.messagesReceived[type] = 0;
    }
    state.traffic = new BusTraffic();
    state.linksOverBufferLimit = 0;
  }

  /** CLUSTER SAVECONFIG. @returns the error text, or null on success. */
  saveConfig(fsync: boolean): string | null {
    return saveConfig(this.state, fsync);
  }

  countFailureReports(node: ClusterNode): number {
    return countFailureReports(this.state, node);
  }

  /**
   * Forwards a published message to the other nodes, or to this shard for SPUBLISH. The node serves local subscribers
   * itself.
   */
  publish(channel: ByteString, payload: ByteString, sharded: boolean): void {
    sendPublish(this.state, channel, payload, sharded);
  }

  /** Call this once the dataset is loaded, before the cron starts. */
  verifyKeysAfterLoad(): void {
    reconcileSlotsWithLoadedKeys(this.state);
  }

  /** Call this before a command lists or counts keys. */
  hideForeignKeys(): void {
    hideUnownedKeys(this.state);
  }

  /** A directive changed at run time (CONFIG SET). */
  onConfigChanged(name: string): void {
    switch (name) {
      case 'cluster-announce-ip':
        updateMyIp(this.state);
        break;
      case 'cluster-announce-port':
      case 'cluster-announce-tls-port':
      case 'cluster-announce-bus-port':
        updateMyPorts(this.state);
        break;
      case 'port':
      case 'tls-port':
        if (followsPortChanges(this.state.version)) updateMyPorts(this.state);
        break;
      case 'cluster-announce-hostname':
        updateMyHostname(this.state);
        break;
      case 'cluster-announce-human-nodename':
        updateMyNodename(this.state);
        break;
      case 'cluster-announce-client-ipv4':
      case 'cluster-announce-client-ipv6':
      case 'cluster-announce-client-port':
      case 'cluster-announce-client-tls-port':
      case 'availability-zone':
        updateMyClientEndpoint(this.state);
        break;
      case 'cluster-replica-no-failover':
        updateMyFlags(this.state);
        break;
    }
  }
}

function newNode(host: ClusterHost): ClusterState {
  const id = host.random.hex(NODE_ID_LENGTH);
  const shardId = host.random.hex(NODE_ID_LENGTH);
  host.log('notice', `No cluster configuration found, I'm ${id}`);
  const myself = new ClusterNode(id, shardId, NodeFlag.MYSELF | NodeFlag.MASTER, host.nowMs());
  return new ClusterState(host, myself);
}

function assertSlot(slot: number): void {
  if (!isSlot(slot)) throw new Error(`there is no slot ${slot}`);
}
