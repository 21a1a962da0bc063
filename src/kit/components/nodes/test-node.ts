/** Defines TestNode, the object with which a test inspects and controls one node. */

import type { Duplex } from 'node:stream';
import { unlessCancelled } from '../../../api/calls/cancellation.js';
import type { PendingCalls } from '../../../api/calls/pending-calls.js';
import { type CallTarget, checkCalls } from '../../../api/check-calls.js';
import { originalOfCopy } from '../../../api/diff-copies.js';
import { ShownNode } from '../../../api/shown.js';
import type {
  ClientFaultSpecOf,
  HeldCallOf,
  RefusedConnectionOf,
  RefuseOptions,
} from '../../../api/types/client-faults.js';
import type { CallFilterOf, CommandCallOf, ConnectionFilter } from '../../../api/types/clients.js';
import type { KitEvent } from '../../../api/types/events.js';
import type {
  Delay,
  HitOptions,
  InFlightMessageOf,
  MessageFilterOf,
  MessageOf,
} from '../../../api/types/faults.js';
import type { BufferReply, CommandArgument, CommandReply, RestartOptions } from '../../../api/types/nodes.js';
import type { PushMessageOf } from '../../../api/types/pushes.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { type Duration, toMilliseconds, toSignedMilliseconds } from '../../../base/duration.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { nextLoopTurn, realSetImmediate } from '../../../runtime/natives.js';
import type { SlotRanges } from '../../../server/cluster/slots/slot-bitmap.js';
import { ConfigError } from '../../../server/config/config-error.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { withFakeTicksFlushed } from '../../../server/io/fake-timers.js';
import type { NodePorts } from '../../../server/io/node-ports.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import type { NodeProcess, ProcessState } from '../../../server/virtual-network/node-process.js';
import type { BackendNode } from '../../backends/backend.js';
import type { Counters } from '../clients/counters.js';
import { MemorySocket } from '../clients/memory-socket.js';
import type { Fault } from '../faults/fault.js';
import type { HealableFault, HoldingFault } from '../faults/fault-handles.js';
import { reportIfCommandMayReadDate } from '../time/date-readings.js';
import { CommandClient } from './command-client.js';
import { NodePause } from './node-pause.js';
import { PollingDetector } from './polls.js';

const DATA_FILES = /\.(?:rdb|aof|manifest)$/;

/** Tells a node's id, role, master and slots in its topology. */
export interface NodeRoles {
  idOf(node: TestNode): string;
  isReplica(node: TestNode): boolean;
  masterIdOf(node: TestNode): string | undefined;
  slotsOf(node: TestNode): SlotRanges;
  /** Called before a stopped node restarts without its data or its nodes.conf. */
  onFilesLost?(node: TestNode): void;
}

/**
 * The deployment's components that a node uses. They import this file, so their own types cannot be imported
 * here.
 */
interface NodeOwner extends CallTarget {
  readonly calls: PendingCalls;
  readonly clockController: ClockController;
  readonly members: readonly TestNode[];
  readonly topology: NodeRoles & CallTarget['topology'] & { readonly dataNodes: readonly TestNode[] };
  readonly time: { settle(): Promise<void> };
  assertRunning(): void;
  readonly clients: {
    resetConnections(nodes: readonly TestNode[], filter: ConnectionFilter): number;
    countersOf(node: TestNode): Counters;
    readonly faults: {
      inject(
        nodes: readonly TestNode[],
        spec: ClientFaultSpecOf<TestNode>,
        filter: CallFilterOf<TestNode> & HitOptions,
        entry: (...args: never[]) => unknown,
      ): HoldingFault<CommandCallOf<TestNode>, HeldCallOf<TestNode>>;
      refuse(node: TestNode, options: RefuseOptions): Fault<RefusedConnectionOf<TestNode>>;
    };
  };
  readonly pushes: {
    push(nodes: readonly TestNode[], message: PushMessageOf<TestNode>, filter: ConnectionFilter): number;
  };
  readonly links: {
    cutsOffClients(node: TestNode): boolean;
    blackhole(node: TestNode): HealableFault<MessageOf<TestNode>>;
    delay(call: string, by: Delay, filter: MessageFilterOf<TestNode>): Fault<MessageOf<TestNode>>;
    hold(
      call: string,
      filter: MessageFilterOf<TestNode>,
    ): HoldingFault<MessageOf<TestNode>, InFlightMessageOf<TestNode>>;
  };
  record(node: string, event: KitEvent): void;
}

