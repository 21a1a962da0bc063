/** Reads the listening ports from Linux's /proc, which answers synchronously and without binding. */
import { readFileSync } from 'node:fs';
import { isIP, isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';

const LISTENING = '0A';
const WILDCARD = '0.0.0.0';
const DEFAULT_FIRST_FREE_PORT = 1024;

/**
 * @param host an IPv4 address.
 * @returns the error code that listening would give, null if it would work, or undefined if unknown.
 */
export function predictListenError(host: string, port: number): string | null | undefined {
  if (isIP(host) === 0 || !isIPv4(host)) return undefined;
  try {
    if (!isOwn(host)) return 'EADDRNOTAVAIL';
    const first = Number(readFileSync('/proc/sys/net/ipv4/ip_unprivileged_port_start', 'latin1'));
    if (port < (first || DEFAULT_FIRST_FREE_PORT) && process.getuid?.() !== 0) return undefined;
    const taken = listenersOn(readFileSync('/proc/net/tcp', 'latin1'), port).map(ipv4Of);
    if (taken.some((address) => address === host || address === WILDCARD || host === WILDCARD))
      return 'EADDRINUSE';
    // The table does not show whether an IPv6 socket also holds the IPv4 port.
    return listenersOn(readFileSync('/proc/net/tcp6', 'latin1'), port).length > 0 ? undefined : null;
  } catch {
    return undefined;
  }
}

function isOwn(host: string): boolean {
  if (host === WILDCARD || host.startsWith('127.')) return true;
  return Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === host));
}

/** The addresses that listen on the port, in the table's hexadecimal form. */
function listenersOn(table: string, port: number): string[] {
  const wanted = port.toString(16).toUpperCase().padStart(4, '0');
  const found: string[] = [];
  for (const line of table.split('\n').slice(1)) {
    const [, local = '', , state] = line.trim().split(/\s+/);
    const [address = '', hexPort] = local.split(':');
    if (state === LISTENING && hexPort === wanted) found.push(address);
  }
  return found;
}

/** Converts the table's little-endian hexadecimal address to dotted form. */
function ipv4Of(hex: string): string {
  return Buffer.from(hex, 'hex').reverse().join('.');
}
