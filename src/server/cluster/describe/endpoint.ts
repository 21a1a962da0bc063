/** How a node is named to a client: its preferred endpoint and the port that suits the connection (cluster.c, getPreferredEndpoint and getNodeClientPort). */
import { DEFAULT_VERSION, type RedisVersion } from '../../releases/releases.js';
import { until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { ClusterConfig } from '../ports.js';

export type EndpointConfig = Pick<ClusterConfig, 'cluster-preferred-endpoint-type' | 'tls-cluster'>;

/** The address announced to clients, if it differs from the one that nodes use. */
export interface AdvertisedAddress {
  readonly host: ByteString;
  readonly port: number;
}

/** By node id; null keeps the node's real address. */
export type AdvertisedAddresses = (id: string) => AdvertisedAddress | null;

/** The client that a reply about the cluster is written for. */
export interface ClusterAudience {
  /** The release the answering node behaves as. */
  readonly version: RedisVersion;
  /** The client came over TLS. */
  readonly tls: boolean;
  /** ... and over IPv6. */
  readonly ipv6?: boolean;
  /** Addresses from `mapAddresses`. */
  readonly announced?: AdvertisedAddresses | null;
}

export const PLAIN_CLIENT: ClusterAudience = { version: DEFAULT_VERSION, tls: false };

/** By cluster-preferred-endpoint-type: the ip (empty while unknown), the hostname or `?`, or nothing at all. */
export function preferredEndpoint(
  config: EndpointConfig,
  node: ClusterNode,
  audience: ClusterAudience,
): ByteString {
  switch (config['cluster-preferred-endpoint-type']) {
    case 'ip':
      return clientIp(node, audience);
    case 'hostname':
      return node.hostname === '' ? '?' : node.hostname;
    case 'unknown-endpoint':
      return '';
  }
}

/** Valkey: clients may be told another address than nodes (cluster-announce-client-ipv4, -ipv6). */
export function clientIp(node: ClusterNode, { ipv6, announced }: ClusterAudience): ByteString {
  const mapped = announced?.(node.id);
  if (mapped != null) return mapped.host;
  return (ipv6 === true ? node.clientIpv6 : node.clientIpv4) || node.ip;
}

const goesByTlsCluster = until('7.2');

/** Redis 7.2 tells TLS ports to TLS clients only; 7.0 goes by tls-cluster and has no other port in a plain cluster. */
export function clientPort(config: EndpointConfig, node: ClusterNode, audience: ClusterAudience): number {
  const mapped = audience.announced?.(node.id);
  if (mapped != null) return mapped.port;
  if (!goesByTlsCluster(audience.version)) {
    return audience.tls ? node.clientTlsPort || node.tlsPort : node.clientPort || node.port;
  }
  if (!config['tls-cluster']) return node.port;
  return audience.tls ? node.tlsPort : node.port || node.tlsPort;
}
