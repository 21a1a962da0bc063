/**
 * One in-memory connection with two ends. Like TCP, it keeps its frames (simulated packets) in order, even
 * when an injected fault holds some back.
 */

import { FrameQueue, type FrameQueueNetwork } from './frame-queue.js';
import { type FrameInfo, type HostId, hasOneTimeContent, type TrafficKind } from './frames.js';
import { LOOPBACK_IP } from './own-host.js';
import { BUFFER_BYTES, sendBufferBytes } from './socket-buffers.js';

/**
 * The events of one end of a connection. Payloads are not encoded: they are bus messages, byte strings or byte arrays.
 */
export interface ConnectionHandlers {
  /**
   * If true, connecting takes only the network latency, even if that is below MIN_CONNECT_MS. This is for
   * callers without a reconnect loop.
   */
  readonly connectsAtOnce?: boolean;
  /** The connection carries a module's queries or an atomic slot migration, and no replication stream. */
  readonly isBetweenShards?: boolean;
  onConnected?(): void;
  onData(payload: unknown): void;
  /** The other end closed, or the connection was refused. Not called for a close of our own. */
  onClosed(): void;
  /** The delivered bytes that would not fit in the socket buffer of a paused process. The default is 0. */
  readonly excessBytes?: number;
  /** The peer closed the connection, so its bytes that did not fit in the socket buffer are lost. */
  dropExcess?(): void;
}

export interface ConnectionEnd {
  readonly localIp: string;
  readonly peerIp: string;
  readonly localPort: number;
  readonly peerPort: number;
  readonly peerHost: HostId;
  /** Sends data, or queues it until the connection is open. Does nothing on a closed end. */
  send(payload: unknown, bytes: number): void;
  /**
   * The bytes that are still with the sender. They stay there while the connection is not open yet, while a
   * fault holds or loses them, or while a paused peer's buffer is full.
   */
  readonly pendingBytes: number;
  /** The reply bytes that were sent after the peer's MIGRATE had given up. */
  readonly undeliveredBytes?: number;
  close(): void;
}

export interface Listener {
  readonly host: HostId;
  readonly traffic: TrafficKind;
  /** Whether the listening process is frozen or has paused its clients, and so answers no write. */
  isSilent?(): boolean;
  /** @returns the handlers of the accepted end, or null to refuse. */
  accept(end: ConnectionEnd): ConnectionHandlers | null;
}

export interface ConnectionNetwork extends FrameQueueNetwork {
  readonly latencyMs: number;
  readonly isWatched: boolean;
  readonly backlogs: ReadonlySet<(frame: FrameInfo) => boolean>;
  readonly lost: ReadonlySet<NetworkConnection>;
  dropsPackets(from: HostId, to: HostId, traffic: TrafficKind): boolean;
  nextEphemeralPort(): number;
  hostAt(ip: string, port: number): HostId;
  listenerAt(ip: string, port: number): Listener | undefined;
  forget(connection: NetworkConnection): void;
}

interface Frame {
  readonly step: FrameInfo['step'];
  readonly payload: unknown;
  readonly bytes: number;
}

/**
 * Connecting normally takes time even without latency. Otherwise a node that reconnects in a loop would stop virtual
 * time.
 */
export const MIN_CONNECT_MS = 1;

const CONNECT: Frame = { step: 'connect', payload: undefined, bytes: 0 };
const ACCEPT: Frame = { step: 'accept', payload: undefined, bytes: 0 };
const CLOSE: Frame = { step: 'close', payload: undefined, bytes: 0 };

// A thousand nodes have a million connections, so this class has few fields and creates its lists on first
// use.
export class NetworkConnection {
  readonly network: ConnectionNetwork;
  readonly traffic: TrafficKind;
  readonly clientHost: HostId;
  readonly clientIp: string;
  readonly clientPort: number;
  readonly serverHost: HostId;
  readonly serverIp: string;
  readonly serverPort: number;
  readonly client: End;
  /** The connection's sequence number, in the order of opening. */
  number = 0;
  /** This connection's index in the connection list of each of its two hosts; -1 if it is not listed. */
  clientPlace = -1;
  serverPlace = -1;
  #server: End | null = null;

