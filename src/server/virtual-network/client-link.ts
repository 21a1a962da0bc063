/**
 * The connection between one client and a node, over any transport. The network's fault rules hold and delay its data, in
 * order in each direction.
 */

import type { Config } from '../config/config.js';
import type { ClientSession } from '../node/clients/client-session.js';
import type { CommandInterceptor } from '../node/clients/command-interceptor.js';
import type { ClientConnection } from '../node/ports.js';
import type { ByteString } from '../resp/byte-string.js';
import type { ClientTcp, NodeEnd } from './client-tcp.js';
import { Lane } from './lane.js';
import type { Network } from './network.js';
import { CLIENTS, type FrameInfo } from './network.js';
import { sendBufferBytes } from './socket-buffers.js';
import type { TcpTimeouts } from './tcp-timeouts.js';

/** The alert that a TLS client sends ahead of its FIN. */
const CLOSE_NOTIFY_BYTES = 24;

/** A socket, or an in-memory stream. */
export interface ClientTransport {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly tls?: boolean;
  readonly certificateNames?: readonly ByteString[] | undefined;
  /** Only a connection in virtual time has it. */
  readonly tcp?: ClientTcp | undefined;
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

/** What a new connection gets. `stall`: it is never answered. */
export type Welcome = 'accept' | 'reset' | 'stall';

/** An interceptor that also decides whether a new connection is accepted. */
export interface ClientInterceptor extends CommandInterceptor {
  /** A client connects from that address. With TLS, its handshake is still to come. */
  onConnect(address: string): Welcome;
  /** A client has found the port closed. The operating system does not report those that it refuses itself. */
  onPortClosed(): void;
  /** It has become a client of the node. */
  onAccepted(): void;
}

/** The server end of client connections: a node's process, or the relay in front of a real server. */
export interface ClientHost {
  /** `host:port` */
  readonly name: string;
  readonly network: Network;
  readonly isRunning: boolean;
  /** It is frozen, and deliver() queues its inputs. A relay, which runs while its server is frozen, lacks this. */
  readonly isSuspended?: boolean;
  /** Changes when the node moves to another machine. Its open connections then swallow packets. */
  readonly machine?: number;
  readonly interceptor: ClientInterceptor | null;
  readonly connectionInterceptor?: ConnectionInterceptor | undefined;
  readonly node: {
    readonly config: Pick<Config, 'values'>;
    /** A relay lacks this, and leaves `maxclients` to its server. */
    readonly clients?: { readonly room: number; countRejection(): void };
  };
  /** The connection comes from another node, not from a client. */
  isPeer(address: string): boolean;
  /** Of a relay: the server at the other end of a replication link or a Sentinel's link. */
  readonly peerNames?: WeakMap<ClientSession, string>;
  acceptClient(connection: ClientConnection): ClientSession;
  /** Loads the code that a request needs. Call it before the input, which reads the clock. */
  warmUp?(request: Uint8Array): void;
  /** Runs an input now, or when the node resumes. */
  deliver(run: () => void, source?: ClientSession | null, bytes?: number): void;
}

/** Receives what a client does. */
export type ClientInput = Pick<ClientLink, 'library' | 'receive' | 'onHalfClose' | 'onClosed'> &
  Partial<Pick<ClientLink, 'isCutOff'>>;

/** Intercepts the bytes of each new client connection. It reaches the node through `connect`. */
export type ConnectionInterceptor = (
  client: ClientTransport,
  connect: (transport: ClientTransport) => ClientInput,
) => ClientInput;

interface HalfOpen {
  readonly givenUpBy: 'client' | 'node';
  /** Closes the end that is left. */
  destroy(): void;
}

/** Whether a partition drops the packets between a node and its clients, in either direction. */
export function isDark({ network, name }: Pick<ClientHost, 'network' | 'name'>): boolean {
  return network.dropsClientPackets(CLIENTS, name) || network.dropsClientPackets(name, CLIENTS);
}

/** Asks the faults about a new connection. Call it once for each, within an input of the cluster. */
export function welcomeOf(process: ClientHost, address: string): Welcome {
  if (!process.isRunning) return 'reset';
  return process.isPeer(address) ? 'accept' : (process.interceptor?.onConnect(address) ?? 'accept');
}

export class ClientLink implements ClientConnection, NodeEnd {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly tls: boolean;
  readonly #process: ClientHost;
  readonly #transport: ClientTransport;
  /** Null for a stalled connection, which never gets a reply. */
  readonly #session: ClientSession | null;
  readonly #machine: number | undefined;
  readonly #timeouts: TcpTimeouts | undefined;
  /** Set while one end has given up unheard. Nothing passes from the client then. */
  #halfOpen: HalfOpen | null = null;
  #isClosedByNode = false;
  #incoming: Lane | null = null;
  #outgoing: Lane | null = null;
  #undeliveredBytes = 0;
  /** Of those that have reached the client. */
  #largestWrite = 0;
  /** They have reached the node's machine, and its process has not read them. */
  #unreadBytes = 0;
  #isClientGone = false;
  /** The transport has ended. */
  #isClosed = false;
  /** The client's FIN is on its way, or waits for a frozen process. */
  #isHalfClosed = false;
  /** The node has closed behind a partition, so its machine has to retransmit that. */
  #hasClosedUnheard = false;
  /** Data of the client have arrived after that close. */
  #hasLateData = false;

