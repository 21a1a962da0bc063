/** A cluster in another process: what connectCluster() gives. */

import { checkOptions } from '../base/arguments.js';
import type { Duration } from '../base/duration.js';
import { RedisTestClusterError } from '../base/error.js';
import { acrossBuilds } from '../base/realms.js';
import type { LeaseKind } from '../control/rpc/lease.js';
import { assertSocketsCanWork } from '../io/fake-timers.js';
import { ADDRESS_VARIABLE } from '../protocol/address.js';
import { asked } from '../protocol/asked.js';
import type { Welcome } from '../protocol/protocol.js';
import { ShownCluster } from '../protocol/shown.js';
import type { ConnectionFilter } from '../protocol/types/clients.js';
import type { ClusterLogEntry } from '../protocol/types/events.js';
import type { Delay, HitOptions, PartitionOptions } from '../protocol/types/faults.js';
import type { ClusterHazard } from '../protocol/types/hazards.js';
import type { AddressMap, OneOrMore } from '../protocol/types/nodes.js';
import type { ClusterSnapshot } from '../protocol/types/snapshot.js';
import type { AdvanceOptions, WhenOptions } from '../protocol/types/time.js';
import type { Announcement, DisputeOptions, FailoverOptions } from '../protocol/types/topology.js';
import type { BlockedClient } from '../testkit/clients/clients.js';
import type { PushMessage } from '../testkit/clients/pushes.js';
import type { LostWrite } from '../testkit/data/write-ledger.js';
import type { CommandCall } from '../testkit/faults/command-call.js';
import type { Message } from '../testkit/faults/message.js';
import type { ClientAddresses } from '../testkit/nodes/addresses.js';
import type { Replacement } from '../topologies/cluster/cluster-members.js';
import type { MissedNews } from '../topologies/cluster/cluster-views.js';
import { ControlConnection } from './control-connection.js';
import { RemoteCounters } from './remote-counters.js';
import type {
  RemoteAddNodeOptions,
  RemoteCallFilter,
  RemoteClientFaultSpec,
  RemoteCondition,
  RemoteEventFilter,
  RemoteFailoverResult,
  RemoteMessageFilter,
  RemoteMigrateSlotOptions,
  RemoteRebalanceOptions,
  RemoteRecordOptions,
  RemoteReshardOptions,
  RemoteRunOptions,
  RemoteWaitOptions,
  RemoteWhenBlockedOptions,
  RemoteWhenCommandOptions,
} from './remote-filters.js';
import {
  type Call,
  inFlight,
  type NumberedMessage,
  type Remote,
  type RemoteClientFault,
  type RemoteFault,
  type RemoteHandle,
  type RemoteHold,
  type RemoteInFlightMessage,
  type RemotePartition,
  type RemoteSlotMove,
} from './remote-handles.js';
import type { RemoteNode } from './remote-node.js';
import { RemoteNodes } from './remote-nodes.js';
import { RemoteTime } from './remote-time.js';

interface RemoteParts {
  readonly nodes: RemoteNodes;
  readonly time: RemoteTime;
}

/** A turn with a shared cluster: release it, or let `await using` do so. */
export interface ClusterLease extends AsyncDisposable {
  /** Gives it to whoever waits for it. */
  release(): Promise<void>;
}

/**
 * A cluster that another process or thread shares: the methods and properties of Cluster by their names. Its nodes, with
 * their addresses, roles and slots, are as of the last answer; all else has to be awaited. Functions cannot cross: no
 * handlers and no `match`. When the connection ends, so do its faults and its turn.
 */
export class RemoteCluster extends ShownCluster implements AsyncDisposable {
  static {
    acrossBuilds(RemoteCluster, 'RemoteCluster');
  }

  /** @internal What does the work, for the test kit itself. */
  declare readonly parts: RemoteParts;

  /** @internal connectCluster() makes them. */
  constructor(nodes: RemoteNodes) {
    super();
    // Nothing that assertions compare or print.
    Object.defineProperty(this, 'parts', { value: { nodes, time: new RemoteTime(nodes) } });
  }

  /** @internal Calls a method of the control protocol. */
  get call(): Call {
    return this.parts.nodes.call;
  }

  // Who is there: see Cluster

  /** All nodes, running or not, in the order of the cluster. */
  get nodes(): readonly RemoteNode[] {
    return this.parts.nodes.nodes;
  }

