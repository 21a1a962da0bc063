/** Faults between nodes: rules on the directed links of the bus and of replication, as TCP would let them happen. */

import { invalid } from '../../base/arguments.js';
import { toMilliseconds } from '../../base/duration.js';
import type { WaitingFrame } from '../../network/lane.js';
import type { Network } from '../../network/network.js';
import { CLIENTS, type FrameInfo, type Rule, type Traffic } from '../../network/network.js';
import type {
  Delay,
  HitOptions,
  InFlightMessageOf,
  LinkScope,
  PartitionOptions,
} from '../../protocol/types/faults.js';
import type { OneOrMore } from '../../protocol/types/nodes.js';
import type { TestNode } from '../nodes/test-node.js';
import { Fault } from './fault.js';
import type { FaultBook } from './fault-book.js';
import { HealableFault, HoldingFault } from './fault-handles.js';
import { type Message, type MessageNames, messageOf } from './message.js';
import {
  describeFilter,
  type FramePredicate,
  framePredicate,
  HitRule,
  listOf,
  type MessageFilter,
  scopesOfFilter,
} from './message-filter.js';

/** The names of the nodes on each side. With `oneWay`, only traffic from `group` is blocked. */
export interface PartitionSides {
  readonly group: readonly string[];
  readonly others: readonly string[];
  readonly oneWay: boolean;
}

/** A network partition. Its hits are the messages that it held. */
export class Partition extends HealableFault<Message> {
  /** @internal For the diagram in the web UI. */
  sides: PartitionSides | null = null;
}

/** Holds messages between nodes. Each one in `held` can be delivered or dropped manually. */
export class Hold extends HoldingFault<Message, InFlightMessage> {}

/** A message that has been sent but not delivered. */
export type InFlightMessage = InFlightMessageOf<TestNode>;

const TRAFFIC: readonly Traffic[] = ['bus', 'replication', 'migration', 'clients'];
const CONNECTION_STEPS: ReadonlySet<string> = new Set(['CONNECT', 'ACCEPT', 'CLOSE']);
const NODE_TRAFFIC: readonly Traffic[] = ['bus', 'replication', 'migration'];

export interface LinkFaultsOwner {
  readonly network: Network;
  readonly book: FaultBook;
  readonly nodes: readonly TestNode[];
  readonly names: MessageNames;
}

export class LinkFaults {
  readonly #owner: LinkFaultsOwner;
  /** Each message is the same object as long as it is on its way. */
  readonly #messages = new WeakMap<WaitingFrame, InFlightMessage>();

  #cuts = 0;

  constructor(owner: LinkFaultsOwner) {
    this.#owner = owner;
  }

  /** Something that goes between nodes is held until a test lets it go. */
  get isCutting(): boolean {
    return this.#cuts > 0;
  }

  partition(
    call: string,
    group: readonly TestNode[],
    others: readonly TestNode[] | undefined,
    options: PartitionOptions,
  ): Partition {
    const { nodes, book } = this.#owner;
    const scopes = scopesOf(options.scope);
    const { here, there } = sidesOf(call, nodes, group, others, scopes);
    const oneWay = options.oneWay ?? false;
    const crosses = ({ from, to, traffic }: FrameInfo): boolean =>
      scopes.has(traffic) &&
      ((here.has(from) && there.has(to)) || (!oneWay && there.has(from) && here.has(to)));
    const add = this.#cutting(crosses, null);
    const words = `${[...here].join(', ')} ${oneWay ? 'no longer reaches' : 'is partitioned from'} ${others === undefined ? 'the others' : [...there].join(', ')}`;
    const partition = add(
      (end) => new Partition(book, `partition: ${words} (${[...scopes].join(', ')})`, end),
    );
    partition.sides = { group: [...here], others: [...there], oneWay };
    return partition;
  }

  delay(call: string, by: Delay, filter: MessageFilter & HitOptions): Fault<Message> {
    const { book, network, names } = this.#owner;
    const { minMs, maxMs } = delayRange(call, by);
    const isMeant = framePredicate(call, filter, names);
    const hit = new HitRule(filter, book.random);
    let fault: Fault<Message> | null = null;
    const remove = network.addRule((frame) => {
      if (!isMeant(frame)) return 'pass';
      // Heartbeats that are always late are heartbeats as ever: long stretches of them can be left out.
      if (hit.isFickle) network.notable++;
      if (!hit.takesEffect()) return 'pass';
      fault?.count(messageOf(frame, names));
      return { delayMs: minMs + (maxMs > minMs ? book.random.below(maxMs - minMs + 1) : 0) };
    });
    const range = minMs === maxMs ? `${minMs} ms` : `${minMs} to ${maxMs} ms`;
    fault = new Fault(book, `delays ${describeFilter(filter)} by ${range}`, remove);
    return fault;
  }

