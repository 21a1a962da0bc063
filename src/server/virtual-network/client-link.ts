/**
 * The connection between one client and a node, over any transport. Replies that a test holds wait here, before they
 * enter the TCP model.
 */

import type { Config } from '../config/config.js';
import type { ClientSession } from '../node/clients/client-session.js';
import type { CommandInterceptor } from '../node/clients/command-interceptor.js';
import type { ClientConnection } from '../node/node-host.js';
import type { ByteString } from '../resp/byte-string.js';
import { ClientTcp, type CloseMethod, type FindSocket, type TcpOwner } from './client-tcp.js';
import { FrameQueue } from './frame-queue.js';
import type { Network } from './network.js';
import { CLIENTS_HOST, type FrameInfo } from './network.js';
import { sendBufferBytes } from './socket-buffers.js';
import type { Segment } from './tcp-end.js';
import { keepAliveOfRedis } from './tcp-timeouts.js';

/** The size of the close_notify alert, which a TLS client sends before its FIN. */
const CLOSE_NOTIFY_BYTES = 24;

/** A socket, or an in-memory stream. */
export interface ClientTransport {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly tls?: boolean;
  readonly certificateNames?: readonly ByteString[] | undefined;
  readonly findSocket?: FindSocket | undefined;
  /** Bytes that were written and have not left yet. */
  readonly pendingBytes: number;
  write(bytes: ByteString | Uint8Array): void;
  /** Closes after flushing. */
  end(): void;
  /** Closes immediately. */
  destroy(): void;
  /** Closes with a TCP reset. */
  reset(): void;
}

/** How a new connection is treated. With `stall`, it stays open but is never answered. */
export type AcceptDecision = 'accept' | 'reset' | 'stall';

/** An interceptor that also decides whether a new connection is accepted. */
export interface ClientInterceptor extends CommandInterceptor {
  /** Called when a client connects, before any TLS handshake. */
  onConnect(address: string): AcceptDecision;
  /**
   * Called when a client finds the port closed, except for refusals by the operating system, which are not reported.
   */
  onPortClosed(): void;
  /** Called when the node accepts a client's connection. */
  onAccepted(): void;
}

/** The server end of client connections: a node's process, or our proxy in front of a real server. */
export interface ClientHost {
  /** `host:port` */
  readonly name: string;
  readonly network: Network;
  readonly isRunning: boolean;
  /**
   * Whether the process is frozen, so that deliver() queues its callbacks. Our proxy in front of a real
   * server lacks this field, because the proxy keeps running.
   */
  readonly isSuspended?: boolean;
  /**
   * Identifies the node's simulated machine. When the value changes, its open client connections lose all
   * packets.
   */
  readonly machine?: number;
  readonly interceptor: ClientInterceptor | null;
  readonly connectionInterceptor?: ConnectionInterceptor | undefined;
  readonly node: {
    readonly config: Pick<Config, 'values'>;
    /**
     * How many more clients the node accepts. Our proxy in front of a real server lacks this field, because
     * that server enforces `maxclients`.
     */
    readonly clients?: { readonly room: number; countRejection(): void };
  };
  /** Whether this address belongs to another node rather than a client. */
  isPeer(address: string): boolean;
  /**
   * Set by our proxy in front of a real server. It holds the name of the server at the other end of each
   * replication or Sentinel link.
   */
  readonly peerNames?: WeakMap<ClientSession, string>;
  acceptClient(connection: ClientConnection): ClientSession;
  /**
   * Loads the code that a request needs. Call it before ClockController.input() reads the clock, so that the
   * loading time does not count as part of the command.
   */
  warmUp?(request: Uint8Array): void;
  /** Runs the handler of an event, such as received data, now or when the node resumes. */
  deliver(run: () => void, source?: ClientSession | null, bytes?: number): void;
}

/** Receives a client's data and its close, and exposes the connection's state. */
export type ClientInput = Pick<ClientLink, 'library' | 'receive' | 'onHalfClose' | 'onClosed'> &
  Partial<Pick<ClientLink, 'isCutOff' | 'session' | 'pendingBytes' | 'undeliveredBytes'>>;

