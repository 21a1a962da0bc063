/** One node's entry for another (clusterNode of Redis). Times are Unix ms on the local clock; 0 means never. */
import { shiftTimestamp } from '../../time/seconds.js';
import type { BusMessage } from '../bus/message.js';
import { SlotBitmap } from '../slots/slot-bitmap.js';
import {
  arraysWithFreeRow,
  GossipHint,
  gossipHintsOf,
  type NodeFieldArrays,
  TIMESTAMPS_PER_NODE,
  TimestampIndex,
} from './node-arrays.js';
import { createNodeDescription, type NodeDescription } from './node-description.js';
import { NodeFlag } from './node-flags.js';

/** Observes the changes that make the cron check a node again. */
export interface NodeWatcher {
  /** The node's flags or replicas have changed, or it may have got its first slot or lost its last. */
  onNodeChanged(node: ClusterNode): void;
  /** The node's outbound link has changed. @param hadLink whether it had one before. */
  onLinkChanged(node: ClusterNode, hadLink: boolean): void;
  /** Creates a bus link that joinLazily() has put off until its first use. */
  makeLink(node: ClusterNode, inbound: boolean): void;
}

const NO_REPLICAS: readonly ClusterNode[] = [];

// A thousand nodes hold a million entries, so common fields are shared and rare ones are allocated on demand.
export class ClusterNode {
  id: string;
  /** This node's index in `NodeTable.list`. node-arrays.ts defines "place", "row" and "initial nodes". */
  place = -1;
  watcher: NodeWatcher | null = null;
  /** The typed arrays that hold this node's heartbeat fields, at the index `row`. */
  readonly rows: NodeFieldArrays;
  readonly row: number;
  #description: NodeDescription;
  configEpoch = 0;
  #slots = SlotBitmap.EMPTY;
  /** This node's replicas in the order in which they were learned; replica-list.ts changes them. */
  replicas = NO_REPLICAS;
  /** The master of this node; null for masters and for replicas whose master is unknown. */
  replicaOf: ClusterNode | null = null;
  replicationOffset = 0;
  /**
   * The number of the last ping that picked this node at random for a full gossip entry, so that no ping names it
   * twice. `InitialNodes.gossiped` does the same for the nodes that a ping names by their row.
   */
  gossipedInPing = 0;
  /** Orders the members of a shard: a node with a greater number joined later. */
  shardOrder = 0;
  #link: BusLink | 'late' | null = null;
  #inboundLink: BusLink | 'late' | null = null;
  /** The failure reports. Allocated on first use, because most nodes never get one. */
  #failReports: Map<ClusterNode, number> | null = null;

  /**
   * @param description the node's description, or only its shard id.
   * @param rows the arrays for the heartbeat fields. This node takes their next free row.
   */
  constructor(
    id: string,
    description: string | NodeDescription,
    flags: number,
    createdAtMs: number,
    rows: NodeFieldArrays = arraysWithFreeRow(),
  ) {
    this.id = id;
    this.#description =
      typeof description === 'string' ? createNodeDescription({ shardId: description }) : description;
    this.rows = rows;
    this.row = rows.take();
    rows.flags[this.row] = flags;
    rows.marks[this.row] = GossipHint.UNLINKED | gossipHintsOf(flags);
    this.#setTime(TimestampIndex.CREATED, createdAtMs);
    this.#setTime(TimestampIndex.INBOUND_LINK_LOST, createdAtMs);
  }

  get flags(): number {
    return this.rows.flags[this.row] as number;
  }

  set flags(flags: number) {
    if (flags === this.flags) return;
    this.rows.flags[this.row] = flags;
    this.#mark(GossipHint.FAILING | GossipHint.UNUSUAL, false);
    this.#mark(gossipHintsOf(flags), true);
    this.watcher?.onNodeChanged(this);
  }

