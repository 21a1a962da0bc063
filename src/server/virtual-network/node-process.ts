/** The simulated process of a node. It can be started, killed, paused and restarted, and keeps its address and disk. */

import { RedisTestClusterError } from '../../base/error.js';
import type { BusLink } from '../cluster/bus/bus-link.js';
import type { BusMessage } from '../cluster/bus/message.js';
import type { AdvertisedAddresses } from '../cluster/describe/endpoint.js';
import { type NodeIdentity, nodeIdentityOf } from '../cluster/membership/node-identity.js';
import type { PreconfiguredState } from '../cluster/membership/preconfigured-view.js';
import type { ConfigFile } from '../commands/context.js';
import type {
  BlockingConnection,
  ConnectFailure,
  MigrationTarget,
  TargetWaitResult,
} from '../commands/generic/migration-link.js';
import type { BlockedSession } from '../node/clients/blocked-on-keys.js';
import type { ClientSession } from '../node/clients/client-session.js';
import {
  attachClients,
  type DetachedClients,
  detachClients,
  resumeClients,
  suspendClients,
} from '../node/lifecycle/client-handover.js';
import { resetIdleTimes, restartTiming, shiftNodeTime } from '../node/lifecycle/timestamps.js';
import { Node } from '../node/node.js';
import type {
  ClientConnection,
  LogLevel,
  NodeEvent,
  NodeHost,
  NodeStorage,
  ScriptingHost,
} from '../node/node-host.js';
import type { ChildProcess } from '../persistence/persistence-host.js';
import type { ByteStream, ByteStreamHandlers } from '../replication/replication-host.js';
import type { Clock, Timer } from '../time/clock.js';
import { Random } from '../time/random.js';
import { connectBlocking } from './blocking-connection.js';
import type { ClientInterceptor, ConnectionInterceptor } from './client-link.js';
import type { InputSource } from './inbox.js';
import { acceptStream, connectStream } from './memory-stream.js';
import type { HostId, Network } from './network.js';
import { isBoundTo, isLoopback, LOOPBACK_IP } from './own-host.js';
import { type BusTransport, type BusTransportHandlers, ProcessBusLink } from './process-bus-link.js';
import { ProcessClock } from './process-clock.js';
import { ProcessInputs } from './process-inputs.js';
import { configFileFor, type NodeProcessOptions, readConfig } from './process-options.js';
import { LOOKUP_TIMEOUT_MS } from './resolver.js';
import { migrateStallOf, waitForMigrateTarget } from './unresponsive-target.js';

/** How a node reaches addresses outside its in-memory network. */
export interface OutsideConnector {
  /** True when bus links within the cluster go over sockets as well. */
  readonly carriesInnerBus: boolean;
  connectBus(
    process: NodeProcess,
    ip: string,
    busPort: number,
    handlers: BusTransportHandlers,
  ): BusTransport | null;
  connectStream(
    process: NodeProcess,
    host: string,
    port: number,
    handlers: ByteStreamHandlers,
  ): ByteStream | null;
  /** Closes the streams of a process that has ended. */
  dropStreamsOf?(process: NodeProcess): void;
  /** Closes the bus links of a process whose node is replaced while its ports stay open. */
  dropBusLinksOf?(process: NodeProcess): void;
  /** Opens a blocking connection, as for MIGRATE. On a socket, it waits in real time. */
  connectBlocking(
    process: NodeProcess,
    host: string,
    port: number,
    timeoutMs: number,
    spend: (durationMs: number) => void,
  ): BlockingConnection | ConnectFailure;
}

export interface ProcessObserver {
  onEvent(process: NodeProcess, event: NodeEvent): void;
  onLog(process: NodeProcess, level: LogLevel, text: string): void;
  /** Called when the process has started or ended, so that its ports can be opened or closed. */
  onStateChanged?(process: NodeProcess): void;
  /** The process ended by itself. */
  onExit?(process: NodeProcess, code: number): void;
}

export type ProcessState = 'running' | 'paused' | 'stopped';

/**
 * For each disk, the RDB file that saveData() has replaced, and that the next start may put back. The key is
 * the disk, because changeAddress() starts another process on the same disk.
 */
const formerRdbs = new WeakMap<
  object,
  { readonly name: string; readonly content: Uint8Array | null } | null
>();

