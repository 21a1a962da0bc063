/** The handle that startSentinel() returns. The methods that it shares with a cluster are in ../deployment.ts. */
import { checkCalls } from '../../../api/check-calls.js';
import type { AddressMap } from '../../../api/types/nodes.js';
import type { AddReplicaOptions, FailoverResultOf } from '../../../api/types/topology.js';
import type { StartContext } from '../../components/deployment-state.js';
import type { Partition } from '../../components/faults/link-faults.js';
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { ClientAddresses, SentinelFailoverOptions } from '../../components/types.js';
import type { DeploymentServices } from '../deployment.js';
import { PrimaryDeployment } from '../primary-deployment.js';
import { addGroupReplica, addSentinel, removeMember } from './group-members.js';
import type { GroupSettings } from './sentinel-config.js';
import { sentinelConnector } from './sentinel-connector.js';
import { failOverGroup } from './sentinel-failover.js';
import type { SentinelNode } from './sentinel-node.js';
import { SentinelTopology } from './sentinel-topology.js';

/**
 * A primary, its replicas and the Sentinels that monitor them. It inherits the methods for time, faults, clients, events and data
 * from Deployment. `nodes` lists only the data nodes.
 *
 * @example
 * await using group = await startSentinel();
 * const redis = new Redis({ name: group.name, sentinels: group.sentinels });
 * await group.primary.kill();
 * await group.waitFor('ok');
 */
export class SentinelGroup extends PrimaryDeployment {
  static {
    checkCalls(
      SentinelGroup,
      '',
      ({ kit }) => kit.calls,
      ({ kit }) => kit,
    );
  }

  /** @internal */
  declare readonly kit: Kit<SentinelTopology>;
  readonly #routingRules: DeploymentServices['routingRules'];

  /** @internal */
  constructor(startContext: StartContext, services: DeploymentServices, shape: GroupSettings) {
    super(startContext, services, (kit) => new SentinelTopology(kit, shape));
    this.#routingRules = services.routingRules;
  }

  /** The name under which the Sentinels monitor the primary. */
  get name(): string {
    return this.kit.topology.shape.name;
  }

  /** The Sentinels, running or not. Give them to a client as its list of `{ host, port }`, or kill, pause or partition them. */
  get sentinels(): SentinelNode[] {
    return [...this.kit.topology.sentinels];
  }

  /**
   * A value for ioredis's `Connector` option that connects to the Sentinels and the data nodes without sockets. It asks the
   * Sentinels in place of ioredis, and follows its Sentinel options.
   * @example
   * const redis = new Redis({ name: group.name, sentinels: group.sentinels, Connector: group.Connector });
   */
  override get Connector(): never {
    return sentinelConnector(this.kit, this.#routingRules) as never;
  }

  /**
   * Makes the Sentinels promote a replica, and fast-forwards until they name it. An old primary that is still running **accepts
   * writes for about ten more seconds**, as on real servers: `waitFor('ok')` ends that, and lostWrites() then lists them.
   *
   * It waits up to 30 s for the other replicas, because node-redis rejects a primary that is still failing over. A plain
   * forced failover waits at most 6 s, so that the test can still write to the old primary.
   * @returns the promoted and the demoted node, the time on the nodes' clock that it took, and the partition of `oldMaster: 'partitioned'`.
   * @throws RedisTestClusterError INVALID_ARGUMENT without a running replica or enough Sentinels; COMMAND_FAILED when the Sentinel
   *   refuses; TIMEOUT; STOPPED.
   * @example
   * const { promoted } = await group.failover({ mode: 'crash' });
   */
  failover(options: SentinelFailoverOptions = {}): Promise<FailoverResultOf<TestNode, Partition>> {
    return this.inTurn(() => failOverGroup(this.kit, options));
  }

  /**
   * Starts a replica of the current primary, and fast-forwards until it is in sync and the Sentinels have discovered it.
   *
   * While the primary is cut off, it first waits for the failover, because Sentinels discover members through the primary.
   * @throws RedisTestClusterError INVALID_ARGUMENT while the primary is not running; PORT_IN_USE, START_FAILED; TIMEOUT.
   * @example
   * const replica = await group.addNode();
   * await group.failover({ to: replica });
   */
  addNode(options: AddReplicaOptions = {}): Promise<TestNode> {
    return this.inTurn(() => addGroupReplica(this.kit, options));
  }

  /**
   * Starts a Sentinel that knows only the current primary, and fast-forwards until it and the others have discovered each other.
   * The quorum stays the same.
   * @throws RedisTestClusterError INVALID_ARGUMENT while the primary is not running; PORT_IN_USE, START_FAILED; TIMEOUT.
   */
  addSentinel(): Promise<SentinelNode> {
    return this.inTurn(() => addSentinel(this.kit));
  }

  /**
   * Stops a replica or a Sentinel for good, and sends SENTINEL RESET to each running Sentinel in turn, so that it is forgotten.
   * As on real servers, they also forget the other members that are stopped. The quorum stays the same.
   *
   * It first waits for a failover in progress. While the primary is cut off it sends no reset, which would make the Sentinels
   * forget the replicas that they could promote.
   * @throws RedisTestClusterError INVALID_ARGUMENT for the primary and the last Sentinel, and while the primary is not running.
   */
  removeNode(node: TestNode): Promise<void> {
    return this.inTurn(() => removeMember(this.kit, node));
  }

  /**
   * Makes the Sentinels give clients other addresses in their replies and events, as behind a NAT, in Docker or in Kubernetes.
   * Replication and failover keep working. In virtual time these addresses lead nowhere, unless they are on loopback.
   * @param addresses `host:port` for each of `nodes` and then each of `sentinels`, as an array or as a function of the node and
   *   its index. Null ends the mapping.
   * @returns the new `natMap`.
   * @throws RedisTestClusterError INVALID_ARGUMENT, STOPPED.
   * @example
   * const natMap = group.mapAddresses((_node, index) => `10.0.0.${index + 1}:6379`);
   * const redis = new Redis({ name: group.name, sentinels: group.sentinels, natMap });
   */
  mapAddresses(addresses: ClientAddresses | null): AddressMap {
    this.kit.addresses.map(addresses);
    return this.natMap;
  }

  /**
   * Maps the addresses of mapAddresses(), or else the hostnames of the option `domain`, to the real addresses: for ioredis's
   * `natMap` and node-redis's `nodeAddressMap`.
   */
  get natMap(): AddressMap {
    const { addresses, hostnames, topology } = this.kit;
    hostnames.addresses.mayBeBypassed = true;
    const mapped = addresses.natMap;
    // With `ownAddresses`, the map needs the hostnames too, because the nodes and Sentinels still announce
    // them.
    if (hostnames.addresses.areOwn) return { ...topology.memberList.hostnameMap, ...mapped };
    return Object.keys(mapped).length > 0 ? mapped : topology.memberList.hostnameMap;
  }

  /** The group's name and seed, and one line per node and Sentinel. */
  override toString(): string {
    return [`Sentinel group ${this.name} (seed ${this.seed})`, ...this.nodes, ...this.sentinels].join('\n  ');
  }
}
