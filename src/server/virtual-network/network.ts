/**
 * The in-memory network between nodes. It has listeners, connections, and the rules of injected faults, which
 * hold, delay or drop frames (simulated packets). It uses no real IO or time, only the cluster's clock. See
 * "Faults" in src/DESIGN.md.
 */

import type { ClientSession } from '../node/clients/client-session.js';
import type { Clock, Timer } from '../time/clock.js';
import { CONNECT_TIMEOUT_MS, simulateTcpHandshake } from './client-handshake.js';
import {
  type ConnectionEnd,
  type ConnectionHandlers,
  type ConnectionNetwork,
  type Listener,
  NetworkConnection,
} from './connection.js';
import type { FrameQueue, WaitingFrame } from './frame-queue.js';
import type {
  CombinedVerdict,
  FrameInfo,
  FrameListener,
  FrameRule,
  HostId,
  RuleDelay,
  TrafficKind,
} from './frames.js';
import type { RedirectHooks } from './redirect-hooks.js';
import type { Resolver } from './resolver.js';
import { RETRANSMISSION_LIMIT_MS } from './tcp-timeouts.js';

export {
  CLIENTS_HOST,
  type FrameInfo,
  type FrameRule,
  type FrameVerdict,
  type HostId,
  type TrafficKind,
} from './frames.js';

const FIRST_EPHEMERAL_PORT = 32768;
const LAST_EPHEMERAL_PORT = 60999;

/** A running process on the network. */
interface NetworkProcess {
  wakeCron(): void;
  shiftTime(byMs: number): void;
}

interface DisturbedClient {
  readonly hasTimer: boolean;
  readonly nextArrivalMs: number;
  retransmitNow(): void;
  endIfHalfOpen(): void;
}

export class Network implements ConnectionNetwork {
  readonly clock: Clock;
  readonly processes = new Set<NetworkProcess>();
  /** Counts changes that may affect reachability. */
  changes = 0;
  /**
   * Whether all nodes are being stopped for good. That is not a simulated crash, so clients get no TCP reset.
   */
  isStopping = false;
  #latencyMs = 0;
  #ranks = 0;
  /**
   * Counts the frames that a frame listener or a fault rule has matched. While the count grows, the clock
   * does not skip idle time. Partitions, and delays or holds that treat all frames alike, are not counted.
   */
  notable = 0;
  /**
   * For each command or reply that an injected fault delays in virtual time, when the delay ends (Unix ms).
   */
  readonly heldUntil = new Map<object, number>();
  /** The commands and replies that an injected fault delays in real time. */
  readonly heldInRealTime = new Set<object>();
  /** The connection queues in which frames are held or delayed. */
  readonly waitingQueues = new Set<FrameQueue>();
  /**
   * For each injected fault that lags or holds traffic, a predicate that selects its frames. Those frames
   * count as not having left their sender.
   */
  readonly backlogs = new Set<(frame: FrameInfo) => boolean>();
  /** The queue in which each held reply waits, by its `FrameInfo.mark`. */
  readonly queuesOfMarks = new WeakMap<object, FrameQueue>();
  /**
   * The clients whose node has closed the connection behind a held reply, as after QUIT, with the name of that
   * node. For the client, the connection is still open.
   */
  readonly heldCloses = new Map<ClientSession, HostId>();
  /** Open client connections that no node will answer, because of an injected fault. */
  readonly unansweredClients = new Set<{ destroy(): void }>();
  /** Client connections on which an injected fault is active, or its effects remain. */
  readonly disturbedClients = new Set<DisturbedClient>();
  /** The option `strict`: whether the nodes vary with their seeds what Redis leaves unspecified. */
  strict = false;
  /** If true, SCAN has the same order on all nodes, even with `strict`. */
  keepsCommonScanOrder = false;
  /** Resolves the hostnames and simulated IP addresses of nodes; null if nodes know only real addresses. */
  resolver: Resolver | null = null;
  /**
   * The hooks of `redis-test-cluster/setup` or `redis-test-cluster run`; null unless one of them redirects an
   * application's addresses to these nodes.
   */
  redirectHooks: RedirectHooks | null = null;
  /** Open connections to or from an address that drops all packets. Nothing arrives on them, not even a close. */
  readonly lost = new Set<NetworkConnection>();
  /**
   * For each partition, a predicate that tells whether a frame crosses it. Calling the predicate does not
   * raise the fault's hit count.
   */
  readonly partitions = new Set<(frame: FrameInfo) => boolean>();
  /**
   * Callbacks that run when packet loss may have begun or ended, a fault closes or reopens a port, a pause
   * ends, or a process exits.
   */
  readonly lossWatchers = new Set<() => void>();
  /**
   * Functions that each retransmit now, for a socket that waits to resend its SYN, or its data after a close.
   */
  readonly retransmissions = new Set<() => void>();
  /** For each connection between nodes whose SYN is lost, a function that ends the attempt. */
  readonly #handshakes = new Map<NetworkConnection, () => void>();
  /** For each open connection to a node's simulated IP address, the address that was dialed. */
  readonly #dialed = new Map<NetworkConnection, string>();
  /**
   * The rules of partitions, hold() and held replies. They are checked first, because other fault rules do
   * not apply to a frame that these hold.
   */
  readonly #cuts = new Set<FrameRule>();
  readonly #rules = new Set<FrameRule>();
  readonly #frameListeners = new Set<FrameListener>();
  readonly #listeners = new AddressMap<Listener>();
  /** Addresses that belong to this network even while nothing listens there, with their hosts. */
  readonly #reserved = new AddressMap<HostId>();
  /** The connections of each host. A connection is listed under both of its hosts. */
  readonly #connections = new Map<HostId, HostConnections>();
  #connectionCount = 0;
  #opened = 0;
  readonly #late = new Map<HostId, () => void>();
  #lastPort = LAST_EPHEMERAL_PORT;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** One-way latency between nodes, in ms. */
  get latencyMs(): number {
    return this.#latencyMs;
  }

