/**
 * Network faults between nodes: partitions, and delayed, dropped or held messages of the cluster bus and of
 * replication.
 */

import type { Delay, HitOptions, LinkScope, PartitionOptions } from '../../../api/types/faults.js';
import type { OneOrMore } from '../../../api/types/nodes.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import type { WaitingFrame } from '../../../server/virtual-network/frame-queue.js';
import { CLIENTS_HOST, type FrameInfo, type TrafficKind } from '../../../server/virtual-network/network.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import type { InFlightMessage, Message, MessageFilter } from '../types.js';
import type { ActiveFaults } from './active-faults.js';
import { Fault } from './fault.js';
import { HealableFault, HoldingFault } from './fault-handles.js';
import { messageOfFrame } from './message.js';
import {
  describeFilter,
  type FramePredicate,
  framePredicate,
  type LinkFilter,
  linkKindsOf,
  toArray,
  withDefaultScope,
} from './message-filter.js';
import { FaultTrigger, parseFaultDelay } from './triggers.js';

/** The names of the nodes on each side. With `oneWay`, only traffic from `group` is blocked. */
export interface PartitionSides {
  readonly group: readonly string[];
  readonly others: readonly string[];
  readonly oneWay: boolean;
}

/** A network partition. Its hits are the messages that it held. */
export class Partition extends HealableFault<Message> {
  /** @internal The nodes on each side, for the diagram in the web UI. */
  sides: PartitionSides | null = null;
}

/** Holds messages between nodes. Each one in `held` can be delivered or dropped manually. */
export class Hold extends HoldingFault<Message, InFlightMessage> {}

const TRAFFIC: readonly TrafficKind[] = ['bus', 'replication', 'migration', 'clients'];
const CONNECTION_STEPS: ReadonlySet<string> = new Set(['CONNECT', 'ACCEPT', 'CLOSE']);
const NODE_TRAFFIC: readonly TrafficKind[] = ['bus', 'replication', 'migration'];

/** The delay from which a link counts as down. It is the default node timeout of a cluster. */
const SILENCING_DELAY_MS = 15_000;

interface Sides {
  readonly here: ReadonlySet<string>;
  readonly there: ReadonlySet<string>;
  readonly scopes: ReadonlySet<TrafficKind>;
  /** Puts a new or renamed node on the other side, if the partition isolates one node. */
  readonly include: (node: TestNode) => void;
}

type KitSubset = DeploymentState & { readonly faults: ActiveFaults };

export class LinkFaults {
  readonly #kit: KitSubset;
  /** Caches each frame's message, so that tests see the same object for as long as it is in flight. */
  readonly #messages = new WeakMap<WaitingFrame, InFlightMessage>();

  /** For each active fault, the links that it applies to, whichever messages it selects on them. */
  readonly #links = new Map<Fault, FramePredicate>();
  readonly #sides = new Map<Fault, Sides>();
  /** The faults that hold, drop or long delay all traffic on their links. */
  readonly #silencing = new WeakSet<Fault>();
  readonly #blackholed = new WeakMap<Fault, TestNode>();
  #cuts = 0;

  constructor(kit: KitSubset) {
    this.#kit = kit;
  }

  /** Whether a partition or a hold is active. */
  get isCutting(): boolean {
    return this.#cuts > this.#obsoletePartitions;
  }

  /** Whether any fault on links is active. */
  get isDisturbing(): boolean {
    return this.#links.size > this.#obsoletePartitions;
  }

  /**
   * The number of partitions that no longer separate anything, because no node has any of the addresses on
   * one side. That can happen after changeAddress().
   */
  get #obsoletePartitions(): number {
    const isEmpty = (side: ReadonlySet<string>): boolean =>
      !side.has(CLIENTS_HOST) && !this.#kit.members.some(({ name }) => side.has(name));
    let count = 0;
    for (const { here, there } of this.#sides.values()) if (isEmpty(here) || isEmpty(there)) count++;
    return count;
  }

