/** Decides which addresses are those of Redis, and which node each stands for. It is plain data, so that a child can get a copy. */

import {
  type Address,
  canonicalHost,
  isSame,
  madeUpAddress,
  mappedAddressIn,
  socketAt,
} from '../routing/hosts.js';
import { addressesIn, type NamedAddress, type Variables } from './environment.js';
import { type OwnChange, OwnServers, type OwnTable } from './own-servers.js';
import { REDIS_PORT, SENTINEL_PORT } from './urls.js';

/**
 * A node by the name of a list and its index there. An index past the end counts round, and an empty list refuses. `source` is
 * `option`, `port`, or the name of an environment variable behind a dollar sign.
 */
export type Place = readonly [list: string, index: number, source: string];

/** The list for port 6379 and for addresses from the environment. */
export const USUAL = 'usual';
export const SENTINELS = 'sentinels';
export const NOWHERE = 'nowhere';
/** The addresses of the option passThrough, which stay real. */
export const REAL = 'real';

/** How an option names a Unix socket. */
export const SOCKET_PATH = /^\.{0,2}\/[^/]/;

export type BookChange =
  | { readonly kind: 'place'; readonly key: string; readonly list: string; readonly source: string }
  | { readonly kind: 'alias'; readonly key: string }
  | OwnChange;

export interface AddressBookData {
  /** By `host:port` or `*:port`. */
  readonly places: Record<string, Place>;
  /** The ports of this machine and the Unix sockets at which the suite has listened, by `host:port`. */
  readonly own: OwnTable;
  /** The IP addresses that lookups have given to redirected names. */
  readonly aliases: Record<string, string>;
  hasSentinels: boolean;
  /** The option `strict` of the setup entry: a Redis at any other address is refused. */
  isStrict?: boolean;
}

export function keyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

