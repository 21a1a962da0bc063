/**
 * Connections to the nodes, as pairs of net.Sockets in memory. The node's end is served like any accepted socket, TLS included.
 * Bytes move only in exchange(), so their order does not depend on the operating system.
 */
import { isIPv6, Socket } from 'node:net';
import type { Address } from '../../../kit/routing-rules/hosts.js';
import {
  markConnected,
  markConnecting,
  readingSocketOf,
  type SocketAddressInfo,
  wasUnreferenced,
  withAddressesOf,
} from '../../../runtime/internals/sockets.js';
import { realSetImmediate } from '../../../runtime/natives.js';
import { connectError } from '../../../runtime/net/system-errors.js';
import type { NodePorts } from '../../../server/io/node-ports.js';
import type { UnorderedWrites } from '../../waiting/real-work.js';
import type { CallbackOrder } from '../timers/callback-order.js';
import type { NetworkPathState } from './client-buffers.js';
import { type ConnectionScheduler, InMemoryEnd } from './in-memory-end.js';
import type { RoundTripDelay } from './round-trip-delay.js';

/** The address that an in-memory connection is made to, with access to the node behind it. */
export interface Destination {
  readonly host: string;
  readonly port: number;
  /**
   * Calls `done` when packets pass between the client and the address: at once, unless a fault swallows them.
   * @param dialed the host that the client has asked for.
   * @returns a function that gives up.
   */
  reach(dialed: string, done: (outcome: 'reached' | 'timeout') => void): () => void;
  /** The ports of the node that the address leads to now; null: nothing listens. */
  ports(): NodePorts | null;
  /** The port that the client has chosen for its own end. */
  readonly localPort?: number;
  nextClientPort(): number;
  /** The network path to the node that has just accepted the connection. */
  path(): NetworkPathState;
  /** Interrupts a jump of the clock, so that the client can react. */
  wake(): void;
}

export class InMemoryConnections {
  readonly roundTripDelay: RoundTripDelay;
  /** Counts the calls of connect(). */
  attempts = 0;
  /**
   * Counts the connection attempts that a routing rule has decided on. A refused one never gets to connect().
   */
  routed = 0;
  /** Whether any connection attempt has failed, or any connection has closed. */
  hasLostOne = false;
  /** Counts the writes in either direction. */
  writes = 0;
  /** The clients that keep the process alive. */
  readonly referenced = new Set<Socket>();
  /**
   * The undelivered bytes that clients had sent before the thread was blocked, oldest first. `receive`
   * delivers them to the node.
   */
  readonly #setAside: { readonly sentMs: number; readonly receive: () => void }[] = [];
  readonly #inside: (run: () => void) => void;
  readonly #onReady: () => void;
  readonly #phases: CallbackOrder;
  /**
   * The connection ends that have something to receive, and when the first of it was sent. Later bytes arrive
   * together with it.
   */
  readonly #ready = new Map<InMemoryEnd, number>();
  readonly #open = new Set<Socket>();
  #nextId = 0;
  /** The receiving ends of the latest exchange(), whose bytes may have yet to reach their sockets. */
  #exchanged: readonly InMemoryEnd[] = [];
  readonly #scheduler: ConnectionScheduler = {
    later: (context, run) => {
      context.runInAsyncScope(() => this.#inside(() => realSetImmediate(run)));
    },
    last: (context, run) => this.#phases.afterImmediates((next) => this.#scheduler.later(context, next), run),
    onReady: (end) => {
      if (!this.#ready.has(end))
        this.#ready.set(
          end,
          end.isConnectedClient ? this.roundTripDelay.nextReplyUs() : this.roundTripDelay.nowUs,
        );
      this.#onReady();
    },
    onWrite: () => {
      this.writes++;
      this.roundTripDelay.beforeSend();
    },
    onClientRead: () => this.#phases.begin(),
    onHold: (socket, holds) => {
      if (holds) this.referenced.add(socket);
      else this.referenced.delete(socket);
    },
  };

  constructor(
    inside: (run: () => void) => void,
    onReady: () => void,
    roundTripDelay: RoundTripDelay,
    phases: CallbackOrder,
  ) {
    this.#phases = phases;
    this.roundTripDelay = roundTripDelay;
    this.#inside = inside;
    this.#onReady = onReady;
  }

