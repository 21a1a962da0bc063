/** The handle that startCluster() returns. The methods that do not depend on cluster mode are in ../deployment.ts. */

import { acrossBuilds } from '../../base/realms.js';
import type { Fault } from '../../testkit/faults/fault.js';
import type { Message } from '../../testkit/faults/message.js';
import type { HitOptions, MessageFilter, OneOrMore } from '../../testkit/faults/message-filter.js';
import type { Foundation, Kit } from '../../testkit/kit.js';
import type { AddressMap, ClientAddresses } from '../../testkit/nodes/addresses.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { Services } from '../deployment.js';
import { Deployment } from '../deployment.js';
import type {
  AddNodeOptions,
  RebalanceOptions,
  Replacement,
  ReshardOptions,
  RollingReplaceOptions,
} from './cluster-members.js';
import type { AtomicMigrateOptions, MigrateSlotOptions } from './cluster-moves.js';
import { ClusterTopology } from './cluster-topology.js';
import type { Announcement, DisputeOptions, MissedNews } from './cluster-views.js';
import type { ClusterShape } from './form-cluster.js';
import type { AtomicMove } from './moves/atomic-move.js';
import type { FailoverResult } from './moves/failover.js';
import type { FailoverOptions } from './moves/failover-plan.js';
import type { SlotMove } from './moves/slot-move.js';

/**
 * A Redis Cluster for tests: its nodes, their time, what is done to them and what they did.
 *
 * @example
 * await using cluster = await startCluster(3, 1);
 * await cluster.nodeForKey('cart').kill();
 * await cluster.waitFor('ok');
 */
export class Cluster extends Deployment {
  static {
    acrossBuilds(Cluster, 'Cluster');
 checkCalls(Cluster, '', ({ parts }) => parts.callTarget);
  }

  /** @internal */
  declare readonly parts: Kit<ClusterTopology>;

  /** @internal */
  constructor(
    foundation: Foundation,
    services: Services,
    shape: Pick<ClusterShape, 'zones' | 'masters' | 'formed'>,
  ) {
    super(foundation, services, (kit) => new ClusterTopology(kit, shape));
  }

  /** Running nodes that are masters by their own view, in the order of `nodes`. */
  get masters(): TestNode[] {
    return this.parts.nodes.masters;
  }

  /** The running master that serves the slot; when there is none, the node that the others still hold for its owner. Throws NO_SUCH_NODE for an unassigned slot, INVALID_SLOT for no slot. */
  nodeForSlot(slot: number): TestNode {
    return this.parts.nodes.nodeForSlot(slot);
  }

  /** The node that serves the key's slot: see nodeForSlot. */
  nodeForKey(key: string | Uint8Array): TestNode {
    return this.parts.nodes.nodeForKey(key);
  }

  /** `[{ host, port }]` of all nodes: takes the place of start-up nodes in ioredis, iovalkey and valkey-glide. */
  get seeds(): { host: string; port: number }[] {
    return this.parts.nodes.seeds;
  }

  /** `[{ url }]` of all nodes, for createCluster() of node-redis. */
  get rootNodes(): { url: string }[] {
    return this.parts.nodes.rootNodes;
  }

  /**
   * Loses messages of the bus, as if their receiver had never got them. (TCP itself loses, repeats and reorders nothing
   * within a connection; two nodes have two connections, one opened by each.)
   * @example
   * cluster.dropMessages({ type: 'FAILOVER_AUTH_ACK', probability: 0.5 });
   */
  dropMessages(filter: MessageFilter & HitOptions = {}): Fault<Message> {
    return this.parts.faults.dropMessages(filter);
  }

  // Moves of an operator

  /**
   * Fails a shard over, and resolves when everybody who can has seen it: nodes that a cut keeps away are waited for no
   * longer than the node timeout.
   * @param target the shard's master, or the replica that shall take its place.
   * @param options see FailoverOptions.
   * @returns who was promoted and who was demoted, the virtual time that it took, and the cut of `partitioned`.
   * @throws RedisTestClusterError INVALID_ARGUMENT; TIMEOUT when no replica becomes master; STOPPED.
   * @example
   * const { promoted, demoted, ms } = await cluster.failover(cluster.nodeForKey('cart'), { mode: 'crash' });
   * const pending = cluster.failover(master, { mode: 'crash', after: { commands: 37 } }); // in the middle of a pipeline
   */
  failover(target: TestNode, options: FailoverOptions = {}): Promise<FailoverResult> {
    return this.parts.topology.moves.failover(target, options);
  }

