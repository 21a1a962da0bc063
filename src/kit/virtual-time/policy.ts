/** How virtual time differs between an inVirtualTime() call, an exploration and a whole file. */
export interface ScopePolicy {
  /**
   * Whether all code of the thread runs in this virtual time by default, unless it is on another virtual
   * clock or has explicitly left. Event handlers then need no wrapper to enter it.
   */
  readonly ownsThread: boolean;
  /**
   * Whether all new connections to the nodes run in virtual time, even those of a client that was created
   * outside it.
   */
  readonly adoptsConnections: boolean;
  /**
   * Whether it is an error to use a client that connected outside virtual time. If false, its socket is
   * treated like a connection to an external program.
   */
  readonly refusesEarlierClients: boolean;
}

export const SCOPE_POLICIES = {
  call: { ownsThread: false, adoptsConnections: false, refusesEarlierClients: true },
  exploration: { ownsThread: false, adoptsConnections: true, refusesEarlierClients: false },
  file: { ownsThread: true, adoptsConnections: false, refusesEarlierClients: false },
} as const satisfies Record<string, ScopePolicy>;
