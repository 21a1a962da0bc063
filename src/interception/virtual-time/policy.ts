/** How virtual time differs between an inVirtualTime() call, an exploration and a whole file. */
export interface ScopePolicy {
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
  call: { adoptsConnections: false, refusesEarlierClients: true },
  exploration: { adoptsConnections: true, refusesEarlierClients: false },
  file: { adoptsConnections: false, refusesEarlierClients: false },
} as const satisfies Record<string, ScopePolicy>;
