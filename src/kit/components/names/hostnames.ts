/** The hostnames of a test: it keeps their records in the DNS table, and answers the lookups of nodes from the same table. */
import { TOPOLOGIES } from '../../../api/topologies.js';
import type {
  FailedLookup,
  FailHostnameOptions,
  HostnameOptions,
  RescheduleOptions,
} from '../../../api/types/hostnames.js';
import { toMilliseconds } from '../../../base/duration.js';
import { warn } from '../../../runtime/warning.js';
import type { Timer } from '../../../server/time/clock.js';
import { MIN_CONNECT_MS } from '../../../server/virtual-network/connection.js';
import { isLoopback } from '../../../server/virtual-network/own-host.js';
import { BLACKHOLE_ADDRESS, CLOSED_PORT, type Resolver } from '../../../server/virtual-network/resolver.js';
import { canonicalHost, isMalformedHost } from '../../routing-rules/hosts.js';
import type { DnsTable } from '../../routing-rules/name-table.js';
import type { LookupResult } from '../../routing-rules/rule.js';
import type { DeploymentState } from '../deployment-state.js';
import { Fault, type FaultRegistry } from '../faults/fault.js';
import type { LinkFaults } from '../faults/link-faults.js';
import type { TestNode } from '../nodes/test-node.js';
import { Certificates } from './certificates.js';
import { RescheduleLog } from './reschedules.js';
import { SimulatedIps } from './simulated-ips.js';

const NAT_MAP_WARNING =
  'A client with natMap still reaches a rescheduled node, even if it knows only the old IP address, because natMap leads to the real port. To test a change of address, leave out natMap and create the client in inVirtualTime().';

type KitSubset = DeploymentState & {
  readonly faults: FaultRegistry;
  readonly links: LinkFaults;
  readonly dnsTable: DnsTable;
  readonly time: { advance(durationMs: number): Promise<void> };
};

interface Entry {
  readonly name: string;
  /** The IP addresses that the hostname resolves to; empty until it is pointed at a node. */
  ips: readonly string[];
  /** The nodes that the hostname points at, or will point at after its delayed changes. */
  nodes: readonly TestNode[];
  /**
   * The former addresses of rescheduled nodes, oldest first. Lookups return them until the DNS delay has
   * passed.
   */
  outdated: readonly string[];
  /**
   * Whether the hostname stays in the table while it has no address, so that the real resolver never sees it.
   */
  isReserved: boolean;
  follows: { readonly primary: () => TestNode; readonly delayMs: number } | null;
  /** The active failHostname() faults, with the result that each gives to lookups. The newest applies. */
  readonly failures: Map<Fault<FailedLookup>, LookupResult>;
}

export class Hostnames implements Resolver {
  readonly addresses: SimulatedIps;
  readonly relocations: RescheduleLog;
  readonly certificates: Certificates;
  /**
   * The hostname tables of all deployments of a test file, including this one. Together they act as one DNS.
   */
  shared: readonly Hostnames[] = [this];
  /** Called when a name or an IP address may lead somewhere else, or to a node in another state. */
  onChange: (() => void) | null = null;
  readonly #kit: KitSubset;
  readonly #entries = new Map<string, Entry>();
  /** The changes of DNS records that are waiting for their delay, by their timers. */
  readonly #moves = new Map<Timer, { readonly entry: Entry; readonly dueMs: number; apply(): void }>();
  /** The latest call of pointHostname() or followPrimary() for each hostname, as an object of its own. */
  readonly #pointings = new Map<string, object>();
  #failureCount = 0;
  /** The domain suffix of the nodes' own hostnames, with its leading dot. */
  #domain: string | null = null;

