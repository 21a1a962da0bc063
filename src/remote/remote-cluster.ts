import { tracedAsync } from '../base/call-site.js';
import { acrossBuilds } from '../base/realms.js';
import { checkCalls } from '../protocol/check-calls.js';
import type { HitOptions, MessageOf } from '../protocol/types/faults.js';
import type { AddressMap, ClientAddressesOf, OneOrMore } from '../protocol/types/nodes.js';
import type {
  AddNodeOptionsOf,
  Announcement,
  AtomicMigrateOptionsOf,
  DisputeOptions,
  FailoverOptions,
  MigrateSlotOptionsOf,
  MissedNewsOf,
  RebalanceOptionsOf,
  ReplacementOf,
  ReshardOptionsOf,
  SlotMovePoint,
  SlotMoveState,
} from '../protocol/types/topology.js';
import { forward } from './forward.js';
import {
  RemoteDeployment,
  type RemoteFailoverResult,
  type RemoteMessageFilter,
} from './remote-deployment.js';
import type { RemoteFault, RemoteHandle, RemoteNode } from './remote-node.js';
import { type ConnectOptions, RemoteNodes } from './remote-nodes.js';

/** An atomic slot migration in another process. Its fields are as of its last call. */
export interface RemoteAtomicMove extends RemoteHandle {
  readonly slot: number;
  readonly source: RemoteNode;
  readonly target: RemoteNode;
  readonly state: string;
  /** True once it is done or aborted. */
  readonly isFinished: boolean;
  /** Runs it to the end. */
  continue(): Promise<void>;
  /** Rolls it back. */
  abort(): Promise<void>;
}

/** A key-by-key slot migration in another process. Its fields are as of its last call. */
export interface RemoteSlotMove extends RemoteAtomicMove {
  readonly state: SlotMoveState;
  /** The number of keys that have moved. */
  readonly moved: number;
  /** Those keys, in order. */
  readonly movedKeys: readonly string[];
  /** The number of keys still on the source. */
  readonly left: number;
  /** Runs the next step. */
  step(): Promise<SlotMoveState>;
  /** Runs up to this step, or to the end if it has passed. */
  continueTo(point: SlotMovePoint): Promise<void>;
}

export interface RemoteCluster {
  /** Drops cluster bus messages. */
  dropMessages(filter?: RemoteMessageFilter & HitOptions): Promise<RemoteFault<MessageOf<RemoteNode>>>;
  /** Migrates a hash slot atomically. */
  migrateSlot(options: AtomicMigrateOptionsOf<RemoteNode>): Promise<RemoteAtomicMove>;
  /** Migrates a hash slot key by key, like redis-cli. */
  migrateSlot(options: MigrateSlotOptionsOf<RemoteNode>): Promise<RemoteSlotMove>;
  /** Promotes a replica. The target is the master, or the replica to promote. */
  failover(target: RemoteNode, options?: FailoverOptions): Promise<RemoteFailoverResult>;
  /** Starts a node and adds it to the cluster. */
  addNode(options?: AddNodeOptionsOf<RemoteNode>): Promise<RemoteNode>;
  /** Removes a node, after migrating its slots to the other masters. */
  removeNode(node: RemoteNode): Promise<void>;
  /** Migrates a number of slots to a master. */
  reshard(options: ReshardOptionsOf<RemoteNode>): Promise<{ readonly moved: number }>;
  /** Distributes the slots over all masters by weight. */
  rebalance(options?: RebalanceOptionsOf<RemoteNode>): Promise<{ readonly moved: number }>;
  /** Restarts a node on new ports, with its data. */
  changeAddress(node: RemoteNode): Promise<void>;
  /** Replaces every node with a new one. `onStep` is not available. */
  rollingReplace(options?: Readonly<Record<string, never>>): Promise<readonly ReplacementOf<RemoteNode>[]>;
  /** Changes the address that nodes announce. */
  announce(nodes: OneOrMore<RemoteNode>, how: Announcement): Promise<void>;
  /** Reports other addresses to clients. A function is called only for the current nodes. */
  mapAddresses(addresses: ClientAddressesOf<RemoteNode> | null): Promise<AddressMap>;
  /** Maps the addresses of mapAddresses() to the real ones. */
  readonly natMap: Promise<AddressMap>;
  /** Freezes a node's view of the cluster. */
  staleView(node: RemoteNode): Promise<RemoteFault<MissedNewsOf<RemoteNode>>>;
  /** Makes two masters claim one slot. */
  disputeSlot(
    slot: number,
    claimants: readonly [RemoteNode, RemoteNode],
    options?: DisputeOptions,
  ): Promise<RemoteFault<MissedNewsOf<RemoteNode>>>;
}

/**
 * A cluster that another process or thread shares, with the methods of Cluster. The nodes' addresses, roles and slots are as
 * of the last reply; everything else must be awaited. Functions such as `match` and `handler` cannot be sent.
 */
// biome-ignore lint/suspicious/noUnsafeDeclarationMerging: forward() defines the interface's methods.
export class RemoteCluster extends RemoteDeployment {
  static {
    acrossBuilds(RemoteCluster, 'RemoteCluster');
    checkCalls(RemoteCluster, '');
    forward(RemoteCluster, '', ({ call, nodes }, name, params) => {
      const { addresses } = params;
      return call(
        name,
        typeof addresses === 'function'
          ? { addresses: nodes.map((node, index) => addresses(node, index)) }
          : params,
      );
    });
  }

  /** The running masters. */
  get masters(): RemoteNode[] {
    return this.parts.nodes.masters;
  }

  /** The running master that serves a slot, or else the stopped one that the others still list as its owner. */
  nodeForSlot(slot: number): RemoteNode {
    return this.parts.nodes.nodeForSlot(slot);
  }

  /** The node that serves a key's slot. */
  nodeForKey(key: string | Uint8Array): RemoteNode {
    return this.parts.nodes.nodeForKey(key);
  }

  /** `[{ host, port }]` of all nodes, for ioredis, iovalkey and valkey-glide. */
  get seeds(): { host: string; port: number }[] {
    return this.parts.nodes.seeds;
  }

  /** `[{ url }]` of all nodes, for node-redis's createCluster(). */
  get rootNodes(): { url: string }[] {
    return this.parts.nodes.rootNodes;
  }
}

/**
 * Connects to a cluster that another process or thread on this machine shares.
 * @param address from shareCluster(). Default: the environment variable REDIS_TEST_CLUSTER_ADDRESS.
 * @throws RedisTestClusterError INVALID_ARGUMENT, NOT_STARTED without an address; CONNECTION_LOST, PROTOCOL_ERROR;
 *   FAKED_TIMERS when process.nextTick is faked.
 * @example
 * await using shared = await connectCluster(address);
 * await shared.nodeForSlot(42).kill();
 * await shared.waitFor('ok');
 */
export function connectCluster(address?: string, options: ConnectOptions = {}): Promise<RemoteCluster> {
  const call = 'connectCluster()';
  return tracedAsync(
    call,
    connectCluster,
    async () => new RemoteCluster(await new RemoteNodes().connect(call, 'cluster', address, options)),
  );
}
