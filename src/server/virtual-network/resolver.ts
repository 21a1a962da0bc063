/** Simulated DNS for nodes. It maps hostnames to the simulated ("made-up") IP addresses of nodes. */

/** How long a lookup waits for a DNS server that does not answer. By default glibc tries twice, for five seconds each. */
export const LOOKUP_TIMEOUT_MS = 10_000;

/** A port number that stands for any closed port of a host. */
export const CLOSED_PORT = -1;

/**
 * An address that drops all packets. It stands in for addresses such as one that a node of another cluster
 * has left. No node listens there.
 */
export const BLACKHOLE_ADDRESS = { host: '127.255.255.254', port: 1 } as const;

export interface Resolver {
  /** Whether the lookups of some name fail, hang or still give a former address. */
  readonly isUnsettled: boolean;
  /**
   * @param counts whether the lookup raises the hit count of an injected DNS fault.
   * @param from the name of the asking node. As with glibc, its own address is preferred to the other
   * addresses of a name.
   * @returns undefined for a name that is left to the real resolver.
   */
  lookUp(
    name: string,
    counts: boolean,
    from?: string,
  ): { readonly address: string } | 'fails' | 'hangs' | undefined;
  /** Whether this is a client port of the node that has, or had, that simulated IP address. */
  isClientPort(ip: string, port: number): boolean;
  /**
   * Translates a node's simulated IP address to its real address. Returns 'swallowed' if the address drops
   * all packets, and undefined for any other address.
   * @param dialedPort the port that was dialed. If given, the result's `port` and `busPort` are each
   * CLOSED_PORT unless the dialed port leads to them.
   */
  route(
    ip: string,
    dialedPort?: number,
  ): { readonly ip: string; readonly port: number; readonly busPort: number } | 'swallowed' | undefined;
}
