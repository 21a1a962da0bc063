/** Passes the events and bus messages of a running cluster to all invariant checkers. */

import type { ClusterLogEntry } from '../../../api/types/events.js';
import type { BusMessage } from '../../../server/cluster/bus/message.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { AcknowledgedWrites } from './acknowledged-writes.js';
import { AvailabilityInvariants } from './availability.js';
import { BorrowedEpochDetector } from './borrowed-epochs.js';
import { checkClocks } from './clocks.js';
import { ownerlessSlotDetector } from './crossed-claims.js';
import { ElectionInvariants } from './elections.js';
import { EpochInvariants } from './epochs.js';
import type { Invariant, MonitoredCluster } from './invariant.js';
import { SlotOwnershipInvariants } from './ownership.js';

export class InvariantMonitor {
  readonly acknowledgedWrites: AcknowledgedWrites;
  readonly availability: AvailabilityInvariants;
  readonly #monitored: MonitoredCluster;
  readonly #invariants: Invariant[];
  readonly #nodes = new Map<string, TestNode>();
  /** The events of the current virtual instant, which observe() has yet to process. */
  #unchecked: ClusterLogEntry[] = [];

  constructor(monitored: MonitoredCluster) {
    this.#monitored = monitored;
    const borrowed = new BorrowedEpochDetector(monitored);
    this.acknowledgedWrites = new AcknowledgedWrites(monitored, borrowed);
    this.availability = new AvailabilityInvariants(monitored);
    const own = [
      new ElectionInvariants(monitored),
      new EpochInvariants(monitored),
      new SlotOwnershipInvariants(monitored),
    ];
    const crossed = ownerlessSlotDetector(monitored, (slot) => this.acknowledgedWrites.allowLossesIn(slot));
    this.#invariants = [...own, borrowed, crossed, this.availability, this.acknowledgedWrites];
    for (const node of monitored.cluster.nodes) this.#nodes.set(node.name, node);
    monitored.cluster.kit.log.onEvent((entry) => this.#onEvent(entry));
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
        this.#monitored.unsafeEpochs.add(event.epoch);
      for (const invariant of this.#invariants) invariant.onEventDone?.(node, event);
    }
    for (const invariant of this.#invariants) invariant.afterInstant?.();
  }

  /** Runs the periodic checks, which do not depend on events. */
  afterRound(): void {
    checkClocks(this.#monitored);
    for (const invariant of this.#invariants) invariant.afterRound?.();
  }

  onFault(): void {
    for (const invariant of this.#invariants) invariant.onFault?.();
  }

  #onEvent(entry: ClusterLogEntry): void {
    if (entry.node === 'cluster') return;
    this.#unchecked.push(entry);
    const { event } = entry;
    if (event.kind === 'internal-error') this.#monitored.report('internal error', event.message);
    const node = this.#nodeOf(entry.node);
    if (event.kind === 'promoted')
      this.#monitored.emptyWinners[event.slotCount === 0 ? 'add' : 'delete'](node);
    if (event.kind !== 'started' && !node.isRunning) return;
    for (const invariant of this.#invariants) invariant.onEvent?.(node, event);
  }

  #nodeOf(name: string): TestNode {
    return this.#nodes.get(name) ?? this.#monitored.cluster.node(name);
  }

  /**
   * Passes each bus message to the checkers once. Except for heartbeats, a broadcast is one object for all
   * receivers. A message that a partition held is seen when it is released.
   */
  #watchMessages(): void {
    const { cluster } = this.#monitored;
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
