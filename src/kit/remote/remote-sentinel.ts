import type { ClusterStateMessage } from '../../api/protocol.js';
import type { AddressMap, ClientAddressesOf } from '../../api/types/nodes.js';
import type { Deployment } from '../topologies/deployment.js';
import type { SentinelGroup } from '../topologies/sentinel/sentinel-group.js';
import { defineRemoteMethods, withAddressList } from './forward.js';
import { RemoteDeployment } from './remote-deployment.js';
import type { Forwarded, RemoteNode } from './remote-node.js';

/** A Sentinel in another process. */
export interface RemoteSentinelNode extends RemoteNode {
  /** Always `'sentinel'`. It is typed `never` so that a Sentinel can be passed wherever a RemoteNode can. */
  readonly role: never;
}

export interface RemoteSentinelGroup
  extends Forwarded<SentinelGroup, keyof Deployment | 'mapAddresses' | 'addSentinel', 'natMap'> {
  /** Reports other addresses to clients. A function is called only for the current nodes and Sentinels. */
  mapAddresses(addresses: ClientAddressesOf<RemoteNode> | null): Promise<AddressMap>;
  /** Starts a Sentinel, and waits until it and the others have discovered each other. */
  addSentinel(): Promise<RemoteSentinelNode>;
}

/** A Sentinel group that another process or thread shares. It relates to SentinelGroup as RemoteCluster does to Cluster. */
export class RemoteSentinelGroup extends RemoteDeployment {
  static {
    defineRemoteMethods(
      RemoteSentinelGroup,
      '',
      ({ call, nodes, sentinels }, name, params, site) =>
        call(name, withAddressList(params, [...nodes, ...sentinels]), site),
      'sentinel',
    );
  }

  /** The name under which the Sentinels monitor the primary. */
  get name(): string {
    return this.#state.name;
  }

  /** The Sentinels, running or not. Give them to a client as its list of `{ host, port }`, or kill, pause or partition them. */
  get sentinels(): RemoteSentinelNode[] {
    return this.#state.sentinels.map(({ key }) => this.kit.nodes.nodeOfKey(key) as RemoteSentinelNode);
  }

  /** The data node that the Sentinels promoted last, running or not. */
  get primary(): RemoteNode {
    return this.kit.nodes.nodeOfKey(this.#state.primary);
  }

  /** The group's name and seed, and one line per node and Sentinel. */
  override toString(): string {
    return [`Sentinel group ${this.name} (seed ${this.seed})`, ...this.nodes, ...this.sentinels].join('\n  ');
  }

  get #state(): NonNullable<ClusterStateMessage['group']> {
    return this.kit.nodes.group!;
  }
}
