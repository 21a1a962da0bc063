/**
 * Simulates the TCP stacks at both ends of a client's connection. Both stacks run in the node's process. The
 * client's socket only carries what the client's stack reads and writes. A healthy connection bypasses the
 * stacks, and has no timer.
 */
import type { Timer } from '../time/clock.js';
import { FrameQueue } from './frame-queue.js';
import { CLIENTS_HOST, type HostId } from './frames.js';
import type { Network } from './network.js';
import { receiveWindowBytes } from './socket-buffers.js';
import { NEVER, type Segment, TcpEnd, type TcpError } from './tcp-end.js';
import type { KeepAlive } from './tcp-timeouts.js';

/** The state of a client's socket that only the client's process knows. */
export interface ClientSocket {
  readonly keepAlive: KeepAlive | null;
  /** How the program has closed the socket; null while it has not, even after end(). */
  readonly closure: 'close' | 'reset' | null;
  /** Whether the socket stays open after it has read the node's FIN. */
  readonly allowsHalfOpen?: boolean;
  /** The client's largest write, from which the node's receive window is computed. */
  readonly largestWrite?: number;
  /** When the client last read data, in monotonic time. Only in-memory sockets record it. */
  readonly readAtMs?: number;
  /** Ends the socket with ETIMEDOUT. */
  timeOut(): void;
  /**
   * Called when the client's data may have been acknowledged, or may have begun to wait for an
   * acknowledgement.
   */
  onProgress(client: TcpEnd): void;
}

/**
 * Finds the client's socket. Returns undefined for a real socket whose state this library cannot see. The
 * socket may call `tcp.update()` when it changes.
 */
export type FindSocket = (tcp: ClientTcp) => ClientSocket | undefined;

export type CloseMethod = 'end' | 'destroy' | 'reset';

/** The client and the node, as the TCP model sees them. */
export interface TcpOwner {
  /**
   * Whether the peer is another server. Partitions between a node and its clients do not apply to servers.
   */
  readonly isOurs: boolean;
  /** The node has left the machine that the connection was made to. */
  readonly isLost: boolean;
  /** The bytes that a frozen node has received but not read. */
  readonly unreadBytes: number;
  toNode(segment: Segment): void;
  toClient(bytes: NonNullable<Segment>): void;
  /** The node's kernel has ended the connection. */
  breakNode(): void;
  closeClient(how: CloseMethod): void;
}

interface TcpHost {
  readonly name: HostId;
  readonly network: Network;
  readonly isSuspended?: boolean;
}

export class ClientTcp {
  readonly client: TcpEnd;
  readonly node: TcpEnd;
  /**
   * Whether segments pass through the TCP model, because an injected fault is active or its effects remain.
   */
  isDisturbed = false;
  readonly #host: TcpHost;
  readonly #owner: TcpOwner;
  readonly #findSocket: FindSocket | undefined;
  readonly #keepAliveOfNode: KeepAlive | null;
  /**
   * The first segment that each end has lost in a partition. It is counted as a hit of that fault. It also
   * fixes the order in which the ends retransmit when the partition heals.
   */
  readonly #lost = new Map<TcpEnd, FrameQueue>();
  #socket: ClientSocket | undefined;
  #closing: CloseMethod = 'end';
  #hasClientEnded = false;
  #isCarrierClosed = false;
  /**
   * Whether the node has accepted the connection. Its keep-alive starts only then, so a new connection to a
   * frozen node gets no probes from it.
   */
  #isAccepted = false;
  /** The node has closed, but the client keeps its socket half open. The node's keep-alive is off. */
  #isOutlived = false;
  #isOver = false;
  #timer: Timer | null = null;

  constructor(
    host: TcpHost,
    owner: TcpOwner,
    findSocket: FindSocket | undefined,
    keepAliveOfNode: KeepAlive | null,
  ) {
    const { clock, lossWatchers } = host.network;
    this.#host = host;
    this.#owner = owner;
    this.#findSocket = findSocket;
    this.#keepAliveOfNode = keepAliveOfNode;
    this.client = new TcpEnd(clock, {
      room: () => Number.POSITIVE_INFINITY,
      onSegment: (segment) => this.#onSegmentOfNode(segment),
      onError: (error) => this.#onErrorOfClient(error),
      onLost: (segment) => this.#onLost(this.client, segment),
    });
    this.node = new TcpEnd(clock, {
      room: () => this.#roomOfNode,
      onSegment: (segment) => this.#onSegmentOfClient(segment),
      // Deferred, because the node may be in the middle of the write that caused the error.
      onError: () => clock.scheduleAfter(0, () => owner.breakNode()),
      onLost: (segment) => this.#onLost(this.node, segment),
    });
    this.client.peer = this.node;
    this.node.peer = this.client;
    lossWatchers.add(this.update);
    this.update();
  }