  /**
   * Moves a hash slot to another master as redis-cli does: SETSLOT IMPORTING, SETSLOT MIGRATING, MIGRATE in batches, SETSLOT
   * NODE at the target, at the source, at the other masters. Stops where `pauseAt` says, so that clients meet ASK,
   * TRYAGAIN and MOVED for as long as the test wants.
   * @returns the move: `step()`, `continue()` or `abort()` it; without `pauseAt` it is done.
   * @throws RedisTestClusterError INVALID_ARGUMENT, INVALID_SLOT, NO_SUCH_NODE; COMMAND_FAILED when a node refuses.
   * @example
   * await using move = await cluster.migrateSlot({ key: 'cart', to: cluster.masters[1], pauseAt: 'migrating' });
   * await redis.set('cart', 1); // by ASK to the target
   * await move.continue();
   */
  migrateSlot(options: MigrateSlotOptions): Promise<SlotMove>;
  /**
   * Moves a hash slot at once with all its keys, as Valkey 9 (CLUSTER MIGRATESLOTS) and Redis 8.4 and later (CLUSTER MIGRATION)
   * do: clients never meet ASK. `pauseAt` holds it in one of its states.
   * @throws RedisTestClusterError as above; COMMAND_FAILED also when the slot did not move.
   * @example
   * await cluster.migrateSlot({ how: 'atomic', key: 'cart', to: cluster.masters[1] });
   */
  migrateSlot(options: AtomicMigrateOptions): Promise<AtomicMove>;
  migrateSlot(options: MigrateSlotOptions | AtomicMigrateOptions): Promise<SlotMove | AtomicMove> {
    const { moves } = this.parts.topology;
    return isAtomic(options) ? moves.migrateSlotAtomically(options) : moves.migrateSlot(options);
  }

  /**
   * Starts one more node and lets it join by CLUSTER MEET: a master without slots, or a replica. Resolves when all running
   * nodes know it, and list it when it is a replica; with flowing time too, that takes virtual seconds and real milliseconds.
   * @param options `replicaOf`: its master. `version`: the release it behaves as, when it is not that of the cluster.
   * @throws RedisTestClusterError INVALID_ARGUMENT, PORT_IN_USE, START_FAILED; TIMEOUT when a cut keeps it out.
   * @example
   * const node = await cluster.addNode();
   * await cluster.rebalance();
   */
  addNode(options: AddNodeOptions = {}): Promise<TestNode> {
    return this.parts.topology.members.addNode(options);
  }

  /**
   * Takes a node out of the cluster: a master's slots go to the other masters, each replica that is left to one of them; all
   * others forget it (CLUSTER FORGET); its process ends. It is no longer in `nodes`.
   * @throws RedisTestClusterError INVALID_ARGUMENT, also for the last master and for a stopped one that still has slots.
   * @example
   * await cluster.removeNode(cluster.masters[2]);
   */
  removeNode(node: TestNode): Promise<void> {
    return this.parts.topology.members.removeNode(node);
  }

  /**
   * Moves slots with their keys to a master, chosen as redis-cli --cluster reshard does. Clients can go on meanwhile.
   * @returns how many moved.
   * @throws RedisTestClusterError INVALID_ARGUMENT; COMMAND_FAILED when a node refuses: what moved until then stays moved.
   * @example
   * await cluster.reshard({ to: await cluster.addNode(), slots: 1000 });
   */
  reshard(options: ReshardOptions): Promise<{ readonly moved: number }> {
    return this.parts.topology.members.reshard(options);
  }

  /**
   * Gives every running master its share of the slots, those without slots too, as redis-cli --cluster rebalance
   * --cluster-use-empty-masters does.
   * @returns how many slots moved.
   * @throws RedisTestClusterError INVALID_ARGUMENT, COMMAND_FAILED.
   * @example
   * await cluster.rebalance({ weights: new Map([[master, 2]]) });
   */
  rebalance(options: RebalanceOptions = {}): Promise<{ readonly moved: number }> {
    return this.parts.topology.members.rebalance(options);
  }

