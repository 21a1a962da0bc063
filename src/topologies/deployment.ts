/** The methods that a cluster and a standalone server share. Each is one line that hands over to a part. */

import type { Duplex } from 'node:stream';
import type { Duration } from '../base/duration.js';
import type { Control, ControlOptions } from '../control/http/open-control.js';
import { type TlsMaterial, tlsMaterialOf } from '../io/tls-material.js';
import type {
  BlockedClient,
  RecordOptions,
  WhenBlockedOptions,
  WhenCommandOptions,
} from '../testkit/clients/clients.js';
import type { Counters } from '../testkit/clients/counters.js';
import type { ConnectionFilter, PushMessage } from '../testkit/clients/pushes.js';
import type { ClusterSnapshot } from '../testkit/data/data.js';
import type { LostWrite } from '../testkit/data/write-ledger.js';
import type { ClusterLogEntry, EventFilter } from '../testkit/events/event-log.js';
import type { CallFilter } from '../testkit/faults/call-filter.js';
import type { ClientFault, ClientFaultSpec } from '../testkit/faults/client-fault.js';
import type { CommandCall } from '../testkit/faults/command-call.js';
import type { Fault } from '../testkit/faults/fault.js';
import type {
  Delay,
  Hold,
  InFlightMessage,
  Partition,
  PartitionOptions,
} from '../testkit/faults/link-faults.js';
import type { Message } from '../testkit/faults/message.js';
import type { HitOptions, MessageFilter } from '../testkit/faults/message-filter.js';
import type { Foundation } from '../testkit/kit.js';
import { Kit } from '../testkit/kit.js';
import { ShownCluster } from '../testkit/nodes/shown.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import { asked } from '../testkit/time/asked.js';
import { momentOf, type NamedMoment } from '../testkit/time/conditions.js';
import type { AdvanceOptions, WaitCondition, WaitOptions, WhenOptions } from '../testkit/time/time.js';
import type { Topology } from '../testkit/topology.js';

/** @internal What a handle needs from the layers above it. */
export interface Services {
  /** Writes a report when the wait times out. */
  reported<Result>(handle: Deployment, wait: Promise<Result>): Promise<Result>;
  openControl(handle: Deployment, options: ControlOptions): Promise<Control>;
}

/** The base class of `Cluster` and `Server`: nodes, time, faults, clients, events and data. */
export abstract class Deployment extends ShownCluster implements AsyncDisposable {
 static {
 checkCalls(Deployment, '', ({ parts }) => parts.callTarget);
}

  /** The seed of all randomness. Pass it as the option `seed` to repeat a run. */
  readonly seed: number;
  /** @internal */
  declare readonly parts: Kit;
  readonly #services: Services;

  /** @internal */
  constructor(foundation: Foundation, services: Services, createTopology: (kit: Kit) => Topology) {
    super();
    this.seed = foundation.seed;
    this.#services = services;
    // Not enumerable, so that assertions neither compare nor print it.
    Object.defineProperty(this, 'parts', { value: new Kit(foundation, createTopology) });
  }

  // Who is there

  /** All nodes, running or not: the first masters, then their replicas, then those that were added, in an order that never changes. */
  get nodes(): readonly TestNode[] {
    return this.parts.nodes.nodes;
  }

  /** Running nodes that are replicas by their own view. */
  get replicas(): TestNode[] {
    return this.parts.nodes.replicas;
  }

  /** The node with that id, `host:port` or port. Throws NO_SUCH_NODE. */
  node(which: string | number): TestNode {
    return this.parts.nodes.node(which);
  }

  // What clients are given

  /**
   * For clients of a cluster that speaks TLS: `redisOptions: { tls: { ca: cluster.tls.ca } }` of ioredis,
   * `defaults: { socket: { tls: true, ca: cluster.tls.ca } }` of node-redis. Null without the option `tls`. Where
   * `config` names files of your own, those are what clients need.
   */
  get tls(): TlsMaterial | null {
    return tlsMaterialOf(this.parts.backend.identity);
  }

  /**
   * The `Connector` option of ioredis, so that it reaches the nodes without sockets: in the same order in every run (but
   * for what ioredis itself draws by Math.random: which node it asks first). Typed to fit without ioredis being known here.
   * @example
   * const redis = new Cluster(cluster.seeds, { redisOptions: { Connector: cluster.Connector } });
   */
  get Connector(): never {
    return this.parts.clients.Connector;
  }

