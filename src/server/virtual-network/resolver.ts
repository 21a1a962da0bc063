/** The hostnames of a deployment and their made-up IP addresses, as its nodes see them. */

/** How long a lookup waits for a DNS server that does not answer. By default glibc tries twice, for five seconds each. */
export const LOOKUP_TIMEOUT_MS = 10_000;

/** The placeholder for the closed ports of a host, on which nothing listens. */
export const CLOSED_PORT = -1;

/**
 * An address that drops all packets, like one that a node of another deployment has left. Nothing really listens there.
 */
export const SILENT_ADDRESS = { host: '127.255.255.254', port: 1 } as const;

export interface Resolver {
  /** Lookups of some name fail, hang or still give a former address. */
  readonly isUnsettled: boolean;
  /**
   * @param counts whether the lookup counts as a hit of a fault that makes it fail.
   * @param from the name of the asking node. As with glibc, its own address is preferred to the other addresses of a
   * name.
   * @returns undefined for a name that is left to the real resolver.
   */
  lookUp(
    name: string,
    counts: boolean,
    from?: string,
  ): { readonly address: string } | 'fails' | 'hangs' | undefined;
  /** Whether this is a client port of the node that has, or had, that made-up address. */
  isClientPort(ip: string, port: number): boolean;
  /**
   * The real address of the node that has a made-up one; 'swallowed' if the address drops all packets, and undefined
   * for any other address.
   * @param dialedPort if given, the result's `port` and `busPort` are each CLOSED_PORT unless this port leads to them.
   */
  route(
    ip: string,
    dialedPort?: number,
  ): { readonly ip: string; readonly port: number; readonly busPort: number } | 'swallowed' | undefined;
}