  /**
   * Replaces every node by a new one in turn, replicas first, as an operator upgrades a managed cluster: a new replica joins
   * and gets the data, takes over by CLUSTER FAILOVER where it follows a master, and the old node leaves. In the end no
   * address is one that was known at the start.
   * @param options `onStep`: called after each replacement, and waited for.
   * @returns who replaced whom.
   * @example
   * await cluster.rollingReplace({ onStep: async () => void (await redis.incr('counter')) });
   */
  rollingReplace(options: RollingReplaceOptions = {}): Promise<readonly Replacement[]> {
    return this.parts.topology.members.rollingReplace(options);
  }

  // Addresses, and who believes what

  /**
   * Changes how nodes are announced, by CONFIG SET, and resolves when the other running nodes know. cluster.reset() takes it back.
   * @param nodes one, or several that get the same.
   * @throws RedisTestClusterError INVALID_ARGUMENT; COMMAND_FAILED when the node refuses a value.
   * @example
   * await cluster.announce(node, { hostname: 'nowhere.invalid' });
   * await cluster.announce(cluster.nodes, { preferredEndpointType: 'hostname' });
   */
  announce(nodes: OneOrMore<TestNode>, how: Announcement): Promise<void> {
    return this.parts.topology.views.announce(nodes, how);
  }

  /**
   * Tells clients other addresses than those at which the nodes are, as behind a NAT, in Docker or in Kubernetes: in redirections
   * and in CLUSTER SLOTS, SHARDS and NODES. Nodes go on reaching each other, so that replicas and failover work.
   * @param addresses `host:port` for each node: a list, or a function of a node and its place in `nodes`; null = as they are.
   * @returns what clients translate by: see natMap.
   * @throws RedisTestClusterError INVALID_ARGUMENT, STOPPED.
   * @example
   * const natMap = cluster.mapAddresses((_node, index) => `10.0.0.${index + 1}:6379`);
   * const redis = new Redis.Cluster(cluster.seeds, { natMap });
   */
  mapAddresses(addresses: ClientAddresses | null): AddressMap {
    return this.parts.addresses.map(addresses);
  }

  /** Where the addresses lead that mapAddresses() has clients told: `natMap` of ioredis, `nodeAddressMap` of node-redis. Empty without any. */
  get natMap(): AddressMap {
    return this.parts.addresses.natMap;
  }

  /**
   * Starts a node anew on other ports, with its nodes.conf and its data, as a container that comes back elsewhere. Resolves
   * when the other running nodes know, and when all is well again if it was before. Clients find nobody at the old place.
   * @throws RedisTestClusterError INVALID_ARGUMENT, PORT_IN_USE, START_FAILED; TIMEOUT when a cut keeps the news away.
   * @example
   * await cluster.changeAddress(cluster.masters[0]);
   */
  changeAddress(node: TestNode): Promise<void> {
    return this.parts.topology.views.changeAddress(node);
  }

  /**
   * Keeps a node's view of the cluster as it is: it hears that the others are alive, but no news of roles, slots, epochs and
   * failures, and gives no votes. It serves and redirects by that view until the handle is disposed. Its hits are the
   * messages that had news.
   * @example
   * using stale = cluster.staleView(node);
   * await cluster.migrateSlot({ slot: 42, to: other, pauseAt: 'node-src' }); // which node does not learn
   */
  staleView(node: TestNode): Fault<MissedNews> {
    return this.parts.topology.views.staleView(node);
  }

  /**
   * Two masters claim a slot, and neither learns of the other's claim until the handle is disposed; then the greater config
   * epoch wins, as it does for the other nodes at once.
   * @param options `epochs`: their config epochs; equal ones are possible too. Default: as they are.
   * @throws RedisTestClusterError INVALID_ARGUMENT, INVALID_SLOT, COMMAND_FAILED.
   * @example
   * using dispute = await cluster.disputeSlot(42, [a, b], { epochs: [8, 9] });
   */
  disputeSlot(
    slot: number,
    claimants: readonly [TestNode, TestNode],
    options: DisputeOptions = {},
  ): Promise<Fault<MissedNews>> {
    return this.parts.topology.views.disputeSlot(slot, claimants, options);
  }
}

function isAtomic(options: MigrateSlotOptions | AtomicMigrateOptions): options is AtomicMigrateOptions {
  return (options as Partial<AtomicMigrateOptions> | undefined)?.how !== undefined;
}
