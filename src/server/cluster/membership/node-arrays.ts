/**
 * The node fields that heartbeats read and update, stored in typed arrays. In a cluster of a thousand nodes, the node
 * tables have a million entries, and gossip touches thousands of them in a virtual second. As ordinary fields, each
 * timestamp would be a heap object, and each entry a cache miss.
 *
 * The cron and the gossip use three terms for this optimization, which Redis does not have:
 *
 * - A node's **row** is its index in the typed arrays of a `NodeFieldArrays`. It never changes.
 * - The **initial nodes** are the nodes that started together as one preconfigured cluster. Each of them has the same row in the
 *   tables of all of them, so their gossip can name a node by its row instead of its ID and address. A node that joins
 *   later is not among the initial nodes, and gets its row from `arraysWithFreeRow()`.
 * - A node's **place** is its index in `NodeTable.list`. It differs between tables, and can change whenever a node is
 *   added, removed or renamed. `NodeTable.rowAt` gives the row for a place.
 */
import type { NodeDescription } from './node-description.js';
import { NodeFlag } from './node-flags.js';

/** The IDs and initial descriptions of the nodes that started together, indexed by row. */
export interface InitialNodes {
  readonly ids: readonly string[];
  readonly descriptions: readonly NodeDescription[];
  /** The nodes that are already in the gossip section that is being built. */
  readonly gossiped: GossipDeduplicator;
}

/** Keeps a gossip section from naming a node twice. The nodes of one cluster share an instance. */
export class GossipDeduplicator {
  readonly #inPing: Float64Array;
  #ping = 0;

  constructor(size: number) {
    this.#inPing = new Float64Array(size);
  }

  beginPing(): void {
    this.#ping++;
  }

  /** @returns false if the current gossip section already names the node in this row. */
  add(row: number): boolean {
    if (this.#inPing[row] === this.#ping) return false;
    this.#inPing[row] = this.#ping;
    return true;
  }
}

/** What is special about a node. Most marks keep gossip about it off the fast path. */
export const GossipHint = {
  /** The node has no outbound link. */
  UNLINKED: 1,
  /** The node's description has changed since its entry was created. */
  CHANGED: 2,
  /** The node may have failure reports. */
  REPORTED: 4,
  /** The node was removed from the table. */
  GONE: 8,
  /** A ping to the node is pending. */
  PINGED: 16,
  /** The node is flagged PFAIL or FAIL. */
  FAILING: 32,
  /** Myself, or a node in handshake or without an address. */
  UNUSUAL: 64,
  /** The node's id has changed. */
  RENAMED: 128,
} as const;

const FAILING = NodeFlag.PFAIL | NodeFlag.FAIL;
const UNUSUAL = NodeFlag.MYSELF | NodeFlag.HANDSHAKE | NodeFlag.NOADDR;

export function gossipHintsOf(flags: number): number {
  return (
    ((flags & FAILING) === 0 ? 0 : GossipHint.FAILING) | ((flags & UNUSUAL) === 0 ? 0 : GossipHint.UNUSUAL)
  );
}

/** The offsets in a node's part of `NodeFieldArrays.times`, which holds the timestamps that gossip does not carry. */
export const TimestampIndex = {
  CREATED: 0,
  DATA_RECEIVED: 1,
  OFFSET_HEARD: 2,
  INBOUND_LINK_LOST: 3,
  FAILED: 4,
  VOTED: 5,
  ORPHANED: 6,
  MEET_SENT: 7,
} as const;
export const TIMESTAMPS_PER_NODE = 8;

const NEEDS_FULL_GOSSIP = GossipHint.REPORTED | GossipHint.GONE | GossipHint.RENAMED | GossipHint.FAILING;

export class NodeFieldArrays {
  readonly initialNodes: InitialNodes | null;
  readonly flags: Uint16Array;
  readonly marks: Uint8Array;
  readonly pingSentMs: Float64Array;
  readonly pongReceivedMs: Float64Array;
  readonly times: Float64Array;
  #taken = 0;

  constructor(size: number, initialNodes: InitialNodes | null = null) {
    this.initialNodes = initialNodes;
    this.flags = new Uint16Array(size);
    this.marks = new Uint8Array(size);
    this.pingSentMs = new Float64Array(size);
    this.pongReceivedMs = new Float64Array(size);
    this.times = new Float64Array(size * TIMESTAMPS_PER_NODE);
  }

  get isFull(): boolean {
    return this.#taken === this.marks.length;
  }

  /** Reserves the next free row, whose fields are all 0, and returns its index. */
  take(): number {
    return this.#taken++;
  }

  /** True if gossip can name the node by its row, because it is healthy and still as it was preconfigured. */
  isGossipedAsRow(row: number): boolean {
    return ((this.marks[row] as number) & ~GossipHint.PINGED) === 0;
  }

  isPinged(row: number): boolean {
    return ((this.marks[row] as number) & GossipHint.PINGED) !== 0;
  }

  /** Whether gossip that names this node by its row needs no processing beyond its pong time. */
  takesPongTimeOnly(row: number): boolean {
    return ((this.marks[row] as number) & NEEDS_FULL_GOSSIP) === 0;
  }
}

const ROWS = 64;
let rows = new NodeFieldArrays(ROWS);

/** Returns arrays with a free row, for a node that was not preconfigured. Node tables share them. */
export function arraysWithFreeRow(): NodeFieldArrays {
  if (rows.isFull) rows = new NodeFieldArrays(ROWS);
  return rows;
}
