/** The process a node lives in: it can be started, killed, paused and restarted, and keeps its address and its disk meanwhile. */

import type { ClusterBrain } from '../cluster/brain.js';
import type { BusLink } from '../cluster/bus/bus-link.js';
import type { BusMessage } from '../cluster/bus/message.js';
import type { ToldAddresses } from '../cluster/describe/endpoint.js';
import type { BornState } from '../cluster/membership/formed-view.js';
import type { ConfigFile } from '../commands/context.js';
import type { BlockingConnection } from '../commands/generic/migration-link.js';
import { Config, type ConfigLine, type ConfigValue } from '../config/config.js';
import { linesOf, parseConfigFile } from '../config/config-file.js';
import type { ClientGate } from '../node/clients/client-gate.js';
import type { ClientSession } from '../node/clients/client-session.js';
import { Node } from '../node/node.js';
import type {
  ClientConnection,
  LogLevel,
  NodeEvent,
  NodeHost,
  NodeStorage,
  ScriptingHost,
} from '../node/ports.js';
import { configFileOf } from '../node/settings/config-file.js';
import type { ChildProcess } from '../persistence/ports.js';
import type { RedisVersion } from '../releases/releases.js';
import type { ByteStream, ByteStreamHandlers } from '../replication/ports.js';
import type { Clock, Timer } from '../time/clock.js';
import type { Random } from '../time/random.js';
import { connectBlocking } from './blocking-connection.js';
import { Inbox, type Input, type Source } from './inbox.js';
import { acceptMemoryBus, connectMemoryBus, joinMemoryBus } from './memory-bus.js';
import { acceptStream, connectStream } from './memory-stream.js';
import type { HostId, Network } from './network.js';
import {
  type BusTransport,
  type BusTransportHandlers,
  type LinkOwner,
  messageBytes,
  ProcessBusLink,
} from './process-bus-link.js';
import { ProcessClock } from './process-clock.js';

/** How a node reaches addresses that are not in this process. */
export interface OutsideConnector {
  /** True when bus links between nodes of this process go over sockets as well. */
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
  /** The process has ended. */
  dropStreamsOf?(process: NodeProcess): void;
  /** As `connectBlocking` of the node's host; real time passes meanwhile. */
  connectBlocking(
    process: NodeProcess,
    host: string,
    port: number,
    timeoutMs: number,
  ): BlockingConnection | 'refused' | 'timeout';
}

/** A gate that also decides who comes in. */
export interface ClientDoor extends ClientGate {
  /** A client connects from that address. `stall`: it is never answered. */
  onConnect(address: string): 'accept' | 'reset' | 'stall';
}

export interface NodeProcessOptions {
  /** A name that tells the nodes of a cluster apart in logs and rules. */
  readonly name: HostId;
  readonly ip: string;
  readonly port: number;
  readonly busPort: number;
  readonly version: RedisVersion;
  /** Directives given at start; each start begins with these. A function reads all of them anew, those of the file too. */
  readonly config: Readonly<Record<string, ConfigValue | undefined>> | (() => readonly ConfigLine[]);
  /** What CONFIG REWRITE writes; left out: a file in the storage, which the next start reads. */
  readonly configFile?: ConfigFile | null;
  readonly storage: NodeStorage;
  /** Its first life begins as a member of a cluster that is formed. */
  readonly born?: BornState | undefined;
  /** Of the operating system, for a node that is a process of its own. */
  readonly processId?: number;
  /** Absent: nodes run no scripts. */
  readonly scripting?: ScriptingHost;
  /** Starts a process that stands for a child which saves. */
  spawnChild?(onKilled: (signal: number) => void): ChildProcess | null;
  /** SHUTDOWN is about to end the process. */
  onShutdown?(): void;
}

export interface ProcessObserver {
  onEvent(process: NodeProcess, event: NodeEvent): void;
  onLog(process: NodeProcess, level: LogLevel, text: string): void;
  /** The process started or ended: its listeners have to follow. */
  onStateChanged?(process: NodeProcess): void;
  /** The process ended by itself. */
  onExit?(process: NodeProcess, code: number): void;
}