  /** Running nodes that are masters by their own view. */
  get masters(): RemoteNode[] {
    return this.parts.nodes.masters;
  }

  /** Running nodes that are replicas by their own view. */
  get replicas(): RemoteNode[] {
    return this.parts.nodes.replicas;
  }

  /** The node with that id, `host:port` or port. Throws NO_SUCH_NODE. */
  node(which: string | number): RemoteNode {
    return this.parts.nodes.node(which);
  }

  /** The running master that serves the slot; when there is none, the stopped one that the others hold for its owner. Throws as Cluster.nodeForSlot(). */
  nodeForSlot(slot: number): RemoteNode {
    return this.parts.nodes.nodeForSlot(slot);
  }

  /** The node that serves the key's slot: see nodeForSlot. */
  nodeForKey(key: string | Uint8Array): RemoteNode {
    return this.parts.nodes.nodeForKey(key);
  }

  /** `[{ host, port }]` of all nodes, for ioredis, iovalkey and valkey-glide. */
  get seeds(): { host: string; port: number }[] {
    return this.parts.nodes.seeds;
  }

  /** `[{ url }]` of all nodes, for createCluster() of node-redis. */
  get rootNodes(): { url: string }[] {
    return this.parts.nodes.rootNodes;
  }

  /** The seed of everything random in the cluster. */
  get seed(): number {
    return this.parts.nodes.seed;
  }

  /** For clients of a cluster that speaks TLS; null without. */
  get tls(): Welcome['tls'] {
    return this.parts.nodes.tls;
  }

  // Time: see Cluster

  /** False when its nodes are real servers, whose time nobody can move. */
  get hasVirtualTime(): boolean {
    return this.parts.nodes.hasVirtualTime;
  }

  /** Virtual time, Unix milliseconds. */
  now(): Promise<number> {
    return this.call('now');
  }

  /**
   * Moves virtual time forward; see Cluster.advance(). The clients of this process go along: what they have sent is served
   * first, and where a node answers them, they are given a turn.
   * @param options `timers`: fake timers of this process that go along in step. `skipIdle`: see AdvanceOptions.
   */
  advance(duration: Duration, options: AdvanceOptions = {}): Promise<void> {
    return this.parts.time.advance(duration, options);
  }

  /** Moves virtual time forward to a moment, Unix milliseconds or a Date. */
  advanceTo(time: number | Date, options: Omit<AdvanceOptions, 'timers'> = {}): Promise<void> {
    return this.call('advanceTo', { time, ...options });
  }

  /** Moves to the next moment at which something is due. @returns the virtual time that it took, ms. */
  next(): Promise<number> {
    return this.call('next');
  }

  /** Stops the flow of time. */
  pause(): Promise<void> {
    return this.call('pause');
  }

  /** Lets time flow from where it stands. */
  resume(): Promise<void> {
    return this.call('resume');
  }

  /** What keeps a condition of waitFor() from holding now, in words; null when it holds. */
  problem(condition: 'ok' | 'converged' | 'in-sync'): Promise<string | null> {
    return this.call('problem', { condition });
  }

  /**
   * Fast-forwards until a condition holds; see Cluster.waitFor().
   * @param condition a function is called here, with what the nodes are at that moment.
   * @returns the virtual time that it took, ms.
   * @throws RedisTestClusterError TIMEOUT with the last events and the seed.
   * @example
   * await shared.waitFor(() => shared.nodeForSlot(42) !== master);
   * await shared.waitFor({ event: 'promoted', times: 2 });
   */
  waitFor(condition: RemoteCondition<this>, options: RemoteWaitOptions = {}): Promise<number> {
    return this.parts.time.waitFor(asked(condition, this), options);
  }

  /** Fast-forwards until a condition holds, or for as long as `limit` says. @returns whether it held. */
  runUntil(condition: RemoteCondition<this>, options: RemoteRunOptions = {}): Promise<boolean> {
    return this.parts.time.runUntil(asked(condition, this), options);
  }

  /** Resolves when a condition holds, in real time; it is tried when something is new. See Cluster.when(). */
  when(condition: (cluster: this) => boolean | Promise<boolean>, options: WhenOptions = {}): Promise<void> {
    return this.parts.time.when(asked(condition, this), options);
  }

  /** Asks what the nodes are now. Every other call does so as well. */
  refresh(): Promise<void> {
    return this.parts.time.refresh();
  }

