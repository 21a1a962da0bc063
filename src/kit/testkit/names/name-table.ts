/**
 * A deployment's own DNS and routing, in the two steps of a real network: a name has an IP address, and an address with a port
 * leads to a node. It only answers questions. `virtual-time/named-sockets` asks them for clients.
 */
import { isIP } from 'node:net';
import type { TestNode } from '../nodes/test-node.js';

/** The result of a lookup. With 'hangs' it fails with EAI_AGAIN after LOOKUP_TIMEOUT_MS. */
export type Answer = { readonly address: string } | { readonly error: 'ENOTFOUND' | 'EAI_AGAIN' } | 'hangs';

/** The real address of a node in another process. */
export interface Elsewhere {
  readonly ports?: undefined;
  readonly address: { readonly host: string; readonly port: number };
}

/** Where a connection ends. With 'swallowed' it is neither accepted nor refused. */
export type Route = TestNode | Elsewhere | 'refused' | 'swallowed';

/** What becomes of a connection to a host and port. */
export type Outcome =
  | Exclude<Answer, { readonly address: string }>
  | { readonly address: string; readonly route: Route }
  /** Only other ports of this host are redirected, so the real resolver must find it. */
  | { readonly realHost: string };

/** Addresses of the real world that lead to nodes instead, such as `localhost:6379`. Other ports of their hosts stay real. */
export interface Redirects {
  /** @param host in lower case, and `localhost` for every spelling of it. */
  routeOf(host: string, port: number): Route | undefined;
  /** Whether a lookup of this name, which has no port, is answered. */
  hasName(name: string): boolean;
  /**
   * How a TLS client reaches the node at this real address, whose certificate it cannot know.
   * @returns 'plain' if the node has no TLS, so that the client's is left out; else the CA to trust for any name.
   */
  tlsAt(host: string, port: number): 'plain' | { readonly ca: string } | undefined;
}

const LOCAL_HOSTS = new Set(['', 'localhost', '127.0.0.1', '::1', '0.0.0.0', '::', '::ffff:127.0.0.1']);

export class NameTable {
  /** Asked about hosts that have no record. */
  redirects: Redirects | null = null;
  /** Whether clients are given this address, but cannot reach it. Asked about hosts that have no record. */
  isBehindNat: ((host: string, port: number) => boolean) | null = null;
  readonly #records = new Map<string, () => Answer>();
  readonly #routes = new Map<string, (port: number) => Route>();
  /** The addresses that lookups have given to redirected names, in both directions. */
  readonly #addressOfAlias = new Map<string, string>();
  readonly #aliasOfAddress = new Map<string, string>();
  #addressCount = 0;

  /** Gives a name a record, which is asked at each lookup. Null removes it. */
  setRecord(name: string, answer: (() => Answer) | null): void {
    if (answer === null) this.#records.delete(canonicalHost(name));
    else this.#records.set(canonicalHost(name), answer);
  }

  /** Says where the ports of an IP address lead, which is asked at each connection. Null removes it. */
  setRoute(address: string, route: ((port: number) => Route) | null): void {
    if (route === null) this.#routes.delete(canonicalHost(address));
    else this.#routes.set(canonicalHost(address), route);
  }

  /** An unused IP address. It is on loopback, so that a program without this table sends nothing to another machine. */
  newAddress(): string {
    const index = this.#addressCount++;
    const block = Math.floor(index / 254);
    return `127.${77 + (block >> 8)}.${block & 255}.${(index % 254) + 1}`;
  }

  /**
   * @param isOfRedis the caller is known to look for a Redis server, so any name that may be redirected is answered.
   * @returns undefined for a name that is left to the real resolver.
   */
  lookUp(given: string, isOfRedis = false): Answer | undefined {
    const name = canonicalHost(given);
    const record = this.#records.get(name);
    if (record !== undefined) return record();
    if (this.redirects === null || name === 'localhost' || isIP(name) !== 0) return undefined;
    const isAlias = isOfRedis || this.#addressOfAlias.has(name) || this.redirects.hasName(name);
    return isAlias ? { address: this.#aliasAddress(name) } : undefined;
  }

  /** Both steps. @returns undefined for a connection that is left alone. */
  resolve(given: string, port: number): Outcome | undefined {
    const host = canonicalHost(given);
    const answer = this.#records.get(host)?.();
    if (answer === undefined)
      return this.#route(host, port) ?? this.#natOutcome(host, port) ?? this.#redirect(host, port);
    if (answer === 'hangs' || 'error' in answer) return answer;
    const { address } = answer;
    return (
      this.#route(address, port) ?? this.#redirect(canonicalHost(address), port) ?? { realHost: address }
    );
  }

  #route(address: string, port: number): Outcome | undefined {
    const route = this.#routes.get(canonicalHost(address))?.(port);
    return route === undefined ? undefined : { address: addressOfHost(address), route };
  }

  /** On loopback the user may run a proxy of their own. */
  #natOutcome(host: string, port: number): Outcome | undefined {
    if (host === 'localhost' || this.isBehindNat?.(host, port) !== true) return undefined;
    if (isIP(host) === 0) return { error: 'ENOTFOUND' };
    return host.startsWith('127.') ? undefined : { address: host, route: 'swallowed' };
  }

  #redirect(given: string, port: number): Outcome | undefined {
    if (this.redirects === null) return undefined;
    const host = this.#aliasOfAddress.get(given) ?? given;
    const isName = host !== 'localhost' && isIP(host) === 0;
    const route = this.redirects.routeOf(host, port);
    if (route !== undefined)
      return { address: isName ? this.#aliasAddress(host) : addressOfHost(host), route };
    return isName && this.lookUp(host) !== undefined ? { realHost: host } : undefined;
  }

  #aliasAddress(name: string): string {
    const address = this.#addressOfAlias.get(name) ?? this.newAddress();
    this.#addressOfAlias.set(name, address);
    this.#aliasOfAddress.set(address, name);
    return address;
  }
}

/** One spelling for each host: lower case, without brackets or a final dot, and `localhost` for this machine. */
export function canonicalHost(host: string): string {
  const plain = host.toLowerCase().replace(/^\[(.*)\]$|\.$/, '$1');
  return LOCAL_HOSTS.has(plain) ? 'localhost' : plain;
}

function addressOfHost(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host;
}