  constructor(kit: KitSubset) {
    this.#kit = kit;
    this.addresses = new SimulatedIps(kit, (name) => this.#entries.get(canonicalHost(name))?.ips ?? []);
    this.relocations = new RescheduleLog(kit, () => this.#onChanged());
    const usualHosts = (): string[] => [
      ...this.addresses.own.values(),
      ...[...this.#entries.values()].flatMap(({ name, nodes }) => (nodes.length === 0 ? [] : name)),
    ];
    this.certificates = new Certificates(kit, usualHosts, () => this.onChange?.());
    kit.network.resolver = this;
    kit.log.onEvent(({ event }) => {
      this.#followPrimary();
      if (event.kind === 'started') this.onChange?.();
    });
    kit.network.lossWatchers.add(() => this.onChange?.());
  }

  point(name: string, nodes: readonly TestNode[], { delay = 0 }: HostnameOptions): void {
    const delayMs = toMilliseconds(delay, 'delay');
    const entry = this.#replace('pointHostname()', name);
    this.#pointings.set(entry.name, {});
    this.#kit.clockController.input(() => this.#move(entry, [...new Set(nodes)], delayMs));
  }

  follow(name: string, primary: () => TestNode, { delay = 0 }: HostnameOptions): void {
    const delayMs = toMilliseconds(delay, 'delay');
    const entry = this.#replace('followPrimary()', name);
    this.#pointings.set(entry.name, {});
    entry.follows = { primary, delayMs };
    this.#kit.clockController.input(() => this.#move(entry, [primary()], 0));
  }

  /** Gives a node its own hostname under the option `domain`, without logging an event. */
  assign(name: string, node: TestNode): void {
    this.#domain = canonicalHost(name).replace(/^[^.]*/, '');
    Object.assign(this.#replace('domain', name), { nodes: [node], ips: [this.addresses.of(node)] });
  }

  /** Keeps a name from the real resolver, even if it is never pointed at a node. */
  reserve(name: string): void {
    this.#entryOf(name).isReserved = true;
  }

  fail(name: string, { how = 'ENOTFOUND' }: FailHostnameOptions): Fault<FailedLookup> {
    const { faults } = this.#kit;
    const entry = this.#entryOf(name);
    const effect = how === 'hang' ? 'hang' : `fail with ${how}`;
    const fault: Fault<FailedLookup> = new Fault(faults, `lookups of ${entry.name} ${effect}`, () => {
      entry.failures.delete(fault);
      this.#failureCount--;
      if (entry.failures.size === 0 && entry.nodes.length === 0 && !entry.isReserved) this.#remove(entry);
      this.#onChanged();
    });
    entry.failures.set(fault, how === 'hang' ? 'hangs' : { error: how });
    this.#failureCount++;
    this.#onChanged();
    return fault;
  }

  async reschedule(node: TestNode, { delay = 0, ...restart }: RescheduleOptions): Promise<void> {
    const delayMs = toMilliseconds(delay, 'delay');
    if (this.addresses.areOwn && this.addresses.mayBeBypassed) warn(NAT_MAP_WARNING);
    this.addresses.mayBeBypassed = false;
    this.#kit.clockController.input(() => {
      const formerIp = this.addresses.of(node);
      this.addresses.retire(node);
      this.relocations.add(node, delayMs);
      this.#followNode(node, delayMs, formerIp);
    });
    this.onChange?.();
    if (this.addresses.areOwn) this.certificates.issue();
    // Blackhole faults belong to the machine that the node leaves, so they end with the move.
    const blackholes = this.addresses.areOwn ? this.#kit.links.blackholesOf(node) : [];
    await node.restart(restart);
    for (const blackhole of blackholes) blackhole.dispose();
    // A replica connects as it starts, so a blackhole of its former machine may have dropped that SYN. On the
    // new machine it must get through.
    if (blackholes.length > 0)
      this.#kit.clockController.input(() => this.#kit.network.restartHandshakesOf(node.name));
    if (this.addresses.areOwn && TOPOLOGIES[this.#kit.topology.kind].hasClusterMode)
      await this.#pingPeers(node);
  }

  /**
   * Makes a rescheduled node ping its peers. A real node does so as soon as it has started, so they no longer
   * redirect clients to its old address.
   */
  async #pingPeers({ process }: TestNode): Promise<void> {
    this.#kit.clockController.input(() => process.node.cron.skipPhase());
    await this.#kit.time.advance(MIN_CONNECT_MS);
  }

  /**
   * Updates addresses, DNS records and certificates for a node that is new, or has moved to another instance.
   */
  onBackendNode(node: TestNode): void {
    const { addresses, certificates } = this;
    if (addresses.areOwn) {
      if (addresses.own.has(node)) this.relocations.add(node, 0);
      addresses.adopt(node);
      this.#followNode(node, 0);
    }
    if (addresses.areOwn || certificates.isChosen(node)) certificates.issue();
    this.onChange?.();
  }

  /** Records the addresses that reset() returns to. */
  remember(): void {
    this.addresses.remember();
  }

  /** Empties the hostname table. reset() calls it after the faults have ended. */
  clear(): void {
    for (const entry of this.#entries.values()) this.#remove(entry);
    this.addresses.clear();
    this.relocations.clear();
    this.certificates.clear();
    this.onChange?.();
  }

  /** Describes the hostnames and certificate names that the user has set. Each call has a key of its own. */
  get setByUser(): ReadonlyMap<object, string> {
    const names = [...this.#pointings].map(([name, call]) => [call, `the hostname ${name}`] as const);
    return new Map([...names, ...this.certificates.setByUser]);
  }

  /** The changes of DNS records that still wait for their delay. */
  get delayedMoves(): object[] {
    return [...this.relocations.unpublished, ...this.#moves.keys()];
  }

  /** Makes some of `delayedMoves` happen now. */
  completeMoves(moves: readonly object[]): void {
    for (const relocation of this.relocations.unpublished)
      if (moves.includes(relocation)) relocation.publishedAtMs = Number.NEGATIVE_INFINITY;
    this.onChange?.();
    for (const [timer, { apply }] of this.#moves) {
      if (!moves.includes(timer)) continue;
      this.#moves.delete(timer);
      timer.cancel();
      this.#kit.clockController.input(apply);
    }
  }

  /** The virtual time until the last delayed change of a DNS record takes effect. */
  get remainingDelayMs(): number {
    const nowMs = this.#kit.clockController.clock.nowMs();
    return Math.max(0, ...[...this.#moves.values()].map(({ dueMs }) => dueMs - nowMs));
  }

  /** What a client's lookup of each name would give now. */
  get answers(): (readonly [name: string, LookupResult])[] {
    return [...this.#entries.values()].flatMap((entry) => {
      const answer = this.#answerForClients(entry, false);
      return answer === undefined ? [] : [[entry.name, answer] as const];
    });
  }

  /** The node that has, or had, this made-up IP address. */
  ownerOf(ip: string): TestNode | undefined {
    return this.addresses.ownerOf(ip);
  }

  /**
   * Finds the node at a real address, a simulated IP address or a hostname. Failing lookups are disregarded.
   */
  nodeAt(host: string, port: number): TestNode | undefined {
    const wanted = canonicalHost(host);
    return (
      this.#namedBy(wanted) ??
      this.#kit.members.find(({ backendNode }) => {
        const real = backendNode.builtIn?.options ?? backendNode.addressForNodes;
        return real.port === port && canonicalHost(real.ip) === wanted;
      })
    );
  }

  /** Whether other members reach the node at this address. Failing lookups are disregarded. */
  leadsTo(node: TestNode, host: string, port: number): boolean {
    if (this.addresses.areOwn && isLoopback(host)) return false;
    return this.nodeAt(host, port) === node && this.addresses.isClientPort(node, port);
  }

  /** The master of a node without cluster mode, if that master is in this deployment. */
  masterOf({ backendNode }: TestNode): TestNode | undefined {
    const master = backendNode.isRunning ? backendNode.node.replication.masterAddress() : null;
    if (master === null) return undefined;
    const atPort = (port: number | undefined): TestNode | undefined =>
      this.#kit.members.find((node) => node.backendNode.addressForNodes.port === port);
    return (
      (this.#entries.size === 0 && !this.addresses.areOwn
        ? undefined
        : this.#namedBy(canonicalHost(master.host))) ??
      atPort(master.port) ??
      atPort(backendNode.builtIn?.redirectedPorts.get(`${master.host}:${master.port}`))
    );
  }

  // Whether a lookup fault is active or a DNS change is pending, in any deployment of the test file.

  get isUnsettled(): boolean {
    return this.shared.some((table) => table.#failureCount > 0 || table.#moves.size > 0);
  }

  lookUp(name: string, counts: boolean, from?: string): ReturnType<Resolver['lookUp']> {
    const entries = this.#entriesOf(name);
    if (entries.length > 0 ? isMalformedHost(name) : this.#isMissingInDomain(name)) return 'fails';
    const entry = entries.find(hasAddress) ?? entries[0];
    const answer = entry && this.#answer(entry, counts);
    if (answer === undefined || answer === 'hangs') return answer;
    if (!('address' in answer)) return 'fails';
    const own = answer.others?.find((ip) => {
      const route = this.addresses.routeOf(ip);
      return typeof route === 'object' && route.name === from;
    });
    return own === undefined ? answer : { address: own };
  }

  isClientPort(ip: string, port: number): boolean {
    const node = this.ownerOf(ip);
    return node !== undefined && this.addresses.isClientPort(node, port);
  }

  route(ip: string, dialedPort?: number): ReturnType<Resolver['route']> {
    if (ip === BLACKHOLE_ADDRESS.host) return 'swallowed';
    const route = this.addresses.routeOf(ip);
    if (typeof route !== 'object') return route;
    const address = route.backendNode.addressForNodes;
    if (dialedPort === undefined) return address;
    return {
      ip: address.ip,
      port: this.addresses.isClientPort(route, dialedPort) ? address.port : CLOSED_PORT,
      busPort: this.addresses.isBusPort(route, dialedPort) ? address.busPort : CLOSED_PORT,
    };
  }

  /**
   * Whether the lookup of an unknown hostname must fail, because the name ends in the option `domain`. It is
   * always false under `redis-test-cluster/setup`, which may redirect that name to a node.
   */
  #isMissingInDomain(name: string): boolean {
    if (this.#domain === null || this.#kit.network.redirectHooks !== null) return false;
    return canonicalHost(name).endsWith(this.#domain);
  }

  #namedBy(host: string): TestNode | undefined {
    return this.ownerOf(this.#entries.get(host)?.ips[0] ?? host);
  }

  /** Returns a hostname's entries in the tables of all deployments, this deployment's first. */
  #entriesOf(name: string): Entry[] {
    return [...new Set([this, ...this.shared])].flatMap((table) =>
      table.#entries.size === 0 ? [] : (table.#entries.get(canonicalHost(name)) ?? []),
    );
  }

  /**
   * Returns the result of looking up a hostname.
   * @returns undefined if the name is redirected to the nodes, as by `redis-test-cluster/setup`, and its
   * first DNS record has not taken effect yet. The redirect then still applies.
   */
  #answer({ name, nodes, ips: [address, ...others] }: Entry, counts: boolean): LookupResult | undefined {
    const [fault, failure] =
      this.#entriesOf(name)
        .flatMap(({ failures }) => [...failures])
        .at(-1) ?? [];
    if (counts) fault?.count({ atMs: this.#kit.clockController.clock.nowMs(), hostname: name });
    if (failure !== undefined) return failure;
    if (address !== undefined) return { address, others };
    const isRedirected = nodes.length > 0 && this.#kit.network.redirectHooks?.redirectsName(name) === true;
    return isRedirected ? undefined : { error: 'ENOTFOUND' };
  }

  /** Returns the result of a client's lookup; undefined if the name points at another deployment. */
  #answerForClients(entry: Entry, counts: boolean): LookupResult | undefined {
    const isElsewhere = !hasAddress(entry) && this.#entriesOf(entry.name).some(hasAddress);
    return isElsewhere ? undefined : this.#answer(entry, counts);
  }

  #entryOf(given: string): Entry {
    const name = canonicalHost(given);
    const known = this.#entries.get(name);
    if (known !== undefined) return known;
    const entry: Entry = {
      name,
      ips: [],
      nodes: [],
      outdated: [],
      isReserved: false,
      follows: null,
      failures: new Map(),
    };
    this.#entries.set(name, entry);
    this.#kit.dnsTable.setRecord(
      name,
      () => this.#answerForClients(entry, true),
      () => entry.nodes,
    );
    return entry;
  }

  /** Returns the entry of a hostname that gets a new target, and cancels its delayed changes. */
  #replace(call: string, name: string): Entry {
    if (!this.#entries.get(canonicalHost(name))?.nodes.length)
      this.certificates.add(call, canonicalHost(name));
    const entry = this.#entryOf(name);
    this.#cancelMoves(entry);
    for (const table of this.shared) if (table !== this) table.#freezeRecord(entry.name);
    return entry;
  }

  /**
   * Cancels a hostname's delayed changes in this table, because another deployment has given it a new target.
   */
  #freezeRecord(name: string): void {
    const entry = this.#entries.get(name);
    if (entry === undefined) return;
    this.#cancelMoves(entry);
    entry.nodes = entry.ips.flatMap((ip) => this.ownerOf(ip) ?? []);
    if (!hasAddress(entry) && entry.failures.size === 0 && !entry.isReserved) this.#remove(entry);
  }

  #remove(entry: Entry): void {
    this.#cancelMoves(entry);
    this.#entries.delete(entry.name);
    this.#pointings.delete(entry.name);
    this.#kit.dnsTable.setRecord(entry.name, null);
  }

  /** Drops the addresses of a hostname that now points at another deployment. Its lookup faults stay. */
  #giveUp(name: string): void {
    const entry = this.#entries.get(name);
    if (entry === undefined || !hasAddress(entry)) return;
    this.#cancelMoves(entry);
    Object.assign(entry, { ips: [], nodes: [] });
    if (entry.failures.size === 0 && !entry.isReserved) this.#remove(entry);
  }

  #move(entry: Entry, nodes: readonly TestNode[], delayMs: number): void {
    entry.nodes = nodes;
    this.#afterDelay(entry, delayMs, () => {
      for (const table of this.shared) if (table !== this) table.#giveUp(entry.name);
      entry.ips = nodes.map((node) => this.#publishedIp(entry, node));
      for (const node of nodes) this.#onMoved(entry, node);
    });
    this.onChange?.();
  }

  /** Points a node's hostnames at its new IP address after the delay. Their other addresses stay. */
  #followNode(node: TestNode, delayMs: number, formerIp?: string): void {
    const isIts = (ip: string): boolean => this.ownerOf(ip) === node;
    for (const entry of this.#entries.values()) {
      if (!entry.nodes.includes(node) && !entry.ips.some(isIts)) continue;
      if (formerIp !== undefined) entry.outdated = [...entry.outdated, formerIp];
      const left = entry.outdated.filter(isIts);
      this.#afterDelay(entry, delayMs, () => {
        entry.outdated = entry.outdated.filter((ip) => !left.includes(ip));
        if (!entry.ips.some(isIts)) return;
        entry.ips = entry.ips.map((ip) => (isIts(ip) ? this.#publishedIp(entry, node) : ip));
        this.#onMoved(entry, node);
      });
    }
  }

