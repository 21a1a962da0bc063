/** Passes the events and bus messages of a running cluster to all invariant checkers. */

import type { ClusterLogEntry } from '../../../api/types/events.js';
import type { BusMessage } from '../../../server/cluster/bus/message.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { Availability } from './availability.js';
import { BorrowedEpochs } from './borrowed-epochs.js';
import { checkClocks } from './clocks.js';
import { crossedClaims } from './crossed-claims.js';
import { Elections } from './elections.js';
import { Epochs } from './epochs.js';
import type { Invariant, Watched } from './invariant.js';
import { Ownership } from './ownership.js';
import { WriteLedger } from './write-ledger.js';

export class Monitor {
  readonly ledger: WriteLedger;
  readonly availability: Availability;
  readonly #watched: Watched;
  readonly #invariants: Invariant[];
  readonly #nodes = new Map<string, TestNode>();
  /** The events of the current virtual instant, which observe() has yet to process. */
  #unchecked: ClusterLogEntry[] = [];

  constructor(watched: Watched) {
    this.#watched = watched;
    const borrowed = new BorrowedEpochs(watched);
    this.ledger = new WriteLedger(watched, borrowed);
    this.availability = new Availability(watched);
    const own = [new Elections(watched), new Epochs(watched), new Ownership(watched)];
    const crossed = crossedClaims(watched, (slot) => this.ledger.allowLossesIn(slot));
    this.#invariants = [...own, borrowed, crossed, this.availability, this.ledger];
    for (const node of watched.cluster.nodes) this.#nodes.set(node.name, node);
    watched.cluster.parts.log.onEvent((entry) => this.#onEvent(entry));
    this.#watchMessages();
  }

  add(invariant: Invariant): void {
    this.#invariants.push(invariant);
  }

  /** Checks the invariants for the nodes with new events. Call it after every virtual instant. */
  observe(): void {
    const events = this.#unchecked;
    if (events.length === 0) return;
    this.#unchecked = [];
    for (const { node: name, event } of events) {
      const node = this.#nodeOf(name);
      if (event.kind === 'config-epoch-changed' && event.reason !== 'election')
        this.#watched.unsafeEpochs.add(event.epoch);
      for (const invariant of this.#invariants) invariant.onEventDone?.(node, event);
    }
    for (const invariant of this.#invariants) invariant.afterInstant?.();
  }

  /** Runs the periodic checks, which do not depend on events. */
  afterRound(): void {
    checkClocks(this.#watched);
    for (const invariant of this.#invariants) invariant.afterRound?.();
  }

  onFault(): void {
    for (const invariant of this.#invariants) invariant.onFault?.();
  }

  #onEvent(entry: ClusterLogEntry): void {
    if (entry.node === 'cluster') return;
    this.#unchecked.push(entry);
    const { event } = entry;
    if (event.kind === 'internal-error') this.#watched.report('internal error', event.message);
    const node = this.#nodeOf(entry.node);
    if (event.kind === 'promoted') this.#watched.emptyWinners[event.slotCount === 0 ? 'add' : 'delete'](node);
    if (event.kind !== 'started' && !node.isRunning) return;
    for (const invariant of this.#invariants) invariant.onEvent?.(node, event);
  }

  #nodeOf(name: string): TestNode {
    return this.#nodes.get(name) ?? this.#watched.cluster.node(name);
  }

  /**
   * Passes each bus message to the checkers once. Except for heartbeats, a broadcast is one object for all
   * receivers. A message that a partition held is seen when it is released.
   */
  #watchMessages(): void {
    const { cluster } = this.#watched;
    const seen = new WeakSet<object>();
    const invariants = this.#invariants.filter(({ onMessage }) => onMessage !== undefined);
    cluster.nodes[0]?.process.network.addRule(({ from, traffic, step, payload }) => {
      if (traffic !== 'bus' || step !== 'data') return 'pass';
      const message = payload as BusMessage;
      if (!('gossip' in message)) {
        if (seen.has(message)) return 'pass';
        seen.add(message);
      }
      const sender = this.#nodeOf(from);
      for (const invariant of invariants) invariant.onMessage?.(sender, message);
      return 'pass';
    });
  }
}