/**
 * One node of a cluster or of a standalone server. To clients it is a Redis server on `host:port`.
 * @example
 * const [master] = cluster.masters;
 * await master.command('SET', keyForNode(master), 'value');
 * await master.kill();
 */
export class TestNode extends ShownNode {
  static {
    checkCalls(
      TestNode,
      'node.',
      (node) => node.#owner.calls,
      (node) => node.#owner,
    );
  }

  readonly #polls = new PollingDetector();
  readonly #owner: NodeOwner;
  readonly #pause: NodePause;
  #backendNode: BackendNode;
  #client: CommandClient;
  #zone: string;
  /** The index in the members at which `master` was last found. Waits ask for it after every step of the clock. */
  #masterIndex = 0;

  /** @internal A cluster makes its nodes. */
  constructor(owner: NodeOwner, backendNode: BackendNode, zone: string | null) {
    super(() => this.ports);
    this.#owner = owner;
    this.#pause = new NodePause(owner.clockController);
    this.#zone = zone ?? '';
    this.#backendNode = backendNode;
    this.#client = new CommandClient(backendNode, owner.clockController, { tls: backendNode.ports.isSecure });
  }

  /** The port of the cluster bus; 0 without cluster mode. */
  get busPort(): number {
    return this.ports.busPort;
  }

  /** The node id: 40 hex digits. */
  get id(): string {
    return this.#owner.topology.idOf(this);
  }

  /** `host:port`: how logs and timelines name the node. */
  get name(): string {
    return this.#backendNode.name;
  }

  /** `running`, `paused` (open sockets, no answers) or `stopped`. */
  get state(): ProcessState {
    return this.#backendNode.state;
  }

  /** The Redis or Valkey release that the node behaves as. */
  get version(): RedisVersion {
    return this.#backendNode.version;
  }

  /**
   * The node's availability zone (Valkey), from the option `zones` or `addNode({ zone })`. Null if it has
   * none.
   */
  get zone(): string | null {
    if (this.isRunning) this.#zone = fromByteString(this.backendNode.node.config.values['availability-zone']);
    return this.#zone || null;
  }

  get isRunning(): boolean {
    return this.#backendNode.isRunning;
  }

  /**
   * The node's role in its own view. A stopped node keeps its role, slots, master and replicas until a
   * failover or a move changes them.
   */
  get role(): 'master' | 'replica' {
    return this.#owner.topology.isReplica(this) ? 'replica' : 'master';
  }

  /**
   * The hash slots that the node serves, as ascending inclusive ranges. Empty for a replica, for a stopped
   * master that has been replaced, and without cluster mode.
   */
  get slots(): SlotRanges {
    return this.#owner.topology.slotsOf(this);
  }

