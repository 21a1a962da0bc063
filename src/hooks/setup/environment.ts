/** Finds the addresses of Redis in environment variables, and rewrites them for a child process. */
import { canonicalHost } from '../../kit/testkit/names/name-table.js';

export const REDIS_PORT = 6379;
export const SENTINEL_PORT = 26_379;

/** Scheme, credentials, host and port. A variable may hold several URLs, or one inside JSON. */
const URL_START = /\b(?:redis|valkey)s?:\/\/(?:([^\s/"']*)@)?(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?/gi;
/** Such as REDIS_HOST, CACHE_REDIS_PORT and REDISHOST. A Sentinel's address must not lead to a data node. */
const HOST_OR_PORT = /^(?!.*SENTINEL)(.*(?:REDIS|VALKEY).*?)(?:HOST|HOSTNAME|PORT)$/;

export type Variables = Record<string, string | undefined>;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Login {
  readonly username: string;
  readonly password: string;
}

export interface NamedAddress extends Address {
  readonly login: Login | null;
}

/** The addresses in URLs, and in pairs such as REDIS_HOST and REDIS_PORT. */
export function addressesIn(variables: Variables): NamedAddress[] {
  const urls = Object.values(variables).flatMap((value = '') =>
    value.includes('://') ? [...value.matchAll(URL_START)] : [],
  );
  return [
    ...urls.map(([, credentials = '', host = '', port]) => ({
      ...addressOf(host, port),
      login: loginOf(...splitCredentials(credentials)),
    })),
    ...pairsIn(variables).map(({ prefix, address }) => ({
      ...address,
      login: loginOf(
        variables[`${prefix}USERNAME`] ?? variables[`${prefix}USER`],
        variables[`${prefix}PASSWORD`],
      ),
    })),
  ];
}

/** Where a program that knows nothing of redirects has to connect instead; undefined to leave the address. */
export type Replacement = (address: Address) => (Address & { readonly isSecure: boolean }) | undefined;

export function withUrlsReplaced(text: string, replace: Replacement): string {
  return text.replace(
    URL_START,
    (url, credentials: string | undefined, host: string, port: string | undefined) => {
      const real = replace(addressOf(host, port));
      if (real === undefined) return url;
      const scheme = `${/^valkey/i.test(url) ? 'valkey' : 'redis'}${real.isSecure ? 's' : ''}`;
      const name = real.host.includes(':') ? `[${real.host}]` : real.host;
      return `${scheme}://${credentials === undefined ? '' : `${credentials}@`}${name}:${real.port}`;
    },
  );
}

export function withAddressesReplaced(variables: Variables, replace: Replacement): Variables {
  const result: Variables = {};
  // With inherited ones, as child_process reads them.
  for (const name in variables) {
    const value = variables[name];
    result[name] = typeof value === 'string' ? withUrlsReplaced(value, replace) : value;
  }
  for (const { prefix, hostVariable, address } of pairsIn(variables)) {
    const real = replace(address);
    if (real !== undefined)
      Object.assign(result, { [hostVariable]: real.host, [`${prefix}PORT`]: String(real.port) });
  }
  return result;
}

export function isSame(one: Address, other: Address): boolean {
  return one.port === other.port && canonicalHost(one.host) === canonicalHost(other.host);
}

function pairsIn(variables: Variables): { prefix: string; hostVariable: string; address: Address }[] {
  const prefixes = new Set(Object.keys(variables).flatMap((name) => HOST_OR_PORT.exec(name)?.[1] ?? []));
  return [...prefixes].flatMap((prefix) => {
    const hostVariable = `${prefix}HOSTNAME` in variables ? `${prefix}HOSTNAME` : `${prefix}HOST`;
    const [host, port] = [variables[hostVariable] ?? '', variables[`${prefix}PORT`] ?? ''].map(String) as [
      string,
      string,
    ];
    const isAddress = /^[\w.:[\]-]*$/.test(host) && /^\d{0,5}$/.test(port) && host + port !== '';
    return isAddress ? [{ prefix, hostVariable, address: addressOf(host, port) }] : [];
  });
}

function addressOf(host: string, port: string | undefined): Address {
  return { host: canonicalHost(host), port: port ? Number(port) : REDIS_PORT };
}

function splitCredentials(credentials: string): [username: string, password: string] {
  const [username = '', ...rest] = credentials.split(':');
  return [decoded(username), decoded(rest.join(':'))];
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function loginOf(username: string | undefined, password: string | undefined): Login | null {
  return password ? { username: username || 'default', password } : null;
}
