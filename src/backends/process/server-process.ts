/** A node of a cluster that is a real server: started, stopped and asked as one of our own. */

import { escaped } from '../../base/arguments.js';
import { redactText } from '../../base/secrets.js';
import { NODE_ID_LENGTH } from '../../cluster/constants.js';
import type { ToldAddress } from '../../cluster/describe/endpoint.js';
import { Config, type ConfigValue } from '../../config/config.js';
import { holdProcessFor, realNowMs } from '../../io/natives.js';
import type { NodePorts } from '../../io/node-ports.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { Network } from '../../network/network.js';
import type { ProcessState } from '../../network/node-process.js';
import type { ClientSession } from '../../node/clients/client-session.js';
import type { ClientConnection, NodeEvent } from '../../node/ports.js';
import type { TopologyKind } from '../../protocol/capabilities.js';
import type { RedisVersion } from '../../releases/releases.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { Random } from '../../time/random.js';
import { nodesConfOfNew } from '../attached/first-contact.js';
import type { Disk, Instance, NodeAddress, NodeObserver } from '../backend.js';
import { inertHost } from '../proxy/inert-host.js';
import { type RelayHost, RelayNode } from '../proxy/relay-node.js';
import { RuledPipe } from '../proxy/ruled-pipe.js';
import { LastMemory } from './last-memory.js';
import { shortenLives } from './lives.js';
import { eventOfLog } from './log-events.js';
import { unsupported } from './refusals.js';
import { ServerCommands, type ServerReply } from './server-commands.js';
import { ServerDisk } from './server-disk.js';
import { ServerLink, type ServerLinkHandlers } from './server-link.js';
import type { ServerRunner } from './server-runner.js';
import { lookAt, type ServerView } from './server-view.js';
import { changesOf } from './view-events.js';
import { pause } from './while-awake.js';

export interface ServerOptions {
  readonly runner: ServerRunner;
  readonly version: RedisVersion;
  /** Where clients find it. */
  readonly ports: NodePorts;
  readonly disk: Disk;
  readonly topology: TopologyKind;
  /** Where other nodes reach it, when the backend knows that. */
  readonly announced?: NodeAddress;
  onStopped?(): void;
  readonly pump: RealTimePump;
  /** Its directives, of which the test kit looks at some. */
  readonly config: Readonly<Record<string, ConfigValue>>;
  /** The arguments of AUTH for the test kit itself, as they are now; empty: it need not log in. */
  login(): readonly ByteString[];
  /** Other servers come from there; null: nobody but clients comes. */
  readonly peerSource: string | null;
  /** The name of the server that listens there, inside. */
  nameOfInnerPort(port: number): string;
  /** Where clients find the node with that id, when it is not where its cluster says. */
  placeOf?(id: string): ToldAddress | null;
  /** Why nobody may send that command; null: everybody may. */
  refusalOf?(argv: readonly ByteString[]): ErrorReply | null;
}

const RETRY_MS = 5;
const LOOK_MS = 20;
/** After that a life that ends at the next millisecond is over. */
const GRACE_MS = 3;
/** Log lines that an error shows. */
const SHOWN_LINES = 12;
/** Directives that the test kit itself looks at. */
const MIRRORED = ['cluster-node-timeout', 'requirepass', 'cluster-config-file'];
/** Names or slots that one command asks for. */
const PIECE = 1000;

type Fate = 'put aside' | 'saved' | 'forgotten';

export class ServerProcess implements Instance, RelayHost {
  readonly builtIn = null;
  readonly name: string;
  readonly version: RedisVersion;
  readonly ports: NodePorts;
  readonly disk: Disk;
  readonly network: Network;
  gate: Instance['gate'] = null;
  toldAddresses: Instance['toldAddresses'] = null;
  busFilter: Instance['busFilter'] = null;
  lastIdentity: Instance['lastIdentity'] = null;
  readonly #random: Random;
  readonly #replicaAddresses = new Set<string>();
  readonly #server: ServerOptions;
  readonly #observing: NodeObserver;
  #relay: RelayNode | null = null;
  #commands: ServerCommands | null = null;
  #view: ServerView | null = null;
  #processState: ProcessState = 'stopped';
  #work: Promise<void> = Promise.resolve();
  #refreshing: Promise<void> | null = null;
  #next: Promise<void> | null = null;
  /** Null: the server is not ours. */
  readonly #memory: LastMemory | null;
  /** What is to become of its memory when it ends. */
  #atEnd: Fate = 'put aside';
  /** Whoever wakes a server to ask for its data has it run what clients had sent. */
  #endedPaused = false;
  #lines: string[] = [];