export type ProcessState = 'running' | 'paused' | 'stopped';

export class NodeProcess implements NodeHost {
  readonly options: NodeProcessOptions;
  readonly network: Network;
  readonly random: Random;
  readonly storage: NodeStorage;
  readonly scripting: ScriptingHost | null;
  outside: OutsideConnector | null = null;
  /** What stands between this process and its clients, in all its lives. */
  gate: ClientDoor | null = null;
  /** Addresses that only clients are told, in all its lives. */
  toldAddresses: ToldAddresses | null = null;
  /** What becomes of messages of the bus before the node gets them; null = they stay as they are. */
  busFilter: ((message: BusMessage) => BusMessage | null) | null = null;
  readonly #observer: ProcessObserver;
  #clock: ProcessClock;
  /** How far the clock of its machine is ahead of the cluster's time, in all its lives. */
  #clockAheadMs = 0;
  #node: Node | null = null;
  /** What the last life left: its memory can still be saved. */
  #ended: Node | null = null;
  #life: ProcessLife | null = null;
  #state: ProcessState = 'stopped';
  /** What arrived while the process was paused. */
  readonly #inbox = new Inbox();
  /** Bus connections that came while the node loads at its start, and all that came over them: they wait in the backlog of the port. */
  readonly #backlog = new Map<Source, Input[]>();
  /** A script was left in the middle, and goes on with that step: nothing else is handled, or, when it is busy, no timer. */
  #script: { readonly busy: boolean; readonly step: () => void } | null = null;
  /** Timers that wait for the script's end. */
  #afterScript: Input[] = [];
  #linksToFlush: ProcessBusLink[] = [];
  #stopListening: (() => void)[] = [];
  #draining = false;
  #frozenUntilMs = 0;
  #isEnding = false;
  /** Of DEBUG RESTART. */
  #comingBack: Timer | null = null;
  #born: BornState | null;
  /** What the node was when it last ended; null before. */
  lastIdentity: { readonly id: string; readonly isReplica: boolean } | null = null;

  constructor(network: Network, random: Random, options: NodeProcessOptions, observer: ProcessObserver) {
    this.network = network;
    this.random = random;
    this.options = options;
    this.storage = options.storage;
    this.scripting = options.scripting ?? null;
    this.#observer = observer;
    this.#born = options.born ?? null;
    this.#clock = this.#newClock();
  }

  get name(): HostId {
    return this.options.name;
  }

  get state(): ProcessState {
    return this.#state;
  }

  get clock(): Clock {
    return this.#clock;
  }

  /** The clock of its machine is set while the process runs, or while it does not. @param byMs back when negative. */
  jumpClock(byMs: number): void {
    this.#clockAheadMs += byMs;
    this.#clock.jump(byMs);
  }

  /** Sets the clock right, for a process that does not run. */
  restoreClock(): void {
    this.#clockAheadMs = 0;
  }

  /** Its clock is as if nobody had ever set it. */
  get hasTrueClock(): boolean {
    return this.#clockAheadMs === 0 && !this.#clock.wasSet;
  }

  /** Its clock was set back, and it may know of moments that are still to come. */
  get repeatsTime(): boolean {
    return this.#clock.isRepeating;
  }

