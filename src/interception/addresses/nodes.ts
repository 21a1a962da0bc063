/** The interface between the redirects and their target nodes, which run in this thread or in an ancestor. */
import type { Address } from '../../kit/routing-rules/hosts.js';
import type {
  LookupResult,
  PendingRoute,
  RedirectedTlsMode,
  RoutedNode,
  RouteTarget,
  RoutingRule,
} from '../../kit/routing-rules/rule.js';
import type { RedirectTarget } from './address-book.js';
import type { Variables } from './environment.js';

/** A serializable description of the nodes, which is passed to child processes. */
export interface SerializedNodes {
  /**
   * The real addresses of the nodes, in named lists. Each redirected address refers to its node by a list
   * name and an index. Connections that lead to a null entry are refused.
   */
  readonly lists: Record<string, readonly (Address | null)[]>;
  /** For the lists of a cluster, an address that leads to a working node. A program without redirects gets it in place of the list's only address. */
  readonly endpoints?: Record<string, Address>;
  readonly deployments: readonly { readonly ca: string | null; readonly ports: readonly number[] }[];
  /** The redirect targets of the addresses from the option `mapAddresses`. They override the address book. */
  readonly announced: Record<string, RedirectTarget>;
}

/** The hostnames of one deployment, and the node that has, or had, each of its made-up IP addresses. */
export interface SerializedNameTable {
  readonly answers: readonly (readonly [name: string, LookupResult])[];
  readonly routes: readonly (readonly [
    ip: string,
    node: RoutedNode,
    isCurrent: boolean,
    byPort: Readonly<Record<number, RoutedNode>>,
  ])[];
}

/** A serializable description of the test's DNS records and network faults, for child processes. */
export interface SerializedDns {
  /** The DNS tables of the deployments, in the order in which lookups consult them. */
  readonly tables: readonly SerializedNameTable[];
  /**
   * The real ports of the nodes for which TLS clients verify the hostname. These are the nodes whose
   * certificate names the test has chosen.
   */
  readonly checkedPorts: readonly number[];
  /** The real ports of the nodes whose packets to or from clients are lost. */
  readonly darkPorts: readonly number[];
  /**
   * The nodes that reschedule() has moved to a new IP address, keyed by real port. The moves are numbered.
   * `latest` is the node's last move, and `published` is its last move that DNS lookups already show.
   */
  readonly relocations: Record<number, { readonly latest: number; readonly published: number }>;
}

export const NO_NODES: SerializedNodes = { lists: {}, deployments: [], announced: {} };

export interface RedirectNodes {
  /** The routing rules for the nodes' hostnames, which take precedence over the redirects. */
  readonly rules: readonly RoutingRule[];
  /** Whether the nodes run in this thread, and so cannot answer while it blocks on a child process. */
  readonly runInThisThread: boolean;
  /**
   * Returns the sequence number of the latest reschedule() call that DNS lookups of a hostname reflect, or 0.
   */
  relocationOf?(name: string): number;
  /**
   * Returns the route for a new connection, or undefined if the address is not redirected.
   * @param relocation the result of relocationOf() when the client resolved the name. Default: the current
   * one.
   * @param variables the client's environment, whose credentials the node accepts from now on.
   */
  routeOf(
    address: Address,
    relocation?: number,
    variables?: Variables,
  ): { readonly route: RouteTarget; readonly why: string } | PendingRoute | undefined;
  /** Whether the nodes announce this hostname to clients. */
  announces(name: string): boolean;
  tlsAt(host: string, port: number): RedirectedTlsMode | undefined;
  /**
   * Describes the nodes for a child process.
   * @param environment the child's environment, whose credentials the nodes accept from now on.
   */
  describe(environment?: Variables): SerializedNodes;
  describeNames?(): SerializedDns;
  /**
   * Whether a second set of nodes is temporarily used instead of the test file's usual nodes. Child processes
   * that start during that time use the second set. Those that are already running keep the usual nodes.
   */
  readonly areReplaced?: boolean;
}
