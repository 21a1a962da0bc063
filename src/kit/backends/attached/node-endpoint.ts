/** Where this process reaches a node of an attached cluster, given what the node announces. */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { type ConnectionOptions, checkServerIdentity } from 'node:tls';
import type { ServerEndpoint } from '../process/server-endpoint.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface AnnouncedAddress extends Address {
  /** The hostname that the node announces; empty if it announces none. */
  readonly hostname: string;
}

interface Route {
  readonly tls: ConnectionOptions | null;
  translate(announced: Address): Address;
  /** The seed that replied. */
  readonly seed: Address;
  /** Whether the cluster sends its clients to host names. */
  readonly prefersHostnames: boolean;
}

export async function resolveEndpoint(
  { host, port, hostname }: AnnouncedAddress,
  route: Route,
): Promise<ServerEndpoint> {
  const forms = [host, hostname].filter((name) => name !== '').map((name) => ({ host: name, port }));
  const mapped = forms
    .map((form) => route.translate(form))
    .find((address, index) => address !== forms[index]);
  const usesName =
    mapped === undefined && route.prefersHostnames && hostname !== '' && (await resolves(hostname));
  const address = mapped ?? { host: usesName ? hostname : host, port };
  return {
    host: address.host,
    port: address.port,
    tls: tlsOptionsForHosts(route.tls, [hostname, address.host, route.seed.host]),
  };
}

function resolves(hostname: string): Promise<boolean> {
  return lookup(hostname).then(
    () => true,
    () => false,
  );
}

/**
 * TLS options that accept a certificate for any of `hosts`. Managed services have certificates for names
 * only, even where nodes announce IP addresses.
 */
export function tlsOptionsForHosts(
  tls: ConnectionOptions | null,
  hosts: readonly string[],
): ConnectionOptions | null {
  const names = hosts.filter((host) => host !== '');
  const servername = names.find((host) => isIP(host) === 0);
  if (tls === null || tls.servername !== undefined || servername === undefined) return tls;
  return {
    servername,
    checkServerIdentity: (_host, certificate) => {
      const errors = names.map((name) => checkServerIdentity(name, certificate));
      return errors.includes(undefined) ? undefined : errors[0];
    },
    ...tls,
  };
}
