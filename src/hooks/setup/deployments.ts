/** Starts the deployments that the options name, and leads the application's addresses to their nodes. */
import { Server as Listener } from 'node:net';
import { type Deployment, startCluster, startSentinel, startServer } from '../../index.js';
import { canonicalHost, type Redirects } from '../../kit/testkit/names/name-table.js';
import type { TestNode } from '../../kit/testkit/nodes/test-node.js';
import type { Patches } from '../../kit/virtual-time/patches.js';
import { AddressBook, NOWHERE, nodeAt, SENTINELS, USUAL } from './address-book.js';
import { type Address, isSame } from './environment.js';
import { Logins } from './logins.js';
import type { SetupAddresses, SetupOptions } from './options.js';
import { StandIns } from './stand-ins.js';

export type Nodes = () => readonly TestNode[];

export class Deployments implements Redirects {
  readonly handles: Deployment[] = [];
  readonly book = new AddressBook();
  /** The lists that the book names. They are read at each connection, because roles and members change. */
  readonly lists = new Map<string, Nodes>();
  readonly startOptions = new Map<Deployment, object>();
  readonly standIns = new StandIns();
  readonly #logins = new Logins();

  /** If it fails, `handles` has those that did start. */
  async start(options: SetupOptions, patches: Patches): Promise<void> {
    this.#noteListeners(patches);
    const { server, servers = [], cluster, sentinel } = options;
    const standalone: NonNullable<SetupOptions['server']>[] = [
      ...(server === undefined ? [] : [server]),
      ...(typeof servers === 'number' ? Array.from({ length: servers }, () => ({})) : servers),
    ];
    if (standalone.length === 0 && cluster === undefined && sentinel === undefined) standalone.push({});
    const unaddressed: Nodes[] = [];
    const usual: Nodes[] = [];
    for (const own of standalone) {
      const handle = await startServer(withoutAddresses(own));
      const primary = () => [handle.primary];
      this.#add(handle, own, primary);
      (own.addresses === undefined ? unaddressed : usual).push(primary);
    }
    if (unaddressed.length > 0) usual.unshift(() => unaddressed.flatMap((primary) => primary()));
    if (cluster !== undefined) {
      const handle = await startCluster(withoutAddresses(cluster));
      this.#add(handle, cluster, () => handle.nodes);
      usual.push(() => handle.nodes);
    }
    if (sentinel !== undefined) {
      const handle = await startSentinel(withoutAddresses(sentinel));
      this.lists.set(SENTINELS, () => handle.sentinels);
      this.#add(handle, sentinel, () => handle.sentinels, SENTINELS);
      usual.push(() => [handle.primary]);
    }
    this.lists.set(USUAL, usual[0] as Nodes);
    this.book.list(options.addresses, sentinel !== undefined && usual.length === 1 ? SENTINELS : USUAL);
    this.book.list(options.unreachable, NOWHERE);
  }

  routeOf(host: string, port: number): TestNode | 'refused' | undefined {
    const isListening = this.book.data.ownPorts[port] === true;
    const found = this.#nodeFor({ host, port });
    const node =
      typeof found === 'object'
        ? this.standIns.inPlaceOf(found)
        : (found ?? (host === 'localhost' ? this.standIns.atPort(port, isListening) : undefined));
    if (typeof node === 'object') this.#logins.allow(this.handleOf(node), { host, port });
    return node;
  }

  hasName(name: string): boolean {
    return this.book.hasName(name) || this.announced().some(([{ host }]) => host === name);
  }

  tlsAt(host: string, port: number): ReturnType<Redirects['tlsAt']> {
    const handle = this.#withStandIn.find(({ parts }) =>
      parts.members.some((node) => isSame(node, { host, port })),
    );
    if (handle === undefined) return undefined;
    return handle.tls === null ? 'plain' : { ca: handle.tls.ca };
  }

  handleOf(node: TestNode): Deployment {
    return this.#withStandIn.find(({ parts }) => parts.members.includes(node)) as Deployment;
  }

  /** The addresses of `mapAddresses`, which clients learn from the nodes. */
  announced(): [Address, TestNode][] {
    return this.handles.flatMap(({ parts }) =>
      Object.entries(parts.addresses.natMap).flatMap(([address, real]): [Address, TestNode][] => {
        const [, host = '', port] = /^(.*):(\d+)$/.exec(address) ?? [];
        const node = parts.members.find((member) => member.port === real.port);
        return node === undefined ? [] : [[{ host: canonicalHost(host), port: Number(port) }, node]];
      }),
    );
  }

  get #withStandIn(): Deployment[] {
    const { handle } = this.standIns;
    return handle === null ? this.handles : [...this.handles, handle];
  }

  #nodeFor(address: Address): TestNode | 'refused' | undefined {
    const [, announced] = this.announced().find(([one]) => isSame(one, address)) ?? [];
    if (announced !== undefined) return announced;
    const place = this.book.placeOf(address);
    return place && nodeAt(place, this.lists.get(place[0])?.());
  }

  #add(handle: Deployment, own: SetupAddresses, nodes: Nodes, list = `nodes ${this.handles.length}`): void {
    const replicas = `replicas ${this.handles.length}`;
    this.handles.push(handle);
    this.startOptions.set(handle, own);
    this.lists.set(list, nodes).set(replicas, () => handle.replicas);
    this.book.list(own.addresses, list);
    this.book.list(own.replicaAddresses, replicas);
  }

  /** A test may put the URL of its own proxy or deployment into the environment, and means that one. */
  #noteListeners(patches: Patches): void {
    const { ownPorts } = this.book.data;
    patches.wrap(Listener.prototype, 'listen', (real, self, args) => {
      const listener = (self as Listener).prependOnceListener('listening', () => {
        const address = listener.address();
        if (address === null || typeof address === 'string') return;
        ownPorts[address.port] = true;
        listener.once('close', () => {
          ownPorts[address.port] = false;
        });
      });
      return real.apply(self, args);
    });
  }
}

function withoutAddresses<Options extends SetupAddresses>(
  options: Options,
): Omit<Options, keyof SetupAddresses> {
  const { addresses: _, replicaAddresses: _replicas, ...rest } = options;
  return rest;
}