  /** A client's connection to a node without a socket: node.createConnection(). @param node default: the first master. */
  connect(node?: TestNode): Duplex {
    return this.parts.clients.connect(node);
  }

  // Time

  /**
   * False when the nodes are processes of a real server (see the option `engine`): advance() and whatever else moves time is
   * refused then, and waitFor() waits in real time.
   * @example
   * it.skipIf(!cluster.hasVirtualTime)('forgets the session after a day', async () => { ... });
   */
  get hasVirtualTime(): boolean {
    return this.parts.backend.capabilities.has('virtual-time');
  }

  /** Virtual time, Unix milliseconds: what TIME and every expiry of the nodes go by. */
  now(): number {
    return this.parts.time.now();
  }

  /**
   * Moves virtual time forward. Every timer on the way fires in order, each as often as it is due; wherever bytes moved on
   * a client's socket, they are let through before time goes on. Waits first for what clients have sent already: beside a
   * client that never stops sending, for some tens of milliseconds at most.
   * @param duration milliseconds, or a text such as '15s'.
   * @param options `timers`: fake timers (`vi`, `jest`, a sinon clock, `mock.timers`) that go along in step, each of their
   *   timers at its moment among those of the nodes. `skipIdle`: see there; with `timers` nothing is skipped.
   * @throws RedisTestClusterError INVALID_ARGUMENT, STOPPED, FAKED_TIMERS when process.nextTick is faked.
   * @example
   * await cluster.advance('20s');
   * await cluster.advance('30d');
   * await cluster.advance('1m', { timers: vi });
   */
  advance(duration: Duration, options: AdvanceOptions = {}): Promise<void> {
    return this.parts.time.advance(duration, options);
  }

  /**
   * Moves virtual time forward to a moment; see advance().
   * @param time Unix milliseconds or a Date, not before now().
   */
  advanceTo(time: number | Date, options: AdvanceOptions = {}): Promise<void> {
    return this.parts.time.advanceTo(time, options);
  }

  /**
   * Moves to the next moment at which something is due on a node or on a link, and lets it happen.
   * @returns the virtual time that it took, ms.
   */
  next(): Promise<number> {
    return this.parts.time.next();
  }

