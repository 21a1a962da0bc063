/** How virtual time differs between an inVirtualTime() call, an exploration and a whole file. */
export interface Policy {
  /**
   * Whether the application owns all code of the thread that has no other application and has not explicitly
   * left virtual time. Handlers then need no wrapping.
   */
  readonly ownsThread: boolean;
  /**
   * Whether the application owns all new connections to the nodes, even those of a client that was created
   * outside virtual time.
   */
  readonly adoptsConnections: boolean;
  /**
   * Whether it is an error to use a client that connected outside virtual time. Otherwise the nodes count as
   * an external peer for that client.
   */
  readonly refusesEarlierClients: boolean;
}

export const POLICIES = {
  call: { ownsThread: false, adoptsConnections: false, refusesEarlierClients: true },
  exploration: { ownsThread: false, adoptsConnections: true, refusesEarlierClients: false },
  file: { ownsThread: true, adoptsConnections: false, refusesEarlierClients: false },
} as const satisfies Record<string, Policy>;