  /** The master that this node replicates; null for a master. */
  get master(): TestNode | null {
    const id = this.#owner.topology.masterIdOf(this);
    if (id === undefined) return null;
    const { members } = this.#owner;
    if (members[this.#masterIndex]?.id !== id)
      this.#masterIndex = members.findIndex((node) => node.id === id);
    return members[this.#masterIndex] ?? null;
  }

  /** The node's replicas, running or not. */
  get replicas(): TestNode[] {
    const { id } = this;
    return this.#owner.members.filter(
      (node) => node !== this && this.#owner.topology.masterIdOf(node) === id,
    );
  }

  /** The node's address in the form that ioredis and valkey-glide take. */
  get address(): { readonly host: string; readonly port: number } {
    return { host: this.host, port: this.port };
  }

  /** `redis://host:port`, or `rediss://host:port` with TLS. It contains no password. */
  get url(): string {
    return this.uri;
  }

  /** The same as `url`. */
  get uri(): string {
    const host = this.host.includes(':') ? `[${this.host}]` : this.host;
    return `${this.ports.isSecure ? 'rediss' : 'redis'}://${host}:${this.port}`;
  }

  /**
   * Runs a command on this node, without a client library. It follows no redirect, so send a key to `nodeForKey(key)`.
   * All calls share one connection, which keeps its state (READONLY, MULTI, SELECT) and needs no password.
   * @returns the RESP2 reply, with strings decoded as UTF-8. A blocking command resolves when it is served.
   * @throws RedisTestClusterError COMMAND_FAILED for an error reply (including MOVED) or a closed connection; STOPPED; INVALID_ARGUMENT
   *   for commands without exactly one reply, such as SUBSCRIBE.
   * @example
   * await node.command('CLUSTER', 'INFO');
   */
  async command(...args: readonly CommandArgument[]): Promise<CommandReply> {
    reportIfCommandMayReadDate(args);
    const reply = await unlessCancelled(this.#client.run(args), () => this.forgetConnection());
    if (this.#polls.onReply(args, reply)) await nextLoopTurn();
    return reply;
  }

  /**
   * Like command(), but returns strings as Buffers.
   * @example
   * const dump = await node.commandBuffer('DUMP', 'cart');
   * await node.command('RESTORE', 'copy', 0, dump);
   */
  async commandBuffer(...args: readonly CommandArgument[]): Promise<BufferReply> {
    reportIfCommandMayReadDate(args);
    const [reply] = await unlessCancelled(this.#client.runAllForBytes([args]), () => this.forgetConnection());
    if (this.#polls.onReply(args, reply)) await nextLoopTurn();
    return reply as BufferReply;
  }

  /**
   * Kills the node, as SIGKILL does: connections break and the port closes. It restarts empty, unless persistence is
   * configured or you call `restart({ data: 'kept' })`. The other nodes notice only as time passes, so call `waitFor('ok')`
   * or advance() to get past the failover of a cluster or a Sentinel group. Killing a stopped node has no effect.
   */
  kill(): Promise<void> {
    return withFakeTicksFlushed(this.#kill());
  }

  async #kill(): Promise<void> {
    this.#pause.finishResume();
    const ending = this.#backendNode.shutDown();
    if (ending !== null) await ending;
    this.#owner.clockController.input(() => this.#backendNode.kill());
    await this.ports.close();
    await this.#owner.time.settle();
  }

  /**
   * Starts the node again on the same ports and disk. A running node is killed first. Unless persistence is
   * configured or `data` is `'kept'`, it starts empty.
   *
   * A master that has been replaced starts as a master again. Await `waitFor('ok')` until it has rejoined as
   * a replica, because `waitFor('in-sync')` does not wait for that.
   * @throws RedisTestClusterError INVALID_ARGUMENT; PORT_IN_USE when its port has been taken; START_FAILED when its files are invalid. The
   *   node then stays stopped.
   * @example
   * await master.restart({ data: 'kept', loadingFor: '5s' });
   * await master.restart({ nodesConf: 'lost' }); // it needs CLUSTER MEET to rejoin, with a new id
   */
  restart(options: RestartOptions = {}): Promise<void> {
    return withFakeTicksFlushed(this.#restart(options));
  }

  async #restart(options: RestartOptions): Promise<void> {
    const { data, nodesConf } = options;
    const loadingMs = toMilliseconds(options.loadingFor ?? 0, 'loadingFor');
    this.#pause.finishResume();
    if (data === 'kept') this.#backendNode.saveData(true);
    await this.kill();
    // The cluster may be stopped while this waits; its ports must not come back then.
    this.#owner.assertRunning();
    if (data === 'lost') this.#loseData();
    if (nodesConf === 'lost') this.#backendNode.loseIdentity();
    if (data === 'lost' || nodesConf === 'lost') this.#owner.topology.onFilesLost?.(this);
    await this.ports.reopen();
    this.#owner.assertRunning();
    try {
      this.#owner.clockController.input(() => this.#backendNode.start(loadingMs));
    } catch (error) {
      await this.ports.close();
      throw startError(this.name, error);
    }
    if (this.#backendNode.settled !== undefined) await this.#backendNode.settled();
  }

  /** @internal The node's session for the connection that command() uses; null while none is open. */
  get commandSession(): CommandClient['session'] {
    return this.#client.session;
  }

  /** Closes the connection that command() uses, so that the next command starts a new session. */
  forgetConnection(): void {
    this.#client.close();
  }

  /**
   * Injects a fault into the commands that clients send to this node: see `cluster.inject()`.
   * @example
   * using loading = master.inject({ error: 'LOADING' }, { times: 3 });
   */
  inject(
    fault: ClientFaultSpecOf<TestNode>,
    filter: CallFilterOf<TestNode> & HitOptions = {},
  ): HoldingFault<CommandCallOf<TestNode>, HeldCallOf<TestNode>> {
    return this.#owner.clients.faults.inject([this], fault, filter, TestNode.prototype.inject);
  }

  /**
   * Pushes a message to clients of this node: see `cluster.push()`.
   * @example
   * master.push({ notice: 'MOVING', to: replica, within: '10s' });
   */
  push(message: PushMessageOf<TestNode>, filter: ConnectionFilter = {}): number {
    return this.#owner.pushes.push([this], message, filter);
  }

  /** Resets connections of clients to this node, idle ones too: see `cluster.resetConnections()`. */
  resetConnections(filter: ConnectionFilter = {}): number {
    return this.#owner.clients.resetConnections([this], filter);
  }

  /**
   * Refuses new client connections until the fault ends. Open connections are kept.
   * @param options `how`: `'refuse'` (default) closes the port; `'reset'` accepts and resets; `'stall'` accepts and
   *   never replies. The last two take `times`, `after` and `probability`.
   */
  refuseConnections(options: RefuseOptions = {}): Fault<RefusedConnectionOf<TestNode>> {
    return this.#owner.clients.faults.refuse(this, options);
  }

  /**
   * Silently blocks all traffic to and from the node, including that of clients, until the partition is healed. In virtual time and
   * with `Connector`, a new connection does not open. A real socket does, because the kernel accepts it, and then gets no reply.
   */
  blackhole(): HealableFault<MessageOf<TestNode>> {
    return this.#owner.links.blackhole(this);
  }

  /**
   * Delays the replication stream to this replica, on the nodes' clock. What has not arrived when the master dies is lost.
   * @example
   * using lag = replica.lag('2s');
   */
  lag(by: Delay): Fault<MessageOf<TestNode>> {
    return this.#owner.links.delay('lag()', by, this.#replicationStream('lag()'));
  }

  /** Holds the replication stream to this replica until it is released. The link stays up. */
  pauseReplication(): HoldingFault<MessageOf<TestNode>, InFlightMessageOf<TestNode>> {
    return this.#owner.links.hold('pauseReplication()', this.#replicationStream('pauseReplication()'));
  }

  /** Opens a client connection without a socket. Client faults apply, and commands arrive in program order. */
  createConnection(): Duplex {
    return new MemorySocket(this.#owner.clockController, this.#backendNode);
  }

  /** Counts of the commands, connections and redirects of this node's clients. */
  get counters(): Counters {
    return this.#owner.clients.countersOf(this);
  }

  /** Suspends the node, as SIGSTOP does: sockets stay open, but nothing is read or answered. */
  pause(): void {
    this.#owner.clockController.input(() => {
      if (this.state === 'running') this.#owner.record(this.name, { kind: 'process', step: 'paused' });
      this.#pause.pause(this.#backendNode);
    });
  }

  /** Resumes the node, as SIGCONT does. It first handles what clients have sent meanwhile on open connections. */
  resume(): void {
    this.#owner.clockController.input(() => {
      if (this.state === 'paused') this.#owner.record(this.name, { kind: 'process', step: 'resumed' });
      this.#pause.resume(this.#backendNode);
    });
  }

  /** @internal Resumes the node without first reading its sockets. */
  resumeNow(): void {
    if (this.state === 'paused') this.resume();
    this.#pause.finishResume();
  }

  /**
   * Skews this node's clock. The offset persists across restarts and affects TTLs, blocking timeouts and failure
   * detection.
   * @param by forward, or backward with a minus: `'1h'`, `'-30s'`.
   * @throws RedisTestClusterError INVALID_ARGUMENT; UNSUPPORTED on real servers.
   * @example
   * await node.command('SET', 'session', 'open', 'EX', 60);
   * node.jumpClock('2m');
   * await node.command('GET', 'session'); // null
   */
  jumpClock(by: Duration): void {
    const byMs = toSignedMilliseconds(by, 'jumpClock(by)');
    this.#owner.clockController.input(() => {
      this.#owner.record(this.name, { kind: 'clock-jumped', byMs });
      this.process.jumpClock(byMs);
    });
  }

  /** @internal Moves the stopped node to another instance. */
  moveTo(backendNode: BackendNode): void {
    backendNode.interceptor = this.#backendNode.interceptor;
    backendNode.connectionInterceptor = this.#backendNode.connectionInterceptor;
    backendNode.busFilter = this.#backendNode.busFilter;
    backendNode.advertisedAddresses = this.#backendNode.advertisedAddresses;
    backendNode.lastIdentity ??= this.#backendNode.lastIdentity;
    backendNode.ports.inheritRefusals(this.ports);
    this.#client.close();
    this.#client = new CommandClient(backendNode, this.#owner.clockController, {
      tls: backendNode.ports.isSecure,
    });
    this.#backendNode = backendNode;
  }

