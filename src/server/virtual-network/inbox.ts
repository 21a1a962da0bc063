/**
 * Queues the inputs (data, new connections and due timers) of a paused process. On resume, they run in the
 * order of Redis's event loop (aeProcessEvents in ae.c). Accepts and data on existing connections come first,
 * then timers, and then data on new connections. So a client that wrote to a replaced master gets its reply
 * before the master learns of the failover.
 */

import { Deque } from '../structures/deque.js';

/** Identifies the connection on which queued data has arrived. */
export type InputSource = object;

export interface QueuedInput {
  readonly run: () => void;
  readonly kind: 'data' | 'bus' | 'accept' | 'timer';
  readonly source: InputSource | null;
  readonly bytes: number;
}

/**
 * One turn of the event loop reads at most this much from a client (PROTO_IOBUF_LEN). The bus is read until it is
 * empty.
 */
const READ_BYTES = 16_384;

/**
 * The bytes that the kernel buffers for a process that does not read, measured on Linux loopback with default limits.
 */
const SOCKET_BYTES = 3_900_000;

export class Inbox {
  #inputs = new Deque<QueuedInput>();
  /** The connections that were opened during the pause. */
  readonly #fresh = new Set<InputSource>();
  readonly #bytes = new Map<InputSource, number>();

  get isEmpty(): boolean {
    return this.#inputs.length === 0;
  }

  open(source: InputSource): void {
    this.#fresh.add(source);
  }

  push(input: QueuedInput): void {
    this.#inputs.pushTail(input);
    this.#count(input, 1);
  }

  putFirst(inputs: readonly QueuedInput[]): void {
    for (const input of inputs.toReversed()) {
      this.#inputs.pushHead(input);
      this.#count(input, 1);
    }
  }

  shift(): QueuedInput | undefined {
    if (this.isEmpty) return undefined;
    const input = this.#inputs.popHead();
    this.#count(input, -1);
    return input;
  }

  clear(): void {
    this.#inputs = new Deque();
    this.#fresh.clear();
    this.#bytes.clear();
  }

  /** The bytes that do not fit in the socket buffers, and so stay with the sender. */
  excessOf(source: InputSource): number {
    return Math.max(0, (this.#bytes.get(source) ?? 0) - SOCKET_BYTES);
  }

  /** The sender closed the connection, so its unsent bytes are lost. */
  dropExcess(source: InputSource): void {
    let bytes = 0;
    if (this.excessOf(source) === 0) return;
    const kept = this.#inputs.toArray().filter((input) => {
      if (input.source !== source) return true;
      bytes += input.bytes;
      return bytes <= SOCKET_BYTES;
    });
    this.#inputs = new Deque(kept);
    this.#bytes.set(source, Math.min(bytes, SOCKET_BYTES));
  }

  /** Sorts the queued events into the order in which Redis would handle them after a pause. */
  arrange(): void {
    if (this.#inputs.length < 2) {
      this.#fresh.clear();
      return;
    }
    const read = new Map<InputSource, number>();
    const places = new Map<InputSource, number>();
    const ranked = this.#inputs.toArray().map((input, index) => {
      const { source, kind, bytes } = input;
      if (kind === 'timer') return { input, turn: 1, place: Number.POSITIVE_INFINITY };
      if (source === null) return { input, turn: 0, place: index };
      if (kind === 'accept') return { input, turn: 1, place: index };
      const before = read.get(source) ?? 0;
      read.set(source, before + bytes);
      if (!places.has(source)) places.set(source, index);
      const turn = (this.#fresh.has(source) ? 2 : 1) + (kind === 'bus' ? 0 : Math.floor(before / READ_BYTES));
      return { input, turn, place: places.get(source) ?? index };
    });
    // Equal places are handled separately, because Infinity - Infinity is NaN.
    ranked.sort(
      (one, other) => one.turn - other.turn || (one.place === other.place ? 0 : one.place - other.place),
    );
    this.#inputs = new Deque(ranked.map(({ input }) => input));
    this.#fresh.clear();
  }

  #count({ source, bytes }: QueuedInput, sign: 1 | -1): void {
    if (source === null || bytes === 0) return;
    const sum = (this.#bytes.get(source) ?? 0) + sign * bytes;
    if (sum <= 0) this.#bytes.delete(source);
    else this.#bytes.set(source, sum);
  }
}