  // Turns

  /**
   * Waits until nobody else uses the cluster, and has it alone until it is released or the connection ends. Meanwhile others
   * may look, and connect clients of Redis, but not change it (IN_USE).
   * @example
   * await using _turn = await shared.exclusive();
   * await shared.reset();
   */
  exclusive(): Promise<ClusterLease> {
    return this.#acquire('exclusive');
  }

  /** The same beside others who ask for it so: who leaves time, nodes and the keys of others alone. */
  sharing(): Promise<ClusterLease> {
    return this.#acquire('shared');
  }

  // Faults between nodes: see Cluster

  /** The faults that are in force, whoever made them. */
  get faults(): Promise<readonly { readonly description: string; readonly hits: number }[]> {
    return this.call('faults');
  }

  /** Ends every fault. See Cluster.heal(). */
  heal(): Promise<void> {
    return this.call('heal');
  }

  /** Cuts a group of nodes off from others. See Cluster.partition(). */
  partition(
    group: readonly RemoteNode[],
    others?: readonly RemoteNode[],
    options?: PartitionOptions,
  ): Promise<RemotePartition>;
  /** Cuts a group of nodes off from all others. See Cluster.partition(). */
  partition(group: readonly RemoteNode[], options: PartitionOptions): Promise<RemotePartition>;
  partition(
    group: readonly RemoteNode[],
    othersOrOptions?: readonly RemoteNode[] | PartitionOptions,
    options?: PartitionOptions,
  ): Promise<RemotePartition> {
    const isList = othersOrOptions === undefined || Array.isArray(othersOrOptions);
    const chosen = isList ? { others: othersOrOptions, ...options } : othersOrOptions;
    return this.call('partition', { group, ...chosen });
  }

  /** Cuts one node off from all others. See Cluster.isolate(). */
  isolate(node: RemoteNode, options: PartitionOptions = {}): Promise<RemotePartition> {
    return this.call('isolate', { node, ...options });
  }

  /** Delays messages between nodes, by virtual time. See Cluster.delayMessages(). */
  delayMessages(by: Delay, filter: RemoteMessageFilter & HitOptions = {}): Promise<RemoteFault<Message>> {
    return this.call('delayMessages', { by, ...filter });
  }

  /** Loses messages of the bus, as if their receiver had never got them. See Cluster.dropMessages(). */
  dropMessages(filter: RemoteMessageFilter & HitOptions = {}): Promise<RemoteFault<Message>> {
    return this.call('dropMessages', filter);
  }

  /**
   * Holds messages on their way until release(), and with each what is sent later on the same connection. See
   * Cluster.holdMessages().
   */
  holdMessages(filter: RemoteMessageFilter & HitOptions = {}): Promise<RemoteHold> {
    return this.call('holdMessages', filter);
  }

  /** Messages between nodes that were sent and have not arrived. See Cluster.inFlight(). */
  async inFlight(filter: RemoteMessageFilter = {}): Promise<readonly RemoteInFlightMessage[]> {
    const messages = await this.call<NumberedMessage[]>('inFlight', filter);
    return messages.map((message) => inFlight(this.call, message));
  }

  // Clients: see Cluster

  /** What clients did to all nodes, counted. */
  get counters(): RemoteCounters {
    return new RemoteCounters(this.call);
  }

  /** Injects a fault into what clients do. See Cluster.inject(). */
  inject(
    fault: RemoteClientFaultSpec,
    filter: RemoteCallFilter & HitOptions = {},
  ): Promise<RemoteClientFault> {
    return this.call('inject', { fault, ...filter });
  }

  /** Pushes a message to clients that speak RESP3, without being asked. See Cluster.push(). */
  push(message: PushMessage<RemoteNode>, filter: ConnectionFilter = {}): Promise<number> {
    return this.call('push', { message, ...filter });
  }

  /**
   * From now on nodes answer CLIENT MAINT_NOTIFICATIONS with OK, as Redis Enterprise does and Redis does not, until the handle
   * is disposed. See Cluster.offerMaintenanceNotices().
   */
  offerMaintenanceNotices(): Promise<RemoteClientFault> {
    return this.call('offerMaintenanceNotices');
  }

