/**
 * The types of the routing rules. As on a real network, routing has two steps: a hostname resolves to an IP
 * address, and that address with a port leads to a node.
 */
import type { Address } from './hosts.js';

/**
 * The result of a DNS lookup. `others` are further IP addresses. With `hasEveryFamily`, an IPv6 lookup gets
 * the addresses in their IPv4-mapped form. With 'hangs', the lookup fails with EAI_AGAIN after
 * LOOKUP_TIMEOUT_MS.
 */
export type LookupResult =
  | { readonly address: string; readonly others?: readonly string[]; readonly hasEveryFamily?: true }
  | { readonly error: 'ENOTFOUND' | 'EAI_AGAIN' }
  | 'hangs';

/**
 * The node at the end of a route. For a node in another process, little more than its real address is known.
 */
export interface RoutedNode {
  readonly address: Address;
  readonly isRunning?: boolean;
  /** Whether packets from clients to the node are dropped, regardless of whether it is running. */
  readonly isDark?: boolean;
  /** Whether the node runs in another process or thread. */
  readonly isRemote?: boolean;
  readonly ports?: { readonly admitsClients: boolean; onRefused?(): void };
  /**
   * Calls `run` once the node could answer a TLS handshake: it is not frozen, and its packets are not
   * dropped.
   * @returns a function that cancels the wait.
   */
  whenAwake?(run: () => void): () => void;
}

/**
 * The node that a connection goes to, or how the connection fails. With 'swallowed' it hangs, as if its
 * packets were dropped.
 */
export type RouteTarget = RoutedNode | 'refused' | 'swallowed';

/** What becomes of a connection to a host and port. */
export type RoutingOutcome =
  | Exclude<LookupResult, { readonly address: string }>
  /**
   * The connection is routed. `address` is the IP address that the client sees, and `why` is the reason for
   * the debug log.
   */
  | { readonly address: string; readonly route: RouteTarget; readonly why: string }
  /**
   * This port is not redirected, although others of the host are, so the system's DNS must resolve the host.
   */
  | { readonly realHost: string }
  | PendingRoute;

/** The nodes are still starting, so the connection is routed again after `wait`. */
export interface PendingRoute {
  readonly wait: () => Promise<void>;
  /** Whether they will use TLS, which a TLS client must know at once. */
  readonly isSecure: boolean;
}

/**
 * How a redirected TLS client connects, since it does not trust the node's certificate: without TLS
 * (`plain`), or by trusting `ca`. The hostname is verified only with `checksName`.
 */
export type RedirectedTlsMode = 'plain' | { readonly ca: string; readonly checksName?: boolean };

/**
 * A routing rule for connections and DNS lookups. Hosts are passed in canonical form. Each method returns
 * undefined to defer to the next rule, and finally to the real network.
 */
export interface RoutingRule {
  /** Answers a DNS lookup. `isOfRedis` is true if the caller is known to be a Redis client. */
  lookUp?(name: string, isOfRedis: boolean): LookupResult | undefined;
  /** Returns the nodes that the test has assigned a hostname to. DNS faults do not count this as a lookup. */
  nodesNamed?(name: string): readonly RoutedNode[] | undefined;
  /**
   * Whether the address is redirected to the nodes. If so, a socket's own `lookup` option cannot send the
   * connection elsewhere.
   */
  redirects?(host: string, port: number): boolean;
  /**
   * Returns the original hostname for a synthetic IP address that a lookup has returned. Traffic to ports
   * that are not redirected must still reach that host.
   */
  realHostOf?(ip: string): string | undefined;
  /** Decides where a connection goes. The router calls it once for each connection. */
  route(host: string, port: number, isTls: boolean): RoutingOutcome | undefined;
  /** Returns how a TLS client connects to the node whose real address is `host` and `port`. */
  tlsAt?(host: string, port: number): RedirectedTlsMode | undefined;
}

export function acceptsClients({ isRunning, ports }: RoutedNode): boolean {
  return ports === undefined || (isRunning === true && ports.admitsClients);
}

/** Tells the node, if there is one, that a connection with this outcome was refused. */
export function recordRefusedConnection(outcome: RoutingOutcome | undefined): void {
  if (typeof outcome === 'object' && 'route' in outcome && typeof outcome.route === 'object')
    outcome.route.ports?.onRefused?.();
}

export function firstRuleResult<Result>(
  rules: readonly RoutingRule[],
  ask: (rule: RoutingRule) => Result | undefined,
): Result | undefined {
  for (const rule of rules) {
    const result = ask(rule);
    if (result !== undefined) return result;
  }
  return undefined;
}
