/** The hostnames of a test: it keeps their records in the name table, and answers the lookups of nodes from the same table. */
import type {
  FailedLookup,
  FailHostnameOptions,
  HostnameOptions,
  RescheduleOptions,
} from '../../../api/types/hostnames.js';
import { invalid } from '../../../base/arguments.js';
import { toMilliseconds } from '../../../base/duration.js';
import type { Timer } from '../../../server/time/clock.js';
import type { Resolver } from '../../../server/virtual-network/resolver.js';
import { canonicalHost } from '../../routing/hosts.js';
import type { NameTable } from '../../routing/name-table.js';
import type { Answer } from '../../routing/rule.js';
import type { Core } from '../core.js';
import { Fault, type FaultRegistry } from '../faults/fault.js';
import type { TestNode } from '../nodes/test-node.js';
import { NodeAddresses } from './node-addresses.js';

/** A certificate's list of names has a 16-bit length. */
const MAX_CERTIFIED_BYTES = 60_000;

type Parts = Core & { readonly faults: FaultRegistry; readonly nameTable: NameTable };

interface Entry {
  readonly name: string;
  /** Null until it is pointed at a node. */
  ip: string | null;
  /** Where it leads, or will after its delays. */
  node: TestNode | null;
  /** It stays in the table without an address. */
  isReserved: boolean;
  follows: { readonly primary: () => TestNode; readonly delayMs: number } | null;
  /** The newest applies. */
  readonly failures: Map<Fault<FailedLookup>, Answer>;
}

export class Hostnames implements Resolver {
  readonly #kit: Parts;
  readonly #entries = new Map<string, Entry>();
  readonly #addresses: NodeAddresses;
  /** The delayed ones. */
  readonly #moves = new Map<Timer, { readonly entry: Entry; apply(): void }>();
  #failureCount = 0;