  /** Resets open connections of clients at once, those over which nothing goes too. See Cluster.resetConnections(). */
  resetConnections(filter: ConnectionFilter = {}): Promise<number> {
    return this.call('resetConnections', filter);
  }

  /** Resolves when clients have sent a command that often from now on, with what they sent. See Cluster.whenCommand(). */
  whenCommand(
    command: string,
    options: RemoteWhenCommandOptions = {},
  ): Promise<readonly Remote<CommandCall>[]> {
    return this.call('whenCommand', { command, ...options });
  }

  /**
   * Resolves when a client waits for that key in a blocking command (BLPOP, XREAD BLOCK...), with all who do. See
   * Cluster.whenBlocked().
   */
  whenBlocked(
    key?: string,
    options: RemoteWhenBlockedOptions = {},
  ): Promise<readonly Remote<BlockedClient>[]> {
    return this.call('whenBlocked', { key, ...options });
  }

  /** The clients that wait for keys in blocking commands now, in the order of nodes. See Cluster.blockedClients. */
  get blockedClients(): Promise<readonly Remote<BlockedClient>[]> {
    return this.call('blockedClients');
  }

  // Moves of the topology: see Cluster

  /** Moves a hash slot to another master as redis-cli does. See Cluster.migrateSlot(). */
  migrateSlot(options: RemoteMigrateSlotOptions): Promise<RemoteSlotMove> {
    return this.call('migrateSlot', options);
  }

  /** Fails a shard over, and resolves when everybody who can has seen it. See Cluster.failover(). */
  failover(target: RemoteNode, options: FailoverOptions = {}): Promise<RemoteFailoverResult> {
    return this.call('failover', { target, ...options });
  }

  /** Starts one more node and lets it join by CLUSTER MEET. See Cluster.addNode(). */
  addNode(options: RemoteAddNodeOptions = {}): Promise<RemoteNode> {
    return this.call('addNode', options);
  }

  /** Takes a node out of the cluster. See Cluster.removeNode(). */
  removeNode(node: RemoteNode): Promise<void> {
    return this.call('removeNode', { node });
  }

  /** Moves slots with their keys to a master, chosen as redis-cli --cluster reshard does. See Cluster.reshard(). */
  reshard(options: RemoteReshardOptions): Promise<{ readonly moved: number }> {
    return this.call('reshard', options);
  }

  /**
   * Gives every running master its share of the slots, those without slots too, as redis-cli --cluster rebalance --cluster-
   * use-empty-masters does. See Cluster.rebalance().
   */
  rebalance(options: RemoteRebalanceOptions = {}): Promise<{ readonly moved: number }> {
    return this.call('rebalance', options);
  }

  /**
   * Starts a node anew on other ports, with its nodes.conf and its data, as a container that comes back elsewhere. See
   * Cluster.changeAddress().
   */
  changeAddress(node: RemoteNode): Promise<void> {
    return this.call('changeAddress', { node });
  }

  /** Replaces every node by a new one, one after the other. See Cluster.rollingReplace(); without `onStep`: a function cannot cross. */
  rollingReplace(options: Readonly<Record<string, never>> = {}): Promise<readonly Remote<Replacement>[]> {
    return this.call('rollingReplace', options);
  }

  /** Changes how nodes are announced, by CONFIG SET, and resolves when the other running nodes know. See Cluster.announce(). */
  announce(nodes: OneOrMore<RemoteNode>, how: Announcement): Promise<void> {
    return this.call('announce', { nodes, ...how });
  }

  /** A function is asked here, for the nodes that there are now. */
  mapAddresses(addresses: ClientAddresses<RemoteNode> | null): Promise<AddressMap> {
    return this.call('mapAddresses', {
      addresses: typeof addresses === 'function' ? this.nodes.map(addresses) : addresses,
    });
  }

  /** Where the addresses lead that mapAddresses() has clients told. See Cluster.natMap. */
  get natMap(): Promise<AddressMap> {
    return this.call('natMap');
  }

  /** Keeps a node's view of the cluster as it is. See Cluster.staleView(). */
  staleView(node: RemoteNode): Promise<RemoteFault<MissedNews>> {
    return this.call('staleView', { node });
  }

  /**
   * Two masters claim a slot, and neither learns of the other's claim until the handle is disposed. See Cluster.disputeSlot().
   */
  disputeSlot(
    slot: number,
    claimants: readonly [RemoteNode, RemoteNode],
    options: DisputeOptions = {},
  ): Promise<RemoteFault<MissedNews>> {
    return this.call('disputeSlot', { slot, claimants, ...options });
  }

