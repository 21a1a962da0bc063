/** Normalizes, compares and formats hosts and addresses. */
import { isIP } from 'node:net';
import { resolve } from 'node:path';
// URL is imported because the global one may be jsdom's, whose older releases lack canParse().
import { URL } from 'node:url';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The prefix that marks the `host` of an address as the path of a Unix socket. The port is then 0. */
export const UNIX_SOCKET_PREFIX = 'unix:';

/**
 * Returns the canonical address of a Unix socket. An abstract name, which begins with NUL, stays as it is.
 */
export function unixSocketAddress(path: string, folder = ''): Address {
  return { host: UNIX_SOCKET_PREFIX + (path.startsWith('\0') ? path : resolve(folder, path)), port: 0 };
}

const LOCAL_HOSTS = new Set(['', 'localhost', '127.0.0.1', '::1', '0.0.0.0', '::', '::ffff:7f00:1']);

/** One spelling for each host: lower case, without brackets, white space or a final dot, and `localhost` for this machine. */
export function canonicalHost(host: string): string {
  if (host.startsWith(UNIX_SOCKET_PREFIX)) return host;
  const plain = host
    .trim()
    .toLowerCase()
    .replace(/^\[(.*)\]$|\.$/, '$1');
  const isShortened = plain.includes(':') && URL.canParse(`redis://[${plain}]`);
  const short = isShortened ? new URL(`redis://[${plain}]`).hostname.slice(1, -1) : plain;
  return LOCAL_HOSTS.has(short) ? 'localhost' : short;
}

export function isSameAddress(one: Address, other: Address): boolean {
  return one.port === other.port && canonicalHost(one.host) === canonicalHost(other.host);
}

/** Whether a canonical host has to be looked up. */
export function needsLookup(host: string): boolean {
  return host !== 'localhost' && isIP(host) === 0 && !host.startsWith(UNIX_SOCKET_PREFIX);
}

/**
 * Whether a host can never resolve, for example because it is a URL or `host:port`, or has quotes or
 * brackets.
 */
export function isMalformedHost(host: unknown): boolean {
  // An ordinary name returns early, because the patterns for IPv6 and Unicode take milliseconds to compile.
  if (typeof host !== 'string' || /^[a-z][\w.-]*$/i.test(host) || isIP(host) !== 0) return false;
  const isOutOfRange = /^\d+(\.\d+){3,}$/.test(host) && !URL.canParse(`http://${host}`);
  return isOutOfRange || /^\d+(\.\d+){3}\.$/.test(host) || /[^\p{L}\p{M}\p{N}_.-]/u.test(host);
}

/** Returns the IP address of a host that needs no DNS lookup: 127.0.0.1 for localhost or a Unix socket. */
export function ipOf(host: string): string {
  return host === 'localhost' || host.startsWith(UNIX_SOCKET_PREFIX) ? '127.0.0.1' : host;
}

/** The IPv4 address inside a canonical host such as ::ffff:7f4c:1; otherwise undefined. */
export function mappedIpv4Of(host: string): string | undefined {
  const groups = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/.exec(host)?.slice(1);
  return groups?.flatMap((group) => [Number(`0x${group}`) >> 8, Number(`0x${group}`) & 255]).join('.');
}

/** Formats an address as `host:port`, or as the path of its Unix socket. */
export function formatAddress({ host, port }: Address): string {
  if (host.startsWith(UNIX_SOCKET_PREFIX)) return host.slice(UNIX_SOCKET_PREFIX.length);
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Whether a connection to `host` reaches a server that listens at `listening`. As in the kernel, ::1 does not reach 127.0.0.1. */
export function reachesListener(host: string, listening: string): boolean {
  if (host === listening) return true;
  const isEither = ['localhost', '0.0.0.0'].includes(host) || ['0.0.0.0', '::'].includes(listening);
  return isEither && canonicalHost(host) === 'localhost' && canonicalHost(listening) === 'localhost';
}

/**
 * Returns the synthetic IP address with this index. It is in 127.0.0.0/8, so even a program whose sockets are
 * not intercepted sends nothing to another machine.
 */
export function syntheticIp(secondByte: (block: number) => number, index: number): string {
  const block = Math.floor(index / 254);
  return `127.${secondByte(block >> 8)}.${block & 255}.${(index % 254) + 1}`;
}