  constructor(kit: Parts) {
    this.#kit = kit;
    this.#addresses = new NodeAddresses(kit);
    kit.network.resolver = this;
    kit.log.onEvent(() => this.#followPrimary());
  }

  point(name: string, node: TestNode, { delay = 0 }: HostnameOptions): void {
    const delayMs = toMilliseconds(delay, 'delay');
    const entry = this.#replace('pointHostname()', name);
    this.#kit.pump.input(() => this.#move(entry, node, delayMs));
  }

  follow(name: string, primary: () => TestNode, { delay = 0 }: HostnameOptions): void {
    const delayMs = toMilliseconds(delay, 'delay');
    const entry = this.#replace('followPrimary()', name);
    entry.follows = { primary, delayMs };
    this.#kit.pump.input(() => this.#move(entry, primary(), 0));
  }

  /** Gives a member its own name, without an event. */
  assign(name: string, node: TestNode): void {
    Object.assign(this.#replace('domain', name), { node, ip: this.#addresses.of(node) });
  }

  /** Keeps a name from the real resolver, even if it is never pointed at a node. */
  reserve(name: string): void {
    this.#entryOf(name).isReserved = true;
  }

  fail(name: string, { how = 'ENOTFOUND' }: FailHostnameOptions): Fault<FailedLookup> {
    const { faults, network } = this.#kit;
    const entry = this.#entryOf(name);
    const effect = how === 'hang' ? 'hang' : `fail with ${how}`;
    const fault: Fault<FailedLookup> = new Fault(faults, `lookups of ${entry.name} ${effect}`, () => {
      entry.failures.delete(fault);
      this.#failureCount--;
      if (entry.failures.size === 0 && entry.node === null && !entry.isReserved) this.#remove(entry);
      network.onChanged();
    });
    entry.failures.set(fault, how === 'hang' ? 'hangs' : { error: how });
    this.#failureCount++;
    network.onChanged();
    return fault;
  }

  async reschedule(node: TestNode, { delay = 0, ...restart }: RescheduleOptions): Promise<void> {
    const { pump, network } = this.#kit;
    const delayMs = toMilliseconds(delay, 'delay');
    pump.input(() => {
      network.loseConnectionsTo(this.#addresses.retire(node));
      node.process.machine++;
      for (const entry of this.#entries.values())
        if (entry.node === node && entry.ip !== null && this.ownerOf(entry.ip) === node)
          this.#move(entry, node, delayMs);
    });
    await node.restart(restart);
  }

  /** For reset(), after the faults have ended: empties the table. */
  clear(): void {
    for (const entry of this.#entries.values()) this.#remove(entry);
    this.#addresses.clear();
    this.#kit.backend.certify?.([]);
  }

  /** @returns what makes the moves that are delayed from now on happen at once. */
  watchMoves(): () => void {
    const earlier = new Set(this.#moves.keys());
    return () => {
      for (const [timer, { apply }] of this.#moves) {
        if (earlier.has(timer)) continue;
        this.#moves.delete(timer);
        timer.cancel();
        this.#kit.pump.input(apply);
      }
    };
  }

  /** The node that has, or had, this made-up IP address. */
  ownerOf(ip: string): TestNode | undefined {
    return this.#addresses.ownerOf(ip);
  }

  /** The member at an address, by its real one, a made-up one or a hostname. Failing lookups are disregarded. */
  nodeAt(host: string, port: number): TestNode | undefined {
    const wanted = canonicalHost(host);
    return (
      this.#namedBy(wanted) ??
      this.#kit.members.find(
        ({ instance: { addressForNodes: own } }) => own.port === port && canonicalHost(own.ip) === wanted,
      )
    );
  }

  /** The member that a node replicates without cluster mode. */
  masterOf({ instance }: TestNode): TestNode | undefined {
    const master = instance.isRunning ? instance.node.replication.masterAddress() : null;
    if (master === null) return undefined;
    return (
      (this.#entries.size === 0 ? undefined : this.#namedBy(canonicalHost(master.host))) ??
      this.#kit.members.find((node) => node.instance.addressForNodes.port === master.port)
    );
  }

  // Resolver

  get isUnsettled(): boolean {
    return this.#failureCount > 0 || this.#moves.size > 0;
  }

  lookUp(name: string, counts: boolean): ReturnType<Resolver['lookUp']> {
    const entry = this.#entries.size === 0 ? undefined : this.#entries.get(canonicalHost(name));
    const answer = entry && this.#answer(entry, counts);
    if (answer === undefined || answer === 'hangs') return answer;
    return 'address' in answer ? answer : 'fails';
  }

  route(ip: string): ReturnType<Resolver['route']> {
    const route = this.#addresses.routeOf(ip);
    return typeof route === 'object' ? route.instance.addressForNodes : route;
  }

  #namedBy(host: string): TestNode | undefined {
    return this.ownerOf(this.#entries.get(host)?.ip ?? host);
  }

  #answer({ name, ip, failures }: Entry, counts: boolean): Answer {
    const [fault, failure] = [...failures].at(-1) ?? [];
    if (counts) fault?.count({ atMs: this.#kit.pump.clock.nowMs(), hostname: name });
    return failure ?? (ip === null ? { error: 'ENOTFOUND' } : { address: ip });
  }

  #entryOf(given: string): Entry {
    const name = canonicalHost(given);
    const known = this.#entries.get(name);
    if (known !== undefined) return known;
    const entry: Entry = {
      name,
      ip: null,
      node: null,
      isReserved: false,
      follows: null,
      failures: new Map(),
    };
    this.#entries.set(name, entry);
    this.#kit.nameTable.setRecord(name, () => this.#answer(entry, true));
    return entry;
  }

  /** The entry of a name that gets a new target, which overrides the moves that are still delayed. */
  #replace(call: string, name: string): Entry {
    if (this.#entries.get(canonicalHost(name))?.node == null) this.#certify(call, canonicalHost(name));
    const entry = this.#entryOf(name);
    this.#cancelMoves(entry);
    return entry;
  }

  #certify(call: string, name: string): void {
    const { backend } = this.#kit;
    if (backend.identity === null) return;
    const names = [
      ...[...this.#entries.values()].flatMap((one) => (one.node === null ? [] : one.name)),
      name,
    ];
    if (names.join('...').length > MAX_CERTIFIED_BYTES)
      invalid(call, `with TLS, all hostnames together may have at most ${MAX_CERTIFIED_BYTES} characters`);
    backend.certify?.(names);
  }

  #remove(entry: Entry): void {
    this.#cancelMoves(entry);
    this.#entries.delete(entry.name);
    this.#kit.nameTable.setRecord(entry.name, null);
  }

  #move(entry: Entry, node: TestNode, delayMs: number): void {
    const { pump, network } = this.#kit;
    entry.node = node;
    const apply = (): void => {
      entry.ip = this.#addresses.of(node);
      network.onChanged();
      this.#kit.record(node.name, { kind: 'hostname', hostname: entry.name, ip: entry.ip });
    };
    if (delayMs === 0) {
      apply();
      return;
    }
    const timer = pump.clock.scheduleAfter(delayMs, () => {
      this.#moves.delete(timer);
      apply();
    });
    this.#moves.set(timer, { entry, apply });
  }

  #followPrimary(): void {
    for (const entry of this.#entries.values()) {
      const primary = entry.follows?.primary() ?? entry.node;
      if (primary !== null && primary !== entry.node) this.#move(entry, primary, entry.follows?.delayMs ?? 0);
    }
  }

  #cancelMoves(entry: Entry): void {
    for (const [timer, moved] of this.#moves)
      if (moved.entry === entry && this.#moves.delete(timer)) timer.cancel();
    entry.follows = null;
  }
}