  constructor(
    network: ConnectionNetwork,
    from: HostId,
    localIp: string,
    ip: string,
    port: number,
    traffic: TrafficKind,
    handlers: ConnectionHandlers,
  ) {
    this.network = network;
    this.traffic = traffic;
    this.clientHost = from;
    this.clientIp = localIp;
    this.clientPort = network.nextEphemeralPort();
    this.serverHost = network.hostAt(ip, port);
    this.serverIp = ip;
    this.serverPort = port;
    this.client = new End(this, true, handlers);
  }

  start(): void {
    this.client.push(CONNECT);
  }

  /**
   * Opens both ends without a handshake.
   * @returns the listener's end.
   */
  join(handlers: ConnectionHandlers): ConnectionEnd {
    const end = new End(this, false, handlers);
    this.#server = end;
    this.client.isOpen = true;
    end.isOpen = true;
    return end;
  }

  /** The server's IP as both ends see it. A host that dials itself over loopback sees the loopback address. */
  get reachedIp(): string {
    return this.clientHost === this.serverHost && this.clientIp === LOOPBACK_IP ? LOOPBACK_IP : this.serverIp;
  }

  /** Whether the connection request has yet to reach the server's host. */
  get isUnanswered(): boolean {
    return this.#server === null;
  }

  get isLost(): boolean {
    return this.network.lost.size > 0 && this.network.lost.has(this);
  }

  abortEndOf(host: HostId): void {
    if (this.clientHost === host) this.client.abort();
    if (this.serverHost === host) this.#server?.abort();
  }

  dropBlockedOf(host: HostId): void {
    if (this.clientHost === host) this.client.dropBlocked();
    if (this.serverHost === host) this.#server?.dropBlocked();
  }

