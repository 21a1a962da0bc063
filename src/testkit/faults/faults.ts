/** Faults between the nodes of a cluster. */

import type { RealTimePump } from '../../io/real-time-pump.js';
import type { Network } from '../../network/network.js';
import type { Delay, HitOptions, PartitionOptions } from '../../protocol/types/faults.js';
import { Random } from '../../time/random.js';
import type { EventLog } from '../events/event-log.js';
import type { TestNode } from '../nodes/test-node.js';
import type { Fault } from './fault.js';
import { FaultBook } from './fault-book.js';
import { type Hold, type InFlightMessage, LinkFaults, type Partition } from './link-faults.js';
import type { Message, MessageNames } from './message.js';
import type { MessageFilter } from './message-filter.js';
import { withDefaultScope } from './message-filter.js';

/** Sets the faults' own randomness apart from that of the nodes. */
const FAULT_SEED = 0x5eed_fa17;

/** What faults between nodes need of their cluster. */
export interface FaultsOwner {
  readonly seed: number;
  readonly pump: RealTimePump;
  readonly network: Network;
  readonly log: EventLog;
  readonly nodes: readonly TestNode[];
  readonly names: MessageNames;
  assertRunning(): void;
  waitInRealTime(condition: () => boolean, what: () => string, timeoutMs?: number): Promise<void>;
}

export class Faults {
  /** All faults that are in force, those on clients too. */
  readonly book: FaultBook;
  readonly links: LinkFaults;
  readonly #owner: FaultsOwner;

  constructor(owner: FaultsOwner) {
    const { seed, pump, network, log, nodes, names } = owner;
    this.#owner = owner;
    this.book = new FaultBook({
      pump,
      random: new Random(seed ^ FAULT_SEED),
      assertRunning: () => owner.assertRunning(),
      recordFault: (step, what) =>
        log.record({ atMs: pump.clock.nowMs(), node: 'cluster', event: { kind: 'fault', step, what } }),
      when: (condition, what, timeoutMs) => owner.waitInRealTime(condition, what, timeoutMs),
    });
    this.links = new LinkFaults({ network, book: this.book, names, nodes });
  }

  get faults(): readonly Fault[] {
    return this.book.active;
  }

  heal(): void {
    this.book.disposeAll();
  }

  partition(
    group: readonly TestNode[],
    othersOrOptions?: readonly TestNode[] | PartitionOptions,
    options?: PartitionOptions,
  ): Partition {
    const others = Array.isArray(othersOrOptions) ? (othersOrOptions as readonly TestNode[]) : undefined;
    const chosen = others === undefined ? ((othersOrOptions as PartitionOptions) ?? options) : options;
    return this.links.partition('partition()', group, others, chosen ?? {});
  }

  isolate(node: TestNode, options: PartitionOptions = {}): Partition {
    return this.links.partition('isolate()', [node], undefined, options);
  }

  delayMessages(by: Delay, filter: MessageFilter & HitOptions = {}): Fault<Message> {
    return this.links.delay('delayMessages()', by, withDefaultScope(filter, this.#owner.nodes));
  }

  dropMessages(filter: MessageFilter & HitOptions = {}): Fault<Message> {
    return this.links.drop('dropMessages()', filter);
  }

  holdMessages(filter: MessageFilter & HitOptions = {}): Hold {
    return this.links.hold('holdMessages()', withDefaultScope(filter, this.#owner.nodes));
  }

  inFlight(filter: MessageFilter = {}): readonly InFlightMessage[] {
    return this.links.inFlight('inFlight()', withDefaultScope(filter, this.#owner.nodes));
  }
}