/** Intercepts the bytes of each new client connection. The interceptor calls `connect` to reach the node. */
export type ConnectionInterceptor = (
  client: ClientTransport,
  connect: (transport: ClientTransport) => ClientInput,
) => ClientInput;

/** Whether a partition drops the packets between a node and its clients, in either direction. */
export function isBlackholed({ network, name }: Pick<ClientHost, 'network' | 'name'>): boolean {
  return network.dropsClientPackets(CLIENTS_HOST, name) || network.dropsClientPackets(name, CLIENTS_HOST);
}

/**
 * Decides whether the faults that a test has injected let a new connection in, reset it or leave it
 * unanswered. Call it once per connection, inside ClockController.input().
 */
export function acceptDecisionFor(process: ClientHost, address: string): AcceptDecision {
  if (!process.isRunning) return 'reset';
  return process.isPeer(address) ? 'accept' : (process.interceptor?.onConnect(address) ?? 'accept');
}

export class ClientLink implements ClientConnection, TcpOwner {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly tls: boolean;
  /** The bytes that have reached the node's machine, but that its process has not read. */
  unreadBytes = 0;
  readonly #process: ClientHost;
  readonly #transport: ClientTransport;
  /** The client's session on the node; null for a stalled connection, which never gets a reply. */
  readonly #session: ClientSession | null;
  readonly #machine: number | undefined;
  readonly #tcp: ClientTcp;
  #held: FrameQueue | null = null;
  #undeliveredBytes = 0;
  /** The size of the largest write that has reached the client. */
  #largestWrite = 0;
  #isClientGone = false;
  /** Whether the client's socket or in-memory stream has closed. */
  #isClosed = false;
  /** The client's FIN is on its way, or waits for a frozen process. */
  #isHalfClosed = false;
  /** `armed` after resetIfHeld(), and `done` once that has reset the connection, so that nothing more is sent. */
  #earlyReset: 'off' | 'armed' | 'done' = 'off';

  /**
   * Accepts a client. Call it inside ClockController.input().
   * @returns null if the client was refused, and its transport closed.
   */
  static accept(
    process: ClientHost,
    transport: ClientTransport,
    welcome = acceptDecisionFor(process, transport.remoteAddress),
  ): ClientInput | null {
    if (welcome === 'reset' || !process.isRunning) {
      transport.reset();
      return null;
    }
    if (welcome === 'accept' && !process.isPeer(transport.remoteAddress)) process.interceptor?.onAccepted();
    const connect = (through: ClientTransport): ClientLink =>
      new ClientLink(process, through, welcome === 'accept');
    return process.connectionInterceptor?.(transport, connect) ?? connect(transport);
  }