  /**
   * @internal Whether a partition drops the packets between the node and its clients, so its machine does not
   * even refuse them.
   */
  get isDark(): boolean {
    return this.#owner.links.cutsOffClients(this);
  }

  /**
   * @internal Calls `run` once the node is neither suspended nor cut off from clients. The result cancels the
   * wait.
   */
  whenAwake(run: () => void): () => void {
    const process = this.#backendNode.builtIn;
    const machine = process?.machine;
    // It must still be the same process on the same machine: a connection from before a kill or reschedule()
    // never gets an answer.
    const isAwake = (): boolean =>
      process?.isRunning === true && process.machine === machine && !process.isSuspended && !this.isDark;
    const stop = (): void => void process?.network.lossWatchers.delete(check);
    const check = (): void => {
      if (!isAwake()) return;
      stop();
      this.#owner.clockController.traffic++;
      realSetImmediate(run);
    };
    if (process === null || isAwake()) run();
    else process.network.lossWatchers.add(check);
    return stop;
  }

  /** @internal */
  get ports(): NodePorts {
    return this.#backendNode.ports;
  }

  /** @internal The backend's object for this node, which runs it in this process or as a real server. */
  get backendNode(): BackendNode {
    // Jest reads every getter for a diff, also on a user's wrapper, and supportDiffCopies() leaves this one out.
    return #backendNode in this ? this.#backendNode : originalOfCopy<TestNode>(this).#backendNode;
  }