  set latencyMs(latencyMs: number) {
    this.#latencyMs = latencyMs;
    this.onChanged();
  }

  /** True if there is no latency, packet loss, fault rule or DNS problem. */
  get isFaultless(): boolean {
    return (
      this.#latencyMs === 0 &&
      !this.hasRules &&
      this.lost.size === 0 &&
      this.#handshakes.size === 0 &&
      !this.resolver?.isUnsettled
    );
  }

  get hasFrameListeners(): boolean {
    return this.#frameListeners.size > 0;
  }

  /** True when a connection to this address would be refused without any delay. */
  refusesAtOnce(ip: string, port: number): boolean {
    return (
      this.isFaultless &&
      this.listenerAt(ip, port) === undefined &&
      this.#reserved.get(ip, port) !== undefined &&
      this.resolver?.route(ip) !== 'swallowed'
    );
  }

  /**
   * Call this when reachability may have changed. It wakes the nodes' crons, whose deadlines may have changed
   * too.
   */
  onChanged(): void {
    this.changes++;
    this.wakeCrons();
  }

  /** Whether a partition drops client traffic from `from` to `to`. One of them is CLIENTS_HOST. */
  dropsClientPackets(from: HostId, to: HostId): boolean {
    return this.dropsPackets(from, to, 'clients');
  }

  dropsPackets(from: HostId, to: HostId, traffic: TrafficKind): boolean {
    if (this.partitions.size === 0) return false;
    const frame: FrameInfo = { from, to, traffic, step: 'data', payload: undefined, bytes: 0 };
    return [...this.partitions].some((crosses) => crosses(frame));
  }

  /** Runs the pending TCP retransmissions now, so that they do not reach into the user's next test. */
  retransmitNow(): void {
    for (const retry of [...this.retransmissions]) retry();
    for (const client of [...this.disturbedClients]) client.retransmitNow();
  }