export class NodeProcess implements NodeHost {
  readonly options: NodeProcessOptions;
  readonly network: Network;
  readonly random: Random;
  timing: Random;
  readonly storage: NodeStorage;
  readonly scripting: ScriptingHost | null;
  outside: OutsideConnector | null = null;
  /** For each redirected `host:port`, the real port that this node last connected to. */
  readonly redirectedPorts = new Map<string, number>();
  /** Applies injected faults to this process's clients. It is kept across restarts. */
  interceptor: ClientInterceptor | null = null;
  /** Sees the bytes of client connections before the node does. It is kept across restarts. */
  connectionInterceptor: ConnectionInterceptor | undefined;
  /** The addresses announced to clients. They survive restarts. */
  advertisedAddresses: AdvertisedAddresses | null = null;
  /** Changes or drops bus messages before the node gets them; null if there is no filter. */
  busFilter: ((message: BusMessage) => BusMessage | null) | null = null;
  /**
   * How often the node has moved to another machine, as by reschedule(). Client connections from before the last move
   * lose all packets.
   */
  machine = 0;
  /**
   * The node's own simulated IP address; null if it has none. The process connects from this address, and
   * listens on it from its next start.
   */
  ownIp: string | null = null;
  /**
   * The content of the RDB file that saveData() wrote only for this start. The file was taken off the disk
   * after loading.
   */
  keptRdb: Uint8Array | null = null;
  readonly #observer: ProcessObserver;
  #clock: ProcessClock;
  /** The clock skew of this process's machine. It survives restarts. */
  #clockAheadMs = 0;
  #node: Node | null = null;
  #hasRun = false;
  /** The node of the previous run, whose memory can still be saved. */
  #ended: Node | null = null;
  /**
   * Hands data and timers to the node. It is replaced at each start, so that nothing queued for one run
   * reaches the next.
   */
  #inputs: ProcessInputs | null = null;
  #stopListening: (() => void)[] = [];
  #isEnding = false;
  /** The timer of DEBUG RESTART. */
  #comingBack: Timer | null = null;
  /**
   * Runs a MIGRATE that still waits for its target. kill() calls it, because a real node would have sent the keys
   * already.
   */
  #sendWaitingMigration: (() => void) | null = null;
  #preconfigured: PreconfiguredState | null;
  /** The clients that stay connected between discard() and start(). */
  #keptClients: DetachedClients | null = null;
  /** The clients that were blocked at holdClients(), until releaseClients(). */
  #heldWaiters: readonly BlockedSession[] | null = null;
  /** The node's cluster identity when it last stopped; null until then. */
  lastIdentity: NodeIdentity | null = null;

  constructor(network: Network, random: Random, options: NodeProcessOptions, observer: ProcessObserver) {
    this.network = network;
    this.random = random;
    this.timing = random;
    this.options = options;
    this.storage = options.storage;
    this.scripting = options.scripting ?? null;
    this.#observer = observer;
    this.#preconfigured = options.preconfigured ?? null;
    this.#clock = this.#newClock();
  }

  get name(): HostId {
    return this.options.name;
  }

  /** The IP address that other nodes see. */
  get ip(): string {
    return this.ownIp ?? this.options.ip;
  }

  /**
   * Whether `bind` excludes the node's own IP, so that other hosts cannot reach its client port. As in Redis, the bus
   * port is not affected.
   */
  get refusesOtherHosts(): boolean {
    return (
      this.ownIp !== null && this.#node !== null && !isBoundTo(this.#node.config.values.bind, this.ownIp)
    );
  }