  /** The count of connection attempts, including those that a routing rule has refused. */
  get allAttempts(): number {
    return this.attempts + this.routed;
  }

  get hasPending(): boolean {
    return this.#ready.size > 0;
  }

  /**
   * Whether data is in flight. Unlike `hasPending`, it leaves out closes, and includes bytes that reach their
   * socket in the next turn.
   */
  get hasBytesInTransit(): boolean {
    return [...this.#ready.keys(), ...this.#exchanged].some((end) => end.expectsBytes);
  }

  get hasSetAside(): boolean {
    return this.#setAside.length > 0;
  }

  /** The time until the next bytes arrive. Read it only while `hasPending` is true. */
  get msToNextArrival(): number {
    const [first] = this.#byArrival();
    return this.roundTripDelay.msToArrival(first?.[1] ?? 0);
  }

  #byArrival(): Iterable<[InMemoryEnd, number]> {
    return this.#ready.size > 1 ? [...this.#ready].sort((one, other) => one[1] - other[1]) : this.#ready;
  }

  /** The number of connections that a node has accepted and not closed. */
  get count(): number {
    return this.#open.size;
  }

  /** Whether an open connection leads to this port. */
  leadsTo(port: number): boolean {
    return [...this.#open].some(({ localPort }) => localPort === port);
  }

  /** Whether the client's end of an open connection has this port. */
  comesFrom(port: number): boolean {
    return [...this.#open].some(({ remotePort }) => remotePort === port);
  }

  /**
   * Connects a socket that has no handle. As with TCP, the outcome is an event in a later turn.
   * @param dialed the address in its errors.
   */
  connect(socket: Socket, destination: Destination, dialed: Address = destination): void {
    const client = new InMemoryEnd(socket, this.#nextId++, this.#scheduler);
    markConnecting(socket);
    client.holdProcess(!wasUnreferenced(socket));
    const shakeHands = (): void => this.#shakeHands(client, destination, dialed);
    // With a `roundTrip`, the handshake needs a second delivery, for the node's answer.
    client.beforeData = () => {
      if (this.roundTripDelay.roundTripMs === 0) return shakeHands();
      client.beforeData = shakeHands;
      this.#scheduler.onReady(client);
    };
    this.attempts++;
    // When real time is requested, connect at once, as the kernel does on loopback, so that a later HTTP
    // request cannot overtake the handshake. A pending close must still arrive first, because it may free a
    // place under maxclients.
    if (this.roundTripDelay.isLikeLoopback && ![...this.#ready.keys()].some((end) => end.hasEnded)) {
      client.beforeData = shakeHands;
      client.deliver()?.();
      return;
    }
    this.#ready.set(client, this.roundTripDelay.nextAttemptUs);
    this.#onReady();
  }

  /**
   * Sets aside the commands that clients have sent before the thread was blocked, so that the nodes can run
   * them at `sentMs`. A real server would not have waited for the client's thread.
   */
  setAsideSent(sentMs: number): void {
    for (const end of this.#ready.keys()) {
      const receive = this.#open.has(end.socket) ? end.setAside() : null;
      if (receive !== null) this.#setAside.push({ sentMs, receive });
    }
  }

  /**
   * Delivers the bytes that setAsideSent() has kept to the nodes at once.
   * @param reach moves the nodes' clock to the time at which each part was sent.
   * @returns whether any bytes were waiting.
   */
  deliverSetAside(reach?: (monotonicMs: number) => void): boolean {
    if (!this.hasSetAside) return false;
    this.completeExchange();
    for (const { sentMs, receive } of this.#setAside.splice(0)) {
      reach?.(sentMs);
      receive();
    }
    return true;
  }

  /**
   * Hands the nodes the bytes that exchange() has scheduled for the next turn of the event loop right now, so
   * that later bytes cannot overtake them.
   */
  completeExchange(): void {
    for (const end of this.#exchanged) if (this.#open.has(end.socket)) end.receiveEarly();
  }

  /**
   * Delivers all bytes whose network delay has passed. The sockets get them in the next turn of the event
   * loop.
   * @param shuffled which writes may be in an order that depends on the speed of I/O. They are sorted by
   *   connection, so that every run has the same order.
   */
  exchange(shuffled: UnorderedWrites): void {
    this.deliverSetAside();
    const ends: InMemoryEnd[] = [];
    for (const [end, sentUs] of this.#byArrival()) {
      if (this.roundTripDelay.msToArrival(sentUs) > 0 || this.roundTripDelay.yieldsToTimers(sentUs)) break;
      this.roundTripDelay.onArrival(sentUs);
      this.#ready.delete(end);
      ends.push(end);
    }
    if (shuffled !== 'nothing') this.#fixOrder(ends, shuffled === 'replies');
    // Deliver data before handshakes that are due at the same time, because a real client first spends time
    // on a DNS lookup.
    if (this.roundTripDelay.roundTripMs > 0)
      ends.sort((one, other) => Number(one.beforeData !== null) - Number(other.beforeData !== null));
    this.#exchanged = ends;
    // A server reads from its clients in turn, so a long pipeline is not atomic.
    for (const deliverRest of ends.map((end) => end.deliver())) deliverRest?.();
  }

  #fixOrder(ends: InMemoryEnd[], keepsCommands: boolean): void {
    const isKept = (end: InMemoryEnd): boolean => keepsCommands && this.#open.has(end.socket);
    const kept = ends.filter(isKept).reverse();
    ends.sort((one, other) => one.id - other.id);
    for (const [index, end] of ends.entries()) if (isKept(end)) ends[index] = kept.pop() as InMemoryEnd;
  }

  #shakeHands(client: InMemoryEnd, destination: Destination, dialed: Address): void {
    let hasWaited = false;
    let isOver = false;
    const giveUp = destination.reach(dialed.host, (outcome) => {
      isOver = true;
      const complete = (): void => {
        if (outcome === 'reached') this.#accept(client, destination, dialed);
        else client.socket.destroy(connectError('ETIMEDOUT', dialed.host, dialed.port));
      };
      if (hasWaited) {
        client.beforeData = complete;
        this.#scheduler.onReady(client);
      } else complete();
    });
    hasWaited = true;
    if (!isOver) client.socket.once('close', giveUp);
  }

  #accept(client: InMemoryEnd, destination: Destination, dialed: Address): void {
    const { host, port, localPort } = destination;
    if (
      localPort &&
      [...this.#open].some((open) => open.remotePort === localPort && open.localPort === port)
    ) {
      client.socket.destroy(connectError('EADDRNOTAVAIL', dialed.host, dialed.port));
      return;
    }
    const ports = destination.ports();
    if (ports === null) {
      this.hasLostOne = true;
      client.socket.destroy(connectError('ECONNREFUSED', dialed.host, dialed.port));
      return;
    }
    const family = isIPv6(host) ? 'IPv6' : 'IPv4';
    const remote: SocketAddressInfo = { address: host, family, port };
    const local: SocketAddressInfo = {
      address: host,
      family,
      port: localPort || destination.nextClientPort(),
    };
    const socket = new Socket({ allowHalfOpen: true });
    const server = new InMemoryEnd(socket, this.#nextId++, this.#scheduler);
    server.join(client);
    const findSocket = client.becomeClient(destination);
    markConnected(socket, remote, local);
    this.#open.add(socket);
    socket.once('close', () => {
      this.#open.delete(socket);
      this.hasLostOne = true;
    });
    let isAdopted = false;
    const wrap = (secure: () => void): void => {
      withAddressesOf(socket, secure);
      // Emit 'connect' again if TLS starts late, because a TLS socket around an in-memory socket waits for
      // that event.
      if (isAdopted) socket.emit('connect');
    };
    const holdingSocket = () =>
      this.referenced.has(client.socket) ? readingSocketOf(client.socket) : undefined;
    ports.adopt(socket, { findSocket, wrap, hasEnded: () => server.hasEnded, holdingSocket });
    isAdopted = true;
    socket.emit('connect');
    markConnected(client.socket, local, remote);
    client.socket.emit('connect');
    client.sendEarly();
    client.socket.emit('ready');
    if (!client.socket.isPaused()) client.socket.read(0);
  }
}
