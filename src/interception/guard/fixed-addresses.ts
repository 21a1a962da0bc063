/** The addresses that the option `port` gives the nodes of a hook. A file can read them while it loads, before the nodes start. */
import type { Socket } from 'node:net';
import type { TopologyKind } from '../../api/capabilities.js';
import { DEFAULT_GROUP } from '../../api/start-options.js';
import { type Address, canonicalHost, formatAddress } from '../../kit/routing-rules/hosts.js';
import { type ClusterOptions, resolveClusterOptions } from '../../kit/start/cluster-options.js';
import type { SentinelOptions } from '../../kit/start/launch-sentinel.js';
import { watchFileEnd } from '../../runners/file-end.js';
import { systemError } from '../../runtime/net/system-errors.js';
import { Patches } from '../../runtime/patches.js';
import { isAddressOfNodes } from '../addresses/own-servers.js';
import { remoteAddressesOf } from './early-connections.js';
import { onFirstCommand } from './first-commands.js';
import { isCallerGuarded } from './guard.js';

type Options = ClusterOptions & SentinelOptions;

interface Known {
  readonly addresses: readonly Address[];
  /** The values that the handle's properties will have. */
  readonly properties: Readonly<Record<string, unknown>>;
}

/** The properties of each kind of handle that fixed ports decide. */
export const ADDRESS_PROPERTIES: Readonly<Record<TopologyKind, readonly string[]>> = {
  cluster: ['seeds', 'rootNodes', 'url'],
  standalone: ['host', 'port', 'url'],
  sentinel: ['name', 'sentinels'],
};

const waiting = new Set<FixedAddresses>();

export class FixedAddresses {
  readonly #call: string;
  readonly #topology: TopologyKind;
  readonly #options: Options;
  readonly #patches = new Patches();
  #hasFileEnded: (() => boolean) | undefined;

  /** @returns null if the options leave the ports open. */
  static of(call: string, topology: TopologyKind, options: Options): FixedAddresses | null {
    return options.port || options.sentinelPort ? new FixedAddresses(call, topology, options) : null;
  }

  /** Whether the nodes of a hook are going to listen at an address. */
  static includes(address: Address): boolean {
    return [...waiting].some((one) => one.#awaits(address));
  }

  private constructor(call: string, topology: TopologyKind, options: Options) {
    this.#call = call;
    this.#topology = topology;
    this.#options = options;
  }

  /** @throws RedisTestClusterError INVALID_ARGUMENT, as the start would. */
  get properties(): Known['properties'] {
    return knownOf(this.#call, this.#topology, this.#options).properties;
  }

  /** Refuses clients at these addresses until onStarted(), and so for the whole file if another server has a port. */
  refuseUntilStarted(): void {
    this.#hasFileEnded = watchFileEnd(() => this.#patches.undo());
    waiting.add(this);
    this.#patches.onUndo(() => waiting.delete(this));
    onFirstCommand(this.#patches, (socket) => this.#refusalOf(socket));
  }

  onStarted(): void {
    this.#patches.undo();
  }

  #refusalOf(socket: Socket): Error | undefined {
    const addresses = remoteAddressesOf(socket);
    const address = addresses.find((one) => this.#awaits(one));
    // The setup entry and `run` redirect or refuse such a client themselves.
    if (address === undefined || addresses.some(isAddressOfNodes) || isCallerGuarded()) return undefined;
    const text = `${formatAddress(address)} is an address of ${this.#call}, but its nodes are not listening there. Another server has that port, so stop it or change the option port.`;
    return systemError('write', 'ECONNREFUSED', `: ${text}`);
  }

  #awaits({ host, port }: Address): boolean {
    if (this.#hasFileEnded?.() === true) this.#patches.undo();
    if (!waiting.has(this)) return false;
    try {
      const { addresses } = knownOf(this.#call, this.#topology, this.#options);
      return addresses.some((one) => one.port === port && canonicalHost(one.host) === host);
    } catch {
      // The start reports invalid options.
      return false;
    }
  }
}

function knownOf(call: string, topology: TopologyKind, options: Options): Known {
  const { name = DEFAULT_GROUP.name, sentinels = DEFAULT_GROUP.sentinels, sentinelPort } = options;
  const { masters, replicas, layout, host: givenHost, port: givenPort, tls: givenTls } = options;
  const shape = {
    cluster: { masters, replicas, layout },
    standalone: { masters: 1, replicas: 0 },
    sentinel: { masters: 1, replicas: replicas ?? DEFAULT_GROUP.replicas },
  }[topology];
  const given = { ...shape, host: givenHost, port: givenPort, tls: givenTls } as ClusterOptions;
  const { host, port, nodeCount, tls } = resolveClusterOptions(given, () => 0, call);
  const range = (first: number, length: number): Address[] =>
    Array.from({ length }, (_, index) => ({ host, port: first + index }));
  const nodes = port === null ? [] : range(port, nodeCount);
  if (topology === 'sentinel') {
    const others = range(sentinelPort ?? Number(port) + nodeCount, sentinels);
    return { addresses: [...nodes, ...others], properties: { name, sentinels: others } };
  }
  const rootNodes = nodes.map((node) => ({ url: `${tls ? 'rediss' : 'redis'}://${formatAddress(node)}` }));
  const url = rootNodes[0]?.url;
  return {
    addresses: nodes,
    properties: topology === 'cluster' ? { seeds: nodes, rootNodes, url } : { host, port, url },
  };
}