  /** The running node. Throws when the process is stopped. */
  get node(): Node {
    if (this.#node === null) throw new Error(`${this.name} is not running`);
    return this.#node;
  }

  /** Until when a command held the whole process up (MIGRATE to who does not answer, DEBUG SLEEP); 0 = never. */
  get frozenUntilMs(): number {
    return this.#frozenUntilMs;
  }

  get isRunning(): boolean {
    return this.#node !== null;
  }

  /**
   * Starts the process with what its disk holds. Does nothing when it runs.
   * @param loadingMs virtual time that loading takes at least.
   */
  start(loadingMs = 0): void {
    if (this.#node !== null) return;
    this.#clock = this.#newClock();
    const { ip, port, busPort, version } = this.options;
    const config = this.#readConfig();
    this.storage.changeDirectory(config.values.dir);
    const node = new Node(this, { version, config });
    node.load(loadingMs);
    this.#ended = null;
    this.#node = node;
    this.#life = new ProcessLife(this, this.#node.cluster);
    this.#state = 'running';
    this.#stopListening = [
      this.network.listen(ip, busPort, {
        host: this.name,
        traffic: 'bus',
        accept: (end) => acceptMemoryBus(this, end),
      }),
      this.network.listen(ip, port, {
        host: this.name,
        traffic: 'replication',
        accept: (end) => acceptStream(this, end),
      }),
    ];
    this.deliver(() => this.#node?.start());
    this.#observer.onStateChanged?.(this);
  }

  /** The process ends at once, as by SIGKILL: connections break, memory is lost, the disk stays. */
  kill(): void {
    this.#comingBack?.cancel();
    const node = this.#node;
    if (node === null) return;
    this.network.makeLateConnections(this.name);
    const myself = node.cluster?.state.myself;
    if (myself !== undefined) this.lastIdentity = { id: myself.id, isReplica: myself.isReplica };
    this.#node = null;
    this.#ended = node;
    if (this.#life !== null) this.#life.brain = null;
    this.#state = 'stopped';
    this.#inbox.clear();
    this.#backlog.clear();
    this.#script = null;
    this.#afterScript = [];
    this.#linksToFlush = [];
    this.#frozenUntilMs = 0;
    for (const stop of this.#stopListening) stop();
    this.#stopListening = [];
    this.#isEnding = true;
    node.stop();
    this.#isEnding = false;
    this.network.dropConnectionsOf(this.name);
    this.outside?.dropStreamsOf?.(this);
    this.#observer.onStateChanged?.(this);
  }

  /** Another node of the cluster connects from there to the port of clients. Ours have ways of their own. */
  isPeer(_address: string): boolean {
    return false;
  }

  /** Writes the data that the process has, or had when it ended, to its disk, as if it had just saved them. */
  saveData(): void {
    (this.#node ?? this.#ended)?.persistence.rdb.saveNow();
  }

  /** Its nodes.conf is gone: its next life is that of a new node. It must not run. */
  loseIdentity(): void {
    this.storage.remove(this.#readConfig().values['cluster-config-file']);
  }

  /** As SIGSTOP: connections stay open, nothing is handled or answered. */
  pause(): void {
    if (this.#state === 'running') this.#state = 'paused';
  }

  /** As SIGCONT: what arrived meanwhile is handled in order. */
  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'running';
    if (this.#script !== null) this.#stepLater();
    this.#drainInbox();
  }

  /**
   * Handles an input now, or when the process wakes; drops it when the process is stopped.
   * @param source the connection that it came over, by which inputs take their turns then.
   * @param bytes what it takes in the buffers of sockets until then.
   */
  deliver(run: () => void, source: Source | null = null, bytes = 0): void {
    this.#take({ run, kind: 'data', source, bytes });
  }

  /** As deliver(), for what came over a link of the bus. @param message null: it takes no room in a socket. */
  deliverFromBus(run: () => void, link: ProcessBusLink, message: BusMessage | null): void {
    const node = this.#node;
    if (node !== null && this.#backlog.size === 0 && this.#isOpenTo('bus')) {
      this.#handle(node, run);
      return;
    }
    const bytes = message === null ? 0 : messageBytes(message);
    const input: Input = { run, kind: 'bus', source: link, bytes };
    const waiting = this.#backlog.get(link);
    if (waiting === undefined) this.#take(input);
    else waiting.push(input);
  }

  /** Bytes that were sent over that connection and that no socket takes, as the process stands still: the sender has them. */
  excessOf(source: Source): number {
    return this.#inbox.excessOf(source);
  }

  /** The sender closed the connection. */
  dropExcess(source: Source): void {
    this.#inbox.dropExcess(source);
  }

  acceptClient(connection: ClientConnection): ClientSession {
    const session = this.node.acceptClient(connection);
    if (this.#sleeps) this.#inbox.open(session);
    return session;
  }

  /** Another node opened a bus link to this one. @returns what its transport has to call, or null when the process is stopped. */
  acceptBus(transport: BusTransport): ProcessBusLink | null {
    const link = this.#newLink(true);
    if (link === null) return null;
    link.attach(transport);
    const accept: Input = {
      run: () => this.#node?.cluster?.onInboundLink(link),
      kind: 'accept',
      source: link,
      bytes: 0,
    };
    // News of the cluster might change the data that are being loaded (clusterAcceptHandler of cluster.c).
    if (this.#node?.isStarting === true) this.#backlog.set(link, [accept]);
    else {
      if (this.#sleeps) this.#inbox.open(link);
      this.#take(accept);
    }
    return link;
  }

  /** Has a bus link to another process, as if they had connected at that time. @returns its two ends; null when one of them does not run. */
  joinBus(other: NodeProcess, joinedAtMs: number): readonly [own: BusLink, others: BusLink] | null {
    const own = this.#newLink(false, joinedAtMs);
    const others = other.#newLink(true, joinedAtMs);
    if (own === null || others === null) return null;
    const [near, far] = joinMemoryBus(this, other, [own, others]);
    own.attach(near);
    others.attach(far);
    return [own, others];
  }

  #take(input: Input): void {
    const node = this.#node;
    if (node === null) return;
    if (this.#isOpenTo(input.kind)) {
      this.#handle(node, input.run);
    } else if (this.#sleeps || (!this.#inbox.isEmpty && !this.#draining)) {
      this.#inbox.push(input);
    } else {
      this.#afterScript.push(input);
    }
  }

  /** Such an input is handled at once. */
  #isOpenTo(kind: Input['kind']): boolean {
    if (this.#sleeps || (!this.#inbox.isEmpty && !this.#draining)) return false;
    return kind !== 'timer' || this.#script === null;
  }

  #handle(node: Node, run: () => void): void {
    node.handle(run);
    // After DEBUG SLEEP in that input, they leave when the node wakes.
    if (!node.halted) this.flushLinks();
    if (this.#backlog.size > 0 && !node.isStarting) this.#acceptWaiting();
  }

  /** The node has loaded its data: it accepts all who wait, then reads what they sent. */
  #acceptWaiting(): void {
    const waiting = [...this.#backlog.values()];
    this.#backlog.clear();
    for (const [accept] of waiting) if (accept !== undefined) this.#take(accept);
    for (const inputs of waiting) for (const input of inputs.slice(1)) this.#take(input);
  }

  // NodeHost

  takeBornState(): BornState | null {
    const born = this.#born;
    this.#born = null;
    return born;
  }

  connectBus(ip: string, busPort: number): BusLink | null {
    const link = this.#newLink(false);
    if (link === null) return null;
    const inner = this.network.isOwn(ip, busPort) && this.outside?.carriesInnerBus !== true;
    const transport =
      inner || this.outside === null
        ? connectMemoryBus(this, ip, busPort, link)
        : this.outside.connectBus(this, ip, busPort, link);
    if (transport === null) return null;
    link.attach(transport);
    return link;
  }

  connectStream(host: string, port: number, handlers: ByteStreamHandlers): ByteStream | null {
    if (this.outside === null || this.network.isOwn(host, port))
      return connectStream(this, host, port, handlers);
    return this.outside.connectStream(this, host, port, handlers);
  }

  connectBlocking(
    host: string,
    port: number,
    timeoutMs: number,
    spend: (durationMs: number) => void,
  ): BlockingConnection | 'refused' | 'timeout' {
    const { network, name: from, options } = this;
    const ip = host === 'localhost' ? options.ip : host;
    if (this.outside !== null && !network.isOwn(ip, port))
      return this.outside.connectBlocking(this, host, port, timeoutMs);
    return connectBlocking({ from, fromIp: options.ip, ip, port, network, spend }, timeoutMs);
  }

  log(level: LogLevel, text: string): void {
    // What is taken down with a dead process is not told any more.
    if (!this.#isEnding) this.#observer.onLog(this, level, text);
  }

  emit(event: NodeEvent): void {
    this.#observer.onEvent(this, event);
  }

  freeze(durationMs: number): void {
    this.#frozenUntilMs = Math.max(this.#frozenUntilMs, this.network.clock.nowMs()) + durationMs;
    // When it wakes, it first goes on with what it was at.
    this.#inbox.putFirst([{ run: () => undefined, kind: 'data', source: null, bytes: 0 }]);
    this.network.clock.schedule(this.#frozenUntilMs, () => this.#drainInbox());
  }

  continueScript(step: () => void, busy: boolean): void {
    this.#script = { busy, step };
    this.#stepLater();
  }

  endScript(): void {
    this.#script = null;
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

  /** The link has messages, which leave when the input in hand is done. */
  flushLater(link: ProcessBusLink): void {
    this.#linksToFlush.push(link);
  }

  flushLinks(): void {
    while (this.#linksToFlush.length > 0) {
      const links = this.#linksToFlush;
      this.#linksToFlush = [];
      for (const link of links) link.flush();
    }
  }

  get configFile(): ConfigFile | null {
    return this.options.configFile === undefined ? configFileOf(this.storage) : this.options.configFile;
  }

  #readConfig(): Config {
    const { config, version } = this.options;
    if (typeof config === 'function') return new Config(config(), version);
    const rewritten = this.configFile?.read() ?? null;
    if (rewritten === null) return new Config(config, version);
    // CONFIG REWRITE has put all users into the file, those that were given at first and are gone now left out.
    const given = linesOf(config).filter(({ name }) => name !== 'user');
    return new Config([...given, ...parseConfigFile(rewritten)], version);
  }

  #drainInbox(): void {
    if (this.#draining) return;
    this.#draining = true;
    try {
      if (!this.#sleeps) this.#inbox.arrange();
      while (!this.#sleeps) {
        const input = this.#inbox.shift();
        if (input === undefined) break;
        this.#take(input);
      }
    } finally {
      this.#draining = false;
    }
  }

  get #sleeps(): boolean {
    return this.#isStill || this.#script?.busy === false;
  }

  get #isStill(): boolean {
    return this.#state !== 'running' || this.#frozenUntilMs > this.network.clock.nowMs();
  }

  #stepLater(): void {
    const script = this.#script;
    this.scripting?.later?.(() => {
      // It was killed meanwhile, or is paused: then resume() brings it back.
      if (script === null || this.#script !== script || this.#state !== 'running') return;
      this.#step(script.step);
    });
  }

  #step(step: () => void): void {
    const node = this.#node;
    node?.handle(step);
    if (this.#node !== node || node === null || this.#script?.busy === false) return;
    this.flushLinks();
    if (this.#script === null) {
      this.#inbox.putFirst(this.#afterScript);
      this.#afterScript = [];
    }
    this.#drainInbox();
  }

  #newClock(): ProcessClock {
    const clock: ProcessClock = new ProcessClock(this.network.clock, this.#clockAheadMs, (run) => {
      // Timers of an earlier life of the process are not run.
      if (this.#clock !== clock) return;
      const node = this.#node;
      if (node !== null && this.#isOpenTo('timer')) this.#handle(node, run);
      else this.#take({ run, kind: 'timer', source: null, bytes: 0 });
    });
    return clock;
  }

  #newLink(inbound: boolean, createdAtMs = this.#clock.nowMs()): ProcessBusLink | null {
    if (this.#life?.brain == null) return null;
    return new ProcessBusLink(this.#life, inbound, createdAtMs);
  }
}

/** One life of a process, from its start to its end: its links die with it. */
class ProcessLife implements LinkOwner {
  readonly #process: NodeProcess;
  brain: ClusterBrain | null;

  constructor(process: NodeProcess, brain: ClusterBrain | null) {
    this.#process = process;
    this.brain = brain;
  }

  hear(message: BusMessage): BusMessage | null {
    const { busFilter } = this.#process;
    return busFilter === null ? message : busFilter(message);
  }

  onQueued(link: ProcessBusLink): void {
    this.#process.flushLater(link);
  }

  deliver(input: () => void, link: ProcessBusLink, message: BusMessage | null): void {
    this.#process.deliverFromBus(input, link, message);
  }

  excessOf(link: ProcessBusLink): number {
    return this.#process.excessOf(link);
  }

  dropExcess(link: ProcessBusLink): void {
    this.#process.dropExcess(link);
  }
}
