/** The items of a Top-K list, as a min-heap by count. Its order decides which of several equal items is expelled. */
import type { ByteString } from '../../resp/byte-string.js';

/** A count of 0 marks a free place. */
export type HeapEntry = readonly [item: ByteString, count: number];

export class TopKHeap {
  readonly #entries: HeapEntry[];
  readonly #places = new Map<ByteString, number>();

  constructor(entries: readonly HeapEntry[]) {
    this.#entries = [...entries];
    for (const [place, entry] of entries.entries()) this.#put(place, entry);
  }

  static empty(size: number): TopKHeap {
    return new TopKHeap(new Array<HeapEntry>(size).fill(['', 0]));
  }

  get entries(): readonly HeapEntry[] {
    return this.#entries;
  }

  has(item: ByteString): boolean {
    return this.#places.has(item);
  }

  /** The most frequent first. */
  sorted(): HeapEntry[] {
    return this.#entries.filter(([, count]) => count > 0).sort((one, other) => other[1] - one[1]);
  }

  /** @returns the item that was expelled from the Top-K list, or null. */
  offer(item: ByteString, count: number): ByteString | null {
    const place = this.#places.get(item);
    const [weakest, least] = this.#entries[0]!;
    if (place === undefined && count < least) return null;
    const expelled = place === undefined && least > 0 ? weakest : null;
    if (expelled !== null) this.#places.delete(expelled);
    this.#settle(place ?? 0, [item, count]);
    return expelled;
  }

  /**
   * Moves an entry down to its place in the heap, or up if decay has lowered its count. As recorded replies of Redis
   * show, it passes an entry with an equal count only in its first step down.
   */
  #settle(place: number, entry: HeapEntry): void {
    const countAt = (at: number): number => this.#entries[at]?.[1] ?? Number.POSITIVE_INFINITY;
    const moveTo = (other: number): void => {
      this.#put(place, this.#entries[other]!);
      place = other;
    };
    while (place > 0 && countAt((place - 1) >> 1) > entry[1]) moveTo((place - 1) >> 1);
    for (let isFirst = true; ; isFirst = false) {
      const left = 2 * place + 1;
      const child = countAt(left + 1) < countAt(left) ? left + 1 : left;
      if (isFirst ? countAt(child) > entry[1] : countAt(child) >= entry[1]) break;
      moveTo(child);
    }
    this.#put(place, entry);
  }

  #put(place: number, entry: HeapEntry): void {
    this.#entries[place] = entry;
    if (entry[1] > 0) this.#places.set(entry[0], place);
  }
}
