/** The network between the nodes of one process: listeners by address, connections made of two directed pipes, and rules that decide over every frame. Pure: it lives on the cluster's clock. */

import type { Strict } from '../../base/strict.js';
import type { Clock, Timer } from '../time/clock.js';
import { CONNECT_TIMEOUT_MS, shakeHands } from './client-handshake.js';
import {
  Connection,
  type ConnectionEnd,
  type ConnectionHandlers,
  type ConnectionNetwork,
  type Listener,
} from './connection.js';
import type {
  CombinedVerdict,
  DelayingRule,
  FrameInfo,
  FrameListener,
  HostId,
  Rule,
  Traffic,
} from './frames.js';
import type { Lane, WaitingFrame } from './lane.js';
import type { Resolver } from './resolver.js';
import type { Surroundings } from './surroundings.js';
import { RETRANSMISSION_LIMIT_MS } from './tcp-timeouts.js';

export { CLIENTS, type FrameInfo, type HostId, type Rule, type Traffic, type Verdict } from './frames.js';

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
  /** Grows whenever something changes about who can reach whom. */
  changes = 0;
  /** The deployment is being stopped. That is no fault, so its clients get no reset. */
  isStopping = false;
  #latencyMs = 0;
  #ranks = 0;
  /** Counts the frames that a listener or a rule matched. Rules that treat all frames alike, such as a partition, count none. */
  notable = 0;
  /** The Unix ms until which each fault holds something back from clients. */
  readonly heldUntil = new Map<object, number>();
  /** What a fault delays by real time. */
  readonly heldInRealTime = new Set<object>();
  /** Lanes on which something waits. */
  readonly waitingLanes = new Set<Lane>();
  /** For each lag or hold, the frames that it applies to. They count as not having left their sender. */
  readonly backlogs = new Set<(frame: FrameInfo) => boolean>();
  /** Where the replies with these marks wait. */
  readonly lanesOfMarks = new WeakMap<object, Lane>();
  /** Open client connections that a fault has kept from their node. */
  readonly unansweredClients = new Set<{ destroy(): void }>();
  /** Client connections on which a fault is active, or has left something behind. */
  readonly disturbedClients = new Set<DisturbedClient>();
  /** The option `strict`: a client's lost data wait for their retransmission after a heal, and nodes scramble their hash tables. */
  strict: Strict = false;
  /** All nodes scan in the same order, even with `strict: 'latest'`. */
  keepsCommonScanOrder = false;
  /** Null: nodes know only real addresses. */
  resolver: Resolver | null = null;
  /** Null unless addresses are redirected to these nodes. */
  surroundings: Surroundings | null = null;
  /** Open connections to an address that swallows packets. Nothing arrives on them, not even a close. */
  readonly lost = new Set<Connection>();
  /** For each partition, the frames that cross it. Asking these counts no hit of a fault. */
  readonly partitions = new Set<(frame: FrameInfo) => boolean>();
  /** They are called when the packets between some node and its clients may have begun or ceased to get lost, or when a pause ends. */
  readonly lossWatchers = new Set<() => void>();
  /** For each socket that waits to repeat a lost SYN, or the data that it had when it was closed, a function that sends it now. */
  readonly retransmissions = new Set<() => void>();
  /** Nodes wait for their next SYN too, their closed sockets for a retransmission, and a restart refuses them once. Otherwise they connect as soon as they can, which released seeds rely on. */
  hasOwnHosts = false;
  /** For each connection between nodes whose SYN is lost, a function that ends the attempt. */
  readonly #handshakes = new Map<Connection, () => void>();
  /** The made-up IP addresses to which open connections were made. */
  readonly #dialed = new Map<Connection, string>();
  /** Partitions are checked first, because other rules do not apply to a held frame. */
  readonly #cuts = new Set<Rule>();
  readonly #rules = new Set<Rule>();
  readonly #frameListeners = new Set<FrameListener>();
  readonly #listeners = new AddressMap<Listener>();
  /** Addresses that belong to this network even while nothing listens there, with their hosts. */
  readonly #reserved = new AddressMap<HostId>();
  /** By both of their hosts. */
  readonly #connections = new Map<HostId, HostConnections>();
  #connectionCount = 0;
  #opened = 0;
  readonly #late = new Map<HostId, () => void>();
  #lastPort = LAST_EPHEMERAL_PORT;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get isStrict(): boolean {
    return this.strict !== false;
  }

  /** One-way latency of every frame, ms. */
  get latencyMs(): number {
    return this.#latencyMs;
  }

  set latencyMs(latencyMs: number) {
    this.#latencyMs = latencyMs;
    this.onChanged();
  }

  /** True when every frame arrives, and at once. */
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

  /** Reachability may have changed, and with it the deadlines of sleeping crons. */
  onChanged(): void {
    this.changes++;
    this.wakeCrons();
  }

  /** Whether a partition drops the packets from one to the other, of which one is CLIENTS. */
  dropsClientPackets(from: HostId, to: HostId): boolean {
    return this.dropsPackets(from, to, 'clients');
  }

  dropsPackets(from: HostId, to: HostId, traffic: Traffic): boolean {
    if (this.partitions.size === 0) return false;
    const frame: FrameInfo = { from, to, traffic, step: 'data', payload: undefined, bytes: 0 };
    return [...this.partitions].some((crosses) => crosses(frame));
  }

  /** Sends what waits for a retransmission, so that the wait does not last into the next test. */
  retransmitNow(): void {
    for (const retry of [...this.retransmissions]) retry();
    for (const client of [...this.disturbedClients]) client.retransmitNow();
  }

  /** The Unix ms of the next one that will get through; infinite if no client's connection waits for one. */
  get nextClientRetransmissionMs(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { nextArrivalMs } of this.disturbedClients) nextMs = Math.min(nextMs, nextArrivalMs);
    return nextMs;
  }

  endHalfOpenClients(): void {
    for (const client of [...this.disturbedClients]) client.endIfHalfOpen();
  }

  /** Begins anew the attempts of a host whose SYNs are lost. */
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

  /** The clock was shifted: moves every stored timestamp along. */
  shiftTime(byMs: number): void {
    for (const lane of this.waitingLanes) lane.shiftTime(byMs);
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

  /** Who listens there now. */
  listenerAt(ip: string, port: number): Listener | undefined {
    return this.#listeners.get(ip, port);
  }

  /** Reserves an address, so that connecting to it is refused here instead of tried on a real socket. */
  reserve(ip: string, port: number, host: HostId): void {
    this.#reserved.set(ip, port, host);
  }

  /** Whose address it is, also while its process does not run: a cut holds for it all the same. */
  hostAt(ip: string, port: number): HostId {
    return this.#listeners.get(ip, port)?.host ?? this.#reserved.get(ip, port) ?? `${ip}:${port}`;
  }

  /** True if the address is reserved, has a listener, or is a made-up one. */
  isOwn(ip: string, port: number): boolean {
    return (
      this.#reserved.get(ip, port) !== undefined ||
      this.#listeners.get(ip, port) !== undefined ||
      this.resolver?.route(ip) !== undefined
    );
  }

  /** The host has connections that are not made yet; `make` makes them. */
  connectLazily(host: HostId, make: () => void): void {
    this.#late.set(host, make);
  }

  /** Creates a host's lazy connections, so that the other ends notice when they close. */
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
    traffic: Traffic,
    handlers: ConnectionHandlers,
  ): ConnectionEnd {
    const route = this.resolver?.route(ip, port);
    const to = typeof route === 'object' ? route : { ip, port, busPort: port };
    const toPort = traffic === 'bus' ? to.busPort : to.port;
    const connection = new Connection(this, from, localIp, to.ip, toPort, traffic, handlers);
    this.#remember(connection);
    if (route === 'swallowed') this.lost.add(connection);
    else if (route !== undefined) this.#dialed.set(connection, ip);
    if (this.hasOwnHosts) this.#startWithRetries(connection);
    else connection.start();
    return connection.client;
  }

  /** Connects two hosts without exchanging frames. @returns both ends, the connecting one first. */
  join(
    from: HostId,
    localIp: string,
    ip: string,
    port: number,
    traffic: Traffic,
    handlers: readonly [near: ConnectionHandlers, far: ConnectionHandlers],
  ): [ConnectionEnd, ConnectionEnd] {
    const connection = new Connection(this, from, localIp, ip, port, traffic, handlers[0]);
    this.#remember(connection);
    return [connection.client, connection.join(handlers[1])];
  }

  /** Local ports of outgoing connections, as Linux numbers them by default. */
  nextEphemeralPort(): number {
    this.#lastPort = this.#lastPort >= LAST_EPHEMERAL_PORT ? FIRST_EPHEMERAL_PORT : this.#lastPort + 1;
    return this.#lastPort;
  }

  /** Refuses now the attempts that are on their way to a host whose process has ended, unless their packets are lost. */
  refuseAttemptsAt(host: HostId): void {
    for (const connection of this.#connectionsOf(host)) {
      const { clientHost: peer, traffic, isUnanswered } = connection;
      if (!isUnanswered || this.lost.has(connection)) continue;
      if (!this.dropsPackets(peer, host, traffic) && !this.dropsPackets(host, peer, traffic))
        connection.breakOf(host);
    }
  }

  /** The host's machine has vanished, so no kernel retransmits the data that a partition has blocked. */
  dropBlockedOf(host: HostId): void {
    if (this.waitingLanes.size === 0) return;
    for (const connection of this.#connectionsOf(host)) connection.dropBlockedOf(host);
  }

  /** A made-up IP address has begun to swallow packets. */
  loseConnectionsTo(ip: string): void {
    for (const [connection, dialed] of this.#dialed) if (dialed === ip) this.lost.add(connection);
    this.onChanged();
  }

  /**
   * The host's machine has vanished, so nothing arrives on the connections that it has opened or accepted.
   * @returns the timer that closes them for the peers that have no earlier timeout of their own.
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

  /** The host has not noticed yet that one of the connections that it opened is lost. */
  hasLostConnection(host: HostId): boolean {
    return this.lost.size > 0 && [...this.lost].some(({ clientHost }) => clientHost === host);
  }

  forget(connection: Connection): void {
    this.#handshakes.get(connection)?.();
    this.#handshakes.delete(connection);
    this.#dialed.delete(connection);
    this.lost.delete(connection);
    if (!this.#ofHost(connection.clientHost).opened.remove(connection)) return;
    this.#ofHost(connection.serverHost).accepted.remove(connection);
    this.#connectionCount--;
  }

  /** Drops all connections without notifying their ends. */
  forgetConnections(): void {
    for (const giveUp of this.#handshakes.values()) giveUp();
    this.#handshakes.clear();
    this.#late.clear();
    this.#connections.clear();
    this.#connectionCount = 0;
  }

  /** Adds a rule. @returns a function that takes it out and releases what only it held or delayed. */
  addRule(rule: Rule): () => void {
    return this.#add(this.#rules, rule);
  }

  /** Adds a rule that only holds or passes; it is asked again where a frame that was on a slow way arrives. */
  addCut(rule: Rule): () => void {
    return this.#add(this.#cuts, rule);
  }

  /** Adds a listener for every frame. @returns a function that removes it. */
  addFrameListener(frameListener: FrameListener): () => void {
    this.#frameListeners.add(frameListener);
    this.changes++;
    return () => {
      this.#frameListeners.delete(frameListener);
    };
  }

  /** Looks again at every frame that waits: call it when a rule changed its mind. */
  rulesChanged(): void {
    this.onChanged();
    for (const lane of [...this.waitingLanes]) lane.release();
  }

  /** As rulesChanged(), if only the verdict on the reply with this mark has changed. */
  releaseMarked(mark: object): void {
    this.onChanged();
    this.lanesOfMarks.get(mark)?.releaseHeld();
  }

  /** True if a rule or a listener needs to see frames. */
  get isWatched(): boolean {
    return this.hasRules || this.#frameListeners.size > 0;
  }

  get hasRules(): boolean {
    return this.#rules.size > 0 || this.#cuts.size > 0;
  }

  isInForce(rule: Rule): boolean {
    return this.#rules.has(rule);
  }

  /** Asks every rule that has a say. */
  judge(frame: FrameInfo): CombinedVerdict {
    if (this.isCut(frame)) return 'hold';
    let delays: DelayingRule[] | null = null;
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

  /** Everything that was sent and is held or on a slow way, link by link. */
  get waiting(): WaitingFrame[] {
    return [...this.waitingLanes].flatMap((lane) => [...lane.waiting]);
  }

  /** Closes every connection of a host whose process died: the other ends see it as TCP would tell them. */
  dropConnectionsOf(host: HostId): void {
    for (const connection of this.#connectionsOf(host)) connection.abortEndOf(host);
  }

  /** Breaks every connection of a host that lives on, as a middlebox does: both ends are told, and what is under way is lost. */
  breakConnectionsOf(host: HostId): void {
    this.makeLazyConnections(host);
    for (const connection of this.#connectionsOf(host)) connection.breakOf(host);
  }

  get connectionCount(): number {
    return this.#connectionCount;
  }

  #startWithRetries(connection: Connection): void {
    const { clientHost: from, serverHost: to, traffic } = connection;
    const isLost = (): boolean => this.lost.has(connection);
    const done = (outcome: 'reached' | 'timeout'): void => {
      this.#handshakes.delete(connection);
      if (outcome === 'reached') connection.start();
      else connection.breakOf(from);
    };
    if (isLost()) {
      const timer = this.clock.scheduleAfter(CONNECT_TIMEOUT_MS, () => done('timeout'));
      this.#handshakes.set(connection, () => timer.cancel());
    } else if (this.dropsPackets(from, to, traffic) || this.dropsPackets(to, from, traffic)) {
      this.#handshakes.set(
        connection,
        shakeHands(this, to, done, isLost, this.retransmissions, { from, traffic }),
      );
    } else {
      connection.start();
    }
  }

  #remember(connection: Connection): void {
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

  /** In the order in which they were opened. */
  #connectionsOf(host: HostId): Connection[] {
    const { opened, accepted } = this.#ofHost(host);
    const all = new Set([...opened.all, ...accepted.all]);
    return [...all].sort((one, other) => one.number - other.number);
  }

  #add(rules: Set<Rule>, rule: Rule): () => void {
    rules.add(rule);
    this.onChanged();
    return () => {
      if (rules.delete(rule)) this.rulesChanged();
    };
  }
}

/** Which place a connection has in a list: in that of its client's host, or in that of its server's. */
type Place = 'clientPlace' | 'serverPlace';

/** The connections of a host, with cheap insertion and removal. There are thousands, and they are rarely listed. */
class ConnectionList {
  readonly #place: Place;
  readonly #all: Connection[] = [];

  constructor(place: Place) {
    this.#place = place;
  }

  add(connection: Connection): void {
    connection[this.#place] = this.#all.push(connection) - 1;
  }

  /** The last one takes its place. @returns false when it was not there. */
  remove(connection: Connection): boolean {
    const index = connection[this.#place];
    if (this.#all[index] !== connection) return false;
    const last = this.#all.pop() as Connection;
    if (last !== connection) {
      this.#all[index] = last;
      last[this.#place] = index;
    }
    connection[this.#place] = -1;
    return true;
  }

  get all(): readonly Connection[] {
    return this.#all;
  }
}

interface HostConnections {
  readonly opened: ConnectionList;
  readonly accepted: ConnectionList;
}

/** Values by address. Looking one up makes no text of the address: nodes look for dead ones ten times a second. */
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