  get state(): ProcessState {
    if (this.#inputs === null) return 'stopped';
    return this.#inputs.isPaused ? 'paused' : 'running';
  }

  /**
   * Whether the process has stopped reading its sockets. That is so from pause() to the end of resume(), and
   * while a command such as DEBUG SLEEP blocks the process.
   */
  get isSuspended(): boolean {
    return this.#inputs?.isSuspended === true;
  }

  get clock(): Clock {
    return this.#clock;
  }

  /** Sets the machine's clock forward, or back if `byMs` is negative. This also works while the process is stopped. */
  jumpClock(byMs: number): void {
    this.network.onChanged();
    this.#clockAheadMs += byMs;
    this.#clock.jump(byMs);
  }

  /** How far jumpClock() has set the clock ahead. */
  get skewMs(): number {
    return this.#clockAheadMs;
  }

  /**
   * Restores an earlier clock skew. If the clock goes back, the node's timestamps move too, because
   * timestamps in the future would delay its timeouts.
   */
  restoreSkew(skewMs: number): void {
    const byMs = skewMs - this.#clockAheadMs;
    if (byMs >= 0) {
      this.jumpClock(byMs);
    } else {
      this.network.onChanged();
      this.#clockAheadMs = skewMs;
      this.#clock.slew(byMs);
      this.shiftTime(byMs);
    }
    // Renew the times of the last contact with other nodes. Some are from before the clock skew and some from
    // during it, so no single shift fits all.
    if (this.#node !== null) resetIdleTimes(this.#node);
  }

  /** Follows a shift of the cluster's clock. Unlike jumpClock(), this also moves timestamps, such as those of heartbeats. */
  shiftTime(byMs: number): void {
    this.#clock.onShifted(byMs);
    this.#inputs?.shiftTime(byMs);
    if (this.#node !== null) shiftNodeTime(this.#node, byMs);
  }

  onErrorReply(command: string, error: string): void {
    this.network.redirectHooks?.onErrorReply(command, error);
  }

  onUnpaused(): void {
    this.network.onLossChanged();
  }

  onUnknownCommand(argv: readonly string[]): void {
    this.options.onUnknownCommand?.(argv);
  }

  wakeCron(): void {
    this.#node?.cron.wake();
  }

  /**
   * Restarts the process's timing and its random sequence, for a repeatable run.
   * @param startedAtMs the time at which its bus links count as opened.
   */
  beginRun(startedAtMs: number): void {
    if (this.#inputs === null) return;
    this.#inputs.startedAtMs = startedAtMs;
    this.timing.restart(0);
    restartTiming(this.node, startedAtMs);
  }

  /** Whether the process's clock has no skew, and has not been set since the start. */
  get hasTrueClock(): boolean {
    return this.#clockAheadMs === 0 && !this.#clock.wasSet;
  }

  /** Whether the clock was set back and has not caught up, so that stored timestamps may lie in the future. */
  get repeatsTime(): boolean {
    return this.#clock.isRepeating;
  }

  /** The running node. Throws when the process is stopped. */
  get node(): Node {
    if (this.#node === null) throw new RedisTestClusterError('STOPPED', `${this.name} is not running`);
    return this.#node;
  }

  /**
   * Until when a blocking call, as in MIGRATE or DEBUG SLEEP, freezes the process; 0 if it is stopped, or
   * was not frozen since its start.
   */
  get frozenUntilMs(): number {
    return this.#inputs?.frozenUntilMs ?? 0;
  }

  get hasOwnScanOrder(): boolean {
    return this.network.strict && !this.network.keepsCommonScanOrder;
  }

  get hashSeed(): number | null {
    return this.network.strict ? this.random.seed : null;
  }

  get isRunning(): boolean {
    return this.#node !== null;
  }

  /**
   * Starts the process with what its disk holds. Does nothing if it is already running.
   * @param loadingMs the minimum virtual time that loading takes.
   */
  start(loadingMs = 0): void {
    if (this.#node !== null) return;
    // Refuse the pending connects. A replica reconnects as soon as its master has ended, and a real restart takes
    // longer than that attempt.
    if (this.#hasRun) this.network.refuseAttemptsAt(this.name);
    this.#hasRun = true;
    this.#clock = this.#newClock();
    this.timing = new Random(this.random.nextUint32());
    const { port, busPort, version, sentinel } = this.options;
    const config = readConfig(this.options);
    this.storage.changeDirectory(config.values.dir);
    const node = new Node(this, { version, config, sentinel, modules: this.options.modules });
    const former = formerRdbs.get(this.storage) ?? null;
    formerRdbs.delete(this.storage);
    node.load(loadingMs);
    this.keptRdb = null;
    if (former !== null && config.values.save.length === 0) {
      this.keptRdb = this.storage.read(config.values.dbfilename);
      if (former.content === null) this.storage.remove(former.name);
      else this.storage.write(former.name, former.content, true);
    }
    this.#ended = null;
    this.#node = node;
    this.#inputs = new ProcessInputs(node, this);
    this.network.processes.add(this);
    this.#stopListening = [...new Set([this.options.ip, this.ip])].flatMap((ip) => [
      this.network.listen(ip, busPort, {
        host: this.name,
        traffic: 'bus',
        accept: (end) => this.acceptBus(end),
      }),
      this.network.listen(ip, port, {
        host: this.name,
        traffic: 'replication',
        isSilent: () => this.isSuspended || node.pause.active !== null,
        accept: (end) =>
          this.refusesOtherHosts && end.peerHost !== this.name ? null : acceptStream(this, end),
      }),
    ]);
    node.unread.areHeld = this.#heldWaiters !== null;
    const kept = this.#keptClients;
    this.#keptClients = null;
    if (kept !== null) this.deliver(() => attachClients(node, kept));
    this.deliver(() => this.#node?.start());
    this.#observer.onStateChanged?.(this);
  }

  /** Ends the process as SIGKILL does: connections break and memory is lost, but the disk stays. */
  kill(): void {
    this.#comingBack?.cancel();
    const node = this.#node;
    if (node === null) return;
    this.#sendWaitingMigration?.();
    this.network.makeLazyConnections(this.name);
    const myself = node.cluster?.state.myself;
    if (myself !== undefined) this.lastIdentity = nodeIdentityOf(myself);
    this.#node = null;
    this.#ended = node;
    this.network.processes.delete(this);
    this.#inputs?.end();
    this.#inputs = null;
    for (const stop of this.#stopListening) stop();
    this.#stopListening = [];
    this.#isEnding = true;
    node.stop();
    this.#isEnding = false;
    this.network.dropConnectionsOf(this.name);
    this.network.onLossChanged();
    this.outside?.dropStreamsOf?.(this);
    if (this.#keptClients === null) this.#observer.onStateChanged?.(this);
    else this.outside?.dropBusLinksOf?.(this);
  }

  /**
   * Stops the node so that the next start() is like the first. The caller discards all its peers too.
   * @param keepsClients keeps its ports open and its clients connected. Call start() before anything else can
   * arrive.
   */
  discard(keepsClients: boolean): void {
    // The next start counts as the first, so it refuses no node that starts with it.
    this.#hasRun = false;
    this.#sendWaitingMigration?.();
    if (keepsClients) this.#keptClients = detachClients(this.node);
    // No peer is left to see links break, so the unused bus links need not be created.
    this.network.connectLazily(this.name, () => undefined);
    this.kill();
    this.#ended = null;
    this.#clockAheadMs = 0;
    this.#preconfigured = this.options.preconfigured ?? null;
  }

  /** Stops serving clients until releaseClients(), even across a restart of the node. */
  holdClients(): void {
    this.#heldWaiters ??= this.#node === null ? [] : suspendClients(this.#node);
  }

  releaseClients(): void {
    const waiters = this.#heldWaiters;
    this.#heldWaiters = null;
    if (waiters !== null) this.deliver(() => resumeClients(this.node, waiters));
  }

  /**
   * Whether this address is another node connecting to the client port. Always false, because built-in nodes use
   * separate links.
   */
  isPeer(_address: string): boolean {
    return false;
  }

  /**
   * Writes the node's data to its disk, as if the node had just saved. For a stopped process, this is the
   * data that it had when it ended.
   * @param isForOneStart puts the former RDB file back after the next start has loaded the new one, unless
   * the node has save points.
   */
  saveData(isForOneStart = false): void {
    const node = this.#node ?? this.#ended;
    if (!node) return;
    const name = node.config.values.dbfilename;
    const former = isForOneStart ? { name, content: this.storage.read(name) } : null;
    if (node.persistence.rdb.saveNow()) formerRdbs.set(this.storage, former);
    // A start with appendonly ignores the RDB file.
    const { aof, rewriter } = node.persistence;
    if (aof.state === 'wait-rewrite') rewriter.writeForNextStart();
  }

  /**
   * Deletes nodes.conf, or a Sentinel's rewritten configuration file, so that the process restarts as a new
   * node. The process must be stopped.
   */
  loseIdentity(): void {
    const saved = this.options.sentinel === undefined ? undefined : this.configFile?.path;
    this.storage.remove(saved ?? readConfig(this.options).values['cluster-config-file']);
  }

  /** Pauses the process as SIGSTOP does: connections stay open, but nothing is handled. */
  pause(): void {
    this.network.onChanged();
    this.#inputs?.pause();
  }

  /** Resumes the process as SIGCONT does, and handles the data and timers that have waited. */
  resume(): void {
    this.network.onChanged();
    this.#inputs?.resume(false);
    this.network.onLossChanged();
  }

  /** Marks the process as running again. Its data and timers still wait until resume(). */
  beginResume(): void {
    this.#inputs?.resume(true);
  }

  /**
   * Handles an event, such as received data, now or when the process resumes. A stopped process drops the
   * event.
   * @param source the event's connection, for ordering on resume.
   * @param bytes the room that the event takes in socket buffers while it waits.
   */
  deliver(run: () => void, source: InputSource | null = null, bytes = 0): void {
    this.#inputs?.take({ run, kind: 'data', source, bytes });
  }

  /** Bytes on this connection that do not fit the paused process's socket buffer, and so stay with the sender. */
  excessOf(source: InputSource): number {
    return this.#inputs?.excessOf(source) ?? 0;
  }

  /** Drops the bytes that did not fit in the socket buffer, because their sender has closed the connection. */
  dropExcess(source: InputSource): void {
    this.#inputs?.dropExcess(source);
  }

  warmUp(request: Uint8Array): void {
    if (this.#node !== null) this.options.warmUp?.(request, this.#node);
  }

  acceptClient(connection: ClientConnection): ClientSession {
    const session = this.node.acceptClient(connection);
    this.#inputs?.onConnection(session);
    return session;
  }

  /**
   * Accepts a bus link from another node.
   * @returns the handlers for its transport, or null if the process is stopped or not in cluster mode.
   */
  acceptBus(transport: BusTransport): ProcessBusLink | null {
    const link = this.#newLink(true);
    if (link === null) return null;
    link.attach(transport);
    this.#inputs?.acceptLink(link);
    return link;
  }

  /**
   * Creates a bus link to another process, as if they had connected at their start.
   * @returns both ends; null if either process is stopped.
   */
  joinBus(other: NodeProcess): readonly [own: ProcessBusLink, others: ProcessBusLink] | null {
    const own = this.#newLink(false, this.#inputs?.startedAtMs);
    const others = other.#newLink(true, other.#inputs?.startedAtMs);
    if (own === null || others === null) return null;
    const { busPort } = other.options;
    const [near, far] = this.network.join(this.name, this.ip, other.ip, busPort, 'bus', [own, others]);
    own.attach(near);
    others.attach(far);
    return [own, others];
  }

  // The methods of NodeHost

  takePreconfiguredState(): PreconfiguredState | null {
    const preconfigured = this.#preconfigured;
    this.#preconfigured = null;
    return preconfigured;
  }

  isBusRefused(ip: string, busPort: number): boolean {
    return this.outside?.carriesInnerBus !== true && this.network.refusesAtOnce(this.#ipOf(ip), busPort);
  }

  connectBus(givenHost: string, givenPort: number): BusLink | null {
    const { ip: host, busPort } = this.network.redirectHooks?.redirectBus(givenHost, givenPort) ?? {
      ip: givenHost,
      busPort: givenPort,
    };
    // cluster-announce-ip can hold a name.
    const listed = this.lookUp(host);
    if (listed === null) return null;
    const ip = listed ?? this.#ipOf(host);
    const link = this.#newLink(false);
    if (link === null) return null;
    const inner =
      this.network.isOwn(ip, busPort) && (listed !== undefined || this.outside?.carriesInnerBus !== true);
    const from = this.ownIp !== null && isLoopback(host) ? LOOPBACK_IP : this.ip;
    const transport =
      inner || this.outside === null
        ? this.network.connect(this.name, from, ip, busPort, 'bus', link)
        : this.outside.connectBus(this, ip, busPort, link);
    if (transport === null) return null;
    link.attach(transport);
    return link;
  }

  lookUp(name: string, blocks = true): string | null | undefined {
    const answer = this.network.resolver?.lookUp(name, blocks, this.name);
    if (answer === 'hangs' && blocks) this.freeze(LOOKUP_TIMEOUT_MS);
    return typeof answer === 'string' ? null : answer?.address;
  }

  isSamePort(host: string, one: number, other: number): boolean {
    if (this.ownIp === null) return false;
    const ip = this.lookUp(host, false) ?? host;
    return [one, other].every((port) => this.network.resolver?.isClientPort(ip, port));
  }

  connectStream(host: string, port: number, handlers: ByteStreamHandlers): ByteStream | null {
    const listed = this.lookUp(host);
    if (listed === null) return null;
    const ip = listed ?? this.#ipOf(host);
    if (this.outside === null || this.network.isOwn(ip, port)) return connectStream(this, ip, port, handlers);
    const to = this.network.redirectHooks?.redirect(listed ?? host, port) ?? { host, port };
    if (to.port !== port) this.redirectedPorts.set(`${host}:${port}`, to.port);
    if (this.network.isOwn(to.host, to.port)) return connectStream(this, to.host, to.port, handlers);
    return this.outside.connectStream(this, to.host, to.port, handlers);
  }

  connectBlocking(
    host: string,
    port: number,
    timeoutMs: number,
    spend: (durationMs: number) => void,
  ): BlockingConnection | ConnectFailure {
    const { network, name: from } = this;
    const answer = network.resolver?.lookUp(host, true, from);
    if (answer === 'hangs') spend(LOOKUP_TIMEOUT_MS);
    if (typeof answer === 'string') return 'unresolved';
    let to = { host: answer?.address ?? this.#ipOf(host), port };
    if (this.outside !== null && !network.isOwn(to.host, port)) {
      to = network.redirectHooks?.redirect(answer?.address ?? host, port) ?? { host, port };
      if (!network.isOwn(to.host, to.port))
        return this.outside.connectBlocking(this, to.host, to.port, timeoutMs, spend);
    }
    const ip = to.host;
    const route = network.resolver?.route(ip, to.port);
    if (route === 'swallowed') {
      spend(timeoutMs);
      return 'timeout';
    }
    const isLost = (): boolean => network.resolver?.route(ip) === 'swallowed';
    return connectBlocking(
      { from, fromIp: this.ip, ip, port: to.port, ...route, network, spend, isLost },
      timeoutMs,
    );
  }

  awaitTarget(target: MigrationTarget, onEnd: (wait: TargetWaitResult) => void): boolean {
    const { network, node } = this;
    const listed = this.lookUp(target.host, false);
    const silence =
      listed === null ? null : migrateStallOf(network, this.name, listed ?? this.#ipOf(target.host), target);
    if (silence === null || this.#inputs === null) return false;
    const stopWaiting = waitForMigrateTarget(silence, network.clock, this.#inputs, (wait) => {
      this.#sendWaitingMigration = null;
      onEnd(wait);
    });
    this.#sendWaitingMigration = () => node.handle(stopWaiting);
    return true;
  }

  log(level: LogLevel, text: string): void {
    // Nothing is logged while kill() stops the node.
    if (!this.#isEnding) this.#observer.onLog(this, level, text);
  }

  emit(event: NodeEvent): void {
    this.#observer.onEvent(this, event);
  }

  freeze(durationMs: number): void {
    this.#inputs?.freeze(durationMs);
  }

  continueScript(step: () => void, busy: boolean): void {
    this.#inputs?.continueScript(step, busy);
  }

  endScript(): void {
    this.#inputs?.endScript();
  }

  get processId(): number {
    return this.options.processId ?? 1;
  }

  spawnChild(onKilled: (signal: number) => void): ChildProcess | null {
    return this.options.spawnChild?.((signal) => this.deliver(() => onKilled(signal))) ?? null;
  }

  onShutdown(): void {
    this.options.onShutdown?.();
  }

  exit(reason: string, code = 0): void {
    if (reason !== '') this.log('notice', reason);
    this.network.clock.schedule(this.network.clock.nowMs(), () => {
      this.kill();
      this.#observer.onExit?.(this, code);
    });
  }

  restart(delayMs: number): void {
    const { clock } = this.network;
    clock.schedule(clock.nowMs(), () => {
      this.kill();
      this.#comingBack = clock.schedule(clock.nowMs() + delayMs, () => this.start());
    });
  }

  get configFile(): ConfigFile | null {
    return configFileFor(this.options);
  }

  /** The address on the virtual network of a host that is not in the table of hostnames. */
  #ipOf(host: string): string {
    if (this.ownIp !== null && isLoopback(host)) return this.ownIp;
    return host === 'localhost' ? this.options.ip : host;
  }

  #newClock(): ProcessClock {
    const clock: ProcessClock = new ProcessClock(
      this.network.clock,
      this.#clockAheadMs,
      this.network.nextRank(),
      (run) => {
        // Timers from before a restart do not run.
        if (this.#clock === clock) this.#inputs?.onTimer(run);
      },
    );
    return clock;
  }

  #newLink(inbound: boolean, createdAtMs = this.#clock.nowMs()): ProcessBusLink | null {
    if (this.#inputs?.machine == null) return null;
    return new ProcessBusLink(this.#inputs, inbound, createdAtMs);
  }
}
