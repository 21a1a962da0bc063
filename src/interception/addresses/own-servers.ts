/** The addresses at which the suite has servers of its own, which are not redirected. */

import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { type Address, canonicalHost, UNIX_SOCKET_PREFIX } from '../../kit/routing-rules/hosts.js';
import { isPortInUse } from '../../runtime/internals/sockets.js';
import { nodeAddresses } from '../../runtime/natives.js';
import { perThread } from '../../runtime/thread.js';

/**
 * The state of an address that the suite uses for a server of its own.
 * - `open`, `closed`: a Node.js server listens or has listened there, perhaps only to check the port.
 * - `server`: the server has had a client, or is another program.
 */
type Ownership = 'open' | 'closed' | 'server';

/**
 * The state of each address of the suite's own servers, keyed by `host:port`, with the newest last.
 * `possible` means that a conditional branch of a script starts a server there.
 */
export type OwnServerTable = Record<string, Ownership | 'possible'>;

export interface OwnServerChange {
  readonly kind: 'own';
  readonly key: string;
  readonly state: OwnServerTable[string] | null;
  /** Whether this change reports that a Redis server has started at the address. */
  readonly isTaken: boolean;
}

/** A wildcard host, which stands for a server that listens at every address of 127.0.0.0/8. */
export const ANY_LOOPBACK_HOST = '127.*';
/**
 * The limit on closed ports that are passed to a child process, so that they fit in an environment variable.
 */
const MAX_CLOSED_PORTS = 200;

/** An address, as an object or as a `host:port` string. */
type Where = Address | string;

export class OwnServers {
  /** Called in every process when it learns that the suite has started a Redis server at this `host:port`. */
  onTaken: ((key: string) => void) | undefined;
  #table: OwnServerTable = {};
  readonly #submit: (change: OwnServerChange) => void;

  /**
   * @param submit delivers a change to apply() in every process that shares this table, including this one.
   */
  constructor(submit: (change: OwnServerChange) => void) {
    this.#submit = submit;
  }

  stateOf(address: Where): Ownership | undefined {
    const state = this.#table[keyAt(address)];
    return state === 'possible' ? undefined : state;
  }

  /**
   * Records that a child process, such as redis-server, is about to listen at an address.
   * @param how `likely` stops redirecting the address now. `possible` waits until something listens there.
   * @returns a function that undoes the record. It is null if the address is already in use.
   */
  expect(address: Address, how: 'likely' | 'possible'): (() => void) | null {
    const before = this.#table[keyAt(address)] ?? null;
    if (!isAddressFree(address)) return null;
    this.#set(address, how === 'likely' ? 'server' : (before ?? 'possible'));
    return () => this.#set(address, before);
  }

  /**
   * Records that a Redis server has started at an address, which closes the connections that were redirected
   * from it.
   * @param state `open` if a built-in node stands in for the server.
   */
  opened(address: Where, state: 'open' | 'server' = 'server'): void {
    this.#set(address, state, true);
  }

  /**
   * Announces that a Node.js server is about to bind an address, because another process can connect before
   * listening() has reached it. The bind may still fail, so this changes no redirect.
   * @returns a function that ends the announcement.
   */
  announce(address: Address): () => void {
    this.#set(announcementOf(address), 'open');
    return () => this.#set(announcementOf(address), null);
  }

  isAnnounced(address: Address): boolean {
    return announcementOf(address) in this.#table;
  }

  /** Records that a Node.js server of any protocol listens at an address. */
  listening(address: Where): void {
    this.#set(address, 'open');
  }

  /**
   * Records that a server has stopped listening.
   * @param hasServed false if it only checked that the port is free. If true, the address is never redirected
   * again.
   */
  closed(address: Where, hasServed = true): void {
    this.#set(address, hasServed ? 'server' : 'closed');
  }

  /**
   * Checks whether a server of the suite now listens at an address. Call it before connecting there. A script
   * may start its server inside an `if`, and only probing the port shows whether it has done so.
   */
  lookAt(address: Address): void {
    const state = this.#table[keyAt(address)];
    if (state === 'possible' && !isAddressFree(address)) this.opened(address);
    const isLoopback = state === undefined && /^127(\.\d+){3}$/.test(address.host);
    if (isLoopback && this.stateOf({ ...address, host: ANY_LOOPBACK_HOST }) === 'open')
      this.#set(address, 'server');
  }

  /**
   * Records that the nodes listen at their real ports, so that those ports are not redirected. Every process
   * calls this method itself, so the change is not broadcast.
   */
  addNodes(deployments: readonly { readonly ports: readonly number[] }[]): void {
    for (const { ports } of deployments)
      for (const port of ports) this.#table[`localhost:${port}`] ??= 'open';
  }

  /** Takes over the server table of the previous test file, because servers can outlive their file. */
  continueFrom(earlier: OwnServers): void {
    this.#table = earlier.table;
  }

  /** Not private, because the runner's configuration and a sandbox each load a copy of this class. */
  get table(): OwnServerTable {
    return this.#table;
  }

  /**
   * Returns the server table for a child process. The oldest closed ports are omitted, because a suite that
   * starts an HTTP server for each request uses thousands of ports.
   */
  describe(): OwnServerTable {
    const all = Object.entries(this.#table);
    const closed = all.filter(([, state]) => state !== 'open').slice(-MAX_CLOSED_PORTS);
    return Object.fromEntries([...all.filter(([, state]) => state === 'open'), ...closed]);
  }

  load(table: OwnServerTable): void {
    this.#table = { ...table };
  }

  apply({ key, state, isTaken }: OwnServerChange): void {
    delete this.#table[key];
    if (state !== null) this.#table[key] = state;
    if (isTaken) this.onTaken?.(key);
  }

  #set(address: Where, state: OwnServerChange['state'], isTaken = false): void {
    this.#submit({ kind: 'own', key: keyAt(address), state, isTaken });
  }
}

function keyAt(address: Where): string {
  return typeof address === 'string' ? address : `${address.host}:${address.port}`;
}

function announcementOf(address: Address): string {
  return `binding ${keyAt(address)}`;
}

/** The ports at which `redis-test-cluster run` listens for Compose services. They stay redirected. */
export const heldPorts = perThread('held ports', (realm) => new realm.Set<number>());

/** Callbacks that release a port held by this package, because a server of the suite is about to bind it. */
export const beforeBindListeners = perThread(
  'before-bind',
  (realm) => new realm.Set<(port: number) => void>(),
);

/** Releases a port if this package holds it. Call it before a server of the suite binds the port. */
export function releaseHeldPort(port: number): void {
  for (const vacate of beforeBindListeners) vacate(port);
}

/** Whether a canonical address leads to nodes that this thread has started, or has a handle for. */
export function isAddressOfNodes({ host, port }: Address): boolean {
  return [...nodeAddresses].some(
    (one) => one.endsWith(` ${port}`) && canonicalHost(one.split(' ')[0] ?? '') === host,
  );
}

/**
 * Whether nothing listens at an address. It binds the port to find out, so no real server sees a connection.
 */
export function isAddressFree({ host, port }: Address): boolean {
  if (port === 0) return !existsSync(host.slice(UNIX_SOCKET_PREFIX.length));
  return isIP(host) === 0 ? !isLocalPortInUse(port) : !isPortInUse(host, port);
}

export function isLocalPortInUse(port: number): boolean {
  return ['127.0.0.1', '::1', '0.0.0.0'].some((address) => isPortInUse(address, port));
}
