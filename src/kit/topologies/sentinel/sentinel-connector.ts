/**
 * Lets ioredis reach a Sentinel group without sockets. Its `Connector` option replaces the code in which ioredis asks the
 * Sentinels and listens for failovers, so this does both in the same way, and follows the same options.
 */
import { isIP } from 'node:net';
import { Duplex } from 'node:stream';
import { realSetImmediate } from '../../../runtime/natives.js';
import { CONNECT_TIMEOUT_MS } from '../../../server/virtual-network/client-handshake.js';
import { LOOKUP_TIMEOUT_MS } from '../../../server/virtual-network/resolver.js';
import { closeAfterFlush } from '../../components/clients/ioredis-connector.js';
import type { Kit } from '../../components/kit.js';
import { TestNode } from '../../components/nodes/test-node.js';
import { canonicalHost } from '../../routing-rules/hosts.js';
import { firstRuleResult, type RoutingRule } from '../../routing-rules/rule.js';
import type { SentinelClient } from './sentinel-client.js';
import type { HostAndPort } from './sentinel-config.js';
import {
  type DiscoveredAddress,
  type ErrorEmitter,
  type IoredisSentinelOptions,
  SentinelDiscovery,
} from './sentinel-discovery.js';

/**
 * @param callersRules returns the rules that a socket of the calling code would get.
 * @returns the class that ioredis instantiates for each client.
 */
export function sentinelConnector(kit: Kit, callersRules: () => RoutingRule[]): unknown {
  return class extends SentinelConnector {
    constructor(options: IoredisSentinelOptions) {
      super(kit, callersRules, options);
    }
  };
}

class SentinelConnector {
  /** Whether the client wants to be connected. ioredis reads this field on every connector. */
  connecting = false;
  readonly #kit: Kit;
  readonly #callersRules: () => RoutingRule[];
  readonly #options: IoredisSentinelOptions;
  readonly #discovery: SentinelDiscovery;
  /** Functions that each end one subscription of the failover detector. */
  #subscriptions: (() => void)[] = [];
  #stream: Duplex | null = null;
  #role: DiscoveredAddress['role'] | undefined;

  constructor(kit: Kit, callersRules: () => RoutingRule[], options: IoredisSentinelOptions) {
    if (options.sentinels?.length === 0) throw new Error('Requires at least one sentinel to connect to.');
    if (options.sentinels != null && !options.name) throw new Error('Requires the name of master.');
    this.#kit = kit;
    this.#callersRules = callersRules;
    this.#options = options;
    this.#discovery = new SentinelDiscovery(options, (place) => this.#open(place));
  }

  async connect(emit: ErrorEmitter): Promise<Duplex> {
    this.connecting = true;
    const { sentinels, port, failoverDetector } = this.#options;
    const target = sentinels == null ? undefined : await this.#discovery.find(emit);
    const stream = target ? this.#open(target) : this.#kit.nodes.node(Number(port)).createConnection();
    this.#stream = stream;
    this.#role = target?.role;
    stream.once('connect', () => {
      // With the option `tls`, ioredis waits for 'secureConnect' instead of 'connect'.
      stream.emit('secureConnect');
      if (failoverDetector === true) this.#detectFailovers();
    });
    stream.once('close', () => this.#stream === stream && this.#unsubscribe());
    return stream;
  }

  disconnect(): void {
    this.connecting = false;
    this.#discovery.cancel();
    this.#unsubscribe();
    if (this.#stream !== null) closeAfterFlush(this.#stream);
  }

  /** ioredis connects again if the node does not have the role that the Sentinel said. */
  check({ role }: { readonly role?: string }): boolean {
    const matches = role === undefined || role === (this.#role ?? role);
    if (matches && this.#options.failoverDetector === true) this.#discovery.keepLastSentinel();
    return matches;
  }

  /** Connects as a socket would. The Sentinels that the user has listed are also found by their port alone. */
  #open({ host, port }: HostAndPort): Duplex {
    const { rules, hostnames, members } = this.#kit;
    const outcome = firstRuleResult([...rules, ...this.#callersRules()], (rule) =>
      rule.route(canonicalHost(host), port, false),
    );
    if (outcome === 'hangs') return new DeadEnd(`getaddrinfo EAI_AGAIN ${host}`, LOOKUP_TIMEOUT_MS);
    if (outcome !== undefined && 'error' in outcome)
      return new DeadEnd(`getaddrinfo ${outcome.error} ${host}`);
    const isListed = this.#options.sentinels?.some((one) => Number(one.port) === port) === true;
    const route =
      outcome !== undefined && 'route' in outcome
        ? outcome.route
        : (hostnames.nodeAt(host, port) ?? members.find((node) => isListed && node.port === port));
    if (route instanceof TestNode) return route.createConnection();
    if (route === 'swallowed') return new DeadEnd(`connect ETIMEDOUT ${host}:${port}`, CONNECT_TIMEOUT_MS);
    const isKnown = route === 'refused' || host === 'localhost' || isIP(host) !== 0;
    return new DeadEnd(isKnown ? `connect ECONNREFUSED ${host}:${port}` : `getaddrinfo ENOTFOUND ${host}`);
  }

  #detectFailovers(): void {
    this.#unsubscribe();
    const sentinels = this.#discovery.sentinels.slice(0, this.#options.sentinelMaxConnections);
    this.#subscriptions = sentinels.map((place) => this.#subscribe(place));
  }

  /**
   * Stays subscribed to a Sentinel, with the delays of sentinelReconnectStrategy.
   * @returns a function that ends the subscription.
   */
  #subscribe(place: HostAndPort): () => void {
    const { name, sentinelReconnectStrategy } = this.#options;
    let client: SentinelClient;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let attempts = 0;
    const connect = (): void => {
      client = this.#discovery.connect(place);
      client.onMessage = (message) => {
        if (String(message?.[2]).startsWith(`${name} `)) this.disconnect();
      };
      client.onClose = () => {
        const delayMs = sentinelReconnectStrategy?.(++attempts);
        if (typeof delayMs === 'number') timer = setTimeout(connect, delayMs);
      };
      client.run('SUBSCRIBE', '+switch-master').then(
        () => {
          attempts = 0;
        },
        () => undefined,
      );
    };
    connect();
    return () => {
      clearTimeout(timer);
      client.onClose = () => undefined;
      client.close();
    };
  }

  #unsubscribe(): void {
    for (const end of this.#subscriptions.splice(0)) end();
  }
}

/** A connection that is never established. */
class DeadEnd extends Duplex {
  readonly connecting = true;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param message the text of the system's error, whose second word is its code. */
  constructor(message: string, afterMs = 0) {
    super({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
    const fail = () => this.destroy(Object.assign(new Error(message), { code: message.split(' ')[1] }));
    const failure = afterMs === 0 ? void realSetImmediate(fail) : setTimeout(fail, afterMs);
    this.once('close', () => {
      clearTimeout(failure);
      clearTimeout(this.#timer);
    });
  }

  /** Imitates socket.setTimeout(), with which ioredis implements connectTimeout. */
  setTimeout(delayMs: number, run?: () => void): this {
    clearTimeout(this.#timer);
    if (delayMs > 0 && run !== undefined) this.#timer = setTimeout(run, delayMs);
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }
}
