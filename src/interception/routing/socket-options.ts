/** Reads and validates the options of a routed socket as Node.js does. */
import type { LookupOptions } from 'node:dns';
import { getDefaultAutoSelectFamily, isIP, type LookupFunction, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { canonicalHost } from '../../kit/routing-rules/hosts.js';
import { requireBuiltin } from '../../runtime/catalogue.js';
import { lookUpLocalhost, unroutedLookup } from './lookups.js';
import type { ConnectOptions } from './participant.js';

/**
 * The option key that passes the routing decision from tls.connect() to socket.connect(). The value
 * 'unrouted' leaves that call to Node.js.
 */
export const ROUTING_DECISION_KEY = Symbol('decided');
/** The option key for the IP address and port that the client sees, once `host` and `port` are the node's. */
export const DIALED_ADDRESS_KEY = Symbol.for('redis-test-cluster.dialed');

const isAbsent = (value: unknown): boolean => value === undefined || value === null;

/** For each connect option, a test for the values that every version of Node.js accepts. */
const IS_USUAL: Record<string, (value: unknown) => boolean> = {
  port: (port) =>
    ['number', 'string'].includes(typeof port) && /^\d+$/.test(String(port)) && Number(port) < 65_536,
  family: (family) => family === 0 || family === 4 || family === 6,
  hints: (hints) => hints === 0,
  lookup: (lookup) => typeof lookup === 'function',
  autoSelectFamily: (selects) => typeof selects === 'boolean',
  autoSelectFamilyAttemptTimeout: () => false,
  localAddress: () => false,
  localPort: () => false,
};

/** The options for the DNS lookup, which Node.js ignores if the host is an IP address. */
const OF_LOOKUP = ['family', 'hints', 'lookup'];

/** Lets Node.js throw its own error for invalid options, on a socket whose lookup never answers. */
export function checkConnectOptions(options: ConnectOptions): void {
  const isIgnored = (name: string): boolean =>
    OF_LOOKUP.includes(name) && isIP(String(options['host'])) !== 0;
  const given = Object.entries(IS_USUAL).filter(([name]) => !isAbsent(options[name]) && !isIgnored(name));
  if (given.every(([name, isUsual]) => isUsual(options[name]))) return;
  const lookup = isIgnored('lookup') ? undefined : options['lookup'];
  // Looking up an IP address makes Node.js validate the lookup options without querying a resolver.
  const neverAnswer = (_name: string, asked: LookupOptions): void => {
    if (isAbsent(lookup)) (unroutedLookup(undefined) as LookupFunction)('127.0.0.1', asked, () => undefined);
  };
  const probe = new Socket();
  try {
    probe.connect({
      ...Object.fromEntries(given.map(([name]) => [name, options[name]])),
      port: options['port'],
      host: 'options.invalid',
      lookup: isAbsent(lookup) || typeof lookup === 'function' ? neverAnswer : lookup,
      [ROUTING_DECISION_KEY]: 'unrouted',
    } as never);
  } finally {
    probe.destroy();
  }
}

/**
 * Returns connect options that make Node.js look up `name`, with the IP address in `options.host` as the
 * result. The lookup goes through the thread pool, and so takes as long as a real one. Some suites rely on
 * that delay, during which replies arrive on their existing connections.
 */
export function withResolvedLookup(options: ConnectOptions, name: string): ConnectOptions {
  const ip = String(options['host']);
  const lookup: LookupFunction = (_name, asked, done) =>
    lookUpLocalhost(asked, () => done(null, ip, isIP(ip)));
  return { ...options, host: name, lookup, autoSelectFamily: false };
}

export function ipFamilyOf({ family }: ConnectOptions): 0 | 4 | 6 {
  if (family === 4 || family === 'IPv4') return 4;
  return family === 6 || family === 'IPv6' ? 6 : 0;
}

/** What Node.js passes to the `lookup` of a socket. */
export function lookupOptionsOf(options: ConnectOptions): LookupOptions {
  const family = ipFamilyOf(options);
  const selects = (options['autoSelectFamily'] ?? getDefaultAutoSelectFamily()) === true;
  return {
    family: family || (options['family'] as number),
    hints:
      Number(options['hints']) ||
      (family === 0 && process.platform !== 'win32' ? requireBuiltin('node:dns').ADDRCONFIG : 0),
    ...(family === 0 && !options['localAddress'] && selects && { all: true }),
  };
}

/** Returns the option `localAddress` if no network interface of this machine has that address. */
export function unassignedLocalAddress({ localAddress }: ConnectOptions): string | undefined {
  if (typeof localAddress !== 'string' || isIP(localAddress) === 0) return undefined;
  return isOfThisMachine(localAddress) ? undefined : localAddress;
}

/** Whether an IP address is a loopback address, or that of a network interface of this machine. */
export function isOfThisMachine(ip: string): boolean {
  const wanted = canonicalHost(ip);
  if (wanted === 'localhost' || wanted.startsWith('127.')) return true;
  const assigned = Object.values(networkInterfaces()).flatMap((list = []) => list);
  return assigned.some(({ address }) => canonicalHost(address) === wanted);
}
