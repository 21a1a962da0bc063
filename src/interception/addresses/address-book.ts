/**
 * The address book records which addresses are redirected, and to which node. Its state is plain data, so
 * that a child process can get a copy.
 */

import { setOwnValue } from '../../base/own-values.js';
import {
  type Address,
  canonicalHost,
  isSameAddress,
  mappedIpv4Of,
  syntheticIp,
  unixSocketAddress,
} from '../../kit/routing-rules/hosts.js';
import { addressesInEnvironment, type VariableAddress, type Variables } from './environment.js';
import { type OwnServerChange, OwnServers, type OwnServerTable } from './own-servers.js';
import { describeRestService } from './rest-services.js';
import { separatePortsIn } from './separate-servers.js';
import { REDIS_PORT, SENTINEL_PORT } from './urls.js';

/**
 * The target of a redirect: the name of a list of nodes, and an index into that list. An index past the end
 * wraps around, and an empty list refuses connections. `source` says why the address is redirected: `option`,
 * `port`, or `$NAME` for an environment variable.
 */
export type RedirectTarget = readonly [list: string, index: number, source: string];

/**
 * The name of the default list of nodes, which serves port 6379 and the addresses in environment variables.
 */
export const DEFAULT_NODES = 'usual';
/** Begins the name of the list for a further port of a host, which gets a server of its own. */
const FURTHER_SERVER = 'server at port ';
export const SENTINEL_NODES = 'sentinels';
export const REFUSED_ADDRESSES = 'nowhere';
/** The name of the list for the addresses in the option `passThrough`, which are not redirected. */
export const PASS_THROUGH = 'real';

/** Matches an address in the options that is the path of a Unix socket. */
export const SOCKET_PATH = /^\.{0,2}\/[^/]/;

export type AddressBookChange =
  | { readonly kind: 'place'; readonly key: string; readonly list: string; readonly source: string }
  | { readonly kind: 'alias'; readonly key: string }
  | OwnServerChange;

/** One of several servers that the ports in the environment stand for, with the first address that was led to it. */
export interface SeparateServer {
  readonly address: string;
  readonly list: string;
  readonly source: string;
}

export interface AddressBookData {
  /** The target of each redirected address, keyed by `host:port` or `*:port`. */
  readonly places: Record<string, RedirectTarget>;
  /** The ports of this machine and the Unix sockets at which the suite has listened, by `host:port`. */
  readonly own: OwnServerTable;
  /** The synthetic IP address that DNS lookups return for each redirected hostname. */
  readonly aliases: Record<string, string>;
  hasSentinels: boolean;
  /** Whether two ports of one host in the environment lead to two servers. */
  separatesPorts?: boolean;
  /** The option `allowPrograms`. */
  allowedPrograms?: readonly string[];
  /** Set in the book that guards a runner outside of test files: the folders from which its options are searched for. */
  runnerFolders?: readonly string[];
  /** Set under `run --compose`, where most options for nodes are not applied. */
  compose?: ComposeTargets;
}

type Topology = 'server' | 'cluster' | 'sentinel';

/** Which options can redirect a further address under `run --compose`. */
export interface ComposeTargets {
  /** The topology to which the option `addresses` leads. */
  readonly ofAddresses: Topology;
  /** The topologies whose own option is applied, because it replaces a skipped service. */
  readonly replaceable: readonly Topology[];
  /** For each topology that the file's services form, one address at which its clients can connect. */
  readonly examples: Partial<Record<Topology, string>>;
}

export function addressKeyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

