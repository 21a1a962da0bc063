import { tracedAsync } from '../base/call-site.js';
import { acrossBuilds } from '../base/realms.js';
import { checkCalls } from '../protocol/check-calls.js';
import type { HitOptions, MessageOf } from '../protocol/types/faults.js';
import type { AddressMap, ClientAddressesOf } from '../protocol/types/nodes.js';
import type {
  AtomicMigrateOptionsOf,
  MigrateSlotOptionsOf,
  ReplacementOf,
  SlotMovePoint,
  SlotMoveState,
} from '../protocol/types/topology.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import type { Deployment } from '../topologies/deployment.js';
import { forward } from './forward.js';
import { RemoteDeployment, type RemoteMessageFilter } from './remote-deployment.js';
import type { Forwarded, RemoteFault, RemoteHandle, RemoteNode } from './remote-node.js';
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

/** Properties, overloads, and methods whose arguments differ here. */
interface WrittenOut {
  /** Maps the addresses of mapAddresses() to the real ones. */
  readonly natMap: Promise<AddressMap>;
  /** Drops cluster bus messages. */
  dropMessages(filter?: RemoteMessageFilter & HitOptions): Promise<RemoteFault<MessageOf<RemoteNode>>>;
  /** Migrates a hash slot atomically. */
  migrateSlot(options: AtomicMigrateOptionsOf<RemoteNode>): Promise<RemoteAtomicMove>;
  /** Migrates a hash slot key by key, like redis-cli. */
  migrateSlot(options: MigrateSlotOptionsOf<RemoteNode>): Promise<RemoteSlotMove>;
  /** Replaces every node with a new one. `onStep` is not available. */
  rollingReplace(options?: Readonly<Record<string, never>>): Promise<readonly ReplacementOf<RemoteNode>[]>;
  /** Reports other addresses to clients. A function is called only for the current nodes. */
  mapAddresses(addresses: ClientAddressesOf<RemoteNode> | null): Promise<AddressMap>;
}

type NotDerived = keyof Deployment | keyof WrittenOut | 'nodeForSlot' | 'nodeForKey';

export interface RemoteCluster extends WrittenOut, Forwarded<Cluster, NotDerived> {}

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
