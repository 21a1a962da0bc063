/** The spellings of hosts. */
import { isIP } from 'node:net';
import { resolve } from 'node:path';
// The global URL can be that of jsdom, whose older releases lack canParse().
import { URL } from 'node:url';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The path of a Unix socket stands behind this in place of a host, with port 0. */
export const UNIX = 'unix:';

/** One spelling for each Unix socket. The name of an abstract one begins with NUL, and is no path. */
export function socketAt(path: string, folder = ''): Address {
  return { host: UNIX + (path.startsWith('\0') ? path : resolve(folder, path)), port: 0 };
}

const LOCAL_HOSTS = new Set(['', 'localhost', '127.0.0.1', '::1', '0.0.0.0', '::', '::ffff:7f00:1']);

/** One spelling for each host: lower case, without brackets, white space or a final dot, and `localhost` for this machine. */
export function canonicalHost(host: string): string {
  if (host.startsWith(UNIX)) return host;
  const plain = host
    .trim()
    .toLowerCase()
    .replace(/^\[(.*)\]$|\.$/, '$1');
  const isShortened = plain.includes(':') && URL.canParse(`redis://[${plain}]`);
  const short = isShortened ? new URL(`redis://[${plain}]`).hostname.slice(1, -1) : plain;
  return LOCAL_HOSTS.has(short) ? 'localhost' : short;
}

export function isSame(one: Address, other: Address): boolean {
  return one.port === other.port && canonicalHost(one.host) === canonicalHost(other.host);
}

/** Whether a canonical host has to be looked up. */
export function isName(host: string): boolean {
  return host !== 'localhost' && isIP(host) === 0 && !host.startsWith(UNIX);
}

/** Whether no resolver has this host, as when it is a URL or `host:port`, or still has its quotes or brackets. */
export function isMalformed(host: unknown): boolean {
  // The patterns for IPv6 and Unicode take milliseconds to compile, which an ordinary name is spared.
  if (typeof host !== 'string' || /^[a-z][\w.-]*$/i.test(host) || isIP(host) !== 0) return false;
  const isOutOfRange = /^\d+(\.\d+){3,}$/.test(host) && !URL.canParse(`http://${host}`);
  return isOutOfRange || /^\d+(\.\d+){3}\.$/.test(host) || /[^\p{L}\p{M}\p{N}_.-]/u.test(host);
}

/** The IP address of a canonical host that is no name. */
export function ipOf(host: string): string {
  return host === 'localhost' || host.startsWith(UNIX) ? '127.0.0.1' : host;
}

/** The IPv4 address inside a canonical host such as ::ffff:7f4c:1; otherwise undefined. */
export function mappedAddressIn(host: string): string | undefined {
  const groups = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/.exec(host)?.slice(1);
  return groups?.flatMap((group) => [Number(`0x${group}`) >> 8, Number(`0x${group}`) & 255]).join('.');
}

/** As a user writes it. */
export function textOf({ host, port }: Address): string {
  if (host.startsWith(UNIX)) return host.slice(UNIX.length);
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Whether a connection to `host` reaches a server that listens at `listening`. As in the kernel, ::1 does not reach 127.0.0.1. */
export function reaches(host: string, listening: string): boolean {
  if (host === listening) return true;
  const isEither = ['localhost', '0.0.0.0'].includes(host) || ['0.0.0.0', '::'].includes(listening);
  return isEither && canonicalHost(host) === 'localhost' && canonicalHost(listening) === 'localhost';
}

/** The `index`th made-up IP address. It is on loopback, so that a program without our rules sends nothing to another machine. */
export function madeUpAddress(secondByte: (block: number) => number, index: number): string {
  const block = Math.floor(index / 254);
  return `127.${secondByte(block >> 8)}.${block & 255}.${(index % 254) + 1}`;
}