  get socket(): ClientSocket | undefined {
    this.#socket ??= this.#findSocket?.(this);
    return this.#socket;
  }

  /**
   * Updates which directions lose their packets. Call it when an injected fault begins or ends, and when the
   * client's socket has changed.
   */
  readonly update = (): void => {
    if (this.#isOutlived && this.socket?.closure) this.#stop();
    if (this.#isOver) return;
    this.#isAccepted ||= this.#host.isSuspended !== true;
    // After end(), the transport does not show that the client has also closed its socket.
    if (this.#hasClientEnded && !this.#isCarrierClosed && this.socket?.closure)
      this.#owner.closeClient('destroy');
    const { name } = this.#host;
    const [isClientCut, isNodeCut] = [this.#isCut(CLIENTS_HOST, name), this.#isCut(name, CLIENTS_HOST)];
    if (!this.isDisturbed && !isClientCut && !isNodeCut) return;
    this.#act(() => {
      const { client, node } = this;
      client.isCut = isClientCut;
      node.isCut = isNodeCut;
      client.onWindowUpdate();
    });
  };

  fromClient(segment: Segment): void {
    // Our proxy in front of a real server may learn only after the accept that its peer is another server.
    if (this.isDisturbed && this.#owner.isOurs) this.update();
    if (segment === null) this.#hasClientEnded = true;
    if (this.isDisturbed || (!this.#isOver && (segment?.length ?? 0) > this.#roomOfNode))
      this.#act(() => this.client.send(segment));
    else {
      this.#onTraffic();
      this.#owner.toNode(segment);
    }
  }

  fromNode(bytes: NonNullable<Segment>): void {
    if (this.isDisturbed) this.#act(() => this.node.send(bytes));
    else {
      this.#onTraffic();
      this.#owner.toClient(bytes);
    }
  }

  closeByClient(): void {
    const { client } = this;
    this.#isCarrierClosed = true;
    if (this.#isOutlived) {
      this.#owner.toNode(null);
      return;
    }
    if (!this.isDisturbed) this.#stop();
    this.#act(() => {
      if (this.socket?.closure === 'reset' && client.state !== 'closed') client.reset();
      else client.orphan();
    });
    if (!this.#hasClientEnded) this.fromClient(null);
  }

  closeByNode(how: CloseMethod): void {
    const { node } = this;
    const { isStopping } = this.#host.network;
    if (!this.isDisturbed || isStopping) {
      this.#isOutlived = !isStopping && this.socket?.allowsHalfOpen === true && this.socket.closure === null;
      if (!this.#isOutlived) this.#stop();
      this.#owner.closeClient(how);
    } else if (node.state === 'open')
      this.#act(() => {
        this.#closing = how;
        if (this.#owner.isLost) node.discard();
        else if (how === 'reset' && node.givesUp) node.reset();
        else {
          node.orphan();
          node.send(null);
        }
      });
  }

  /** Closes the connection if one end has given it up and the other end does not know. */
  endIfHalfOpen(): void {
    this.#act(() => {
      if (!this.client.hasGivenUp && (!this.node.hasGivenUp || this.#owner.isLost)) return;
      this.#stop();
      this.#owner.breakNode();
      this.#owner.closeClient('destroy');
    });
  }

  /**
   * Retransmits at both ends now. If the node has closed its socket with unsent data, the node sends first,
   * because a segment from the client would cause a reset that discards that data.
   */
  retransmitNow(): void {
    const { client, node } = this;
    this.#act(() => {
      if (node.state === 'orphan' && (node.queuedBytes > 0 || !node.givesUp)) node.retransmitNow();
      client.retransmitNow();
      node.retransmitNow();
    });
  }

  get hasTimer(): boolean {
    return this.#timer !== null;
  }

  /** When the next retransmission will get through, in Unix ms; infinite if none will. */
  get nextArrivalMs(): number {
    const arrives = [this.client, this.node].some((end) => end.isWaiting && !end.isCut && !end.peer.isCut);
    return arrives ? (this.#timer?.dueAtMs ?? NEVER) : NEVER;
  }

  get #roomOfNode(): number {
    if (this.#host.isSuspended !== true || this.socket === undefined) return Number.POSITIVE_INFINITY;
    return Math.max(0, receiveWindowBytes(this.socket.largestWrite ?? 0) - this.#owner.unreadBytes);
  }

  #isCut(from: HostId, to: HostId): boolean {
    return this.#owner.isLost || (this.#host.network.dropsClientPackets(from, to) && !this.#owner.isOurs);
  }

  #onTraffic(): void {
    this.client.onHeard();
    this.node.onHeard();
  }

  /** Runs a step of the TCP model: brings both ends up to date first, and sets the timer afterwards. */
  #act(step: () => void): void {
    if (this.#isOver) return;
    const wasHealthy = !this.isDisturbed;
    this.#setDisturbed(true);
    const { client, node, socket } = this;
    if (wasHealthy && socket?.readAtMs !== undefined) client.onHeard(socket.readAtMs);
    // If we cannot see the client's socket, its keep-alive settings are unknown, and the client might never
    // notice that the node gave up. So both ends keep retransmitting.
    client.givesUp = node.givesUp = socket !== undefined;
    if (socket !== undefined) {
      client.catchUp();
      client.setKeepAlive(socket.keepAlive);
      node.setKeepAlive(this.#isAccepted && !this.#isOutlived ? this.#keepAliveOfNode : null);
      if (socket.closure !== null && client.isWaiting) client.orphan();
    }
    client.catchUp();
    node.catchUp();
    step();
    if (client.state !== 'open' && node.state !== 'open') this.#stop();
    else if (client.isHealthy && node.isHealthy) this.#setDisturbed(false);
    this.#setTimer();
    socket?.onProgress(client);
  }

  #setDisturbed(isDisturbed: boolean): void {
    this.isDisturbed = isDisturbed;
    this.#host.network.disturbedClients[isDisturbed ? 'add' : 'delete'](this);
  }

  #setTimer(): void {
    const { clock } = this.#host.network;
    const end = this.client.dueAtMs <= this.node.dueAtMs ? this.client : this.node;
    this.#timer?.cancel();
    this.#timer = null;
    if (end.dueAtMs === NEVER) return;
    this.#timer = clock.scheduleAfter(Math.max(0, end.dueAtMs - clock.steadyMs()), () =>
      this.#act(() => end.dueAtMs <= clock.steadyMs() && end.onTimer()),
    );
  }

