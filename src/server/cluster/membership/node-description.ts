/** The address and names that a node announces. Immutable, so that the nodes of a cluster can share one object. */

export interface NodeDescription {
  readonly shardId: string;
  readonly ip: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
  readonly hostname: string;
  /** cluster-announce-human-nodename */
  readonly nodename: string;
  /** Valkey: the address announced to clients; '' and 0 mean the node's own. */
  readonly clientIpv4: string;
  readonly clientIpv6: string;
  readonly clientPort: number;
  readonly clientTlsPort: number;
  readonly availabilityZone: string;
}

const UNKNOWN: NodeDescription = {
  shardId: '',
  ip: '',
  port: 0,
  tlsPort: 0,
  busPort: 0,
  hostname: '',
  nodename: '',
  clientIpv4: '',
  clientIpv6: '',
  clientPort: 0,
  clientTlsPort: 0,
  availabilityZone: '',
};

/** Creates a description, with '' or 0 in the fields that are not given. */
export function createNodeDescription(known: Partial<NodeDescription>): NodeDescription {
  return { ...UNKNOWN, ...known };
}