  private constructor(process: ClientHost, transport: ClientTransport, isWelcome: boolean) {
    this.#process = process;
    this.#transport = transport;
    this.#machine = process.machine;
    this.remoteAddress = transport.remoteAddress;
    this.localAddress = transport.localAddress;
    this.tls = transport.tls === true;
    const keepAlive = keepAliveOfRedis(process.node.config.values['tcp-keepalive']);
    this.#tcp = new ClientTcp(process, this, transport.findSocket, keepAlive);
    this.#session = isWelcome ? process.acceptClient(this) : null;
    if (this.#session === null) process.network.unansweredClients.add(this);
  }

  /** Whether the peer is another server of the cluster. This may become known only during its handshake. */
  get isOurs(): boolean {
    return this.#process.isPeer(this.remoteAddress);
  }

  get certificateNames(): readonly ByteString[] | undefined {
    return this.#transport.certificateNames;
  }

  /**
   * The bytes that the node has not sent yet. They include replies that a test holds back, and bytes behind a
   * partition that do not fit in the kernel's send buffer.
   */
  get pendingBytes(): number {
    const { pendingBytes } = this.#transport;
    const inKernel = pendingBytes > 0 ? 0 : sendBufferBytes(this.#largestWrite);
    return pendingBytes + (this.#held?.heldBytes ?? 0) + Math.max(0, this.#tcp.node.queuedBytes - inKernel);
  }

  /**
   * The written bytes that the client has not received. An injected fault held or lost them, or they were
   * sent after the client closed.
   */
  get undeliveredBytes(): number {
    return this.#undeliveredBytes;
  }

  /**
   * Whether the connection is dead without the client knowing. Either the node has moved to another machine,
   * or an injected fault hides the node's close.
   */
  get isCutOff(): boolean {
    if (this.isLost || (this.#tcp.isDisturbed && this.#tcp.node.state !== 'open')) return true;
    return this.#held?.isEmpty === false && this.#held.heldBytes === 0;
  }

  get isLost(): boolean {
    return this.#machine !== this.#process.machine;
  }

  get session(): ClientSession | null {
    return this.#session;
  }

  /** The library name from CLIENT SETINFO, or ''. */
  get library(): ByteString {
    return this.#session?.libName ?? '';
  }

  // Input from the client

  receive(chunk: Uint8Array): void {
    this.#tcp.fromClient(chunk);
  }

  /** The client has stopped sending. @returns true if the node closes the connection after its outstanding replies. */
  onHalfClose(): boolean {
    const tcp = this.#tcp;
    if (tcp.client.queuedBytes === 0 && this.#session?.onHalfClose?.() === true) return true;
    if (!this.#answersLate || tcp.socket?.closure) return false;
    this.#isHalfClosed = true;
    // A real socket does not show whether its client still reads.
    if (tcp.socket === undefined) this.#isClientGone = true;
    if (this.isLost) this.#process.network.unansweredClients.add(this.#transport);
    tcp.fromClient(null);
    return true;
  }

  onClosed(): void {
    // Held replies can no longer be delivered.
    this.#held?.clear();
    this.#isClientGone = true;
    this.#isClosed = true;
    this.#process.network.unansweredClients.delete(this);
    this.#process.network.unansweredClients.delete(this.#transport);
    if (this.#session !== null) this.#process.network.heldCloses.delete(this.#session);
    this.#tcp.closeByClient();
  }

  // Output from the node

  write(bytes: ByteString | Uint8Array, mark?: object): void {
    this.#undeliveredBytes += bytes.length;
    if (this.#earlyReset === 'done') return;
    if (!this.#holds('data', bytes, mark)) this.#tcp.fromNode(bytes);
    else if (this.#earlyReset === 'armed') this.resetIfHeld();
  }

  end(): void {
    this.#close('end');
  }

  destroy(): void {
    const { isRunning, network } = this.#process;
    const { node } = this.#tcp;
    // Replies that the test holds or delays are lost when their node dies.
    if (!isRunning) this.#held?.dropData(() => true);
    if (node.state === 'open') node.truncate(sendBufferBytes(this.#largestWrite));
    // The kernel resets a connection whose process dies with unread data.
    const resets = !isRunning && !network.isStopping && this.unreadBytes > 0;
    // The kernel still sends the queued bytes, unless an earlier reply is waiting for room in the transport.
    const flushes = node.queuedBytes > 0 && this.#transport.pendingBytes === 0;
    this.#close(resets ? 'reset' : flushes ? 'end' : 'destroy');
  }

  reset(): void {
    this.#close('reset');
  }

  resetIfHeld(): boolean {
    if (this.#earlyReset === 'done') return false;
    this.#earlyReset = 'armed';
    if (this.#held === null || this.#held.heldBytes === 0) return false;
    this.#held.dropHeld();
    this.reset();
    this.#earlyReset = 'done';
    return true;
  }

  // Called by the TCP model (client-tcp.ts)

  toClient(bytes: ByteString | Uint8Array): void {
    if (!this.#isClientGone) this.#undeliveredBytes -= bytes.length;
    this.#largestWrite = Math.max(this.#largestWrite, bytes.length);
    this.#transport.write(bytes);
  }

  closeClient(how: CloseMethod): void {
    this.#isClientGone = true;
    this.#transport[how]();
  }

  toNode(segment: Segment): void {
    const unread = segment?.length ?? (this.#isHalfClosed && this.tls ? CLOSE_NOTIFY_BYTES : 0);
    this.unreadBytes += unread;
    this.#input(segment?.length ?? 0, () => {
      this.unreadBytes -= unread;
      if (segment !== null) this.#session?.receive(segment as Uint8Array);
      else if (this.#isHalfClosed) this.#answerHalfClose();
      else this.#session?.onConnectionClosed();
    });
  }

  breakNode(): void {
    this.#held?.clear();
    this.#input(0, () => this.#session?.onConnectionClosed());
  }

  get #isStalled(): boolean {
    return this.#session?.isStalled ?? true;
  }

  /**
   * Whether an injected fault delays the client's FIN or the node's answer to it. Replies that a test holds
   * back do not count.
   */
  get #answersLate(): boolean {
    if (this.isOurs) return false;
    const isReleased = this.#held?.isEmpty === false && this.#held.heldBytes === 0;
    return this.#tcp.isDisturbed || this.#isStalled || this.#process.isSuspended === true || isReleased;
  }

  #input(bytes: number, run: () => void): void {
    if (this.#session === null) run();
    else this.#process.deliver(run, this.#session, bytes);
  }

  #close(how: CloseMethod): void {
    if (this.#earlyReset === 'done') return;
    const { network, name } = this.#process;
    if (this.isLost && !this.#isClosed) network.unansweredClients.add(this.#transport);
    if (this.#holdsCloseForPeer(how)) return;
    if (!this.#holds('close', how)) this.#tcp.closeByNode(how);
    else if (this.#session !== null && !this.#isClosed) network.heldCloses.set(this.#session, name);
  }

  /**
   * Queues a reply that a fault has marked to be held back, and all output after it, until the fault's rule
   * lets it pass.
   * @returns false if the output can be sent now.
   */
  #holds(step: 'data' | 'close', payload: ByteString | Uint8Array, mark?: object): boolean {
    if ((mark === undefined && this.#held?.isEmpty !== false) || this.isOurs) return false;
    const { network, name } = this.#process;
    const bytes = step === 'data' ? payload.length : 0;
    // A held reply has not left the node, so no partition must apply to it. It is therefore addressed from
    // the node to itself.
    const frame: FrameInfo = { from: name, to: name, traffic: 'clients', step, payload, bytes, mark };
    return !FrameQueue.admits(network, this.#held, frame, (verdict) =>
      this.#queue.push(frame, network.clock.nowMs(), verdict),
    );
  }

  /**
   * Holds back the close while a partition separates two real servers, so that the peer still sees an open
   * connection.
   */
  #holdsCloseForPeer(payload: CloseMethod): boolean {
    const { network, name: from, peerNames } = this.#process;
    const to = this.#session === null ? undefined : peerNames?.get(this.#session);
    if (to === undefined) return false;
    const frame: FrameInfo = { from, to, traffic: 'replication', step: 'close', payload, bytes: 0 };
    if (!network.isCut(frame)) return false;
    this.#queue.push(frame, network.clock.nowMs(), 'hold');
    return true;
  }

  get #queue(): FrameQueue {
    this.#held ??= new FrameQueue(this.#process.network, ({ step, payload }) => {
      if (step === 'data') this.#tcp.fromNode(payload as ByteString | Uint8Array);
      else this.#tcp.closeByNode(payload as CloseMethod);
    });
    return this.#held;
  }

  /**
   * Answers the client's FIN. The node sends its replies, except those that a test holds back, and then its
   * own FIN.
   */
  #answerHalfClose(): void {
    if (this.#session?.onHalfClose?.() === true) return;
    const isStalled = this.#isStalled;
    this.#session?.onConnectionClosed();
    this.#held?.dropData(({ mark }) => mark !== undefined);
    // A stalled connection sends nothing, not even a FIN.
    if (!isStalled) this.end();
    else if (!this.#isClosed) this.#process.network.unansweredClients.add(this.#transport);
  }
}