  #onLost(end: TcpEnd, segment: Segment): void {
    if (this.#lost.has(end) || this.#owner.isLost) return;
    const { network, name } = this.#host;
    const queue = new FrameQueue(network, () => void this.#lost.delete(end));
    this.#lost.set(end, queue);
    const [from, to] = end === this.client ? [CLIENTS_HOST, name] : [name, CLIENTS_HOST];
    const step = segment === null ? 'close' : 'data';
    queue.push(
      { from, to, traffic: 'clients', step, payload: segment ?? undefined, bytes: segment?.length ?? 0 },
      network.clock.nowMs(),
    );
  }

  #onSegmentOfClient(segment: Segment): void {
    if (segment === null && this.client.state !== 'open') this.#stop();
    this.#owner.toNode(segment);
  }

  #onSegmentOfNode(segment: Segment): void {
    if (segment !== null) this.#owner.toClient(segment);
    else {
      this.#stop();
      this.#owner.closeClient(this.#closing);
    }
  }

  #onErrorOfClient(error: TcpError): void {
    if (error === 'ETIMEDOUT') this.socket?.timeOut();
    else this.#owner.closeClient('reset');
  }

  #stop(): void {
    this.#isOver = true;
    this.#setDisturbed(false);
    this.client.discard();
    this.node.discard();
    this.#timer?.cancel();
    for (const queue of this.#lost.values()) queue.clear();
    this.#host.network.lossWatchers.delete(this.update);
  }
}