  /** Breaks the connection if one of its ends is on this host. */
  breakOf(host: HostId): void {
    if (this.clientHost !== host && this.serverHost !== host) return;
    for (const end of [this.client, this.#server]) end?.receive(CLOSE);
  }

  /** Forgets the connection once both ends are closed. */
  onEndClosed(): void {
    if (this.client.closed && (this.#server === null || this.#server.closed)) this.network.forget(this);
  }

  opposite(isClient: boolean): ConnectionHandlers | null {
    return (isClient ? this.#server : this.client)?.handlers ?? null;
  }

  /** Whether an injected fault holds or delays something on its way to this end. */
  hasFramesFor(isClient: boolean): boolean {
    return (isClient ? this.#server : this.client)?.hasWaitingFrames === true;
  }

  deliver(fromClient: boolean, frame: Frame, info: FrameInfo | null): void {
    if (this.isLost) return;
    if (info !== null) this.network.tell(info, 'delivered');
    const sender = fromClient ? this.client : this.#server;
    if (sender !== null && frame.bytes > sender.largestWrite) sender.largestWrite = frame.bytes;
    if (!fromClient) {
      if (frame.step === 'accept') this.client.onAccepted();
      else this.client.receive(frame);
    } else if (frame.step === 'connect') {
      this.#accept();
    } else {
      this.#server?.receive(frame);
    }
  }

  #accept(): void {
    if (this.client.closed) {
      this.network.forget(this);
      return;
    }
    const end = new End(this, false, null);
    const handlers = this.network.listenerAt(this.serverIp, this.serverPort)?.accept(end) ?? null;
    this.#server = end;
    if (handlers === null) end.refuse();
    else end.open(handlers);
  }
}

class End implements ConnectionEnd {
  readonly #connection: NetworkConnection;
  readonly #isClient: boolean;
  #handlers: ConnectionHandlers | null;
  isOpen = false;
  closed = false;
  /** The frames that were sent before the connection was open. */
  #early: Frame[] | null = null;
  /** The queue of frames that injected faults hold or delay, and of the frames sent after those. */
  #queue: FrameQueue | null = null;
  /** The earliest arrival time of the latest frame, in monotonic time. */
  #lastDueMs = 0;
  /** The size of this end's largest write that has arrived. */
  largestWrite = 0;
  /** The bytes sent to an address that drops all packets. They are never acknowledged. */
  #lostBytes = 0;

  constructor(connection: NetworkConnection, isClient: boolean, handlers: ConnectionHandlers | null) {
    this.#connection = connection;
    this.#isClient = isClient;
    this.#handlers = handlers;
  }

  get handlers(): ConnectionHandlers | null {
    return this.closed ? null : this.#handlers;
  }

  get localIp(): string {
    return this.#isClient ? this.#connection.clientIp : this.#connection.reachedIp;
  }

  get localPort(): number {
    return this.#isClient ? this.#connection.clientPort : this.#connection.serverPort;
  }

  get peerIp(): string {
    return this.#isClient ? this.#connection.reachedIp : this.#connection.clientIp;
  }

  get peerPort(): number {
    return this.#isClient ? this.#connection.serverPort : this.#connection.clientPort;
  }

  get peerHost(): HostId {
    return this.#isClient ? this.#connection.serverHost : this.#connection.clientHost;
  }

  get pendingBytes(): number {
    let bytes = (this.#queue?.heldBytes ?? 0) + (this.#connection.opposite(this.#isClient)?.excessBytes ?? 0);
    if (this.#early !== null) for (const frame of this.#early) bytes += frame.bytes;
    // Take the maximum, not the sum, because a rule may be holding the lost bytes too.
    return Math.max(bytes, this.#lostBytes - sendBufferBytes(this.largestWrite));
  }

  send(payload: unknown, bytes: number): void {
    if (this.closed) return;
    if (this.#connection.isLost) this.#lostBytes += bytes;
    const frame: Frame = { step: 'data', payload, bytes };
    if (this.isOpen) {
      this.push(frame);
    } else {
      this.#early ??= [];
      this.#early.push(frame);
    }
  }

  /**
   * Closes this end. A node that closes a bus link during a partition opens a new one. After the heal, the
   * new link usually arrives before the kernel's next retransmission, and makes the peer close the old link.
   * So the Pub/Sub messages and the CLUSTER FORGET notices on the old link are lost.
   */
  close(): void {
    const { traffic, network } = this.#connection;
    if (traffic === 'bus' && !this.closed)
      this.#queue?.dropData((frame) => hasOneTimeContent(frame) && network.isCut(frame));
    this.#close();
  }

  #close(): void {
    if (this.closed) return;
    this.closed = true;
    // A listener may answer and close while it accepts, as at `maxclients`. Its reply and its close are then sent after
    // the accept frame.
    this.#early = this.#isClient || this.isOpen ? null : [...(this.#early ?? []), CLOSE];
    this.#connection.opposite(this.#isClient)?.dropExcess?.();
    if (this.#queue !== null) this.#leaveToKernel(this.#queue);
    if (this.isOpen) this.push(CLOSE);
    this.#connection.onEndClosed();
  }

  /**
   * Removes the connection from the network without closing it, when lazy-links.ts frees an idle bus link.
   */
  forget(): void {
    this.#connection.network.forget(this.#connection);
  }

  /**
   * Closes this end because its process has died. Replication or MIGRATE data is lost if an injected lag or
   * hold has kept it from leaving. The kernel keeps retransmitting data that only a partition holds. Delayed
   * bus messages count as packets in flight, and also arrive.
   */
  abort(): void {
    const { traffic, network } = this.#connection;
    if (traffic !== 'bus')
      this.#queue?.dropData((frame) => [...network.backlogs].some((applies) => applies(frame)));
    this.#close();
  }

  dropBlocked(): void {
    this.#queue?.dropData((frame) => this.#connection.network.isCut(frame));
  }

  /** Opens the server's end, after the listener has accepted the connection. */
  open(handlers: ConnectionHandlers): void {
    this.#handlers = handlers;
    this.push(ACCEPT);
    this.#flush();
  }

  refuse(): void {
    this.closed = true;
    this.push(CLOSE);
  }

  /** The other end accepted. */
  onAccepted(): void {
    if (this.closed) {
      this.push(CLOSE);
      return;
    }
    // As in Redis, what the connect handler sends goes before the frames that waited for the connection.
    const early = this.#early;
    this.#early = null;
    this.isOpen = true;
    this.#handlers?.onConnected?.();
    this.#early = early;
    this.#flush();
  }

  receive(frame: Frame): void {
    if (this.closed) return;
    if (frame.step === 'close') {
      this.closed = true;
      this.#early = null;
      this.#connection.onEndClosed();
      this.#handlers?.onClosed();
      return;
    }
    this.#handlers?.onData(frame.payload);
  }

  /** Sends a frame to the other end, after any earlier frames that are still waiting. */
  push(frame: Frame): void {
    const { network } = this.#connection;
    if (!network.isWatched && this.#queue === null) {
      this.#send(frame, null);
      return;
    }
    const info = this.#infoOf(frame);
    const passes = FrameQueue.admits(network, this.#queue, info, (verdict) => {
      this.#queue ??= new FrameQueue(network, (sent) => this.#connection.deliver(this.#isClient, sent, sent));
      this.#queue.push(info, this.#earliestOf(frame), verdict);
    });
    if (passes) this.#send(frame, info);
  }

  #leaveToKernel(queue: FrameQueue): void {
    const { from, to, traffic } = this.#infoOf(CLOSE);
    const isLost = this.#connection.network.dropsPackets(from, to, traffic);
    queue.dropExcess(isLost ? sendBufferBytes(this.largestWrite) : BUFFER_BYTES);
    // Linux retransmits only the first request. The reply to it resets the closed socket, which discards the others.
    if (isLost && this.#isClient && traffic === 'replication') {
      const [first] = queue.waiting;
      queue.dropData((frame) => frame !== first?.frame);
    }
    if (isLost) queue.orphan(() => this.#connection.hasFramesFor(this.#isClient));
  }

  get hasWaitingFrames(): boolean {
    return this.#queue?.isEmpty === false;
  }

  #flush(): void {
    const early = this.#early;
    this.isOpen = true;
    if (early === null) return;
    this.#early = null;
    for (const frame of early) this.push(frame);
  }

  #send(frame: Frame, info: FrameInfo | null): void {
    const dueMs = this.#earliestOf(frame);
    const { clock } = this.#connection.network;
    const deliver = (): void => this.#connection.deliver(this.#isClient, frame, info);
    // A connection attempt is scheduled as a heartbeat. The clock can then skip idle time while nodes keep
    // dialing a dead node.
    if (frame.step === 'connect') clock.scheduleHeartbeat(dueMs, deliver);
    else clock.schedule(dueMs, deliver);
  }

  /** The time at which a frame arrives if no injected fault delays it. */
  #earliestOf(frame: Frame): number {
    const { clock, latencyMs } = this.#connection.network;
    const isSlow = frame.step === 'connect' && this.handlers?.connectsAtOnce !== true;
    const ownMs = isSlow ? Math.max(latencyMs, MIN_CONNECT_MS) : latencyMs;
    const steadyMs = clock.steadyMs();
    // The time is stored only when needed: each stored time is a heap object, and large clusters have a million
    // connections.
    if (ownMs > 0) this.#lastDueMs = Math.max(steadyMs + ownMs, this.#lastDueMs);
    return clock.nowMs() + Math.max(0, this.#lastDueMs - steadyMs);
  }

  #infoOf({ step, payload, bytes }: Frame): FrameInfo {
    const { client, clientHost, serverHost, traffic } = this.#connection;
    return {
      from: this.#isClient ? clientHost : serverHost,
      to: this.#isClient ? serverHost : clientHost,
      traffic,
      isBetweenShards: client.handlers?.isBetweenShards === true,
      step,
      payload,
      bytes,
    };
  }
}
