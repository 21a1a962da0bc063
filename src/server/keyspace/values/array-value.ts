/** A sparse array: strings at unsigned 64-bit indexes, and an insert cursor. https://redis.io/docs/latest/develop/data-types/arrays/ */
import type { ByteString } from '../../resp/byte-string.js';
import { HashTable } from '../../structures/hash-table.js';
import { type RankedEntry, RankedTree } from '../../structures/ranked-tree.js';

export const MAX_ARRAY_INDEX = 2n ** 64n - 2n;

/** How many indexes an iteration takes from the tree at a time. */
const BATCH = 128;

/** Sorts by the index's nearest double, with ties broken by its zero-padded digits. */
interface Element extends RankedEntry {
  value: ByteString;
}

export class ArrayValue {
  readonly type = 'array';
  readonly encoding = 'sliced-array';
  /** array-slice-size when the array was created or loaded. Only ARINFO depends on it. */
  readonly sliceSize: number;
  /** The index that ARINSERT writes next. */
  cursor = 0n;
  readonly #elements = new HashTable<Element>();
  readonly #order = new RankedTree<Element>();
  #textLength = 0;

  constructor(sliceSize: number) {
    this.sliceSize = sliceSize;
  }

  /** The number of elements. */
  get size(): number {
    return this.#elements.size;
  }

  /** The highest index in use, plus one. */
  get end(): bigint {
    return this.size === 0 ? 0n : BigInt(this.#order.at(this.size - 1).member) + 1n;
  }

  /** The total length of all elements. */
  get textLength(): number {
    return this.#textLength;
  }

  get(index: bigint): ByteString | undefined {
    return this.#elements.get(digitsOf(index))?.value;
  }

  /** @returns true when the index was empty. */
  set(index: bigint, value: ByteString): boolean {
    const member = digitsOf(index);
    const previous = this.#elements.get(member);
    this.#textLength += value.length - (previous?.value.length ?? 0);
    if (previous === undefined) {
      const element = { score: Number(index), member, value };
      this.#elements.set(member, element);
      this.#order.insert(element);
    } else {
      previous.value = value;
    }
    return previous === undefined;
  }

  /** @returns false when the index was empty. */
  delete(index: bigint): boolean {
    const member = digitsOf(index);
    this.#textLength -= this.#elements.get(member)?.value.length ?? 0;
    return this.#elements.delete(member) && this.#order.remove(Number(index), member);
  }

  /** The elements between two indexes, inclusive; backwards when `from` is higher. The array must not change meanwhile. */
  *entries(from = 0n, to = MAX_ARRAY_INDEX): Generator<readonly [index: bigint, value: ByteString]> {
    const isReversed = from > to;
    const first = this.#rankOf(isReversed ? to : from);
    const count = this.#rankOf((isReversed ? from : to) + 1n) - first;
    for (let done = 0; done < count; done += BATCH) {
      const size = Math.min(BATCH, count - done);
      const start = first + (isReversed ? count - done - size : done);
      const batch = this.#order.slice(start, start + size);
      for (const { score, member, value } of isReversed ? batch.reverse() : batch)
        yield [BigInt(Number.isSafeInteger(score) ? score : member), value];
    }
  }

  /** The values between two indexes, inclusive, beginning with the lower one. */
  valuesBetween(one: bigint, other: bigint): ByteString[] {
    const [from, to] = one < other ? [one, other] : [other, one];
    return this.#order.slice(this.#rankOf(from), this.#rankOf(to + 1n)).map(({ value }) => value);
  }

  /** The values before the cursor, newest first, wrapping around as in a ring; null for an empty position. */
  *newest(count: number): Generator<ByteString | null> {
    const { end } = this;
    let index = this.cursor;
    for (let left = Math.min(count, this.size); left > 0; left--) {
      index = (index === 0n ? end : index) - 1n;
      yield this.get(index) ?? null;
    }
  }

  copy(): ArrayValue {
    const copy = new ArrayValue(this.sliceSize);
    copy.cursor = this.cursor;
    for (const [index, value] of this.entries()) copy.set(index, value);
    return copy;
  }

  #rankOf(index: bigint): number {
    return this.#order.rankOf(Number(index), digitsOf(index));
  }
}

function digitsOf(index: bigint): string {
  return index > Number.MAX_SAFE_INTEGER ? String(index).padStart(20, '0') : String(index);
}