  #mark(mark: number, holds: boolean): void {
    const { marks } = this.rows;
    const before = marks[this.row] as number;
    marks[this.row] = holds ? before | mark : before & ~mark;
  }

  /** Records that the node was removed from the table. */
  markGone(): void {
    this.#mark(GossipHint.GONE, true);
  }

  markRenamed(): void {
    this.#mark(GossipHint.RENAMED, true);
  }

  get isGone(): boolean {
    return ((this.rows.marks[this.row] as number) & GossipHint.GONE) !== 0;
  }

  /** The node's hash slots. Use `ownSlots` to change them. */
  get slots(): SlotBitmap {
    return this.#slots;
  }

  set slots(slots: SlotBitmap) {
    this.#slots = slots;
  }

  /** The slots as a bitmap that may be changed. A shared one is copied first. */
  get ownSlots(): SlotBitmap {
    if (this.#slots.isShared) this.#slots = this.#slots.copy();
    return this.#slots;
  }

  get link(): BusLink | null {
    if (this.#link === 'late') this.watcher?.makeLink(this, false);
    return this.#link === 'late' ? null : this.#link;
  }

  set link(link: BusLink | null) {
    if (link === this.#link) return;
    const hadLink = this.hasLink;
    this.#link = link;
    this.#mark(GossipHint.UNLINKED, link === null);
    this.watcher?.onLinkChanged(this, hadLink);
  }

  /** Whether the node has an outbound link. Unlike `link`, this does not create a lazy link. */
  get hasLink(): boolean {
    return this.#link !== null;
  }

  get inboundLink(): BusLink | null {
    if (this.#inboundLink === 'late') this.watcher?.makeLink(this, true);
    return this.#inboundLink === 'late' ? null : this.#inboundLink;
  }

  set inboundLink(link: BusLink | null) {
    this.#inboundLink = link;
  }

  get hasInboundLink(): boolean {
    return this.#inboundLink !== null;
  }

  get unsentBytes(): number {
    let bytes = 0;
    for (const link of [this.#link, this.#inboundLink])
      if (link !== null && link !== 'late') bytes += link.sendBufferBytes;
    return bytes;
  }

  /** Marks both links as connected. The watcher creates each on first use. */
  joinLazily(nowMs: number): void {
    this.pongReceivedMs = nowMs;
    this.#link = 'late';
    this.#inboundLink = 'late';
    this.#mark(GossipHint.UNLINKED, false);
  }

  makeLazyLinks(): void {
    if (this.#link === 'late') this.watcher?.makeLink(this, false);
    if (this.#inboundLink === 'late') this.watcher?.makeLink(this, true);
  }

  /** Stores a link that joinLazily() had put off, once it is created. */
  takeLazyLink(link: BusLink): void {
    if (link.inbound) {
      this.#inboundLink = link;
    } else {
      this.#link = link;
      // The node has already shown support for extensions.
      if (this.hasFlag(NodeFlag.EXTENSIONS)) link.takesExtensions = true;
    }
    link.node = this;
  }

  /** Undoes takeLazyLink(). */
  releaseLazyLink(link: BusLink): void {
    if (this.#link === link) this.#link = 'late';
    else if (this.#inboundLink === link) this.#inboundLink = 'late';
  }

  /** Who reported this node as failing, and when. */
  get failReports(): Map<ClusterNode, number> {
    this.#failReports ??= new Map();
    this.#mark(GossipHint.REPORTED, true);
    return this.#failReports;
  }

  get hasFailReports(): boolean {
    if (this.#failReports === null) return false;
    if (this.#failReports.size > 0) return true;
    this.#failReports = null;
    this.#mark(GossipHint.REPORTED, false);
    return false;
  }

  /** Moves this entry's timestamps after a shift of the clock. */
  shiftTime(byMs: number): void {
    for (let which = 0; which < TIMESTAMPS_PER_NODE; which++)
      this.#setTime(which, shiftTimestamp(this.#time(which), byMs));
    this.pingSentMs = shiftTimestamp(this.pingSentMs, byMs);
    this.pongReceivedMs = shiftTimestamp(this.pongReceivedMs, byMs);
    if (this.#failReports === null) return;
    for (const [reporter, timeMs] of this.#failReports) this.#failReports.set(reporter, timeMs + byMs);
  }

  #time(which: number): number {
    return this.rows.times[this.row * TIMESTAMPS_PER_NODE + which] as number;
  }

  #setTime(which: number, timeMs: number): void {
    this.rows.times[this.row * TIMESTAMPS_PER_NODE + which] = timeMs;
  }

  get createdAtMs(): number {
    return this.#time(TimestampIndex.CREATED);
  }

  set createdAtMs(timeMs: number) {
    this.#setTime(TimestampIndex.CREATED, timeMs);
  }

  /** When the unanswered ping was sent, or connecting failed; 0 if no answer is pending. */
  get pingSentMs(): number {
    return this.rows.pingSentMs[this.row] as number;
  }

  set pingSentMs(timeMs: number) {
    this.rows.pingSentMs[this.row] = timeMs;
    this.#mark(GossipHint.PINGED, timeMs !== 0);
  }

  get pongReceivedMs(): number {
    return this.rows.pongReceivedMs[this.row] as number;
  }

  set pongReceivedMs(timeMs: number) {
    this.rows.pongReceivedMs[this.row] = timeMs;
  }

  get dataReceivedMs(): number {
    return this.#time(TimestampIndex.DATA_RECEIVED);
  }

  set dataReceivedMs(timeMs: number) {
    this.#setTime(TimestampIndex.DATA_RECEIVED, timeMs);
  }

  get replicationOffsetTimeMs(): number {
    return this.#time(TimestampIndex.OFFSET_HEARD);
  }

  set replicationOffsetTimeMs(timeMs: number) {
    this.#setTime(TimestampIndex.OFFSET_HEARD, timeMs);
  }

  /** When the last inbound link closed, or else when the node was added. */
  get inboundLinkLostAtMs(): number {
    return this.#time(TimestampIndex.INBOUND_LINK_LOST);
  }

  set inboundLinkLostAtMs(timeMs: number) {
    this.#setTime(TimestampIndex.INBOUND_LINK_LOST, timeMs);
  }

  get failTimeMs(): number {
    return this.#time(TimestampIndex.FAILED);
  }

  set failTimeMs(timeMs: number) {
    this.#setTime(TimestampIndex.FAILED, timeMs);
  }

  get votedTimeMs(): number {
    return this.#time(TimestampIndex.VOTED);
  }

  set votedTimeMs(timeMs: number) {
    this.#setTime(TimestampIndex.VOTED, timeMs);
  }

  get orphanedTimeMs(): number {
    return this.#time(TimestampIndex.ORPHANED);
  }

  set orphanedTimeMs(timeMs: number) {
    this.#setTime(TimestampIndex.ORPHANED, timeMs);
  }

  get meetSentMs(): number {
    return this.#time(TimestampIndex.MEET_SENT);
  }

  set meetSentMs(timeMs: number) {
    this.#setTime(TimestampIndex.MEET_SENT, timeMs);
  }

  get description(): NodeDescription {
    return this.#description;
  }

  #describe(news: Partial<NodeDescription>): void {
    this.#description = { ...this.#description, ...news };
    this.#mark(GossipHint.CHANGED, true);
  }

  get shardId(): string {
    return this.#description.shardId;
  }

  set shardId(shardId: string) {
    if (shardId !== this.#description.shardId) this.#describe({ shardId });
  }

  get ip(): string {
    return this.#description.ip;
  }

  set ip(ip: string) {
    if (ip !== this.#description.ip) this.#describe({ ip });
  }

  get port(): number {
    return this.#description.port;
  }

  set port(port: number) {
    if (port !== this.#description.port) this.#describe({ port });
  }

  get tlsPort(): number {
    return this.#description.tlsPort;
  }

  set tlsPort(tlsPort: number) {
    if (tlsPort !== this.#description.tlsPort) this.#describe({ tlsPort });
  }

  get busPort(): number {
    return this.#description.busPort;
  }

  set busPort(busPort: number) {
    if (busPort !== this.#description.busPort) this.#describe({ busPort });
  }

  get hostname(): string {
    return this.#description.hostname;
  }

  set hostname(hostname: string) {
    if (hostname !== this.#description.hostname) this.#describe({ hostname });
  }

  get nodename(): string {
    return this.#description.nodename;
  }

  set nodename(nodename: string) {
    if (nodename !== this.#description.nodename) this.#describe({ nodename });
  }

  get clientIpv4(): string {
    return this.#description.clientIpv4;
  }

  set clientIpv4(clientIpv4: string) {
    if (clientIpv4 !== this.#description.clientIpv4) this.#describe({ clientIpv4 });
  }

  get clientIpv6(): string {
    return this.#description.clientIpv6;
  }

  set clientIpv6(clientIpv6: string) {
    if (clientIpv6 !== this.#description.clientIpv6) this.#describe({ clientIpv6 });
  }

  get clientPort(): number {
    return this.#description.clientPort;
  }

  set clientPort(clientPort: number) {
    if (clientPort !== this.#description.clientPort) this.#describe({ clientPort });
  }

  get clientTlsPort(): number {
    return this.#description.clientTlsPort;
  }

  set clientTlsPort(clientTlsPort: number) {
    if (clientTlsPort !== this.#description.clientTlsPort) this.#describe({ clientTlsPort });
  }

  get availabilityZone(): string {
    return this.#description.availabilityZone;
  }

  set availabilityZone(availabilityZone: string) {
    if (availabilityZone !== this.#description.availabilityZone) this.#describe({ availabilityZone });
  }

  hasFlag(flag: number): boolean {
    return (this.flags & flag) !== 0;
  }

  get isMaster(): boolean {
    return (this.flags & NodeFlag.MASTER) !== 0;
  }

  get isReplica(): boolean {
    return (this.flags & NodeFlag.REPLICA) !== 0;
  }

  get isFailing(): boolean {
    return (this.flags & NodeFlag.FAIL) !== 0;
  }

  get isPossiblyFailing(): boolean {
    return (this.flags & NodeFlag.PFAIL) !== 0;
  }

  get inHandshake(): boolean {
    return (this.flags & NodeFlag.HANDSHAKE) !== 0;
  }

  get isMyself(): boolean {
    return (this.flags & NodeFlag.MYSELF) !== 0;
  }
}

/**
 * A cluster bus link, which sends typed messages. The network handles bytes, sockets and latency. It is declared here
 * because nodes and links refer to each other; import it from bus-link.ts.
 */
export interface BusLink {
  /**
   * The node this link is bound to; null until an inbound link's sender is known, and after the link has closed. Set by
   * the state machine.
   */
  node: ClusterNode | null;
  /** The other end has shown that it supports ping extensions. Set by the state machine. */
  takesExtensions?: boolean;
  /** True when the other side connected to us. */
  readonly inbound: boolean;
  readonly createdAtMs: number;
  readonly peerIp: string;
  readonly peerPort?: number;
  /** Our own address on this connection. */
  readonly localIp: string;
  /** The memory used by unsent messages, in bytes. */
  readonly sendBufferBytes: number;
  /** Queues a message, which is sent once the link has connected. It is lost if the link closes. */
  send(message: BusMessage): void;
  /** Closes the connection and drops what is queued. The state machine is not called back for a link it closed itself. */
  close(): void;
}
