/** Counts the keys of each type and size as they change, so that INFO, which most clients send when they connect, visits no key. */
import { type StoredValue, typeOfValue } from './values/stored-value.js';

const TYPES = ['string', 'list', 'set', 'zset', 'hash'] as const;
/** One bin for empty values, and one for each power of two that fits into 32 bits. */
const BINS_PER_TYPE = 33;

/** The bin of a key that is new, has been deleted, or has a type that Redis does not count. */
export const NO_BIN = -1;

export function sizeBinOf(value: StoredValue): number {
  if (typeof value === 'string') return 32 - Math.clz32(value.length);
  const type = (TYPES as readonly string[]).indexOf(typeOfValue(value));
  if (type < 0) return NO_BIN;
  const size = 'size' in value ? value.size : 'length' in value ? value.length : 0;
  return type * BINS_PER_TYPE + 32 - Math.clz32(size);
}

export class KeySizes {
  /** Null until the first key, since most databases stay empty. */
  #counts: number[] | null = null;

  /** Moves one key between two bins. */
  move(from: number, to: number): void {
    if (from === to) return;
    this.#counts ??= new Array<number>(TYPES.length * BINS_PER_TYPE).fill(0);
    if (from !== NO_BIN) this.#counts[from] = (this.#counts[from] as number) - 1;
    if (to !== NO_BIN) this.#counts[to] = (this.#counts[to] as number) + 1;
  }

  /** The bins that have keys, in ascending order. */
  of(type: (typeof TYPES)[number]): [smallestSize: number, keys: number][] {
    const first = TYPES.indexOf(type) * BINS_PER_TYPE;
    const bins: [number, number][] = [];
    for (let bin = 0; bin < BINS_PER_TYPE; bin++) {
      const keys = this.#counts?.[first + bin] ?? 0;
      if (keys > 0) bins.push([bin === 0 ? 0 : 2 ** (bin - 1), keys]);
    }
    return bins;
  }
}