  /** @internal Full access to a built-in node, for code that needs the capability `node-state`. */
  get process(): NodeProcess {
    const { builtIn } = this.#backendNode;
    if (builtIn !== null) return builtIn;
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      `${this.name} is a real server, and this needs built-in nodes.`,
    );
  }

  /** The number of open client sockets. */
  get connectionCount(): number {
    return this.ports.connectionCount;
  }

  /**
   * A message filter for the replication stream from this replica's master. It excludes the links of
   * Sentinels and those between shards, which `scope: 'replication'` alone would match too.
   */
  #replicationStream(call: string): MessageFilterOf<TestNode> & { readonly withinShard: true } {
    if (this.role !== 'replica')
      throwInvalidArgument(
        call,
        `${this.name} is a ${this.role}. Call ${call} on ${this.role === 'master' ? 'one of its replicas' : 'a replica'}.`,
      );
    const { members, topology } = this.#owner;
    const from = topology.dataNodes.filter((node) => node !== this);
    return {
      to: this,
      scope: 'replication',
      withinShard: true,
      ...(topology.dataNodes.length < members.length && { from }),
    };
  }

  #loseData(): void {
    for (const file of this.#backendNode.disk.files) {
      if (DATA_FILES.test(file)) this.#backendNode.disk.erase(file);
    }
  }
}

function startError(name: string, cause: unknown): RedisTestClusterError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const remedy = cause instanceof ConfigError ? cause.remedy : '';
  return new RedisTestClusterError('START_FAILED', `${name} does not start: ${reason}${remedy}`, { cause });
}
