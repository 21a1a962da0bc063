/** How a node is named to a client: its preferred endpoint and the port that suits the connection (cluster.c, getPreferredEndpoint and getNodeClientPort). */
import { DEFAULT_VERSION, type RedisVersion } from '../../releases/releases.js';
import { until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ClusterConfig } from '../cluster-host.js';
import type { ClusterNode } from '../membership/cluster-node.js';

export type EndpointConfig = Pick<ClusterConfig, 'cluster-preferred-endpoint-type' | 'tls-cluster'>;

/** The address announced to clients, if it differs from the one that nodes use. */
export interface AdvertisedAddress {
  readonly host: ByteString;
  readonly port: number;
}

/** Looks up the advertised address of a node id; null if the real address applies. */
export type AdvertisedAddresses = (id: string) => AdvertisedAddress | null;

/** The client that a reply about the cluster is written for. */
export interface AskingClient {
  /** The release the answering node behaves as. */
  readonly version: RedisVersion;
  /** Whether the client uses TLS. */
  readonly tls: boolean;
  /** Whether the client uses IPv6. */
  readonly ipv6?: boolean;
  /** Addresses from `mapAddresses`. */
  readonly announced?: AdvertisedAddresses | null;
}

export const DEFAULT_ASKING_CLIENT: AskingClient = { version: DEFAULT_VERSION, tls: false };

/**
 * The endpoint that cluster-preferred-endpoint-type selects: the IP ('' while unknown), the hostname (`?` if unset), or
 * ''.
 */
export function preferredEndpoint(
  config: EndpointConfig,
  node: ClusterNode,
  askingClient: AskingClient,
): ByteString {
  switch (config['cluster-preferred-endpoint-type']) {
    case 'ip':
      return ipForClient(node, askingClient);
    case 'hostname':
      return node.hostname === '' ? '?' : node.hostname;
    case 'unknown-endpoint':
      return '';
  }
}

/** The IP that clients are told. `mapAddresses` overrides it, as do Valkey's cluster-announce-client-ipv4 and -ipv6. */
export function ipForClient(node: ClusterNode, { ipv6, announced }: AskingClient): ByteString {
  const mapped = announced?.(node.id);
  if (mapped != null) return mapped.host;
  return (ipv6 === true ? node.clientIpv6 : node.clientIpv4) || node.ip;
}

const goesByTlsCluster = until('7.2');

/**
 * The port that a client is told, which `mapAddresses` overrides. TLS clients get the TLS port, in 7.0 only if
 * tls-cluster is on.
 */
export function portForClient(config: EndpointConfig, node: ClusterNode, askingClient: AskingClient): number {
  const mapped = askingClient.announced?.(node.id);
  if (mapped != null) return mapped.port;
  if (!goesByTlsCluster(askingClient.version)) {
    return askingClient.tls ? node.clientTlsPort || node.tlsPort : node.clientPort || node.port;
  }
  if (!config['tls-cluster']) return node.port;
  return askingClient.tls ? node.tlsPort : node.port || node.tlsPort;
}
