/** The addresses at which the suite has servers of its own, which are not redirected. */

import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { isPortInUse } from '../../runtime/internals/sockets.js';
import { perThread } from '../../runtime/thread.js';
import { type Address, UNIX } from '../routing/hosts.js';

/**
 * `open` and `closed`: a Node.js server listens or has listened there, perhaps only to see that the port is free.
 * `server`: it has had a client, or it is another program.
 */
type Ownership = 'open' | 'closed' | 'server';

/** By `host:port`, the newest last. `possible`: a script starts a server there if a condition holds. */
export type OwnTable = Record<string, Ownership | 'possible'>;

export interface OwnChange {
  readonly kind: 'own';
  readonly key: string;
  readonly state: OwnTable[string] | null;
  /** A Redis server has the address from now on. */
  readonly isTaken: boolean;
}

/** The host of a server that listens at every address of 127.0.0.0/8. */
export const EVERY_LOOPBACK = '127.*';
/** A child's variable has room for this many of the ports that the suite has closed again. */
const MAX_CLOSED_PORTS = 200;

/** A string is `host:port`. */
type Where = Address | string;

export class OwnServers {
  /** Called in every process when it learns of opened(). */
  onTaken: ((key: string) => void) | undefined;
  #table: OwnTable = {};
  readonly #submit: (change: OwnChange) => void;

  /** @param submit passes a change to apply(), here and in the other processes. */
  constructor(submit: (change: OwnChange) => void) {
    this.#submit = submit;
  }

  stateOf(address: Where): Ownership | undefined {
    const state = this.#table[keyAt(address)];
    return state === 'possible' ? undefined : state;
  }

  /**
   * Another program is about to bind this address. A `possible` one stays redirected until something listens there.
   * @returns a function that takes it back; null if another server has the address, so that the start will fail.
   */
  expect(address: Address, how: 'likely' | 'possible'): (() => void) | null {
    const before = this.#table[keyAt(address)] ?? null;
    if (!isFree(address)) return null;
    this.#set(address, how === 'likely' ? 'server' : (before ?? 'possible'));
    return () => this.#set(address, before);
  }

  /** A Redis server has been started, so the clients that were redirected from its address are closed. @param state `open` for a stand-in. */
  opened(address: Where, state: 'open' | 'server' = 'server'): void {
    this.#set(address, state, true);
  }

  /** A Node.js server of any kind listens there. */
  listening(address: Where): void {
    this.#set(address, 'open');
  }

  /** @param hasServed false after a mere check that the port is free. Otherwise the address is never redirected again. */
  closed(address: Where, hasServed = true): void {
    this.#set(address, hasServed ? 'server' : 'closed');
  }

  /** Call it before a connection. Only the port tells whether a script has taken the branch that starts its server. */
  lookAt(address: Address): void {
    const state = this.#table[keyAt(address)];
    if (state === 'possible' && !isFree(address)) this.opened(address);
    const isLoopback = state === undefined && /^127(\.\d+){3}$/.test(address.host);
    if (isLoopback && this.stateOf({ ...address, host: EVERY_LOOPBACK }) === 'open')
      this.#set(address, 'server');
  }

  /** Each process enters the real ports of the nodes itself. */
  addNodes(deployments: readonly { readonly ports: readonly number[] }[]): void {
    for (const { ports } of deployments)
      for (const port of ports) this.#table[`localhost:${port}`] ??= 'open';
  }

  /** Servers outlive the test file that has started them. */
  continueFrom(earlier: OwnServers): void {
    this.#table = earlier.#table;
  }

  /** A suite with an HTTP server for each request has listened at thousands of ports, so the oldest are left out. */
  describe(): OwnTable {
    const all = Object.entries(this.#table);
    const closed = all.filter(([, state]) => state !== 'open').slice(-MAX_CLOSED_PORTS);
    return Object.fromEntries([...all.filter(([, state]) => state === 'open'), ...closed]);
  }

  load(table: OwnTable): void {
    this.#table = { ...table };
  }

  apply({ key, state, isTaken }: OwnChange): void {
    delete this.#table[key];
    if (state !== null) this.#table[key] = state;
    if (isTaken) this.onTaken?.(key);
  }

  #set(address: Where, state: OwnChange['state'], isTaken = false): void {
    this.#submit({ kind: 'own', key: keyAt(address), state, isTaken });
  }
}

function keyAt(address: Where): string {
  return typeof address === 'string' ? address : `${address.host}:${address.port}`;
}

/** Those who hold a port only while the suite has no use for it. */
export const beforeBind = perThread('before-bind', (realm) => new realm.Set<(port: number) => void>());

/** Call it before a server of the suite binds this port. */
export function vacatePort(port: number): void {
  for (const vacate of beforeBind) vacate(port);
}

/** It finds that out by listening, so no real server sees a connection. */
export function isFree({ host, port }: Address): boolean {
  if (port === 0) return !existsSync(host.slice(UNIX.length));
  return isIP(host) === 0 ? !isLocalPortInUse(port) : !isPortInUse(host, port);
}

export function isLocalPortInUse(port: number): boolean {
  return ['127.0.0.1', '::1', '0.0.0.0'].some((address) => isPortInUse(address, port));
}