  constructor(network: Network, random: Random, server: ServerOptions, observer: NodeObserver) {
    const { ports, disk } = server;
    this.name = `${ports.host}:${ports.port}`;
    this.version = server.version;
    this.ports = ports;
    this.disk = disk;
    this.network = network;
    this.#random = random;
    ports.attach(this);
    this.#server = server;
    this.#observing = observer;
    this.#memory = disk instanceof ServerDisk ? new LastMemory(disk) : null;
  }

  get runner(): ServerRunner {
    return this.#server.runner;
  }

  get state(): ProcessState {
    return this.#processState;
  }

  get isRunning(): boolean {
    return this.#relay !== null;
  }

  get node(): RelayNode {
    if (this.#relay === null) throw new Error(`${this.name} is not running`);
    return this.#relay;
  }

  get login(): readonly ByteString[] {
    return this.#server.login();
  }

  get addressForNodes(): NodeAddress {
    const { runner } = this;
    if (this.#server.announced !== undefined) return this.#server.announced;
    const myself = this.node.cluster?.state.myself;
    if (myself === undefined) return { ip: runner.place.host, port: runner.place.port, busPort: 0 };
    const { ip, port, tlsPort, busPort } = myself;
    return {
      ip: ip || runner.place.host,
      port: (runner.place.tls === null ? port : tlsPort) || port,
      busPort,
    };
  }

  get hasAnswered(): boolean {
    return this.#relay?.hasAnswered ?? true;
  }

  shutDown(): Promise<void> | null {
    const commands = this.#commands;
    return commands === null ? null : (this.runner.shutDown?.(commands) ?? null);
  }

  /** It does not run as far as is known: somebody may have started it. */
  async answers(): Promise<boolean> {
    const commands = new ServerCommands(this.runner.place, this.runner.patienceMs);
    const answer = await commands.run('PING').catch(() => null);
    commands.close();
    return answer !== null;
  }

  /** Resolves when it serves, or has ended, as it was told last. @throws Error with its last lines when it does not start. */
  settled(): Promise<void> {
    return this.#work;
  }

  start(loadingMs = 0): void {
    if (this.#relay !== null) return;
    const { config, version, topology } = this.#server;
    const mirrored = Object.fromEntries(
      Object.entries(config).filter(([name]) => MIRRORED.includes(name.toLowerCase())),
    );
    const host = inertHost(this, this.#random, this.runner.identity());
    this.#relay = this.#mirrored(
      new RelayNode(this, host, {
        version,
        config: new Config({ ...mirrored, 'cluster-enabled': topology === 'cluster' }, version),
      }),
    );
    this.#processState = 'running';
    const before = this.#work;
    this.#work = before.catch(() => undefined).then(() => this.#run(loadingMs));
    this.#work.catch(() => undefined);
  }

  kill(): void {
    const relay = this.#relay;
    if (relay === null) return;
    const myself = relay.cluster?.state.myself;
    if (myself !== undefined) this.lastIdentity = { id: myself.id, isReplica: myself.isReplica };
    this.#relay = null;
    this.#endedPaused = this.#processState === 'paused';
    const fate = this.#endedPaused ? 'forgotten' : this.#atEnd;
    this.#atEnd = 'put aside';
    this.#processState = 'stopped';
    relay.stop();
    const starting = this.#work.catch(() => undefined);
    this.#work = starting.then(() => this.#end(fate));
    this.#work.catch(() => undefined);
    this.ports.close().catch(() => undefined);
    this.#server.onStopped?.();
  }

  /** It saves when it is killed: until then there may be more to save. */
  saveData(): void {
    if (this.#processState === 'paused' || this.#endedPaused)
      throw unsupported('to keep the data of a paused node', 'resume() it before it ends');
    if (this.isRunning) this.#atEnd = 'saved';
    else this.#work = this.#work.then(() => this.#memory?.bringBack());
  }

  /** Its view is read from that file before it has made one itself, so it gets the one that it would make. */
  loseIdentity(): void {
    const { disk } = this;
    const { port, busPort } = this.ports;
    const id = this.#random.hex(NODE_ID_LENGTH);
    if (disk instanceof ServerDisk) disk.save('nodes.conf', nodesConfOfNew({ id, ip: '', port, busPort }));
  }

  /** It ends with the whole cluster: nobody will ask for what it had. */
  forgetData(): void {
    if (this.isRunning) this.#atEnd = 'forgotten';
  }

  pause(): void {
    if (this.#processState !== 'running') return;
    this.#after(this.runner.pause());
    this.#processState = 'paused';
  }

  resume(): void {
    if (this.#processState !== 'paused') return;
    this.#after(this.runner.resume());
    this.#processState = 'running';
  }

  #after(work: void | Promise<void>): void {
    if (work !== undefined) this.#work = this.#work.then(() => work);
  }

  deliver(run: () => void): void {
    this.#relay?.handle(run);
  }

  acceptClient(connection: ClientConnection): ClientSession {
    return this.node.acceptClient(connection);
  }

  async filledSlots(slots: readonly number[]): Promise<ReadonlySet<number>> {
    const counts = await this.#ask(slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', String(slot)]));
    return new Set(slots.filter((_slot, index) => counts[index] !== 0));
  }

  keysInSlot(slot: number, most: number): ByteString[] {
    return (this.#view?.keys.get(slot) ?? []).slice(0, most);
  }

  async keyNames(): Promise<readonly ByteString[]> {
    const names = new Set<ByteString>();
    for (let cursor = '0'; ; ) {
      const [reply] = await this.#ask([['SCAN', cursor, 'COUNT', String(PIECE)]]);
      const [next, found] = reply as [ByteString, ByteString[]];
      for (const name of found) names.add(name);
      if (next === '0') return [...names];
      cursor = next;
    }
  }

  /** What has a time to live lives so much shorter; a replica hears of it from its master. */
  async age(byMs: number): Promise<void> {
    if (this.#view?.state.myself.isMaster !== true) return;
    const over = await shortenLives((commands) => this.#ask(commands), byMs);
    if (over.length === 0) return;
    await pause(GRACE_MS);
    // Whoever looks at them lets them go, and they are counted no longer.
    await this.#ask(over.map((key) => ['TYPE', key]));
  }

  /** Of the test kit itself. @throws Error with the text of the first error reply. */
  #ask(commands: readonly (readonly ByteString[])[]): Promise<ServerReply[]> {
    return holdProcessFor(this.#askAll(commands));
  }

  async #askAll(commands: readonly (readonly ByteString[])[]): Promise<ServerReply[]> {
    const server = this.#commands;
    if (server === null) throw new Error(`${this.name} is not running`);
    const replies: ServerReply[] = [];
    for (let first = 0; first < commands.length; first += PIECE)
      replies.push(
        ...(await Promise.all(commands.slice(first, first + PIECE).map((argv) => server.run(...argv)))),
      );
    const refused = replies.find((reply) => reply instanceof Error);
    if (refused !== undefined) throw refused;
    return replies;
  }

  // What its relay needs

  isPeer(address: string): boolean {
    const { peerSource } = this.#server;
    return peerSource === null ? this.#replicaAddresses.has(address) : address.startsWith(`${peerSource}:`);
  }

  notePeer(address: string, listeningPort: number): void {
    if (this.#server.nameOfInnerPort(listeningPort) !== 'outside') this.#replicaAddresses.add(address);
  }

  forgetPeer(address: string): void {
    this.#replicaAddresses.delete(address);
  }

  get hidesAddresses(): boolean {
    return this.#server.placeOf !== undefined;
  }

  addressOf(id: string): ToldAddress | null {
    return this.toldAddresses?.(id) ?? this.#server.placeOf?.(id) ?? null;
  }

  refusalOf(argv: readonly ByteString[]): ErrorReply | null {
    return this.#server.refusalOf?.(argv) ?? null;
  }

  connect(handlers: ServerLinkHandlers): ServerLink {
    return new ServerLink(this.runner.place, handlers, this.#work);
  }

  input(run: () => void): void {
    this.#server.pump.input(() => this.deliver(run));
  }

  replicate(session: ClientSession, link: ServerLink, request: ByteString, listeningPort: number): void {
    const { network, name } = this;
    const replica = this.#server.nameOfInnerPort(listeningPort);
    // What a rule held back arrives when nothing else comes in.
    const pipe = new RuledPipe(network, ({ payload }) =>
      this.deliver(() => {
        if (!session.closed) session.sendRaw(payload as Buffer);
      }),
    );
    link.onRaw = (bytes) =>
      this.#server.pump.input(() =>
        pipe.push({
          from: name,
          to: replica,
          traffic: 'replication',
          step: 'data',
          payload: bytes,
          bytes: bytes.length,
        }),
      );
    link.send(request);
  }

  /** Asks the server anew what it knows of the cluster; whoever asks gets an answer that is no older than his question. */
  refresh(): Promise<void> {
    if (this.#refreshing === null) {
      this.#refreshing = this.#look().finally(() => {
        this.#refreshing = null;
      });
      return this.#refreshing;
    }
    this.#next ??= this.#refreshing.then(() => {
      this.#next = null;
      return this.refresh();
    });
    return this.#next;
  }

  async #look(): Promise<void> {
    const host = this.#relay?.cluster?.state.host;
    const commands = this.#commands;
    if (commands === null || this.#processState !== 'running' || host === undefined) return;
    if (!commands.isOpen) {
      // Of a process of ours its end is told.
      if (this.#isElsewhere) this.#server.pump.input(() => this.kill());
      return;
    }
    const before = this.#view;
    const looking = lookAt(commands, host).catch(() => null);
    const view = await (this.#isElsewhere ? this.#orPaused(looking) : looking);
    if (view === null || this.#relay === null) return;
    this.#view = view;
    if (before !== null) for (const event of changesOf(before.state, view.state)) this.emit(event);
  }

  get #isElsewhere(): boolean {
    return this.runner.patienceMs < Number.POSITIVE_INFINITY;
  }

  /** Who does not answer for long counts as paused, until the answer comes. */
  async #orPaused(looking: Promise<ServerView | null>): Promise<ServerView | null> {
    const late = Symbol('late');
    const view = await Promise.race([looking, pause(this.runner.patienceMs).then(() => late)]);
    if (typeof view !== 'symbol') return view;
    if (this.#processState === 'running') this.#processState = 'paused';
    void looking.then(() => {
      if (this.#processState === 'paused') this.#processState = 'running';
    });
    return null;
  }

  /** Its view is that of the server. */
  #mirrored(relay: RelayNode): RelayNode {
    const { cluster, replication } = relay;
    this.#view = null;
    if (cluster !== null) {
      const first = cluster.state;
      Object.defineProperty(cluster, 'state', { get: () => this.#view?.state ?? first });
    }
    replication.offset = () => this.#view?.offset ?? 0;
    replication.isMasterLinkUp = () => this.#view?.isMasterLinkUp ?? false;
    return relay;
  }

  async #run(loadingMs: number): Promise<void> {
    const { runner } = this;
    const startedAtMs = realNowMs();
    this.#lines = [];
    await runner.start(
      {
        onLine: (line) => this.#onLine(line),
        onEnd: () => this.#server.pump.input(() => this.kill()),
      },
      loadingMs,
    );
    for (;;) {
      const problem = runner.problem();
      if (problem !== null)
        throw new Error(
          [`${this.name} ended at its start: ${problem}`, ...this.#lines.slice(-SHOWN_LINES)].join('\n'),
        );
      const commands = new ServerCommands(runner.place);
      const { login } = this;
      if (login.length > 0) void commands.run('AUTH', ...login).catch(() => undefined);
      const answer = await commands.run('PING').catch(() => null);
      const isLoading = loadingMs > 0 && isLoadingReply(answer);
      if (answer === 'PONG' || isLoading) {
        this.#commands = commands;
        if (isLoading) void this.#endLoading(commands);
        break;
      }
      commands.close();
      if (this.#relay === null) return;
      if (realNowMs() - startedAtMs > runner.patienceMs) {
        const reason = answer instanceof Error ? answer.message : 'it does not answer';
        throw new Error(`${this.name}: ${reason}`);
      }
      await pause(RETRY_MS);
    }
    await this.refresh();
  }

  /** What it loads later, from its master, it may load fast. */
  async #endLoading(commands: ServerCommands): Promise<void> {
    while (commands.isOpen) {
      // While it loads it would take the directive too, and be done at once.
      const answer = await commands.run('PING').catch(() => null);
      if (!isLoadingReply(answer)) {
        await commands.run('CONFIG', 'SET', 'key-load-delay', '0').catch(() => null);
        return;
      }
      await pause(LOOK_MS);
    }
  }

  async #end(memory: Fate): Promise<void> {
    const commands = this.#commands;
    this.#commands = null;
    if (commands !== null && memory !== 'forgotten') await this.#memory?.take(commands);
    if (memory === 'saved') this.#memory?.bringBack();
    try {
      await this.runner.end(commands);
    } finally {
      commands?.close();
    }
  }

  emit(event: NodeEvent): void {
    this.#observing.onEvent({ atMs: Math.floor(realNowMs()), node: this.name, event });
  }

  #onLine(logged: string): void {
    const line = escaped(redactText(logged));
    this.#lines = [...this.#lines.slice(1 - SHOWN_LINES), line];
    // `12:M 17 Dec 2026 22:16:26.123 * Ready to accept connections`
    const [, mark = '*', words = line] = /^\d+:\w .*?\.\d{3} ([.*#-]) (.*)$/.exec(line) ?? [];
    const level = ({ '.': 'debug', '-': 'verbose', '#': 'warning' } as const)[mark] ?? 'notice';
    this.#observing.onLog({ atMs: Math.floor(realNowMs()), node: this.name, level, text: words });
    const event = eventOfLog(words);
    if (event !== null) this.emit(event);
  }
}

function isLoadingReply(answer: ServerReply): boolean {
  return answer instanceof Error && answer.message.startsWith('LOADING');
}