  /** When the next retransmission on a client connection will get through, in Unix ms; infinite if none will. */
  get nextClientRetransmissionMs(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { nextArrivalMs } of this.disturbedClients) nextMs = Math.min(nextMs, nextArrivalMs);
    return nextMs;
  }

  endHalfOpenClients(): void {
    for (const client of [...this.disturbedClients]) client.endIfHalfOpen();
  }

  /** Restarts a host's connection attempts whose SYNs are being lost. */
  restartHandshakesOf(host: HostId): void {
    for (const [connection, giveUp] of [...this.#handshakes]) {
      if (connection.clientHost !== host) continue;
      giveUp();
      this.#handshakes.delete(connection);
      this.#startWithRetries(connection);
    }
  }

  onLossChanged(): void {
    for (const watcher of [...this.lossWatchers]) watcher();
  }

  wakeCrons(): void {
    for (const process of this.processes) process.wakeCron();
  }

  /** Applies a clock shift to frame queues, `heldUntil` and running processes. */
  shiftTime(byMs: number): void {
    for (const queue of this.waitingQueues) queue.shiftTime(byMs);
    for (const [held, untilMs] of this.heldUntil) this.heldUntil.set(held, untilMs + byMs);
    for (const process of this.processes) process.shiftTime(byMs);
  }

  /** Numbers processes in the order in which they start. */
  nextRank(): number {
    return this.#ranks++;
  }

  restartEphemeralPorts(): void {
    this.#lastPort = LAST_EPHEMERAL_PORT;
  }

  /** @returns a function that stops listening. */
  listen(ip: string, port: number, listener: Listener): () => void {
    this.#listeners.set(ip, port, listener);
    this.onChanged();
    return () => {
      if (this.#listeners.get(ip, port) === listener) this.#listeners.delete(ip, port);
    };
  }

  listenerAt(ip: string, port: number): Listener | undefined {
    return this.#listeners.get(ip, port);
  }

  /** Reserves an address, so that connecting to it is refused here instead of tried on a real socket. */
  reserve(ip: string, port: number, host: HostId): void {
    this.#reserved.set(ip, port, host);
  }

  /** The host of an address, even while its process is stopped, because partitions still apply to it. */
  hostAt(ip: string, port: number): HostId {
    return this.#listeners.get(ip, port)?.host ?? this.#reserved.get(ip, port) ?? `${ip}:${port}`;
  }

  /** True if the address is reserved, has a listener, or is a node's simulated IP address. */
  isOwn(ip: string, port: number): boolean {
    return (
      this.#reserved.get(ip, port) !== undefined ||
      this.#listeners.get(ip, port) !== undefined ||
      this.resolver?.route(ip) !== undefined
    );
  }

  /**
   * Registers a function that creates a host's remaining bus links. lazy-links.ts creates links only on
   * demand.
   */
  connectLazily(host: HostId, make: () => void): void {
    this.#late.set(host, make);
  }

  /**
   * Creates the bus links of a host that were not needed so far (lazy-links.ts). Its peers can then notice
   * when the links close.
   */
  makeLazyConnections(host: HostId): void {
    const make = this.#late.get(host);
    this.#late.delete(host);
    make?.();
  }

  /** Opens a connection. It is refused asynchronously if nothing listens there by then. */
  connect(
    from: HostId,
    localIp: string,
    ip: string,
    port: number,
    traffic: TrafficKind,
    handlers: ConnectionHandlers,
  ): ConnectionEnd {
    const route = this.resolver?.route(ip, port);
    const to = typeof route === 'object' ? route : { ip, port, busPort: port };
    const toPort = traffic === 'bus' ? to.busPort : to.port;
    const connection = new NetworkConnection(this, from, localIp, to.ip, toPort, traffic, handlers);
    this.#remember(connection);
    if (route === 'swallowed') this.lost.add(connection);
    else if (route !== undefined) this.#dialed.set(connection, ip);
    this.#startWithRetries(connection);
    return connection.client;
  }

  /**
   * Connects two hosts without a handshake.
   * @returns both ends, the connecting one first.
   */
  join(
    from: HostId,
    localIp: string,
    ip: string,
    port: number,
    traffic: TrafficKind,
    handlers: readonly [near: ConnectionHandlers, far: ConnectionHandlers],
  ): [ConnectionEnd, ConnectionEnd] {
    const connection = new NetworkConnection(this, from, localIp, ip, port, traffic, handlers[0]);
    this.#remember(connection);
    return [connection.client, connection.join(handlers[1])];
  }

  /** Local ports of outgoing connections, as Linux numbers them by default. */
  nextEphemeralPort(): number {
    this.#lastPort = this.#lastPort >= LAST_EPHEMERAL_PORT ? FIRST_EPHEMERAL_PORT : this.#lastPort + 1;
    return this.#lastPort;
  }

  /** Refuses the connection attempts in flight to a host whose process has ended, unless their packets are lost. */
  refuseAttemptsAt(host: HostId): void {
    for (const connection of this.#connectionsOf(host)) {
      const { clientHost: peer, traffic, isUnanswered } = connection;
      if (!isUnanswered || this.lost.has(connection)) continue;
      if (!this.dropsPackets(peer, host, traffic) && !this.dropsPackets(host, peer, traffic))
        connection.breakOf(host);
    }
  }

  /**
   * Drops a host's data that a partition has blocked. The host's machine has vanished, so no kernel
   * retransmits the data.
   */
  dropBlockedOf(host: HostId): void {
    if (this.waitingQueues.size === 0) return;
    for (const connection of this.#connectionsOf(host)) connection.dropBlockedOf(host);
  }

  /**
   * Marks the connections to a node's simulated IP address as lost, because that address now drops all
   * packets.
   */
  loseConnectionsTo(ip: string): void {
    for (const [connection, dialed] of this.#dialed) if (dialed === ip) this.lost.add(connection);
    this.onChanged();
  }

  /**
   * The host's machine has vanished, so nothing arrives on the connections that it has opened or accepted.
   * @returns the timer that closes the connections when TCP gives up. A peer may time out earlier by itself.
   */
  loseConnectionsOf(host: HostId): Timer {
    this.makeLazyConnections(host);
    const connections = this.#connectionsOf(host);
    for (const connection of connections) this.lost.add(connection);
    this.onChanged();
    return this.clock.schedule(this.clock.nowMs() + RETRANSMISSION_LIMIT_MS, () => {
      for (const connection of connections) if (this.lost.has(connection)) connection.breakOf(host);
    });
  }

  /** Whether a connection that this host opened is lost, and the host has not noticed yet. */
  hasLostConnection(host: HostId): boolean {
    return this.lost.size > 0 && [...this.lost].some(({ clientHost }) => clientHost === host);
  }

  forget(connection: NetworkConnection): void {
    this.#handshakes.get(connection)?.();
    this.#handshakes.delete(connection);
    this.#dialed.delete(connection);
    this.lost.delete(connection);
    if (!this.#ofHost(connection.clientHost).opened.remove(connection)) return;
    this.#ofHost(connection.serverHost).accepted.remove(connection);
    this.#connectionCount--;
  }

  /** Forgets the hosts' connections without notifying their ends. */
  forgetConnections(): void {
    for (const giveUp of this.#handshakes.values()) giveUp();
    this.#handshakes.clear();
    this.#late.clear();
    this.#connections.clear();
    this.#connectionCount = 0;
  }

  /**
   * Adds the rule of an injected fault.
   * @returns a function that removes the rule, and releases the frames that no other rule holds or delays.
   */
  addRule(rule: FrameRule): () => void {
    return this.#add(this.#rules, rule);
  }

  /**
   * Adds a rule that only holds or passes frames, as for a partition. The rule is checked again when a
   * delayed frame arrives.
   */
  addCut(rule: FrameRule): () => void {
    return this.#add(this.#cuts, rule);
  }

  /** Adds a listener for delivered and dropped frames. @returns a function that removes it. */
  addFrameListener(frameListener: FrameListener): () => void {
    this.#frameListeners.add(frameListener);
    this.changes++;
    return () => {
      this.#frameListeners.delete(frameListener);
    };
  }

  /** Applies the fault rules to the waiting frames again. Call it when a rule may now decide differently. */
  rulesChanged(): void {
    this.onChanged();
    for (const queue of [...this.waitingQueues]) queue.release();
  }

  /** Like rulesChanged(), but checks only the queue of the held reply that `mark` identifies. */
  releaseMarked(mark: object): void {
    this.onChanged();
    this.queuesOfMarks.get(mark)?.releaseHeld();
  }

  /** True if a fault rule or a listener needs to see frames. */
  get isWatched(): boolean {
    return this.hasRules || this.#frameListeners.size > 0;
  }

  get hasRules(): boolean {
    return this.#rules.size > 0 || this.#cuts.size > 0;
  }

  isInForce(rule: FrameRule): boolean {
    return this.#rules.has(rule);
  }

  /** Decides what the injected faults together do with a frame. Rules from addCut() come first. */
  judge(frame: FrameInfo): CombinedVerdict {
    if (this.isCut(frame)) return 'hold';
    let delays: RuleDelay[] | null = null;
    for (const rule of this.#rules) {
      const verdict = rule(frame);
      if (verdict === 'drop' || verdict === 'hold') return verdict;
      if (verdict === 'pass') continue;
      delays ??= [];
      delays.push({ rule, delayMs: verdict.delayMs });
    }
    return delays ?? 'pass';
  }

  isCut(frame: FrameInfo): boolean {
    for (const rule of this.#cuts) {
      if (rule(frame) === 'hold') return true;
    }
    return false;
  }

  tell(frame: FrameInfo, fate: 'delivered' | 'dropped'): void {
    for (const frameListener of this.#frameListeners)
      if (frameListener(frame, fate) !== false) this.notable++;
  }

  /** The frames that wait in frame queues, grouped by connection and direction. */
  get waiting(): WaitingFrame[] {
    return [...this.waitingQueues].flatMap((queue) => [...queue.waiting]);
  }

  /** Closes a dead process's connections to other nodes, and notifies them as TCP would. */
  dropConnectionsOf(host: HostId): void {
    for (const connection of this.#connectionsOf(host)) connection.abortEndOf(host);
  }

  /**
   * Breaks a running host's connections to other nodes, as a middlebox does: both ends are notified, and data in flight
   * is lost.
   */
  breakConnectionsOf(host: HostId): void {
    this.makeLazyConnections(host);
    for (const connection of this.#connectionsOf(host)) connection.breakOf(host);
  }

  get connectionCount(): number {
    return this.#connectionCount;
  }

  #startWithRetries(connection: NetworkConnection): void {
    const { clientHost: from, serverHost: to, traffic } = connection;
    const isLost = (): boolean => this.lost.has(connection);
    const done = (outcome: 'reached' | 'timeout'): void => {
      this.#handshakes.delete(connection);
      if (outcome === 'reached') connection.start();
      else connection.breakOf(from);
    };
    if (isLost()) {
      const timer = this.clock.scheduleHeartbeat(this.clock.nowMs() + CONNECT_TIMEOUT_MS, () =>
        done('timeout'),
      );
      this.#handshakes.set(connection, () => timer.cancel());
    } else if (this.dropsPackets(from, to, traffic) || this.dropsPackets(to, from, traffic)) {
      this.#handshakes.set(connection, simulateTcpHandshake(this, to, done, isLost, { from, traffic }));
    } else {
      connection.start();
    }
  }

  #remember(connection: NetworkConnection): void {
    connection.number = this.#opened++;
    this.#ofHost(connection.clientHost).opened.add(connection);
    this.#ofHost(connection.serverHost).accepted.add(connection);
    this.#connectionCount++;
  }

  #ofHost(host: HostId): HostConnections {
    let ofHost = this.#connections.get(host);
    if (ofHost === undefined) {
      ofHost = { opened: new ConnectionList('clientPlace'), accepted: new ConnectionList('serverPlace') };
      this.#connections.set(host, ofHost);
    }
    return ofHost;
  }

  /** A host's connections, in the order in which they were opened. */
  #connectionsOf(host: HostId): NetworkConnection[] {
    const { opened, accepted } = this.#ofHost(host);
    const all = new Set([...opened.all, ...accepted.all]);
    return [...all].sort((one, other) => one.number - other.number);
  }

  #add(rules: Set<FrameRule>, rule: FrameRule): () => void {
    rules.add(rule);
    this.onChanged();
    return () => {
      if (rules.delete(rule)) this.rulesChanged();
    };
  }
}

/** The field that stores a connection's index in the list of its client's or its server's host. */
type Place = 'clientPlace' | 'serverPlace';

/**
 * The connections of a host, with cheap insertion and removal. A host can have thousands, and they are rarely
 * iterated.
 */
class ConnectionList {
  readonly #place: Place;
  readonly #all: NetworkConnection[] = [];

  constructor(place: Place) {
    this.#place = place;
  }

  add(connection: NetworkConnection): void {
    connection[this.#place] = this.#all.push(connection) - 1;
  }

  /** Removes a connection by moving the last one to its index. @returns false if it was not listed. */
  remove(connection: NetworkConnection): boolean {
    const index = connection[this.#place];
    if (this.#all[index] !== connection) return false;
    const last = this.#all.pop() as NetworkConnection;
    if (last !== connection) {
      this.#all[index] = last;
      last[this.#place] = index;
    }
    connection[this.#place] = -1;
    return true;
  }

  get all(): readonly NetworkConnection[] {
    return this.#all;
  }
}

interface HostConnections {
  readonly opened: ConnectionList;
  readonly accepted: ConnectionList;
}

/** A map keyed by IP and port. Lookups build no string, because nodes try to reach dead nodes ten times a second. */
class AddressMap<T> {
  readonly #byPort = new Map<number, Map<string, T>>();

  get(ip: string, port: number): T | undefined {
    return this.#byPort.get(port)?.get(ip);
  }

  set(ip: string, port: number, value: T): void {
    const byIp = this.#byPort.get(port);
    if (byIp === undefined) this.#byPort.set(port, new Map([[ip, value]]));
    else byIp.set(ip, value);
  }

  delete(ip: string, port: number): void {
    this.#byPort.get(port)?.delete(ip);
  }
}
