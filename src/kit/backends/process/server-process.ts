/**
 * The base class of a node that is a real Redis or Valkey server. It holds the proxy through which clients
 * reach the server, and the server's state as of the last poll. A subclass either starts and stops the
 * server, or connects to one that is already running.
 */

import type { TopologyKind } from '../../../api/capabilities.js';
import { TOPOLOGIES } from '../../../api/topologies.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { keepProcessAliveUntil } from '../../../runtime/natives.js';
import { nodeIdentityOf } from '../../../server/cluster/membership/node-identity.js';
import { Config } from '../../../server/config/config.js';
import type { NodePorts } from '../../../server/io/node-ports.js';
import { commandTableOf } from '../../../server/modules/command-table.js';
import type { ClientSession } from '../../../server/node/clients/client-session.js';
import type { ClientConnection, LogLevel, NodeEvent } from '../../../server/node/node-host.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { Network } from '../../../server/virtual-network/network.js';
import type { ProcessState } from '../../../server/virtual-network/node-process.js';
import type {
  Backend,
  BackendNode,
  BackendOptions,
  NewNodeOptions,
  NodeObserver,
  SentinelView,
} from '../backend.js';
import type { RelayBackend, RelayHost } from '../proxy/relay-host.js';
import { PolledNode } from './polled-node.js';
import { withRealTimeout } from './real-time.js';
import { CommandConnection } from './server-commands.js';
import type { ServerEndpoint } from './server-endpoint.js';
import { ServerLink, type ServerLinkHandlers } from './server-link.js';
import { keyCountsOf } from './server-view.js';

export interface ServerOwner
  extends RelayBackend,
    Pick<Backend, 'version' | 'clockController' | 'network' | 'random'> {
  readonly topology: TopologyKind;
  readonly observer: NodeObserver;
  readonly servers: ReadonlySet<ServerProcess>;
  /** The arguments of AUTH for this package's own connections; empty if they need no login. */
  readonly login: readonly ByteString[];
}

/** The timeout of CLIENT PAUSE WRITE, which ends the pause even if this process dies. */
const WRITE_PAUSE_MS = 10_000;
/**
 * The timeout of the check whether a server has exited. A server that takes longer to answer or to refuse a
 * command is busy or paused, and has not exited.
 */
export const EXIT_PROBE_MS = 250;
/** The directives that the test kit reads. */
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

export abstract class ServerProcess implements RelayHost {
  readonly builtIn = null;
  readonly backend: ServerOwner;
  readonly name: string;
  readonly version: RedisVersion;
  readonly network: Network;
  readonly login: readonly ByteString[];
  /** The ports to which clients connect. They belong to our proxy in front of the server. */
  readonly ports: NodePorts;
  /** Where the server itself listens. */
  endpoint: ServerEndpoint;
  readonly config: Config;
  readonly commands: RelayHost['commands'];
  readonly monitoring: NewNodeOptions['monitoring'];
  readonly replicaAddresses = new Set<string>();
  readonly peerNames = new WeakMap<ClientSession, string>();
  interceptor: BackendNode['interceptor'] = null;
  advertisedAddresses: BackendNode['advertisedAddresses'] = null;
  busFilter: BackendNode['busFilter'] = null;
  lastIdentity: BackendNode['lastIdentity'] = null;
  startedAtMs: number | undefined;
  onPolled = (): void => undefined;
  #node: PolledNode | null = null;
  #control: CommandConnection | null = null;
  /** The queue of starts and stops. It never rejects. */
  #work: Promise<void> = Promise.resolve();
  /** The first error in the queue of starts and stops, until it has been reported. */
  #failure: unknown = null;

  constructor(
    backend: ServerOwner,
    ports: NodePorts,
    endpoint: ServerEndpoint,
    config: BackendOptions['config'],
    { sentinel, monitoring }: Pick<NewNodeOptions, 'sentinel' | 'monitoring'> = {},
  ) {
    this.backend = backend;
    this.name = `${ports.host}:${ports.port}`;
    this.version = backend.version;
    this.network = backend.network;
    this.login = backend.login;
    this.ports = ports;
    this.endpoint = endpoint;
    const mirrored = Object.entries(config).filter(([name]) => MIRRORED.includes(name.toLowerCase()));
    this.config = new Config(
      { ...Object.fromEntries(mirrored), 'cluster-enabled': TOPOLOGIES[backend.topology].hasClusterMode },
      this.version,
    );
    this.commands = sentinel?.commandsOf(this.version, []) ?? commandTableOf(this.version);
    this.monitoring = monitoring;
    ports.attach(this);
  }

  abstract get state(): ProcessState;
  abstract kill(): void;
  /** Real time after which a server that does not reply counts as frozen. */
  protected abstract readonly replyTimeoutMs: number;
  /**
   * Whether the server's process is known to exist. Otherwise a server that cannot be reached counts as
   * stopped.
   */
  protected abstract readonly isAlive: boolean;
  /** The server's view of the cluster before the first poll, in the format of nodes.conf. */
  protected abstract nodesConf(): string;
  /**
   * Starts the server or connects to it, and resolves when it accepts commands.
   * @throws RedisTestClusterError START_FAILED
   */
  protected abstract launch(control: CommandConnection, loadingMs: number, onExit: () => void): Promise<void>;

  get isRunning(): boolean {
    return this.#node !== null;
  }

  get node(): PolledNode {
    return this.#node ?? this.#notRunning();
  }