  /**
   * Fast-forwards until a condition holds. It is tried before, and after every instant at which something happened.
   *
   * - `'ok'`: every running node says cluster_state:ok, every slot is served by a running master, all agree on that, and
   *   every running replica is in sync with its master.
   * - `'converged'`: all running nodes have one view: roles, slots, epochs, and nobody suspects another one.
   * - `'in-sync'`: every running replica has all that its running master has sent.
   * - a moment that has a name, such as `{ role: 'master', node }` or `{ event: 'promoted' }`: see NamedMoment.
   * - a function of the cluster.
   *
   * For what clients do, which takes real time, there are whenCommand(), whenBlocked() and when().
   * @returns the virtual time that it took, ms.
   * @throws RedisTestClusterError TIMEOUT with the cluster's last events and its seed; STOPPED; INVALID_ARGUMENT.
   * @example
   * await master.kill();
   * await cluster.waitFor(() => replica.role === 'master');
   */
  waitFor(condition: WaitCondition<this> | NamedMoment, options: WaitOptions = {}): Promise<number> {
    return this.#services.reported(
      this,
      this.parts.time.waitFor(asked(momentOf('waitFor()', condition), this), options),
    );
  }

  /**
   * Fast-forwards until a condition holds, as waitFor(); but a condition that never holds is no failure.
   * @param condition as waitFor() takes it.
   * @param options `timeout`: the virtual time that it may take, default '120s'.
   * @returns whether it held.
   * @example
   * const failedOver = await cluster.runUntil(() => replica.role === 'master', { timeout: '10s' });
   */
  runUntil(condition: WaitCondition<this> | NamedMoment, options: WaitOptions = {}): Promise<boolean> {
    return this.parts.time.runUntil(asked(momentOf('runUntil()', condition), this), options);
  }

  /**
   * Resolves when a condition holds, in real time: for what clients do by themselves. It is tried after everything that
   * comes in, and every 10 ms; virtual time is not moved.
   * @throws RedisTestClusterError TIMEOUT after `timeout` of real time (default '5s'), with the last events; STOPPED.
   * @example
   * await cluster.when(() => master.connectionCount === 0);
   */
  when(condition: (cluster: this) => boolean | Promise<boolean>, options: WhenOptions = {}): Promise<void> {
    return this.#services.reported(this, this.parts.time.when(asked(condition, this), options));
  }

  /**
   * What keeps a condition of waitFor() from holding now, in words.
   * @returns null when it holds.
   */
  problem(condition: 'ok' | 'converged' | 'in-sync'): string | null {
    return this.parts.time.problem(condition);
  }

  /** Stops the flow of time: from now on it moves only by advance() and its relatives. (A node alone: `node.pause()`.) */
  pause(): void {
    this.parts.time.pause();
  }

  /** Lets time flow with real time from where it stands; or follow the test's Date and timers again, if it did. */
  resume(): void {
    this.parts.time.resume();
  }

  // Faults between nodes

  /** The faults that are in force, oldest first. */
  get faults(): readonly Fault[] {
    return this.parts.faults.faults;
  }

  /** Ends every fault: cuts heal, what was held goes on. Nodes that were killed or paused stay so: see reset(). */
  heal(): void {
    this.parts.faults.heal();
  }

  /**
   * Cuts a group of nodes off from others. By default the bus and the replication links are cut, both ways, and clients
   * still reach every node; `scope` and `oneWay` say otherwise. What was sent waits, as on a cable that is pulled out,
   * and arrives when the cut heals, unless TCP gave up first.
   * @param others the nodes on the other side; all that are not in the group unless given.
   * @returns a handle: heal() or dispose it.
   * @throws RedisTestClusterError INVALID_ARGUMENT unless both are groups of this cluster's nodes; STOPPED.
   * @example
   * using cut = cluster.partition([master]);
   * await cluster.waitFor(() => cluster.nodeForSlot(0) !== master);
   */
  partition(group: readonly TestNode[], others?: readonly TestNode[], options?: PartitionOptions): Partition;
  partition(group: readonly TestNode[], options: PartitionOptions): Partition;
  partition(
    group: readonly TestNode[],
    othersOrOptions?: readonly TestNode[] | PartitionOptions,
    options?: PartitionOptions,
  ): Partition {
    return this.parts.faults.partition(group, othersOrOptions, options);
  }

  /** Cuts one node off from all others: partition([node], options). */
  isolate(node: TestNode, options: PartitionOptions = {}): Partition {
    return this.parts.faults.isolate(node, options);
  }

  /**
   * Delays messages between nodes, by virtual time. Each arrives that much later than it would; none overtakes another
   * one of its connection, as on TCP. When the fault ends, what it delays arrives at once.
   * @param by a time, or a range that each message draws from by the cluster's seed.
   * @param filter default: every message of the bus. `scope: 'replication'` delays the streams of the masters.
   * @example
   * cluster.delayMessages({ min: 10, max: 200 }, { from: master });
   */
  delayMessages(by: Delay, filter: MessageFilter & HitOptions = {}): Fault<Message> {
    return this.parts.faults.delayMessages(by, filter);
  }

  /**
   * Holds messages on their way until release(), and with each what is sent later on the same connection: TCP keeps the
   * order. What is held can be seen, delivered and dropped one by one: `hold.held`.
   * @example
   * const hold = cluster.holdMessages({ type: 'FAILOVER_AUTH_ACK', from: voter });
   * await cluster.waitFor(() => hold.held.length > 0);
   * hold.held[0].deliver();
   */
  holdMessages(filter: MessageFilter & HitOptions = {}): Hold {
    return this.parts.faults.holdMessages(filter);
  }

  /** Messages between nodes that were sent and have not arrived: held by a fault, cut off, or on a slow way. */
  inFlight(filter: MessageFilter = {}): readonly InFlightMessage[] {
    return this.parts.faults.inFlight(filter);
  }

  // What clients do, and what is done to them

  /**
   * Injects a fault into what clients do. Commands of `node.command()` are not touched. Of several faults that are about a
   * command the latest decides.
   * @param fault what happens: see ClientFaultSpec.
   * @param filter to which commands, which clients, how often. Default: to all.
   * @returns a handle that counts and lists what it hit; dispose it, or let `using` or reset() do so.
   * @throws RedisTestClusterError INVALID_ARGUMENT, STOPPED.
   * @example
   * cluster.inject({ error: 'TRYAGAIN' }, { command: 'MGET', times: 2 });
   * cluster.inject({ reset: 'reply' }, { command: 'INCR', key: 'counter' }); // executed, and the client never learns
   * cluster.inject({ delay: '2s' }, { client: { name: 'worker' } });
   * cluster.inject({ handler: ({ args }) => `hello ${args[0]}` }, { command: 'ECHO' });
   */
  inject(fault: ClientFaultSpec, filter: CallFilter & HitOptions = {}): ClientFault {
    return this.parts.clients.inject(fault, filter);
  }

  /**
   * Pushes a message to clients that speak RESP3, without being asked: any list of items, or a maintenance notice of Redis
   * Enterprise by its name, which goes to those who asked for notices (see offerMaintenanceNotices).
   * @param filter `client`: to which connections, as for inject(). Default: to all.
   * @returns how many connections get it.
   * @throws RedisTestClusterError INVALID_ARGUMENT, also when none of the clients that are meant can take it; STOPPED.
   * @example
   * cluster.push(['invalidate', ['cart']], { client: { name: 'worker' } });
   * cluster.push({ notice: 'SMIGRATED', moves: [{ from: a, to: b, slots: '0-99,200' }] });
   */
  push(message: PushMessage, filter: ConnectionFilter = {}): number {
    return this.parts.pushes.push(this.nodes, message, filter);
  }

  /**
   * From now on nodes answer CLIENT MAINT_NOTIFICATIONS with OK, as Redis Enterprise does and Redis does not, until the handle
   * is disposed. Clients ask when they connect.
   * @example
   * using _offer = cluster.offerMaintenanceNotices();
   * await client.connect();
   * cluster.push({ notice: 'FAILING_OVER', within: '5s' });
   */
  offerMaintenanceNotices(): ClientFault {
    return this.parts.pushes.offerMaintenanceNotices();
  }

  /**
   * Resets open connections of clients at once, those over which nothing goes too; who comes again is let in.
   * @param filter `client`: which, as for inject(). Default: all.
   * @returns how many.
   * @throws RedisTestClusterError INVALID_ARGUMENT, STOPPED.
   * @example
   * cluster.resetConnections({ client: { name: /^pool-/ } });
   */
  resetConnections(filter: ConnectionFilter = {}): number {
    return this.parts.pushes.resetConnections(this.nodes, filter);
  }

  /**
   * Resolves when clients have sent a command that often from now on, with what they sent. Waits in real time and does not
   * move virtual time; call it before the client sends.
   * @throws RedisTestClusterError TIMEOUT with the last events; INVALID_ARGUMENT; STOPPED.
   * @example
   * const seen = cluster.whenCommand('GET', { key: 'session', times: 3 });
   */
  whenCommand(command: string, options: WhenCommandOptions = {}): Promise<readonly CommandCall[]> {
    return this.#services.reported(this, this.parts.clients.whenCommand(command, options));
  }

  /**
   * Resolves when a client waits for that key in a blocking command (BLPOP, XREAD BLOCK...), with all who do. Waits in real
   * time.
   * @param key default: any.
   * @example
   * const job = redis.blpop('queue', 0);
   * await cluster.whenBlocked('queue');
   * await master.kill();
   */
  whenBlocked(key?: string, options: WhenBlockedOptions = {}): Promise<readonly BlockedClient[]> {
    return this.#services.reported(this, this.parts.clients.whenBlocked(key, options));
  }

  /** The clients that wait for keys in blocking commands now, in the order of nodes. */
  get blockedClients(): readonly BlockedClient[] {
    return this.parts.clients.blockedClients;
  }

  /** What clients did to all nodes, counted. */
  get counters(): Counters {
    return this.parts.clients.counters;
  }

  /**
   * The acknowledged writes that are gone, although nobody overwrote or deleted them: what a failover or a restart lost,
   * when, and why that was possible. Looks back over the last 50000 writes, those of `node.command()` included.
   * @example
   * expect(cluster.lostWrites()).toMatchObject([{ keys: ['cart'], reason: 'not-replicated' }]);
   */
  lostWrites(): readonly LostWrite[] {
    return this.parts.clients.lostWrites();
  }

  // What happened

  /** Everything the nodes reported, oldest first: failure detection, elections, roles, slots, replication; and the faults. */
  get events(): readonly ClusterLogEntry[] {
    return this.parts.events.events;
  }

  /**
   * The events that a filter lets through, oldest first.
   * @example
   * const votes = cluster.eventsWith({ kind: 'vote-granted', since: cluster.now() });
   */
  eventsWith(filter: EventFilter): readonly ClusterLogEntry[] {
    return this.parts.events.eventsWith(filter);
  }

  /**
   * The events as text, a line each with virtual times.
   * @param options any filter of eventsWith(); `since` (default: when the cluster was ready) counts as zero.
   */
  timeline(options: EventFilter = {}): string {
    return this.parts.events.timeline(options);
  }

  /**
   * Records more into the event log than it has by itself, until the handle is disposed: what clients send, the messages
   * between nodes.
   * @example
   * using _recording = cluster.record({ commands: { command: 'SET' }, messages: { type: 'FAILOVER_AUTH_REQUEST' } });
   */
  record(options: RecordOptions): Disposable {
    return this.parts.clients.record(options);
  }

  // Its life

  /**
   * Opens an HTTP API and a page that shows the cluster, for this machine alone: `POST /v1/advance` with
   * `{"duration": "15s"}` does what advance() does, and so for every method; `/openapi.json` describes them. Ends with the
   * cluster, and keeps no process alive.
   * @param options `port`: default any that is free.
   * @throws RedisTestClusterError INVALID_ARGUMENT, PORT_IN_USE, STOPPED.
   * @example
   * const { address } = await cluster.openControl();
   * console.log(address); // http://127.0.0.1:41234/?token=...: open it in a browser
   */
  openControl(options: ControlOptions = {}): Promise<Control> {
    return this.#services.openControl(this, options);
  }

  /**
   * Deletes all data on every running master (FLUSHALL), and with that on their replicas.
   * @throws RedisTestClusterError COMMAND_FAILED when a master is paused or refuses; STOPPED.
   */
  flush(): Promise<void> {
    return this.parts.life.flush();
  }

  /**
   * Takes down all data: keys of every type with what is left of their lives, and functions. It is plain JSON, for a file too.
   * @throws RedisTestClusterError INVALID_ARGUMENT when a master is paused; STOPPED.
   * @example
   * const saved = await cluster.snapshot();
   * beforeEach(() => cluster.restore(saved));
   */
  snapshot(): Promise<ClusterSnapshot> {
    return this.parts.data.snapshot();
  }

  /**
   * Puts data in place of those that are there: what snapshot() took, here or in another cluster. Each key goes to the master
   * that has its slot now, and lives as long from now on as it had to live then. Topology, clients and time stay as they are.
   * @throws RedisTestClusterError INVALID_ARGUMENT; NO_SUCH_NODE when nobody serves a slot; COMMAND_FAILED; STOPPED.
   */
  restore(saved: ClusterSnapshot): Promise<void> {
    return this.parts.data.restore(saved);
  }

  /**
   * Makes the cluster as it was when it was started, so that tests can share it: ends all faults, resumes and restarts
   * nodes, deletes data, scripts and functions, sets back what CONFIG SET changed, forgets events, counters and lost
   * writes, and restores roles, slots, epochs and addresses; nodes that were added end, those that were removed are back.
   * Clients stay connected, unless the topology had changed or a node did not run: then all nodes are started anew. Takes
   * milliseconds; virtual time does not go back, but goes on by some seconds where nodes have to be started.
   * What it cannot bring back: a port that another process took meanwhile.
   * @throws RedisTestClusterError STOPPED; PORT_IN_USE when another process took the port of a node that did not run.
   * @example
   * afterEach(() => cluster.reset());
   */
  reset(): Promise<void> {
    return this.parts.life.reset();
  }

  /** Ends every node and closes every port and socket. Nothing of the cluster stays behind. Calling it again does nothing more. */
  stop(): Promise<void> {
    return this.parts.life.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
