/** The interface of an invariant checker, and helpers that read the state of a simulated cluster. */

import type { ClusterLogEntry } from '../../../api/types/events.js';
import type { BusMessage } from '../../../server/cluster/bus/message.js';
import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import type { SlotSet } from '../../../server/cluster/slots/slot-bitmap.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';

export type LoggedEvent = ClusterLogEntry['event'];

/** The cluster of a run, and the parts of its history that several invariants depend on. */
export interface MonitoredCluster {
  readonly cluster: Cluster;
  readonly nodeTimeoutMs: number;
  /** The slots to which the simulated clients write. */
  readonly slotsInUse: readonly number[];
  /** Slots that are migrating, or whose migration was interrupted: their keys are in two places. */
  readonly openSlots: Set<number>;
  /** Slots that ever began to migrate. */
  readonly movedSlots: Set<number>;
  /** Nodes that lost their nodes.conf, by their former id, which other nodes may keep forever. */
  readonly formerIds: Map<string, TestNode>;
  /**
   * Slots that may have no owner, in Redis too: their owner lost its nodes.conf, or hit one of the server
   * defects in borrowed-epochs.ts and crossed-claims.ts.
   */
  readonly abandonedSlots: Set<SlotSet>;
  /** Nodes whose last promotion gave them no slots. */
  readonly emptyWinners: Set<TestNode>;
  /** Epochs that a node took without votes, as the target of a migration does. Another node may have the same until they meet. */
  readonly unsafeEpochs: Set<number>;
  /**
   * Tracks CLUSTER FAILOVER TAKEOVER, which promotes a `pending` node without votes. Once one was sent there
   * may be two majorities, so an epoch can be won twice and any winner may have to give way.
   */
  readonly takeovers: { wasSent: boolean; readonly pending: Set<TestNode> };
  /** Virtual time, without the skew of any node. */
  nowMs(): number;
  report(invariant: string, text: string): void;
}

export interface Invariant {
  /** Called for each event, while the node is still handling its input. */
  onEvent?(node: TestNode, event: LoggedEvent): void;
  /** Called for each event in order, once everything at its virtual instant has run. */
  onEventDone?(node: TestNode, event: LoggedEvent): void;
  /** Called for each cluster bus message in flight. Its sender may have died while a partition held it. */
  onMessage?(sender: TestNode, message: BusMessage): void;
  /** Called after each instant that had an event. */
  afterInstant?(): void;
  /** Called after each round of at most 200 virtual milliseconds, with or without events. */
  afterRound?(): void;
  /** Called when a fault begins or ends. */
  onFault?(): void;
}

/** A node's view of the cluster. */
export function requireClusterState(node: TestNode): ClusterState {
  const { cluster } = node.process.node;
  if (cluster === null) throw new Error(`${node.name} is not in cluster mode`);
  return cluster.state;
}

/** The time on the node's own clock, which may be skewed. */
export function nodeTimeMs(node: TestNode): number {
  return node.process.clock.nowMs();
}

/** Whether the node is running and has the key. */
export function hasKey(node: TestNode, key: string): boolean {
  return node.isRunning && node.process.node.keyspace.database(0).isStored(key);
}

/** Whether the node serves the slot in its own view: it owns it or is importing it. */
export function servesSlot(node: TestNode, slot: number): boolean {
  const { myself, slots } = requireClusterState(node);
  return slots.ownerOf(slot) === myself || slots.importingFrom.has(slot);
}

/**
 * How many of `size` masters make a majority. It does not use the nodes' own code, which is being checked.
 */
export function quorumOf(size: number): number {
  return Math.floor(size / 2) + 1;
}

/** The slot owners in the view of a node, as text. */
export function slotOwnersText(viewer: TestNode): string {
  return requireClusterState(viewer)
    .nodes.list.filter((node) => node.slots.count > 0)
    .map((node) => `${node.id} ${node.slots.ranges.join(' ')}`)
    .sort()
    .join('\n');
}