  /**
   * Accepts a client. Call it within an input of the cluster.
   * @returns null if the client was refused, and its transport closed.
   */
  static accept(
    process: ClientHost,
    transport: ClientTransport,
    welcome = welcomeOf(process, transport.remoteAddress),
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
    this.#timeouts = transport.tcp?.attach(this, process.node.config.values['tcp-keepalive']);
    this.#session = isWelcome ? process.acceptClient(this) : null;
    if (this.#session === null) process.network.unansweredClients.add(this);
  }

  /** The peer is another server of the cluster. This may become known only during its handshake. */
  get isOurs(): boolean {
    return this.#process.isPeer(this.remoteAddress);
  }

  get certificateNames(): readonly ByteString[] | undefined {
    return this.#transport.certificateNames;
  }

  /** Includes bytes held by fault rules. Behind a partition, the kernel takes as many as fit its send buffer. */
  get pendingBytes(): number {
    const { pendingBytes } = this.#transport;
    const held = this.#outgoing?.heldBytes ?? 0;
    if (held === 0 || pendingBytes > 0 || !isDark(this.#process)) return pendingBytes + held;
    return Math.max(0, held - sendBufferBytes(this.#largestWrite));
  }

  /** Of all that the node has written: what faults still hold or have lost, and what came after the client had closed. */
  get undeliveredBytes(): number {
    return this.#undeliveredBytes;
  }

  /** The node has closed the connection, and a partition or a lost machine keeps that from the client. */
  get isCutOff(): boolean {
    if (this.#halfOpen?.givenUpBy === 'node') return true;
    if (this.#isLost) return true;
    return this.#outgoing?.isEmpty === false && (this.#outgoing.heldBytes === 0 || isDark(this.#process));
  }

  /** The library name from CLIENT SETINFO, or ''. */
  get library(): ByteString {
    return this.#session?.libName ?? '';
  }

  // From the client

  receive(chunk: Uint8Array): void {
    this.#send(true, 'data', chunk, undefined);
  }

  /** The client has stopped sending. @returns true if the node closes the connection after its outstanding replies. */
  onHalfClose(): boolean {
    if (this.#incoming?.isEmpty !== false && this.#session?.onHalfClose?.() === true) return true;
    if (this.#transport.tcp?.isClientClosed === true || !this.#answersLate) return false;
    this.#isHalfClosed = true;
    // A real socket does not show whether its client still reads.
    if (this.#transport.tcp === undefined) this.#isClientGone = true;
    if (this.#isLost) this.#process.network.unansweredClients.add(this.#transport);
    this.#send(true, 'close', 'end', undefined);
    return true;
  }

  onClientGone(): void {
    // Otherwise the end of the transport is still to come.
    if (!this.#isHalfClosed) return;
    this.#isClientGone = true;
    this.#transport.destroy();
  }

  /** What a partition holds, the FIN included, is not retransmitted when it heals. */
  onAbandoned(): boolean {
    const { network, name } = this.#process;
    if (this.#halfOpen !== null || !network.dropsClientPackets(CLIENTS, name)) return false;
    this.#incoming?.dropData(() => true);
    if (this.#isClosedByNode) return false;
    this.#incoming?.clear();
    this.#isClientGone = true;
    this.#setHalfOpen({ givenUpBy: 'client', destroy: () => this.onBroken() });
    return true;
  }

  onBroken(): boolean {
    const { network, name } = this.#process;
    this.#incoming?.clear();
    this.#outgoing?.clear();
    this.#deliverToNode('close', undefined);
    if (this.#isClientGone) return false;
    const isUnheard = this.#isLost || network.dropsClientPackets(name, CLIENTS);
    if (isUnheard) this.#leaveClientHalfOpen();
    else this.#transport.reset();
    return isUnheard;
  }

  onClosed(): void {
    // Held replies can no longer be delivered.
    this.#outgoing?.clear();
    this.#isClientGone = true;
    this.#isClosed = true;
    this.#process.network.unansweredClients.delete(this);
    this.#process.network.unansweredClients.delete(this.#transport);
    if (this.#halfOpen?.givenUpBy === 'node') this.#setHalfOpen(null);
    else if (!this.#isHalfClosed) this.#send(true, 'close', undefined, undefined);
  }

  // From the node

  write(bytes: ByteString | Uint8Array, mark?: object): void {
    this.#undeliveredBytes += bytes.length;
    this.#timeouts?.onSent();
    this.#send(false, 'data', bytes, mark);
  }

  end(): void {
    this.#send(false, 'close', 'end', undefined);
  }

  destroy(): void {
    const { isRunning, network } = this.#process;
    if (!isRunning) this.#dropUnsent();
    if (isDark(this.#process)) this.#outgoing?.dropExcess(sendBufferBytes(this.#largestWrite));
    // The kernel resets a connection whose process dies with unread data.
    const resets = !isRunning && !network.isStopping && this.#unreadBytes > 0;
    // Behind a partition, what is left belongs to the kernel, unless an earlier reply still waits for room.
    const isInKernel = isDark(this.#process) ? this.#transport.pendingBytes === 0 : !isRunning;
    const flushes = isInKernel && this.#outgoing?.isEmpty === false;
    this.#send(false, 'close', resets ? 'reset' : flushes ? 'end' : 'destroy', undefined);
  }

  reset(): void {
    this.#send(false, 'close', 'reset', undefined);
  }

  /** Replies that the test holds or delays die with their node. Those behind a partition are the kernel's, as far as its buffers take them. */
  #dropUnsent(): void {
    const { network, name } = this.#process;
    const isBlocked = network.dropsClientPackets(name, CLIENTS);
    this.#outgoing?.dropData(
      (frame) => !isBlocked || [...network.backlogs].some((applies) => applies(frame)),
    );
  }

  get #isLost(): boolean {
    return this.#machine !== this.#process.machine;
  }

  get #isStalled(): boolean {
    return this.#session?.isStalled ?? true;
  }

  /** A fault keeps the client's FIN from the node, or the node's FIN from the client. What the test holds back does not. */
  get #answersLate(): boolean {
    const isDelayed = (lane: Lane | null): boolean => lane?.isEmpty === false && lane.heldBytes === 0;
    if (this.isOurs) return false;
    if (this.#halfOpen !== null || this.#isStalled) return true;
    if (this.#isLost || this.#process.isSuspended === true || isDark(this.#process)) return true;
    return isDelayed(this.#incoming) || isDelayed(this.#outgoing);
  }

  #setHalfOpen(halfOpen: HalfOpen | null): void {
    const { halfOpenClients } = this.#process.network;
    if (this.#halfOpen !== null) halfOpenClients.delete(this.#halfOpen);
    if (halfOpen !== null) halfOpenClients.add(halfOpen);
    this.#halfOpen = halfOpen;
  }

  /** @param isRetransmitted its FIN is lost, and its kernel sends it again for a while. */
  #onClosedByNode(isRetransmitted = false): void {
    this.#isClosedByNode = true;
    if (isRetransmitted) this.#timeouts?.onOrphaned();
    else this.#timeouts?.stop();
    if (this.#halfOpen?.givenUpBy === 'client') this.#setHalfOpen(null);
  }

  /** A reset is sent only once, so a client that misses it stays half-open. */
  #onClosing(isReset: boolean): void {
    const { network, name } = this.#process;
    const isUnheard =
      this.#halfOpen === null &&
      !this.#isLost &&
      !network.isStopping &&
      network.dropsClientPackets(name, CLIENTS);
    this.#onClosedByNode(isUnheard && !isReset);
    const { tcp } = this.#transport;
    if (!isUnheard || !isReset || tcp === undefined || this.#isClientGone) return;
    this.#incoming?.clear();
    this.#outgoing?.clear();
    this.#leaveClientHalfOpen();
    tcp.client.onForgotten();
  }

  #leaveClientHalfOpen(): void {
    this.#setHalfOpen({ givenUpBy: 'node', destroy: () => this.#transport.destroy() });
  }

  #send(fromClient: boolean, step: 'data' | 'close', payload: unknown, mark: object | undefined): void {
    const { network, name } = this.#process;
    if (!fromClient && step === 'close') this.#onClosing(payload === 'reset');
    if (this.#halfOpen !== null) return;
    // A rescheduled node closes after it has lost its machine, and what a partition holds is lost with that machine.
    if (!fromClient && step === 'close') this.#hasClosedUnheard ||= network.dropsClientPackets(name, CLIENTS);
    if (this.#isLost) {
      this.#swallow(fromClient, step);
      return;
    }
    if (!fromClient && step === 'close' && this.#holdsCloseForPeer(payload)) return;
    const lane = fromClient ? this.#incoming : this.#outgoing;
    // Rules for clients do not apply to a real server that connects to another.
    if (this.isOurs || (!network.hasRules && (lane === null || lane.isEmpty))) {
      this.#deliver(fromClient, step, payload);
      return;
    }
    const frame: FrameInfo = {
      from: fromClient ? CLIENTS : name,
      to: fromClient ? name : CLIENTS,
      traffic: 'clients',
      step,
      payload,
      bytes: step === 'data' ? (payload as ByteString | Uint8Array).length : 0,
      mark,
    };
    const passes = Lane.admits(network, lane, frame, (verdict) =>
      this.#laneOf(fromClient).push(frame, network.clock.nowMs(), verdict),
    );
    if (passes) this.#deliver(fromClient, step, payload);
  }

  /** A real server does not learn of its peer's close, or death, through a partition. */
  #holdsCloseForPeer(payload: unknown): boolean {
    const { network, name: from, peerNames } = this.#process;
    const to = this.#session === null ? undefined : peerNames?.get(this.#session);
    if (to === undefined) return false;
    const frame: FrameInfo = { from, to, traffic: 'replication', step: 'close', payload, bytes: 0 };
    if (!network.isCut(frame)) return false;
    this.#laneOf(false).push(frame, network.clock.nowMs(), 'hold');
    return true;
  }

  #swallow(fromClient: boolean, step: FrameInfo['step']): void {
    if (!fromClient && step === 'close') this.#process.network.unansweredClients.add(this.#transport);
  }

  #laneOf(fromClient: boolean): Lane {
    const deliver = ({ step, payload }: FrameInfo): void => {
      if (this.#isLost && this.#hasClosedUnheard) this.#swallow(fromClient, step);
      else this.#deliver(fromClient, step as 'data' | 'close', payload);
    };
    if (fromClient) {
      this.#incoming ??= new Lane(this.#process.network, deliver);
      return this.#incoming;
    }
    this.#outgoing ??= new Lane(this.#process.network, deliver);
    return this.#outgoing;
  }

  #deliver(fromClient: boolean, step: 'data' | 'close', payload: unknown): void {
    if (fromClient) this.#deliverToNode(step, payload);
    else if (step === 'data') this.#deliverToClient(payload as ByteString | Uint8Array);
    else if (payload === 'destroy' && this.#answersWithReset) this.#transport.reset();
    else this.#transport[payload as 'end' | 'destroy' | 'reset']();
  }

  /** After a partition, the client retransmits its data to a socket that is closed. The reset for them usually beats the node's FIN. */
  get #answersWithReset(): boolean {
    if (!this.#hasClosedUnheard || this.#transport.tcp === undefined) return false;
    return this.#hasLateData || [...(this.#incoming?.waiting ?? [])].some(({ frame }) => frame.bytes > 0);
  }

  #deliverToClient(bytes: ByteString | Uint8Array): void {
    if (!this.#isClientGone) this.#undeliveredBytes -= bytes.length;
    this.#largestWrite = Math.max(this.#largestWrite, bytes.length);
    this.#transport.write(bytes);
  }

  #deliverToNode(step: 'data' | 'close', payload: unknown): void {
    const session = this.#session;
    const bytes = step === 'data' ? (payload as Uint8Array).length : 0;
    this.#hasLateData ||= this.#hasClosedUnheard && bytes > 0;
    if (step === 'data') this.#timeouts?.onReceived();
    else if (payload !== 'end') this.#onClosedByNode();
    const unread = step === 'close' && payload === 'end' && this.tls ? CLOSE_NOTIFY_BYTES : bytes;
    this.#unreadBytes += unread;
    const input = (): void => {
      this.#unreadBytes -= unread;
      if (step === 'data') session?.receive(payload as Uint8Array);
      else if (payload === 'end') this.#answerHalfClose();
      else session?.onConnectionClosed();
    };
    if (session === null) input();
    else this.#process.deliver(input, session, bytes);
  }

  /** The node has read up to the client's FIN. Its own follows its replies, except those that the test holds back. */
  #answerHalfClose(): void {
    if (this.#session?.onHalfClose?.() === true) return;
    const isStalled = this.#isStalled;
    this.#session?.onConnectionClosed();
    this.#outgoing?.dropData(({ mark }) => mark !== undefined);
    if (!isStalled) {
      this.end();
      return;
    }
    // A stalled connection sends nothing, not even a FIN.
    this.#timeouts?.stop();
    if (!this.#isClosed) this.#process.network.unansweredClients.add(this.#transport);
  }
}