  /** This package's own connection to the server. It is direct, while clients go through our proxy. */
  get control(): CommandConnection {
    return this.#control ?? this.#notRunning();
  }

  protected get isConnected(): boolean {
    return this.#control !== null;
  }

  get ownAddress(): string | undefined {
    return this.#control?.localAddress;
  }

  get filledDatabases(): readonly number[] {
    return [...keyCountsOf(this.node.view.info).keys()];
  }

  get sentinelView(): SentinelView | undefined {
    return this.#node?.view.sentinel;
  }

  get hasAnswered(): boolean {
    return this.#node?.relay.hasAnswered ?? true;
  }

  /** Resolves when the last start or stop is complete. @throws RedisTestClusterError START_FAILED, once per failed start. */
  async settled(): Promise<void> {
    await keepProcessAliveUntil(this.#work);
    const failure = this.#failure;
    this.#failure = null;
    if (failure !== null) throw failure;
  }

  start(loadingMs = 0): void {
    if (this.#node !== null) return;
    const node = new PolledNode(
      this,
      TOPOLOGIES[this.backend.topology].hasClusterMode ? this.nodesConf() : null,
    );
    this.#node = node;
    void this.enqueue(() => this.#run(node, loadingMs));
  }

  deliver(run: () => void): void {
    this.#node?.relay.handle(run);
  }

  input(run: () => void): void {
    this.backend.clockController.input(() => this.deliver(run));
  }

  acceptClient(connection: ClientConnection): ClientSession {
    return this.node.relay.acceptClient(connection);
  }

  isPeer(address: string): boolean {
    const { peerSource } = this.backend;
    return peerSource === null ? this.replicaAddresses.has(address) : address.startsWith(`${peerSource}:`);
  }

  connect(handlers: ServerLinkHandlers): ServerLink {
    return new ServerLink(this.endpoint, handlers, this.#work);
  }

  async refresh(): Promise<void> {
    await this.#node?.refresh();
  }

  async noticeExit(): Promise<void> {
    const node = this.#node;
    const control = node?.polling?.control;
    if (control === undefined || this.state !== 'running') return;
    // The probe is INFO, which polls send anyway, so no new command shows in the statistics. A failed probe
    // is tried once more, on a new connection.
    const probe = () => control.run('INFO', 'cluster');
    const isGone = probe()
      .catch(probe)
      .then(
        () => false,
        () => control.isUnreachable,
      );
    if ((await keepProcessAliveUntil(withRealTimeout(EXIT_PROBE_MS, isGone))) === true)
      this.backend.clockController.input(() => this.#node === node && this.kill());
  }

  async whileWritesPaused(work: () => Promise<void>): Promise<void> {
    const { control } = this;
    if (
      (await keepProcessAliveUntil(control.run('CLIENT', 'PAUSE', String(WRITE_PAUSE_MS), 'WRITE'))) !== 'OK'
    )
      return;
    try {
      await keepProcessAliveUntil(this.refresh());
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

  async keyNames(): Promise<readonly ByteString[]> {
    return await this.control.keyNames();
  }

  async countKeys(): Promise<number> {
    await keepProcessAliveUntil(this.refresh());
    if (this.state !== 'running' || this.node.isFrozen) return 0;
    return [...keyCountsOf(this.node.view.info).values()].reduce((sum, count) => sum + count, 0);
  }

  emit(event: NodeEvent): void {
    this.backend.observer.onEvent({ atMs: this.backend.time.nowMs, node: this.name, event });
  }

  log(level: LogLevel, text: string): void {
    this.backend.observer.onLog({ atMs: this.backend.time.nowMs, node: this.name, level, text });
  }

  /**
   * Closes the proxy in front of the server, and stops polling the server.
   * @param lastWork sends last commands on this package's own connection, which is closed afterwards.
   */
  protected disconnect(lastWork?: (control: CommandConnection) => Promise<void>): void {
    const { node } = this;
    const myself = node.cluster?.state.myself;
    if (myself !== undefined) this.lastIdentity = nodeIdentityOf(myself);
    this.#node = null;
    node.polling = null;
    node.relay.stop();
    this.emit({ kind: 'stopped' });
    void this.enqueue(async () => {
      const control = this.#control;
      this.#control = null;
      if (control !== null) await Promise.resolve(lastWork?.(control)).finally(() => control.close());
    });
    this.ports.close().catch(() => undefined);
  }

  /** Runs a step after the earlier ones. Resolves when it has ended; settled() reports its error. */
  protected enqueue(step: () => void | Promise<void>): Promise<void> {
    this.#work = this.#work.then(step).catch((error: unknown) => {
      this.#failure ??= error;
    });
    return this.#work;
  }

  async #run(node: PolledNode, loadingMs: number): Promise<void> {
    const onExit = (): void => this.backend.clockController.input(() => this.#node === node && this.kill());
    const control = new CommandConnection(this.endpoint, this.login);
    try {
      await this.launch(control, loadingMs, onExit);
    } catch (error) {
      control.close();
      onExit();
      throw error;
    }
    this.#control = control;
    if (this.#node !== node) return;
    this.startedAtMs = this.backend.time.nowMs;
    node.polling = {
      control,
      replyTimeoutMs: this.replyTimeoutMs,
      onUnreachable: () => this.isAlive || onExit(),
    };
    await node.refresh();
  }

  #notRunning(): never {
    throw new RedisTestClusterError('STOPPED', `${this.name} is not running`);
  }
}
