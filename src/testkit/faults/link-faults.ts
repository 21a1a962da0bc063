/** Faults between nodes: rules on the directed links of the bus and of replication, as TCP would let them happen. */

import { invalid } from '../../base/arguments.js';
import { toMilliseconds } from '../../base/duration.js';
import type { WaitingFrame } from '../../network/lane.js';
import { CLIENTS, type FrameInfo, type Rule, type Traffic } from '../../network/network.js';
import type { Delay, HitOptions, LinkScope, PartitionOptions } from '../../protocol/types/faults.js';
import type { OneOrMore } from '../../protocol/types/nodes.js';
import type { Core } from '../core.js';
import type { TestNode } from '../nodes/test-node.js';
import type { InFlightMessage, Message, MessageFilter } from '../types.js';
import { Fault } from './fault.js';
import type { FaultBook } from './fault-book.js';
import { HealableFault, HoldingFault } from './fault-handles.js';
import { messageOf } from './message.js';
import {
  describeFilter,
  type FramePredicate,
  framePredicate,
  HitRule,
  listOf,
  scopesOfFilter,
  withDefaultScope,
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

const TRAFFIC: readonly Traffic[] = ['bus', 'replication', 'migration', 'clients'];
const CONNECTION_STEPS: ReadonlySet<string> = new Set(['CONNECT', 'ACCEPT', 'CLOSE']);
const NODE_TRAFFIC: readonly Traffic[] = ['bus', 'replication', 'migration'];

type Parts = Core & { readonly faults: FaultBook };

export class LinkFaults {
  readonly #kit: Parts;
  /** Each message is the same object as long as it is on its way. */
  readonly #messages = new WeakMap<WaitingFrame, InFlightMessage>();

  #cuts = 0;

  constructor(kit: Parts) {
    this.#kit = kit;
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
    const { members: nodes } = this.#kit;
    const scopes = scopesOf(options.scope);
    const { here, there } = sidesOf(call, nodes, group, others, scopes);
    const oneWay = options.oneWay ?? false;
    const crosses = ({ from, to, traffic }: FrameInfo): boolean =>
      scopes.has(traffic) &&
      ((here.has(from) && there.has(to)) || (!oneWay && there.has(from) && here.has(to)));
    const words = `${[...here].join(', ')} ${oneWay ? 'no longer reaches' : 'is partitioned from'} ${others === undefined ? 'the others' : [...there].join(', ')}`;
    const partition = this.#cut(Partition, `partition: ${words} (${[...scopes].join(', ')})`, crosses, null);
    partition.sides = { group: [...here], others: [...there], oneWay };
    return partition;
  }

  delay(call: string, by: Delay, given: MessageFilter & HitOptions): Fault<Message> {
    const filter = withDefaultScope(given, this.#kit.members);
    const { faults, network, names } = this.#kit;
    const { minMs, maxMs } = delayRange(call, by);
    const isMeant = framePredicate(call, filter, names);
    const hit = new HitRule(filter, faults.random);
    const remove = network.addRule((frame) => {
      if (!isMeant(frame)) return 'pass';
      // Heartbeats that are always late are heartbeats as ever: long stretches of them can be left out.
      if (hit.isFickle) network.notable++;
      if (!hit.takesEffect()) return 'pass';
      fault.count(messageOf(frame, names));
      return { delayMs: minMs + (maxMs > minMs ? faults.random.below(maxMs - minMs + 1) : 0) };
    });
    const range = minMs === maxMs ? `${minMs} ms` : `${minMs} to ${maxMs} ms`;
    const fault: Fault<Message> = new Fault(faults, `delays ${describeFilter(filter)} by ${range}`, remove);
    return fault;
  }

  drop(call: string, filter: MessageFilter & HitOptions): Fault<Message> {
    const { faults, network, names } = this.#kit;
    if (scopesOfFilter(filter).has('replication')) {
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
    const hit = new HitRule(filter, faults.random);
    const remove = network.addRule((frame) => {
      if (frame.step !== 'data' || !isMeant(frame)) return 'pass';
      const isFickle = hit.isFickle;
      const takesEffect = hit.takesEffect();
      if (isFickle || takesEffect) network.notable++;
      if (!takesEffect) return 'pass';
      fault.count(messageOf(frame, names));
      return 'drop';
    });
    const fault: Fault<Message> = new Fault(faults, `drops ${describeFilter(filter)}`, remove);
    return fault;
  }

  hold(call: string, given: MessageFilter & HitOptions): Hold {
    const filter = withDefaultScope(given, this.#kit.members);
    const { faults, names } = this.#kit;
    const isMeant = framePredicate(call, filter, names);
    const hit = new HitRule(filter, faults.random);
    const hold = this.#cut(Hold, `holds ${describeFilter(filter)}`, isMeant, hit);
    hold.holding = () => this.#inFlight((frame) => isMeant(frame)).filter(({ dueAtMs }) => dueAtMs === null);
    return hold;
  }

  /** Messages on their way that the filter lets through, link by link in the order of sending. */
  inFlight(call: string, filter: MessageFilter): InFlightMessage[] {
    const { names, members } = this.#kit;
    const isMeant = framePredicate(
      call,
      { scope: ['bus', 'replication'], ...withDefaultScope(filter, members) },
      names,
    );
    return this.#inFlight(isMeant);
  }

  #inFlight(isMeant: FramePredicate): InFlightMessage[] {
    return this.#kit.network.waiting
      .filter(({ frame }) => frame.traffic !== 'clients' && isMeant(frame))
      .map((waiting) => {
        const message = this.#messages.get(waiting) ?? this.#inFlightMessage(waiting);
        this.#messages.set(waiting, message);
        return message;
      });
  }

  #inFlightMessage(waiting: WaitingFrame): InFlightMessage {
    const { faults, names } = this.#kit;
    const message = messageOf(waiting.frame, names);
    return {
      ...message,
      sentAtMs: waiting.sentAtMs,
      get dueAtMs() {
        return waiting.dueAtMs;
      },
      deliver: () => faults.input(() => waiting.deliver()),
      drop: () => {
        if (message.scope !== 'bus' || waiting.frame.step !== 'data')
          invalid('drop()', 'only cluster bus messages can be dropped, not parts of a TCP stream');
        faults.input(() => void waiting.drop());
      },
    };
  }

  /** Adds a rule that holds what is meant, and counts each frame once. */
  #cut<F extends Fault<Message>>(
    Type: new (...args: ConstructorParameters<typeof Fault>) => F,
    description: string,
    isMeant: FramePredicate,
    hitRule: HitRule | null,
  ): F {
    const { names, network, faults } = this.#kit;
    const decided = new WeakMap<FrameInfo, boolean>();
    const rule: Rule = (frame) => {
      if (!isMeant(frame)) return 'pass';
      let holds = decided.get(frame);
      if (holds === undefined) {
        if (hitRule?.isFickle === true) network.notable++;
        holds = hitRule === null || hitRule.takesEffect();
        decided.set(frame, holds);
        if (holds) fault.count(messageOf(frame, names));
      }
      return holds ? 'hold' : 'pass';
    };
    const fault = new Type(faults, description, () => {
      this.#cuts--;
      remove();
    });
    const remove = network.addCut(rule);
    this.#cuts++;
    return fault;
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