  #publishedIp({ outdated }: Entry, node: TestNode): string {
    return outdated.find((ip) => this.ownerOf(ip) === node) ?? this.addresses.of(node);
  }

  /** Tells all deployments of a DNS change, so that none of them goes on treating its nodes as idle. */
  #onChanged(): void {
    for (const table of this.shared) table.#kit.network.onChanged();
    this.onChange?.();
  }

  #onMoved(entry: Entry, node: TestNode): void {
    this.#onChanged();
    this.#kit.record(node.name, {
      kind: 'hostname',
      hostname: entry.name,
      ip: this.#publishedIp(entry, node),
    });
  }

  #afterDelay(entry: Entry, delayMs: number, apply: () => void): void {
    if (delayMs === 0) {
      apply();
      return;
    }
    const timer = this.#kit.clockController.clock.scheduleAfter(delayMs, () => {
      this.#moves.delete(timer);
      apply();
    });
    this.#moves.set(timer, { entry, dueMs: this.#kit.clockController.clock.nowMs() + delayMs, apply });
  }

  #followPrimary(): void {
    for (const entry of this.#entries.values()) {
      const primary = entry.follows?.primary();
      if (primary !== undefined && primary !== entry.nodes[0])
        this.#move(entry, [primary], entry.follows?.delayMs ?? 0);
    }
  }

  #cancelMoves(entry: Entry): void {
    for (const [timer, moved] of this.#moves)
      if (moved.entry === entry && this.#moves.delete(timer)) timer.cancel();
    entry.follows = null;
    entry.outdated = [];
  }
}

function hasAddress({ ips }: Entry): boolean {
  return ips.length > 0;
}
