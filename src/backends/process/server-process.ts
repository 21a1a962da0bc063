/** A node that is a real server: starts and stops it, and joins its relay with the handle's view of it. */

import { escaped } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import { redactText } from '../../base/secrets.js';
import { NODE_ID_LENGTH } from '../../cluster/constants.js';
import type { ToldAddress } from '../../cluster/describe/endpoint.js';
import { commandTableOf } from '../../commands/index.js';
import { Config, type ConfigValue } from '../../config/config.js';
import { holdProcessFor } from '../../io/natives.js';
import type { NodePorts } from '../../io/node-ports.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { Network } from '../../network/network.js';
import type { ProcessState } from '../../network/node-process.js';
import type { ClientSession } from '../../node/clients/client-session.js';
import type { ClientConnection, NodeEvent } from '../../node/ports.js';
import type { TopologyKind } from '../../protocol/capabilities.js';
import type { RedisVersion } from '../../releases/releases.js';
import { type ByteString, bytesToByteString } from '../../resp/byte-string.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { Random } from '../../time/random.js';
import type { Disk, Instance, NodeAddress, NodeObserver } from '../backend.js';
import type { RelayHost } from '../proxy/relay-host.js';

import { LastMemory } from './last-memory.js';
import { eventOfLog } from './log-events.js';
import { PolledNode } from './polled-node.js';
import { unsupported } from './refusals.js';
import { ServerCommands } from './server-commands.js';
import { ServerDisk } from './server-disk.js';
import { ServerLink, type ServerLinkHandlers } from './server-link.js';
import type { ServerRunner } from './server-runner.js';
import { endSlowLoading, untilServing } from './server-start.js';
import { databasesOf, nodesConfOfNew } from './server-view.js';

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
  readonly time: { readonly nowMs: number; readonly aheadMs: number };
  /** The arguments of AUTH for the handle; empty if it needs no login. */
  readonly login: readonly ByteString[];
  /** The ACL user that the handle has added to the server. */
  readonly ownUser?: string | undefined;
  /** Opens relays for nodes that have joined the cluster. */
  discoverNodes?(): Promise<void>;
  /** Other servers come from there; null: nobody but clients comes. */
  readonly peerSource: string | null;
  /** The name of the server that announces this port. */
  nameOfPeer(port: number): string;
  /** Where clients find the node with that id, when it is not where its cluster says. */
  placeOf?(id: string): ToldAddress | null;
  /** Why nobody may send that command; null: everybody may. */
  refusalOf?(argv: readonly ByteString[]): ErrorReply | null;
}

/** The pause ends by itself after this long, should this process die. */
const WRITE_PAUSE_MS = 10_000;
/** Log lines that an error shows. */
const SHOWN_LINES = 12;
/** Directives that the test kit itself looks at. */
const MIRRORED = [
  'cluster-node-timeout',
  'cluster-config-file',
  'cluster-replica-no-failover',
  'cluster-allow-replica-migration',
  'cluster-databases',
  'databases',
  'availability-zone',
  'timeout',
  'proto-max-bulk-len',
  'client-query-buffer-limit',
];

type Fate = 'put aside' | 'saved' | 'forgotten';

