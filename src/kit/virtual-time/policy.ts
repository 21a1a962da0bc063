/** How the application of a call, of an exploration and of a whole file differ. */
export interface Policy {
  /** Code that is neither inside another application nor explicitly outside belongs to it, so no handler has to be led inside. */
  readonly ownsThread: boolean;
  /** Connections to the nodes belong to it wherever they are opened, also by a client that was created outside. */
  readonly adoptsConnections: boolean;
  /** A client that connected to the nodes outside must not be used. Otherwise the nodes are a peer outside for that client. */
  readonly refusesEarlierClients: boolean;
}

export const POLICIES = {
  call: { ownsThread: false, adoptsConnections: false, refusesEarlierClients: true },
  exploration: { ownsThread: false, adoptsConnections: true, refusesEarlierClients: false },
  file: { ownsThread: true, adoptsConnections: false, refusesEarlierClients: false },
} as const satisfies Record<string, Policy>;