  // What happened: see Cluster

  /** Everything the nodes reported, oldest first. See Cluster.events. */
  get events(): Promise<readonly ClusterLogEntry[]> {
    return this.eventsWith({});
  }

  /** The events that a filter lets through, oldest first. See Cluster.eventsWith(). */
  eventsWith(filter: RemoteEventFilter): Promise<readonly ClusterLogEntry[]> {
    return this.call('eventsWith', byName(filter));
  }

  /** The events as text, a line each with virtual times. See Cluster.timeline(). */
  timeline(options: RemoteEventFilter = {}): Promise<string> {
    return this.call('timeline', byName(options));
  }

  /** Records more into the event log than it has by itself, until the handle is disposed. See Cluster.record(). */
  record(options: RemoteRecordOptions): Promise<RemoteHandle> {
    return this.call('record', options);
  }

  /** @internal See writeReport(), which everybody calls. */
  writeReport(failure: string): Promise<string | null> {
    return this.call('writeReport', { failure });
  }

  /** The acknowledged writes that are gone, although nobody overwrote or deleted them. See Cluster.lostWrites(). */
  lostWrites(): Promise<readonly Remote<LostWrite>[]> {
    return this.call('lostWrites');
  }

  /** What clients did that fails or misbehaves on a cluster. It needs the option `hazards`. */
  clusterHazards(): Promise<readonly ClusterHazard[]> {
    return this.call('clusterHazards');
  }

  // Its life

  /** Deletes all data on every running master (FLUSHALL), and with that on their replicas. See Cluster.flush(). */
  flush(): Promise<void> {
    return this.call('flush');
  }

  /** Takes down all data. See Cluster.snapshot(). */
  snapshot(): Promise<ClusterSnapshot> {
    return this.call('snapshot');
  }

  /** Puts data in place of those that are there. See Cluster.restore(). */
  restore(saved: ClusterSnapshot): Promise<void> {
    return this.call('restore', { saved });
  }

  /** Makes the cluster as it was when it was started, so that tests can share it. See Cluster.reset(). */
  reset(): Promise<void> {
    return this.call('reset');
  }

  /** Ends this connection, with its faults, its moves and its turn; the cluster goes on. */
  close(): Promise<void> {
    return this.parts.nodes.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #acquire(kind: LeaseKind): Promise<ClusterLease> {
    await this.call('acquire', { kind });
    const release = async (): Promise<void> => {
      await this.call('release');
    };
    return { release, [Symbol.asyncDispose]: release };
  }
}

/** A node of the filter is meant by its name. */
function byName(filter: RemoteEventFilter): object {
  const { node } = filter;
  return typeof node === 'object' ? { ...filter, node: node.name } : filter;
}

export interface ConnectOptions {
  /** Who this is, for the others: IN_USE names who has the turn. Default: the process id. */
  readonly name?: string;
}

/**
 * Holds a cluster that another process or thread of this machine shares.
 * @param address as shareCluster() gave it. Default: that of the environment variable REDIS_TEST_CLUSTER_ADDRESS.
 * @throws RedisTestClusterError INVALID_ARGUMENT, NOT_STARTED without an address; CONNECTION_LOST, PROTOCOL_ERROR;
 *   FAKED_TIMERS when process.nextTick is faked.
 * @example
 * await using shared = await connectCluster(address);
 * await shared.nodeForSlot(42).kill();
 * await shared.waitFor('ok');
 */
export async function connectCluster(
  address: string | undefined = process.env[ADDRESS_VARIABLE],
  options: ConnectOptions = {},
): Promise<RemoteCluster> {
  assertSocketsCanWork('connectCluster()');
  checkOptions('connectCluster()', options, ['name']);
  if (address === undefined || address === '')
    throw new RedisTestClusterError(
      'NOT_STARTED',
      `connectCluster(): no cluster is shared here: ${ADDRESS_VARIABLE} is not set; share one in the global setup of the tests`,
    );
  const nodes = new RemoteNodes();
  const name = options.name ?? `process ${process.pid}`;
  const { connection, welcome } = await ControlConnection.open(address, name, (state) => nodes.update(state));
  nodes.begin(connection, welcome);
  return new RemoteCluster(nodes);
}
