/** The interfaces that a relay depends on. A relay is the proxy between clients and one real server. */
import type { AdvertisedAddress } from '../../../server/cluster/describe/endpoint.js';
import type { Config } from '../../../server/config/config.js';
import type { NodeEvent } from '../../../server/node/node-host.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { ErrorReply } from '../../../server/resp/reply.js';
import type { BackendNode, NewNodeOptions, NodeView } from '../backend.js';
import type { ServerLink, ServerLinkHandlers } from '../process/server-link.js';

/**
 * The state and lookups that all relays of a cluster share. A relay is the proxy in front of a real server.
 */
export interface RelayBackend {
  /**
   * The time that tests see. advance() cannot move the clocks of real servers, so `nowMs` is ahead of those
   * clocks by `aheadMs`.
   */
  readonly time: { readonly nowMs: number; readonly aheadMs: number };
  /** The ACL user that this package has added to the servers for its own commands. */
  readonly controlUser?: string | undefined;
  /** The source address of connections between servers; null if they have none of their own. */
  readonly peerSource: string | null;
  /**
   * Whether node addresses in replies must be replaced with those of our proxies. That is needed when the
   * servers announce their own addresses, with which a client would bypass the proxies.
   */
  readonly hidesAddresses: boolean;
  /** The address of our proxy in front of the node with this id. */
  relayOf(id: string): AdvertisedAddress | undefined;
  /** The name of the server that announces this port. */
  nameOfPeer?(port: number): string | undefined;
  /** The name of the Sentinel that gives its connections this client name. */
  nameOfSentinel?(clientName: ByteString): string | undefined;
  /** The address of our proxy in front of the server that announces this port. */
  relayAt?(port: number): AdvertisedAddress | undefined;
  /**
   * Finds a running MIGRATE to the server named `target`. `source` is the name of the server that runs it.
   */
  migrationTo?(target: string): { readonly source: string; readonly command: object } | undefined;
  /** Looks for nodes that have joined the cluster, and opens a proxy in front of each. */
  discoverNodes?(): Promise<void>;
  /** Why a command must not reach a server; null if it may. */
  refusalOf?(argv: readonly ByteString[]): ErrorReply | null;
}

export interface RelayHost
  extends Pick<
    BackendNode,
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
  readonly monitoring?: NewNodeOptions['monitoring'];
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
  /**
   * Runs a callback that handles an event, such as data from the server. Then writes the output that the
   * callback has produced for clients.
   */
  input(run: () => void): void;
  onPolled(): void;
  /** Polls the server. */
  refresh(): Promise<void>;
}