export class AddressBook {
  readonly data: Omit<AddressBookData, 'own'> = { places: {}, aliases: {}, hasSentinels: false };
  readonly own = new OwnServers((change) => this.#submit(change));
  /** Set while processes share the book. It passes a change to apply() in all of them, in one order. */
  broadcast: ((change: BookChange) => void) | null = null;
  readonly #seen = new Map<string, NamedAddress>();
  readonly #environments: () => readonly Variables[];

  /** @param environments they are read at each connection, because a .env file is loaded after the setup. */
  constructor(environments: () => readonly Variables[], data?: AddressBookData) {
    this.#environments = environments;
    if (data !== undefined) this.load(data);
  }

  describe(): AddressBookData {
    return { ...this.data, own: this.own.describe() };
  }

  load({ own, ...data }: AddressBookData): void {
    Object.assign(this.data, data);
    this.own.load(own);
  }

  /** Nodes and aliases are counted here, because two processes may submit different addresses at the same time. */
  apply(change: BookChange): void {
    const { places, aliases } = this.data;
    if (change.kind === 'own') this.own.apply(change);
    else if (change.kind === 'place') {
      const { key, list, source } = change;
      const index = Object.values(places).filter(([other]) => other === list).length;
      if (source === 'option' || !(key in places)) places[key] = [list, index, source];
    } else if (!Object.hasOwn(aliases, change.key))
      aliases[change.key] = madeUpAddress((block) => 77 + block, Object.keys(aliases).length);
  }

  /** The addresses in the environment, and those that it had when this was last read. A client may connect after a test has restored it. */
  get named(): NamedAddress[] {
    for (const address of this.#environments().flatMap(addressesIn))
      if (!this.#seen.has(keyOf(address))) this.#seen.set(keyOf(address), address);
    return [...this.#seen.values()];
  }

  /** Gives each address the next node of a list. */
  list(addresses: readonly string[] | undefined, list: string): void {
    for (const address of addresses ?? []) {
      const colon = address.lastIndexOf(':');
      const host = canonicalHost(address.slice(0, colon));
      const port = Number(address.slice(colon + 1));
      this.#add(SOCKET_PATH.test(address) ? socketAt(address) : { host, port }, list, 'option');
    }
  }

  /** @param named in place of the environment. @returns undefined for an address that is not redirected. */
  placeOf(address: Address, named?: readonly NamedAddress[]): Place | undefined {
    const { port } = address;
    // A proxy, a deployment or a real server that the suite has started.
    const own = this.own.stateOf(address);
    if (own === 'open' || own === 'server') return undefined;
    const known = this.#known(address);
    if (known !== undefined) return known[0] === REAL ? undefined : known;
    if (port === SENTINEL_PORT) return this.#add(address, SENTINELS, 'port');
    if (port === REDIS_PORT) return this.#add(address, USUAL, 'port');
    const found = own === undefined ? (named ?? this.named).find((one) => isSame(one, address)) : undefined;
    if (found === undefined) return undefined;
    const isOfSentinel = found.isOfSentinel === true && (this.data.hasSentinels || !found.isCertain);
    return this.#add(address, isOfSentinel ? SENTINELS : USUAL, `$${found.variable}`);
  }

  /** Undefined until the address has a place. */
  listOf(address: Address): string | undefined {
    return this.#known(address)?.[0];
  }

  /** Keeps the addresses of an environment that is about to end, or that a child does not get. */
  remember(named: readonly NamedAddress[]): void {
    for (const address of named) this.placeOf(address, [address]);
  }

  /** Whether an address is not redirected, or only because a variable names it. */
  isOnlyNamed(address: Address): boolean {
    const [, , source] = this.#known(address) ?? [];
    return source?.startsWith('$') ?? (address.port !== REDIS_PORT && address.port !== SENTINEL_PORT);
  }

  /** Whether the user means this address to be real. */
  isMeantAsReal(address: Address): boolean {
    return this.own.stateOf(address) !== undefined || this.#known(address)?.[0] === REAL;
  }

  hasName(name: string): boolean {
    const { places, aliases } = this.data;
    if (Object.hasOwn(aliases, name)) return true;
    if (Object.entries(places).some(([address, [list]]) => list !== REAL && address.startsWith(`${name}:`)))
      return true;
    return this.named.some((address) => address.host === name && !this.isMeantAsReal(address));
  }

  /** The IP address of a redirected name. @param relocation the number of the reschedule() that has given the name a new one. */
  aliasOf(name: string, relocation = 0): string {
    const { aliases } = this.data;
    const key = relocation === 0 ? name : `${name} ${relocation}`;
    if (!Object.hasOwn(aliases, key)) this.#submit({ kind: 'alias', key });
    return aliases[key] as string;
  }

  /** The name that an IP address stands for, or else the host itself. */
  nameOf(host: string): string {
    return this.#aliasKeyOf(host)?.[0] ?? host;
  }

  /** The argument of aliasOf() that has given this IP address; undefined for any other host. */
  relocationOf(host: string): number | undefined {
    const key = this.#aliasKeyOf(host);
    return key && Number(key[1] ?? 0);
  }

  #aliasKeyOf(given: string): string[] | undefined {
    const { aliases } = this.data;
    const host = mappedAddressIn(given) ?? given;
    if (!host.startsWith('127.')) return undefined;
    return Object.keys(aliases)
      .find((key) => aliases[key] === host)
      ?.split(' ');
  }

  #known(address: Address): Place | undefined {
    const { places } = this.data;
    return places[keyOf(address)] ?? places[`*:${address.port}`];
  }

  #add(address: Address, list: string, source: string): Place {
    const key = keyOf(address);
    this.#submit({ kind: 'place', key, list, source });
    return this.data.places[key] as Place;
  }

  #submit(change: BookChange): void {
    if (this.broadcast === null) this.apply(change);
    else this.broadcast(change);
  }
}

export function nodeAt<Node>([, index]: Place, list: readonly (Node | null)[] = []): Node | 'refused' {
  return list[index % list.length] ?? 'refused';
}

/** Completes "because". */
export function reasonFor([list, , source]: Place, port: number): string {
  if (source === 'option')
    return list === NOWHERE ? 'the option unreachable lists it' : 'the options list it';
  return source === 'port'
    ? `port ${port} is redirected on every host`
    : `the variable ${source.slice(1)} names it`;
}