export class ServerProcess implements Instance, RelayHost {
  readonly builtIn = null;
  readonly name: string;
  readonly version: RedisVersion;
  readonly ports: NodePorts;
  readonly disk: Disk;
  readonly network: Network;
  readonly config: Config;
  readonly commands: RelayHost['commands'];
  gate: Instance['gate'] = null;
  toldAddresses: Instance['toldAddresses'] = null;
  busFilter: Instance['busFilter'] = null;
  lastIdentity: Instance['lastIdentity'] = null;
  readonly #random: Random;
  readonly #replicaAddresses = new Set<string>();
  readonly #server: ServerOptions;
  readonly #observing: NodeObserver;
  #node: PolledNode | null = null;
  #control: ServerCommands | null = null;
  #isPaused = false;
  /** Starts and stops, one after the other. It never rejects. */
  #work: Promise<void> = Promise.resolve();
  /** What went wrong in that work, until it has been reported. */
  #failure: unknown = null;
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
    const mirrored = Object.entries(server.config).filter(([name]) => MIRRORED.includes(name.toLowerCase()));
    this.config = new Config(
      { ...Object.fromEntries(mirrored), 'cluster-enabled': server.topology === 'cluster' },
      this.version,
    );
    this.commands = commandTableOf(this.version);
    ports.attach(this);
    this.#server = server;
    this.#observing = observer;
    this.#memory = disk instanceof ServerDisk ? new LastMemory(disk) : null;
  }

  get runner(): ServerRunner {
    return this.#server.runner;
  }

  /** An attached server that does not reply counts as paused. */
  get state(): ProcessState {
    if (this.#node === null) return 'stopped';
    return this.#isPaused || (this.#isAttached && this.#node.isFrozen) ? 'paused' : 'running';
  }

  get #isAttached(): boolean {
    return this.#memory === null;
  }

  get isRunning(): boolean {
    return this.#node !== null;
  }

  get node(): PolledNode {
    return this.#node ?? this.#notRunning();
  }

  /** The handle's own connection, which bypasses the relay. */
  get control(): ServerCommands {
    return this.#control ?? this.#notRunning();
  }

  #notRunning(): never {
    throw new RedisTestClusterError('STOPPED', `${this.name} is not running`);
  }

  get login(): readonly ByteString[] {
    return this.#server.login;
  }

  get filledDatabases(): readonly number[] {
    return databasesOf(this.node.view.info);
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
    return this.#node?.relay.hasAnswered ?? true;
  }

  shutDown(): Promise<void> | null {
    return this.#control === null ? null : (this.runner.shutDown?.(this.#control) ?? null);
  }

  /** Resolves when the last start or stop is complete. @throws RedisTestClusterError START_FAILED, once per failed start. */
  async settled(): Promise<void> {
    await holdProcessFor(this.#work);
    const failure = this.#failure;
    this.#failure = null;
    if (failure !== null) throw failure;
  }

  start(loadingMs = 0): void {
    if (this.#node !== null) return;
    const isCluster = this.#server.topology === 'cluster';
    const node = new PolledNode(
      this,
      isCluster ? bytesToByteString(this.runner.identity()) || this.#newNodesConf() : null,
    );
    this.#node = node;
    this.#endedPaused = false;
    this.#enqueue(() => this.#run(node, loadingMs));
  }

  kill(): void {
    const node = this.#node;
    if (node === null) return;
    const myself = node.cluster?.state.myself;
    if (myself !== undefined) this.lastIdentity = { id: myself.id, isReplica: myself.isReplica };
    this.#node = null;
    this.#endedPaused = this.#isPaused;
    const fate = this.#isPaused ? 'forgotten' : this.#atEnd;
    this.#atEnd = 'put aside';
    this.#isPaused = false;
    node.polling = null;
    node.relay.stop();
    this.emit({ kind: 'stopped' });
    this.#enqueue(() => this.#end(fate));
    this.ports.close().catch(() => undefined);
    this.#server.onStopped?.();
  }

  /** It saves when it is killed: until then there may be more to save. */
  saveData(): void {
    if (this.#isPaused || this.#endedPaused)
      throw unsupported(
        'Keeping the data of a paused node',
        'Call resume() before the node is killed or restarted.',
      );
    if (this.isRunning) this.#atEnd = 'saved';
    else this.#enqueue(() => this.#memory?.bringBack());
  }

  /** Its view is read from that file before it has made one itself, so it gets the one that it would make. */
  loseIdentity(): void {
    if (this.disk instanceof ServerDisk) this.disk.save('nodes.conf', this.#newNodesConf());
  }

  #newNodesConf(): string {
    const { port, busPort } = this.ports;
    return nodesConfOfNew({ id: this.#random.hex(NODE_ID_LENGTH), ip: '', port, busPort });
  }

  /** It ends with the whole cluster: nobody will ask for what it had. */
  forgetData(): void {
    if (this.isRunning) this.#atEnd = 'forgotten';
  }

  pause(): void {
    if (this.state !== 'running') return;
    const signalled = this.runner.pause();
    this.#enqueue(() => signalled);
    this.#isPaused = true;
    this.node.onPaused();
  }

  resume(): void {
    if (!this.#isPaused) return;
    const signalled = this.runner.resume();
    this.#enqueue(() => signalled);
    this.#isPaused = false;
  }

  #enqueue(step: () => void | Promise<void>): void {
    this.#work = this.#work.then(step).catch((error: unknown) => {
      this.#failure ??= error;
    });
  }

  deliver(run: () => void): void {
    this.#node?.relay.handle(run);
  }

  acceptClient(connection: ClientConnection): ClientSession {
    return this.node.relay.acceptClient(connection);
  }

  async whileWritesPaused(work: () => Promise<void>): Promise<void> {
    const { control } = this;
    if ((await holdProcessFor(control.run('CLIENT', 'PAUSE', String(WRITE_PAUSE_MS), 'WRITE'))) !== 'OK')
      return;
    try {
      await holdProcessFor(this.refresh());
      await work();
    } finally {
      await control.runAll([['CLIENT', 'UNPAUSE']]);
    }
  }

  async filledSlots(slots: readonly number[]): Promise<ReadonlySet<number>> {
    const commands = slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', String(slot)]);
    const counts = await Promise.all(
      [...new Set([0, ...this.filledDatabases])].map((database) => this.control.runAll(commands, database)),
    );
    return new Set(slots.filter((_slot, index) => counts.some((ofDatabase) => ofDatabase[index] !== 0)));
  }

  keysInSlot(slot: number, most: number): ByteString[] {
    return (this.node.view.keys.get(slot) ?? []).slice(0, most);
  }

  keyNames(): Promise<readonly ByteString[]> {
    return this.control.keyNames();
  }

  // What its relay needs

  get aheadMs(): number {
    return this.#server.time.aheadMs;
  }

  get ownUser(): string | undefined {
    return this.#server.ownUser;
  }

  get ownAddress(): string | undefined {
    return this.#control?.localAddress;
  }

  async discoverNodes(): Promise<void> {
    await this.#server.discoverNodes?.();
  }

  isPeer(address: string): boolean {
    const { peerSource } = this.#server;
    return peerSource === null ? this.#replicaAddresses.has(address) : address.startsWith(`${peerSource}:`);
  }

  notePeer(address: string, listeningPort: number): void {
    if (this.#server.nameOfPeer(listeningPort) !== 'outside') this.#replicaAddresses.add(address);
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

  nameOfPeer(port: number): string {
    return this.#server.nameOfPeer(port);
  }

  async refresh(): Promise<void> {
    await this.#node?.refresh();
  }

  async #run(node: PolledNode, loadingMs: number): Promise<void> {
    const { runner } = this;
    const onEnd = (): void => this.#server.pump.input(() => this.#node === node && this.kill());
    const control = new ServerCommands(runner.place, this.login);
    this.#lines = [];
    const problem = await runner.start({ onLine: (line) => this.#onLine(line), onEnd }, loadingMs).then(
      () => untilServing(runner, control, loadingMs > 0 || this.#isAttached),
      (error: Error) => redactText(error.message),
    );
    if (problem !== null) {
      control.close();
      onEnd();
      await runner.end();
      const message = this.#isAttached ? problem : `${this.name} did not start: ${problem}`;
      throw new RedisTestClusterError('START_FAILED', [message, ...this.#lines].join('\n'));
    }
    this.#control = control;
    runner.onServing?.();
    if (this.#node !== node) return;
    if (loadingMs > 0) endSlowLoading(control).catch(() => undefined);
    node.polling = {
      control,
      patienceMs: runner.patienceMs,
      onUnreachable: () => runner.isAlive?.() !== true && onEnd(),
    };
    await node.refresh();
  }

  async #end(memory: Fate): Promise<void> {
    const control = this.#control;
    this.#control = null;
    try {
      if (control !== null && memory !== 'forgotten') await this.#memory?.take(control);
      if (memory === 'saved') this.#memory?.bringBack();
    } finally {
      control?.close();
      await this.runner.end();
    }
  }

  emit(event: NodeEvent): void {
    this.#observing.onEvent({ atMs: this.#server.time.nowMs, node: this.name, event });
  }

  #onLine(logged: string): void {
    const line = escaped(redactText(logged));
    this.#lines = [...this.#lines.slice(1 - SHOWN_LINES), line];
    // `12:M 17 Dec 2026 22:16:26.123 * Ready to accept connections`
    const [, mark = '*', words = line] = /^\d+:\w .*?\.\d{3} ([.*#-]) (.*)$/.exec(line) ?? [];
    const level = ({ '.': 'debug', '-': 'verbose', '#': 'warning' } as const)[mark] ?? 'notice';
    this.#observing.onLog({ atMs: this.#server.time.nowMs, node: this.name, level, text: words });
    const event = eventOfLog(words);
    if (event !== null) this.emit(event);
  }
}
