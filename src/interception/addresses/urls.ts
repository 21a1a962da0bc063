/** Reads and rewrites the addresses of Redis in a text. The URL parsers of ioredis and node-redis are the reference. */
// URL is imported because the global one may be jsdom's, whose older releases lack canParse().
import { URL } from 'node:url';
import {
  type Address,
  canonicalHost,
  formatAddress,
  unixSocketAddress,
} from '../../kit/routing-rules/hosts.js';

export const REDIS_PORT = 6379;
export const SENTINEL_PORT = 26_379;

export interface Login {
  readonly username: string;
  readonly password: string;
}

export interface ParsedAddress extends Address {
  readonly login: Login | null;
  /** Whether the address is a Sentinel's, as in a `redis+sentinel://` URL. */
  readonly isOfSentinel?: boolean;
}

/**
 * Maps a redirected address to the real address of its node, for programs whose sockets cannot be
 * intercepted. It returns undefined for an address that stays unchanged.
 */
export type AddressMapper = (address: Address) => (Address & { readonly isSecure: boolean }) | undefined;

const HOST = String.raw`(?:\[[\da-f:.]+\]|[\p{L}\p{N}_.%-]+)`;
const SCHEME = String.raw`(redis|valkey)s?([+-][a-z]{1,12})?:\/\/`;
/**
 * Matches the scheme, credentials and hosts of a Redis URL anywhere in a text. A URL may list several hosts.
 */
