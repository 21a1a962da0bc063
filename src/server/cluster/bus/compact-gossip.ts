/**
 * The gossip section of one ping, in a compact form for preconfigured nodes. A pick names one node, usually
 * by its row (see membership/node-arrays.ts). A row's full entry is built on demand.
 */

import { startOfSecond, wholeSeconds } from '../../time/seconds.js';
import type { InitialNodes, NodeFieldArrays } from '../membership/node-arrays.js';
import type { Gossip, GossipEntry } from './message.js';

/**
 * A pick is three numbers: the node's flags and row, the second of its last pong, and the second of its
 * pending ping. A pick can also stand for a full entry. Then its first number is -1 minus that entry's index
 * in `#specials`.
 */
const PICK_LENGTH = 3;
/** The first number of a pick has the row in its low bits. The flags above them need at most 15 bits. */
const ROW_BITS = 16;
const ROW_MASK = 0xffff;

export class CompactGossip implements Gossip {
  readonly initialNodes: InitialNodes;
  readonly #numbers: number[];
  #length = 0;
  readonly #specials: GossipEntry[] = [];
  readonly #tls: boolean;
  readonly #phaseMs: number;
  #entries: readonly GossipEntry[] | null = null;

  /**
   * @param size the expected number of picks.
   * @param tls whether an entry's primary port is the TLS port.
   */
  constructor(initialNodes: InitialNodes, size: number, tls: boolean, phaseMs: number) {
    this.#phaseMs = phaseMs;
    this.initialNodes = initialNodes;
    this.#numbers = new Array(size * PICK_LENGTH);
    this.#tls = tls;
  }

  get length(): number {
    return this.#length;
  }

  /** Adds a node whose description is still the preconfigured one. */
  addRow(rows: NodeFieldArrays, row: number): void {
    const start = this.#length++ * PICK_LENGTH;
    const numbers = this.#numbers;
    numbers[start] = ((rows.flags[row] as number) << ROW_BITS) | row;
    numbers[start + 1] = wholeSeconds(rows.pongReceivedMs[row] as number, this.#phaseMs);
    numbers[start + 2] = rows.isPinged(row) ? wholeSeconds(rows.pingSentMs[row] as number, this.#phaseMs) : 0;
  }

  push(entry: GossipEntry): void {
    const start = this.#length++ * PICK_LENGTH;
    this.#numbers[start] = -1 - this.#specials.length;
    this.#numbers[start + 1] = 0;
    this.#numbers[start + 2] = 0;
    this.#specials.push(entry);
  }

  /**
   * Applies this gossip to a node's table. Most entries only update a pong time, unless that is after
   * `latestMs`.
   * @param onEntry called for each entry that needs more processing.
   */
  hear(rows: NodeFieldArrays, latestMs: number, onEntry: (entry: GossipEntry) => void): void {
    const { pongReceivedMs } = rows;
    const numbers = this.#numbers;
    for (let index = 0; index < this.#length; index++) {
      const start = index * PICK_LENGTH;
      const pick = numbers[start] as number;
      const row = pick & ROW_MASK;
      if (pick < 0 || !rows.takesPongTimeOnly(row)) {
        onEntry(this.#entryAt(index));
        continue;
      }
      if (rows.isPinged(row)) continue;
      const pongMs = startOfSecond(numbers[start + 1] as number, this.#phaseMs);
      if (pongMs > (pongReceivedMs[row] as number) && pongMs <= latestMs) pongReceivedMs[row] = pongMs;
    }
  }

  #entryAt(index: number): GossipEntry {
    const start = index * PICK_LENGTH;
    const pick = this.#numbers[start] as number;
    if (pick < 0) return this.#specials[-1 - pick] as GossipEntry;
    const row = pick & ROW_MASK;
    const { ip, port, tlsPort, busPort } = this.initialNodes.descriptions[
      row
    ] as InitialNodes['descriptions'][number];
    return {
      id: this.initialNodes.ids[row] as string,
      pingSentS: this.#numbers[start + 2] as number,
      pongReceivedS: this.#numbers[start + 1] as number,
      ip,
      port: this.#tls ? tlsPort : port,
      secondaryPort: this.#tls ? port : tlsPort,
      busPort,
      flags: pick >>> ROW_BITS,
    };
  }

  [Symbol.iterator](): Iterator<GossipEntry> {
    this.#entries ??= Array.from({ length: this.#length }, (_, index) => this.#entryAt(index));
    return this.#entries[Symbol.iterator]();
  }

  toJSON(): readonly GossipEntry[] {
    return [...this];
  }
}
