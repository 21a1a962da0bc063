/** What a relay needs from its server and from the backend. */
import type { AdvertisedAddress } from '../../../server/cluster/describe/endpoint.js';
import type { Config } from '../../../server/config/config.js';
import type { NodeEvent } from '../../../server/node/ports.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { ErrorReply } from '../../../server/resp/reply.js';
import type { Instance, NodePlan, NodeView } from '../backend.js';
import type { ServerLink, ServerLinkHandlers } from '../process/server-link.js';

/** The part of a backend that all of its relays share. */
export interface RelayBackend {
  /** `aheadMs` is how far advance() has moved the cluster's clock ahead of the servers'. */
  readonly time: { readonly nowMs: number; readonly aheadMs: number };
  /** The ACL user that the handle has added to the servers. */
  readonly ownUser?: string | undefined;
  /** The source address of connections between servers; null if they have none of their own. */
  readonly peerSource: string | null;
  /** Whether the servers announce their own addresses, so that a client which learned one would bypass the relay. */
  readonly hidesAddresses: boolean;
  /** The address of the relay of the node with this id. */
  relayOf(id: string): AdvertisedAddress | undefined;
  /** The name of the server that announces this port. */
  nameOfPeer?(port: number): string | undefined;
  /** The name of the Sentinel that gives its connections this client name. */
  nameOfSentinel?(clientName: ByteString): string | undefined;
  /** The address of the relay of the server that announces this port. */
  relayAt?(port: number): AdvertisedAddress | undefined;
  /** The server that is running a MIGRATE to the server of this name. */
  migrationTo?(target: string): { readonly source: string; readonly command: object } | undefined;
  /** Opens relays for nodes that have joined the cluster. */
  discoverNodes?(): Promise<void>;
  /** Why a command must not reach a server; null if it may. */
  refusalOf?(argv: readonly ByteString[]): ErrorReply | null;
}

export interface RelayHost
  extends Pick<
    Instance,
    | 'name'
    | 'version'
    | 'state'
    | 'network'
    | 'node'
    | 'interceptor'
    | 'login'
    | 'advertisedAddresses'
    | 'peerNames'
  > {
  readonly backend: RelayBackend;
  readonly config: Config;
  readonly commands: NodeView['commands'];
  /** The id of a Sentinel and the primary that it monitors; undefined for a data node. */
  readonly monitoring?: NodePlan['monitoring'];
  /** The address of the connection on which the handle polls the server. */
  readonly ownAddress: string | undefined;
  /**
   * The addresses of connections from replicas and Sentinels. Where servers have no source address of their
   * own (macOS, Windows), a replica is recognised by its port and a Sentinel by its name.
   */
  readonly replicaAddresses: Set<string>;
  /** Whether a connection comes from another server of the cluster. */
  isPeer(address: string): boolean;
  emit(event: NodeEvent): void;
  connect(handlers: ServerLinkHandlers): ServerLink;
  /** Runs a callback as an input of the relay, and then writes the output that it produced for clients. */
  input(run: () => void): void;
  onPolled(): void;
  /** Polls the server. */
  refresh(): Promise<void>;
}
