/** What the guard needs from the nodes that it leads to, which run in this thread or in an ancestor. */
import type { Address } from '../routing/hosts.js';
import type { Answer, Route, RoutedNode, Rule, TlsShortcut } from '../routing/rule.js';
import type { Place } from './address-book.js';
import type { Variables } from './environment.js';

/** The nodes as plain data, for a child. */
export interface NodesData {
  /** By the names in the address book. Null refuses. */
  readonly lists: Record<string, readonly (Address | null)[]>;
  readonly deployments: readonly { readonly ca: string | null; readonly ports: readonly number[] }[];
  /** The addresses of `mapAddresses`, which override those of the book. */
  readonly announced: Record<string, Place>;
}

/** The hostnames of one deployment, and the node that has, or had, each of its made-up IP addresses. */
export interface NameTableData {
  readonly answers: readonly (readonly [name: string, Answer])[];
  readonly routes: readonly (readonly [
    ip: string,
    node: RoutedNode,
    isCurrent: boolean,
    byPort: Readonly<Record<number, RoutedNode>>,
  ])[];
}

/** What tests have done to hostnames, as plain data for a child. */
export interface NamesData {
  /** In the order in which clients ask them. */
  readonly tables: readonly NameTableData[];
  /** The real ports of the nodes whose certificates have names that the test has chosen. */
  readonly checkedPorts: readonly number[];
  /** The real ports of the nodes whose packets to or from clients are lost. */
  readonly darkPorts: readonly number[];
  /** By the real port of a rescheduled node: the number of its last reschedule(), and of the last one that lookups show. */
  readonly relocations: Record<number, { readonly latest: number; readonly published: number }>;
}

export const NO_NODES: NodesData = { lists: {}, deployments: [], announced: {} };

export interface Nodes {
  /** Their hostnames, which come before the redirects. */
  readonly rules: readonly Rule[];
  /** They cannot answer while this thread waits for a child. */
  readonly runInThisThread: boolean;
  /** The number of the last reschedule() that lookups of a redirected name show; 0 if there is none. */
  relocationOf?(name: string): number;
  /**
   * Called for a connection that begins.
   * @param relocation what relocationOf() gave when the client looked the name up. Default: it does so now.
   * @param variables those of the client, whose login the node accepts from now on.
   * @returns undefined for an address that is not redirected.
   */
  routeOf(
    address: Address,
    relocation?: number,
    variables?: Variables,
  ): { readonly route: Route; readonly why: string } | undefined;
  /** Whether they announce this name. */
  announces(name: string): boolean;
  tlsAt(host: string, port: number): TlsShortcut | undefined;
  /** @param environment that of the child, whose logins they accept from now on. */
  describe(environment?: Variables): NodesData;
  describeNames?(): NamesData;
  /** Other nodes stand in for them for now, which only the children that start meanwhile are to use. */
  readonly isLent?: boolean;
}