  drop(call: string, filter: MessageFilter & HitOptions): Fault<Message> {
    const { book, network, names } = this.#owner;
    if (scopesOfFilter(filter ?? {}).has('replication')) {
      invalid(
        call,
        'a replication stream is a TCP connection, so parts of it cannot be dropped: delay or hold it, or partition the nodes',
      );
    }
    const isMeant = framePredicate(call, filter, names);
    if (filter.type !== undefined && listOf(filter.type).every((type) => CONNECTION_STEPS.has(type)))
      invalid(
        call,
        'CONNECT, ACCEPT and CLOSE cannot be dropped: delay or hold them, or partition the nodes',
      );
    const hit = new HitRule(filter, book.random);
    let fault: Fault<Message> | null = null;
    const remove = network.addRule((frame) => {
      if (frame.step !== 'data' || !isMeant(frame)) return 'pass';
      const isFickle = hit.isFickle;
      const takesEffect = hit.takesEffect();
      if (isFickle || takesEffect) network.notable++;
      if (!takesEffect) return 'pass';
      fault?.count(messageOf(frame, names));
      return 'drop';
    });
    fault = new Fault(book, `drops ${describeFilter(filter)}`, remove);
    return fault;
  }

  hold(call: string, filter: MessageFilter & HitOptions): Hold {
    const { book, names } = this.#owner;
    const isMeant = framePredicate(call, filter, names);
    const hit = new HitRule(filter, book.random);
    const hold = this.#cutting(isMeant, hit)((end) => new Hold(book, `holds ${describeFilter(filter)}`, end));
    hold.holding = () => this.#inFlight((frame) => isMeant(frame)).filter(({ dueAtMs }) => dueAtMs === null);
    return hold;
  }

  /** Messages on their way that the filter lets through, link by link in the order of sending. */
  inFlight(call: string, filter: MessageFilter): InFlightMessage[] {
    const { names } = this.#owner;
    const isMeant = framePredicate(call, { scope: ['bus', 'replication'], ...filter }, names);
    return this.#inFlight(isMeant);
  }

  #inFlight(isMeant: FramePredicate): InFlightMessage[] {
    return this.#owner.network.waiting
      .filter(({ frame }) => frame.traffic !== 'clients' && isMeant(frame))
      .map((waiting) => {
        const message = this.#messages.get(waiting) ?? this.#inFlightMessage(waiting);
        this.#messages.set(waiting, message);
        return message;
      });
  }

  #inFlightMessage(waiting: WaitingFrame): InFlightMessage {
    const { book, names } = this.#owner;
    const message = messageOf(waiting.frame, names);
    return {
      ...message,
      sentAtMs: waiting.sentAtMs,
      get dueAtMs() {
        return waiting.dueAtMs;
      },
      deliver: () => book.input(() => waiting.deliver()),
      drop: () => {
        if (message.scope !== 'bus' || waiting.frame.step !== 'data')
          invalid('drop()', 'only cluster bus messages can be dropped, not parts of a TCP stream');
        book.input(() => void waiting.drop());
      },
    };
  }

  /** Adds a rule that holds what is meant, and counts each frame once. */
  #cutting(
    isMeant: FramePredicate,
    hitRule: HitRule | null,
  ): <F extends Fault<Message>>(make: (end: () => void) => F) => F {
    const { names, network } = this.#owner;
    const decided = new WeakMap<FrameInfo, boolean>();
    let fault: Fault<Message> | null = null;
    const rule: Rule = (frame) => {
      if (!isMeant(frame)) return 'pass';
      let holds = decided.get(frame);
      if (holds === undefined) {
        if (hitRule?.isFickle === true) network.notable++;
        holds = hitRule === null || hitRule.takesEffect();
        decided.set(frame, holds);
        if (holds) fault?.count(messageOf(frame, names));
      }
      return holds ? 'hold' : 'pass';
    };
    return (make) => {
      const remove = network.addCut(rule);
      const made = make(() => {
        this.#cuts--;
        remove();
      });
      this.#cuts++;
      fault = made;
      return made;
    };
  }
}

function scopesOf(given: OneOrMore<LinkScope> = NODE_TRAFFIC): ReadonlySet<Traffic> {
  return new Set(listOf(given).flatMap((scope) => (scope === 'all' ? TRAFFIC : scope)));
}

function sidesOf(
  call: string,
  nodes: readonly TestNode[],
  group: readonly TestNode[],
  others: readonly TestNode[] | undefined,
  scopes: ReadonlySet<Traffic>,
): { here: ReadonlySet<string>; there: ReadonlySet<string> } {
  const rest = others ?? nodes.filter((node) => !group.includes(node));
  if (group.length === 0 || (rest.length === 0 && !scopes.has('clients')))
    invalid(call, 'needs at least one node on each side');
  for (const node of [...group, ...rest]) {
    if (group.includes(node) && rest.includes(node)) invalid(call, `${node.name} is on both sides`);
  }
  const here = new Set(group.map(({ name }) => name));
  const there = new Set(rest.map(({ name }) => name));
  if (scopes.has('clients')) there.add(CLIENTS);
  return { here, there };
}

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function delayRange(call: string, by: Delay): { minMs: number; maxMs: number } {
  if (typeof by !== 'object' || by === null) {
    const ms = toMilliseconds(by, `${call}: the delay`);
    return { minMs: ms, maxMs: ms };
  }
  const minMs = toMilliseconds(by.min, `${call}: min`);
  const maxMs = toMilliseconds(by.max, `${call}: max`);
  if (maxMs < minMs) invalid(call, `max must not be below min, got ${minMs} to ${maxMs} ms`);
  return { minMs, maxMs };
}