export class AddressBook {
  readonly data: Omit<AddressBookData, 'own'> = { places: {}, aliases: {}, hasSentinels: false };
  readonly own = new OwnServers((change) => this.#submit(change));
  /**
   * Passes a change to apply() in every process that shares this address book, in the same order everywhere.
   * It is null while the book is not shared.
   */
  broadcast: ((change: AddressBookChange) => void) | null = null;
  /** Called when any process has led an address to one of `furtherServers`. */
  onFurtherServer: (() => void) | null = null;
  readonly #seen = new Map<string, VariableAddress>();
  readonly #environments: () => readonly Variables[];

  /**
   * @param environments returns the environments to search for addresses. It is called for each connection,
   * because a .env file may be loaded after the setup entry.
   */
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

  /**
   * Applies a change to the address book. Node indexes and IP aliases are assigned here instead of by the
   * sender, because two processes may submit different addresses at the same time.
   */
  apply(change: AddressBookChange): void {
    const { places, aliases } = this.data;
    if (change.kind === 'own') this.own.apply(change);
    else if (change.kind === 'place') {
      const { key, list, source } = change;
      const index = Object.values(places).filter(([other]) => other === list).length;
      if (source === 'option' || !(key in places)) places[key] = [list, index, source];
      if (list.startsWith(FURTHER_SERVER)) this.onFurtherServer?.();
    } else if (!Object.hasOwn(aliases, change.key))
      setOwnValue(
        aliases,
        change.key,
        syntheticIp((block) => 77 + block, Object.keys(aliases).length),
      );
  }

  /**
   * The Redis addresses in environment variables, including those seen in earlier reads, because a client may
   * connect after a test has restored the environment.
   */
  get named(): VariableAddress[] {
    for (const address of this.#environments().flatMap(addressesInEnvironment))
      if (!this.#seen.has(addressKeyOf(address))) this.#seen.set(addressKeyOf(address), address);
    return [...this.#seen.values()];
  }

  /** Redirects each address to the next node in the named list of nodes. */
  list(addresses: readonly string[] | undefined, list: string): void {
    for (const address of addresses ?? []) {
      const colon = address.lastIndexOf(':');
      const host = canonicalHost(address.slice(0, colon));
      const port = Number(address.slice(colon + 1));
      this.#add(SOCKET_PATH.test(address) ? unixSocketAddress(address) : { host, port }, list, 'option');
    }
  }

  /** Lets these programs start beside a real server. The names are copied, because the book outlives a sandbox. */
  allowPrograms(names: readonly string[] = []): void {
    this.data.allowedPrograms = Array.from(names);
  }

  /**
   * Returns the redirect target of an address, or undefined if the address is not redirected.
   * @param named the addresses to consider instead of those in environment variables.
   * @param environment that of a child, if the address comes from there.
   */
  placeOf(
    address: Address,
    named?: readonly VariableAddress[],
    environment?: Variables,
  ): RedirectTarget | undefined {
    const { port } = address;
    // A proxy, deployment or real server that the suite has started keeps its address.
    const own = this.own.stateOf(address);
    if (own === 'open' || own === 'server') return undefined;
    const known = this.#known(address);
    if (known !== undefined) return known[0] === PASS_THROUGH ? undefined : known;
    if (port === SENTINEL_PORT) return this.#add(address, SENTINEL_NODES, 'port');
    if (port === REDIS_PORT) return this.#add(address, this.usualListOf(address, environment), 'port');
    const found =
      own === undefined ? (named ?? this.named).find((one) => isSameAddress(one, address)) : undefined;
    if (found === undefined) return undefined;
    const isOfSentinel = found.isOfSentinel === true && (this.data.hasSentinels || !found.isCertain);
    return this.#add(
      address,
      isOfSentinel ? SENTINEL_NODES : this.usualListOf(address, environment),
      `$${found.variable}`,
    );
  }

  /**
   * The list for an address that no option names. Of the separate ports in the environment, one leads to the
   * default nodes: the one that does so already, or else 6379, or else the lowest.
   */
  usualListOf({ port }: Address, environment?: Variables): string {
    const ports = this.#separatePorts(environment);
    const own = ports.get(port);
    if (own === undefined) return DEFAULT_NODES;
    const used = Object.entries(this.data.places).flatMap(([key, [list, , source]]) =>
      list === DEFAULT_NODES && source !== 'option' ? Number(key.slice(key.lastIndexOf(':') + 1)) : [],
    );
    const first = [...used, REDIS_PORT, Math.min(...ports.values())].find((one) => ports.has(one)) as number;
    return own === ports.get(first) ? DEFAULT_NODES : `${FURTHER_SERVER}${own}`;
  }

  /** Gives the further ports in the environment their lists now, in ascending order, instead of at their first use. */
  placeFurtherServers(): void {
    const ports = this.#separatePorts();
    if (ports.size === 0) return;
    this.remember(
      this.named.filter(({ port }) => ports.has(port)).sort((one, other) => one.port - other.port),
    );
  }

  /** The lists of the servers that further ports need, in the order of their first use. */
  get furtherServers(): string[] {
    const lists = Object.values(this.data.places).map(([list]) => list);
    return [...new Set(lists.filter((list) => list.startsWith(FURTHER_SERVER)))];
  }

  /** The default server, if an address has been led to it, and the further servers. Empty without the latter. */
  get separateServers(): SeparateServer[] {
    const { furtherServers } = this;
    const places = Object.entries(this.data.places)
      .map(([address, [list, , source]]) => ({ address, list, source }))
      .filter(({ source }) => source !== 'option');
    const lists = furtherServers.length === 0 ? [] : [DEFAULT_NODES, ...furtherServers];
    return lists.flatMap((list) => places.find((one) => one.list === list) ?? []);
  }

  /** Enters a server that an earlier run of the same command has found. */
  addSeparateServer({ address, list, source }: SeparateServer): void {
    this.#submit({ kind: 'place', key: address, list, source });
  }

  #separatePorts(environment?: Variables): Map<number, number> {
    if (this.data.separatesPorts !== true) return new Map();
    const variables = environment ?? Object.assign({}, ...this.#environments().toReversed());
    return separatePortsIn(variables, (one) => {
      const own = this.own.stateOf(one);
      return own !== 'open' && own !== 'server' && this.#known(one)?.[2] !== 'option';
    });
  }

  /**
   * Returns the name of the list of nodes that an address is assigned to, or undefined if it has none yet.
   */
  listOf(address: Address): string | undefined {
    return this.#known(address)?.[0];
  }

  hasSeveralAddresses(list: string): boolean {
    return Object.values(this.data.places).filter(([other]) => other === list).length > 1;
  }

  /**
   * Records addresses from environment variables, so that they stay redirected after that environment is
   * gone, and in a child process that lacks the variables.
   */
  remember(named: readonly VariableAddress[], environment?: Variables): void {
    for (const address of named) this.placeOf(address, [address], environment);
  }

  /**
   * Whether an address is either not redirected, or redirected only because an environment variable names it.
   */
  isOnlyNamed(address: Address): boolean {
    const [, , source] = this.#known(address) ?? [];
    return source?.startsWith('$') ?? (address.port !== REDIS_PORT && address.port !== SENTINEL_PORT);
  }

  /**
   * Whether the address belongs to a server that the suite has started, or is in the option `passThrough`.
   */
  isMeantAsReal(address: Address): boolean {
    return this.own.stateOf(address) !== undefined || this.#known(address)?.[0] === PASS_THROUGH;
  }

  /** Says why the address is that of a REST service, such as Upstash, or returns undefined. */
  restServiceAt(address: Address): string | undefined {
    return describeRestService(this.#environments(), address);
  }

  hasName(name: string): boolean {
    const { places, aliases } = this.data;
    if (Object.hasOwn(aliases, name)) return true;
    if (
      Object.entries(places).some(
        ([address, [list]]) => list !== PASS_THROUGH && address.startsWith(`${name}:`),
      )
    )
      return true;
    return this.named.some((address) => address.host === name && !this.isMeantAsReal(address));
  }

  /**
   * Returns the synthetic IP address of a redirected hostname.
   * @param relocation the sequence number of the reschedule() call that gave the name a new address, or 0.
   */
  aliasOf(name: string, relocation = 0): string {
    const { aliases } = this.data;
    const key = relocation === 0 ? name : `${name} ${relocation}`;
    if (!Object.hasOwn(aliases, key)) this.#submit({ kind: 'alias', key });
    return aliases[key] as string;
  }

  /** Returns the hostname that a synthetic IP address stands for. Any other host is returned unchanged. */
  nameOf(host: string): string {
    return this.#aliasKeyOf(host)?.[0] ?? host;
  }

  /**
   * Returns the sequence number of the reschedule() call that assigned a synthetic IP address: 0 for the
   * original address of a hostname, and undefined for any other host.
   */
  relocationOf(host: string): number | undefined {
    const key = this.#aliasKeyOf(host);
    return key && Number(key[1] ?? 0);
  }

  #aliasKeyOf(given: string): string[] | undefined {
    const { aliases } = this.data;
    const host = mappedIpv4Of(given) ?? given;
    if (!host.startsWith('127.')) return undefined;
    return Object.keys(aliases)
      .find((key) => aliases[key] === host)
      ?.split(' ');
  }

  #known(address: Address): RedirectTarget | undefined {
    const { places } = this.data;
    return places[addressKeyOf(address)] ?? places[`*:${address.port}`];
  }

  #add(address: Address, list: string, source: string): RedirectTarget {
    const key = addressKeyOf(address);
    this.#submit({ kind: 'place', key, list, source });
    return this.data.places[key] as RedirectTarget;
  }

  #submit(change: AddressBookChange): void {
    if (this.broadcast === null) this.apply(change);
    else this.broadcast(change);
  }
}

export function nodeOfTarget<Node>(
  [, index]: RedirectTarget,
  list: readonly (Node | null)[] = [],
): Node | 'refused' {
  return list[index % list.length] ?? 'refused';
}

/** Returns the reason why an address is redirected, as a clause that follows "because" in a message. */
export function redirectReasonOf([list, , source]: RedirectTarget, port: number): string {
  if (source === 'option')
    return list === REFUSED_ADDRESSES ? 'the option unreachable lists it' : 'the options list it';
  return source === 'port'
    ? `port ${port} is redirected on every host`
    : `the variable ${source.slice(1)} names it`;
}