const URL_START = new RegExp(
  String.raw`\b${SCHEME}(?:([^\s/?"]*)@)?(${HOST}(?::\d+)?(?:,${HOST}:\d+)*)`,
  'giu',
);
const ESCAPED_URL_START = /\b(?:redis|valkey)[\w+-]{0,20}:\\\/\\\/[^\s"]*/gi;
const WHOLE_URL = new RegExp(String.raw`^\s*${SCHEME}(?![^]*:\/\/)`, 'i');
/** Matches `host:port`, optionally preceded by credentials or by `tcp://`, `tls://` or `ssl://`. */
const HOST_AND_PORT = new RegExp(
  String.raw`(?<=^|[\s,;|"'=(\[])((?:(?:tcp|tls|ssl):)?\/\/)?([^\s,;/"'@]{0,1000}@)?(${HOST}|(?<=^|,)):(\d{1,5})(?![\w:.@])`,
  'giu',
);

/**
 * Matches the relative path of a Unix socket, which an application passes to its client as the option `path`.
 */
const RELATIVE_SOCKET = /^(\.\.?\/[^:]+|[^:]+\.sock(et)?)$/;

/** Returns the addresses of the Redis and Valkey URLs in a text. */
export function addressesOfUrls(text: string): ParsedAddress[] {
  if (!text.includes('://') || !/redis|valkey/i.test(text)) return [];
  const whole = wholeUrlIn(text);
  if (whole !== undefined) return [whole];
  return [...text.matchAll(URL_START)].flatMap(([, , kind, credentials = '', hosts = '']) => {
    const isOfSentinel = isSentinelScheme(kind);
    const login = loginOf(credentials);
    return hosts.split(',').map((one) => ({ ...splitHost(one, isOfSentinel), login, isOfSentinel }));
  });
}

/** Returns the addresses in a text that are written as `host:port`, alone or in a list. */
export function addressesWithoutScheme(text: string): ParsedAddress[] {
  return [...text.matchAll(HOST_AND_PORT)].map(([, , credentials = '', host = '', port]) => ({
    host: canonicalHost(host),
    port: Number(port),
    login: loginOf(credentials.slice(0, -1)),
  }));
}

/**
 * Returns the address that ioredis connects to for `new Redis(given)`. Besides a URL, ioredis accepts a port,
 * a host, a socket path, and options in a query string.
 */
export function parseIoredisAddress(given: string): ParsedAddress | undefined {
  const text = given.trim();
  if (/^\d+$/.test(text)) return { host: 'localhost', port: Number(text), login: null };
  const [, credentials = '', path] =
    /^(?:(?:redis\+)?unix:\/\/(?:([^/]*)@)?)?(\/(?!\/)[^?#]*)/.exec(text) ?? [];
  if (path !== undefined) {
    const query = new URLSearchParams(/\?[^#]*/.exec(text)?.[0]);
    const login = loginOf(credentials) ?? loginOrNull(query.get('username'), query.get('password'));
    return { ...unixSocketAddress(decoded(path)), login };
  }
  if (RELATIVE_SOCKET.test(text)) return { ...unixSocketAddress(text), login: null };
  const hasScheme = WHOLE_URL.test(text);
  if (!hasScheme && /^[\w+.-]+:\/\//.test(text)) return undefined;
  const full = hasScheme ? text : `redis://${text.replace(/^\/\//, '')}`;
  if (!URL.canParse(full)) return undefined;
  const { protocol, username, password, hostname, port, searchParams: query } = new URL(full);
  const isOfSentinel = isSentinelScheme(protocol);
  const login =
    username || password
      ? loginOf(`${username}:${password}`)
      : loginOrNull(query.get('username'), query.get('password'));
  const socket = query.get('path');
  if (socket) return { ...unixSocketAddress(socket), login };
  return {
    host: canonicalHost(hostname || (query.get('host') ?? '')),
    port: Number.parseInt(port || (query.get('port') ?? ''), 10) || defaultPort(isOfSentinel),
    login,
    isOfSentinel,
  };
}

export function withUrlsReplaced(text: string, replace: AddressMapper): string {
  // JSON may escape its slashes. A URL that is not redirected keeps its escapes.
  return withPlainUrlsReplaced(text, replace).replace(ESCAPED_URL_START, (escaped) => {
    const url = escaped.replaceAll('\\/', '/');
    const replaced = withPlainUrlsReplaced(url, replace);
    return replaced === url ? escaped : replaced;
  });
}

function withPlainUrlsReplaced(text: string, replace: AddressMapper): string {
  if (!text.includes('://')) return text;
  const whole = wholeUrlIn(text);
  if (whole !== undefined) {
    const real = replace(whole);
    if (real === undefined) return text;
    const [, product = '', kind = ''] = WHOLE_URL.exec(text) ?? [];
    const [, credentials = '', rest = ''] = /:\/\/([^/?#]*@)?[^/?#]*(.*)/s.exec(text.trim()) ?? [];
    const tail = rest
      .replace(/(?<=[?&]port=)\d+/, String(real.port))
      .replace(/(?<=[?&]host=)[^&#]+/, real.host);
    return `${schemeOf(product, kind, real.isSecure)}${credentials}${formatAddress(real)}${tail}`;
  }
  return text.replace(
    URL_START,
    (url, product: string, kind: string | undefined, credentials: string | undefined, hosts: string) => {
      const given = hosts.split(',');
      const reals = given.map((one) => replace(splitHost(one, isSentinelScheme(kind))));
      const first = reals.find((real) => real !== undefined);
      if (first === undefined) return url;
      const list = reals.map((real, index) => (real === undefined ? given[index] : formatAddress(real)));
      return `${schemeOf(product, kind ?? '', first.isSecure)}${credentials === undefined ? '' : `${credentials}@`}${list.join()}`;
    },
  );
}

export function withHostsAndPortsReplaced(text: string, replace: AddressMapper): string {
  return text.replace(HOST_AND_PORT, (all, ...groups: (string | undefined)[]) => {
    const [scheme = '', credentials = '', host = '', port] = groups;
    const real = replace({ host: canonicalHost(host), port: Number(port) });
    return real === undefined ? all : `${scheme}${credentials}${formatAddress(real)}`;
  });
}

/**
 * Rewrites the address of a redirected Unix socket. The nodes have no Unix socket, so a URL becomes a TCP
 * URL, and a plain path becomes one that does not exist.
 * @returns undefined for any other text.
 */
export function withSocketReplaced(
  variable: string,
  text: string,
  replace: AddressMapper,
): string | undefined {
  const [, scheme, credentials = ''] = /^((?:redis\+)?unix:\/\/)?([^/]*@)?\//.exec(text) ?? [];
  // A path counts only if it or its variable is named like a socket. REDIS_PATH may be a program or folder.
  const isPath =
    /^[^:]+\.sock(et)?$/.test(text) || (text.startsWith('/') && /SOCK(ET)?(_?PATH)?$/i.test(variable));
  const address = scheme !== undefined || isPath ? parseIoredisAddress(text) : undefined;
  const real = address && replace(address);
  if (real === undefined) return undefined;
  if (scheme === undefined) return '/redis-test-cluster-has-no-unix-socket';
  return `${schemeOf('redis', '', real.isSecure)}${credentials}${formatAddress(real)}/${/[?&]db=(\d+)/.exec(text)?.[1] ?? 0}`;
}

export function loginOrNull(
  username: string | null | undefined,
  password: string | null | undefined,
): Login | null {
  return password ? { username: username || 'default', password } : null;
}

/**
 * Parses a text that is exactly one URL, as clients do. Returns undefined for a host list or any other text.
 */
function wholeUrlIn(text: string): ParsedAddress | undefined {
  const address = WHOLE_URL.test(text) ? parseIoredisAddress(text) : undefined;
  return address === undefined || /[,;"']/.test(address.host) ? undefined : address;
}

function schemeOf(product: string, kind: string, isSecure: boolean): string {
  return `${product.toLowerCase()}${isSecure ? 's' : ''}${kind}://`;
}

function isSentinelScheme(scheme: string | undefined): boolean {
  return /sentinel/i.test(scheme ?? '');
}

function defaultPort(isOfSentinel: boolean): number {
  return isOfSentinel ? SENTINEL_PORT : REDIS_PORT;
}

function splitHost(text: string, isOfSentinel: boolean): Address {
  const [, host = '', port] = /^(.*?)(?::(\d+))?$/.exec(text) ?? [];
  return { host: canonicalHost(host), port: port ? Number(port) : defaultPort(isOfSentinel) };
}

function loginOf(credentials: string): Login | null {
  const [username = '', ...rest] = credentials.split(':');
  const password = decoded(rest.join(':'));
  // For a username without a password, ioredis and node-redis send AUTH with an empty password.
  if (username !== '' && username !== 'default') return { username: decoded(username), password };
  return loginOrNull(username, password);
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
