/** The address of a monitored instance. */
import type { NodeHost } from '../node/node-host.js';
import type { SentinelSettings } from './settings.js';

const IP_ADDRESS = /^(?:(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)(?:\.(?!$)|$)){4}|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i;
const HOSTNAME = /^[\w.-]+$/;

/** What resolving a hostname needs of a Sentinel. */
interface Resolving {
  readonly settings: SentinelSettings;
  readonly host: Pick<NodeHost, 'lookUp' | 'isSamePort'>;
  readonly node: Pick<NodeHost, 'log'>;
}

/**
 * Resolves a host to the address to dial; null if that fails. The state machine cannot wait for real DNS, so a name
 * outside the deployment's table is returned as it is, and each connection resolves it.
 * @param blocks false for a comparison that must have no effect, even if the lookup hangs.
 */
export function resolveHost({ settings, host }: Resolving, given: string, blocks = true): string | null {
  if (IP_ADDRESS.test(given)) return given;
  if (!settings.resolveHostnames || !HOSTNAME.test(given)) return null;
  const name = given.toLowerCase();
  const listed = name === 'localhost' ? '127.0.0.1' : host.lookUp?.(name, blocks);
  return listed === undefined ? name : listed;
}

export class InstanceAddress {
  readonly hostname: string;
  /** The result of the last successful resolveHost(); empty if there was none. */
  target = '';
  readonly port: number;
  readonly #sentinel: Resolving;

  constructor(sentinel: Resolving, hostname: string, port: number) {
    this.#sentinel = sentinel;
    this.hostname = hostname;
    this.port = port;
    this.resolve();
  }

  /** Resolves the hostname again. If that fails, the previous target stays. */
  resolve(): void {
    const target = resolveHost(this.#sentinel, this.hostname);
    if (target === null) this.#sentinel.node.log('warning', `Failed to resolve hostname '${this.hostname}'`);
    else this.target = target;
  }

  get ip(): string {
    return this.#ipOf(this.target);
  }

  /** Whether the name is left to real DNS, so that its IP address is known only after a connection. */
  get resolvesLate(): boolean {
    return this.target !== '' && !IP_ADDRESS.test(this.target);
  }

  /** Records the IP address that a connection to the target has reached. */
  onResolved(ip: string): void {
    if (this.resolvesLate) this.#sentinel.settings.resolved.set(this.target, ip);
  }

  /** The host that is announced to clients and other instances. */
  get host(): string {
    return this.#sentinel.settings.announceHostnames ? this.hostname : this.ip;
  }

  /** `host:port`, the name of a replica. */
  get name(): string {
    return formatHostPort(this);
  }

  /** The error that makes this address invalid, or null. */
  get problem(): string | null {
    if (this.port < 0 || this.port > 65_535) return 'Invalid port number.';
    const mayResolveLater = this.#sentinel.settings.resolveHostnames;
    return this.target === '' && !mayResolveLater ? "Can't resolve instance hostname." : null;
  }

  /** Whether `host` and `port` lead to this address. It compares IPs, or hostnames if `host` does not resolve. */
  is(host: string, port: number): boolean {
    if (!this.#hasPort(port)) return false;
    const target = resolveHost(this.#sentinel, host, false);
    return target === null ? this.#hasName(host) : this.#ipOf(target) === this.ip;
  }

  equals({ hostname, ip, port }: InstanceAddress): boolean {
    return this.#hasPort(port) && (this.#hasName(hostname) || (ip !== '' && ip === this.ip));
  }

  /** `host port`, as events and directives have it. */
  toString(): string {
    return `${this.host} ${this.port}`;
  }

  #hasPort(port: number): boolean {
    return port === this.port || this.#sentinel.host.isSamePort?.(this.ip, this.port, port) === true;
  }

  #hasName(host: string): boolean {
    return host.toLowerCase() === this.hostname.toLowerCase();
  }

  #ipOf(target: string): string {
    return this.#sentinel.settings.resolved.get(target) ?? target;
  }
}

export function formatHostPort({ host, port }: Pick<InstanceAddress, 'host' | 'port'>): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