  get partitions(): Partition[] {
    return [...this.#links.keys()].filter((fault) => fault instanceof Partition);
  }

  /**
   * Whether a fault delays, drops or holds some of the traffic between the two nodes, in either direction.
   */
  disturbs(traffic: TrafficKind, one: TestNode, other: TestNode): boolean {
    for (const applies of this.#links.values())
      if (applies(probe(traffic, one, other)) || applies(probe(traffic, other, one))) return true;
    return false;
  }

  /**
   * Whether a fault holds, drops or long delays all of the traffic between the two nodes, in at least one
   * direction.
   */
  silences(traffic: TrafficKind, one: TestNode, other: TestNode): boolean {
    const probes = [probe(traffic, one, other), probe(traffic, other, one)];
    return [...this.#links].some(([fault, applies]) => this.#silencing.has(fault) && probes.some(applies));
  }

  /** Whether a partition blocks the traffic between the two nodes, in either direction. */
  separates(traffic: TrafficKind, one: TestNode, other: TestNode): boolean {
    for (const { here, there, scopes } of this.#sides.values()) {
      const crosses = (from: TestNode, to: TestNode): boolean => here.has(from.name) && there.has(to.name);
      if (scopes.has(traffic) && (crosses(one, other) || crosses(other, one))) return true;
    }
    return false;
  }

  /** Whether a partition drops the packets between the node and its clients. */
  cutsOffClients({ name }: TestNode): boolean {
    for (const { here, scopes } of this.#sides.values())
      if (scopes.has('clients') && here.has(name)) return true;
    return false;
  }

  /** The names of the nodes that partitions separate from this one, in either direction. */
  separatedFrom(traffic: TrafficKind, { name }: TestNode): ReadonlySet<string> {
    const names = new Set<string>();
    for (const { here, there, scopes } of this.#sides.values()) {
      if (!scopes.has(traffic)) continue;
      for (const other of here.has(name) ? there : there.has(name) ? here : []) names.add(other);
    }
    return names;
  }

  /**
   * Whether partitions that name this node cut it off from all running nodes. Isolating one node of a pair
   * separates both, but isolates only the one that the test named.
   */
  isolates(traffic: TrafficKind, node: TestNode): boolean {
    const named = [...this.#sides.values()].filter(
      ({ here, scopes }) => here.has(node.name) && scopes.has(traffic),
    );
    if (named.length === 0) return false;
    const others = this.#kit.members.filter((other) => other !== node && other.isRunning);
    if (others.length === 0) return named.some(({ scopes }) => scopes.has('clients'));
    return others.every(({ name }) => named.some(({ there }) => there.has(name)));
  }

  partition(
    call: string,
    group: readonly TestNode[],
    others: readonly TestNode[] | undefined,
    options: PartitionOptions,
  ): Partition {
    const { members: nodes } = this.#kit;
    const scopes = scopesOf(options.scope);
    const here = new Set(group.map(({ name }) => name));
    const there = new Set((others ?? nodes.filter((node) => !group.includes(node))).map(({ name }) => name));
    if (scopes.has('clients')) there.add(CLIENTS_HOST);
    const advice = nodes.length === 1 ? '. To cut the only node off from its clients, use blackhole()' : '';
    if (here.size === 0 || there.size === 0)
      throwInvalidArgument(call, `needs at least one node on each side${advice}`);
    for (const name of here) if (there.has(name)) throwInvalidArgument(call, `${name} is on both sides`);
    const oneWay = options.oneWay ?? false;
    const crosses = ({ from, to, traffic }: FrameInfo): boolean =>
      scopes.has(traffic) &&
      ((here.has(from) && there.has(to)) || (!oneWay && there.has(from) && here.has(to)));
    const verb = oneWay ? 'cannot reach' : `${here.size === 1 ? 'is' : 'are'} partitioned from`;
    const words = `${[...here].join(', ')} ${verb} ${others === undefined ? 'the others' : [...there].join(', ')}`;
    const partition = this.#cut(Partition, `partition: ${words} (${[...scopes].join(', ')})`, crosses);
    partition.sides = { group: [...here], others: [...there], oneWay };
    this.#links.set(partition, crosses);
    this.#silencing.add(partition);
    const include = (node: TestNode): void => {
      if (others !== undefined || here.size > 1 || group.includes(node) || here.has(node.name)) return;
      there.add(node.name);
      partition.sides = { group: [...here], others: [...there], oneWay };
    };
    this.#sides.set(partition, { here, there, scopes, include });
    this.#kit.network.partitions.add(crosses);
    this.#kit.network.onLossChanged();
    return partition;
  }

  /** Cuts off a node that has joined, or has a new address, from the nodes that are isolated. */
  onBackendNode(node: TestNode): void {
    for (const { include } of this.#sides.values()) include(node);
  }

  blackhole(node: TestNode): Partition {
    const partition = this.partition('blackhole()', [node], undefined, { scope: 'all' });
    this.#blackholed.set(partition, node);
    return partition;
  }

  blackholesOf(node: TestNode): Partition[] {
    return this.partitions.filter((partition) => this.#blackholed.get(partition) === node);
  }

  delay(call: string, by: Delay, given: LinkFilter): Fault<Message> {
    const filter = withDefaultScope(given, this.#kit.topology);
    const { faults, network, names } = this.#kit;
    const { words, minMs, drawMs } = parseFaultDelay(call, by, faults.random);
    const isSelected = framePredicate(call, filter, names);
    const hit = new FaultTrigger(filter, faults.random);
    const remove = network.addRule((frame) => {
      if (!isSelected(frame)) return 'pass';
      // Counting the message as notable keeps idle time from being skipped. That is needed if the fault
      // delays only some messages, but not if it delays every heartbeat alike.
      if (hit.isVarying) network.notable++;
      if (!hit.triggers()) return 'pass';
      fault.count(messageOfFrame(frame, names));
      return { delayMs: drawMs() };
    });
    const fault: Fault<Message> = new Fault(faults, `delays ${describeFilter(filter)} by ${words}`, () => {
      this.#links.delete(fault);
      network.backlogs.delete(isSelected);
      remove();
    });
    network.backlogs.add(isSelected);
    faults.hitRules.set(fault, hit);
    this.#register(call, fault, filter, minMs >= SILENCING_DELAY_MS);
    return fault;
  }

  drop(call: string, filter: MessageFilter & HitOptions): Fault<Message> {
    const { faults, network, names } = this.#kit;
    if (linkKindsOf(filter).has('replication')) {
      throwInvalidArgument(
        call,
        'a replication stream is a TCP connection, so parts of it cannot be dropped: delay or hold it, or partition the nodes',
      );
    }
    const isSelected = framePredicate(call, filter, names);
    if (filter.type !== undefined && toArray(filter.type).every((type) => CONNECTION_STEPS.has(type)))
      throwInvalidArgument(
        call,
        'CONNECT, ACCEPT and CLOSE cannot be dropped: delay or hold them, or partition the nodes',
      );
    const hit = new FaultTrigger(filter, faults.random);
    const remove = network.addRule((frame) => {
      if (frame.step !== 'data' || !isSelected(frame)) return 'pass';
      const isVarying = hit.isVarying;
      const triggers = hit.triggers();
      if (isVarying || triggers) network.notable++;
      if (!triggers) return 'pass';
      fault.count(messageOfFrame(frame, names));
      return 'drop';
    });
    const fault: Fault<Message> = new Fault(faults, `drops ${describeFilter(filter)}`, () => {
      this.#links.delete(fault);
      remove();
    });
    faults.hitRules.set(fault, hit);
    this.#register(call, fault, filter);
    return fault;
  }

  hold(call: string, given: LinkFilter): Hold {
    const filter = withDefaultScope(given, this.#kit.topology);
    const { faults, names } = this.#kit;
    const isSelected = framePredicate(call, filter, names);
    const hit = new FaultTrigger(filter, faults.random);
    const hold = this.#cut(Hold, `holds ${describeFilter(filter)}`, isSelected, hit);
    this.#kit.network.backlogs.add(isSelected);
    hold.holding = () => this.#inFlight(isSelected).filter(({ dueAtMs }) => dueAtMs === null);
    faults.hitRules.set(hold, hit);
    this.#register(call, hold, filter);
    return hold;
  }

  /** The matching messages in flight, link by link in the order of sending. */
  inFlight(call: string, filter: MessageFilter): InFlightMessage[] {
    const { names, topology } = this.#kit;
    const isSelected = framePredicate(
      call,
      { scope: ['bus', 'replication'], ...withDefaultScope(filter, topology) },
      names,
    );
    return this.#inFlight(isSelected);
  }

  /**
   * Records which links a fault applies to.
   * @param stopsMessages whether the selected messages are held, dropped or delayed beyond the node timeout.
   */
  #register(call: string, fault: Fault, filter: MessageFilter & HitOptions, stopsMessages = true): void {
    const { type, match, ...ends } = filter;
    const { times, after, probability = 1 } = filter;
    if (stopsMessages && (type ?? match ?? times) === undefined && !after && probability === 1)
      this.#silencing.add(fault);
    const scope = [...linkKindsOf(filter)];
    this.#links.set(fault, framePredicate(call, { ...ends, scope }, this.#kit.names));
  }

  #inFlight(isSelected: FramePredicate): InFlightMessage[] {
    return this.#kit.network.waiting
      .filter(({ frame }) => frame.traffic !== 'clients' && isSelected(frame))
      .map((waiting) => {
        const message = this.#messages.get(waiting) ?? this.#inFlightMessage(waiting);
        this.#messages.set(waiting, message);
        return message;
      });
  }

  #inFlightMessage(waiting: WaitingFrame): InFlightMessage {
    const { clockController, names } = this.#kit;
    const message = messageOfFrame(waiting.frame, names);
    return {
      ...message,
      sentAtMs: waiting.sentAtMs,
      get dueAtMs() {
        return waiting.dueAtMs;
      },
      deliver: () => clockController.input(() => waiting.deliver()),
      drop: () => {
        if (message.scope !== 'bus' || waiting.frame.step !== 'data')
          throwInvalidArgument(
            'drop()',
            'only cluster bus messages can be dropped, not parts of a TCP stream',
          );
        clockController.input(() => void waiting.drop());
      },
    };
  }

  /** Creates a fault that holds the matching frames, and counts each frame once. */
  #cut<F extends Fault<Message>>(
    Type: new (...args: ConstructorParameters<typeof Fault>) => F,
    description: string,
    isSelected: FramePredicate,
    hit?: FaultTrigger,
  ): F {
    const { names, network, faults } = this.#kit;
    const decided = new WeakMap<FrameInfo, boolean>();
    const fault: F = new Type(faults, description, () => {
      this.#links.delete(fault);
      network.partitions.delete(isSelected);
      if (this.#sides.delete(fault)) network.onLossChanged();
      network.backlogs.delete(isSelected);
      this.#cuts--;
      remove();
    });
    const remove = network.addCut((frame) => {
      if (!isSelected(frame)) return 'pass';
      let holds = decided.get(frame);
      if (holds === undefined) {
        if (hit?.isVarying) network.notable++;
        holds = hit?.triggers() ?? true;
        decided.set(frame, holds);
        if (holds) fault.count(messageOfFrame(frame, names));
      }
      return holds ? 'hold' : 'pass';
    });
    this.#cuts++;
    return fault;
  }
}

/** A frame that is never sent, to ask whether a fault applies to a link. */
function probe(traffic: TrafficKind, from: TestNode, to: TestNode): FrameInfo {
  return { from: from.name, to: to.name, traffic, step: 'data', payload: undefined, bytes: 0 };
}

function scopesOf(given: OneOrMore<LinkScope> = NODE_TRAFFIC): ReadonlySet<TrafficKind> {
  return new Set(toArray(given).flatMap((scope) => (scope === 'all' ? TRAFFIC : scope)));
}
