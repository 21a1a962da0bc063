/**
 * The order in which SCAN and its relatives walk a big collection: by a hash of the member, so that a cursor is a
 * position that stays valid while members come and go. https://redis.io/docs/latest/commands/scan/#scan-guarantees
 */
import { RankedTree } from './ranked-tree.js';

/** The highest cursor, since cursors are 32-bit hashes. */
const LAST_HASH = 0xffffffff;

/** The number of added or deleted members that an index always tolerates without a rebuild. */
const FREE_ADDITIONS = 16;

export interface ScanStep {
  readonly members: string[];
  /** The hash at which to continue, or null at the end. */
  readonly next: number | null;
}

/** The order in which one node scans its hash tables. A cursor is valid only for the order that produced it. */
export interface ScanOrder {
  readonly seed: number;
  /** A table of up to this many members is returned in one page. */
  readonly bucketSize: number;
}

/** The order that all nodes have by default. */
export const DEFAULT_SCAN_ORDER: ScanOrder = { seed: 0, bucketSize: 0 };

interface Collection {
  readonly size: number;
  has(member: string): boolean;
  keys(): Iterable<string>;
}

/** The indexes of a collection's unfinished scans. Each order has its own, because nodes can share a value. */
export class OpenScans {
  readonly #collection: Collection;
  readonly #bySeed = new Map<number, ScanIndex>();

  constructor(collection: Collection) {
    this.#collection = collection;
  }

  add(member: string): void {
    for (const [seed, index] of this.#bySeed) {
      index.add(member);
      // The index of an abandoned scan must not grow forever.
      if (index.isOutgrown) this.#bySeed.delete(seed);
    }
  }

  /** One page of a scan, as in `ScanIndex.take()`. */
  take(from: number, count: number, { seed, bucketSize }: ScanOrder): ScanStep {
    const collection = this.#collection;
    let index = this.#bySeed.get(seed);
    if (index === undefined || index.isWorn(collection.size)) {
      index = new ScanIndex(collection.keys(), seed);
      this.#bySeed.set(seed, index);
    }
    const limit = collection.size <= bucketSize ? Number.POSITIVE_INFINITY : count;
    const step = index.take(from, limit, (member) => collection.has(member));
    if (step.next === null) this.#bySeed.delete(seed);
    return step;
  }
}

export class ScanIndex {
  /** The hashes of the members, ascending. */
  readonly #hashes: Uint32Array;
  /** The members in hash order, including those deleted since the sort. */
  readonly #members: string[];
  /** Members added since the sort, with their hashes as scores. */
  readonly #added = new RankedTree();
  readonly #seed: number;

  constructor(members: Iterable<string>, seed = 0) {
    this.#seed = seed;
    const unsorted = [...members];
    const { indexes, hashes } = sortByHash(unsorted, seed);
    this.#hashes = hashes;
    this.#members = itemsAt(unsorted, indexes);
  }

  /** To be called for every member that the collection gets while the index is kept. */
  add(member: string): void {
    this.#added.insert({ member, score: scanHash(member, this.#seed) });
  }

  /** True when so many members were added that sorting again is cheaper. */
  get isOutgrown(): boolean {
    return this.#added.size > FREE_ADDITIONS + this.#members.length / 8;
  }

  /** True when a new index would be cheaper to walk. @param size what the collection holds now. */
  isWorn(size: number): boolean {
    return this.isOutgrown || this.#members.length > 2 * size + FREE_ADDITIONS;
  }

  /**
   * Returns about `count` members that still exist, starting at the hash `from`. There can be more, because members
   * with the same hash stay together, and those added since the sort do not count towards `count`.
   */
  take(from: number, count: number, has: (member: string) => boolean): ScanStep {
    const hashes = this.#hashes;
    const found = new Set<string>();
    let position = this.#lowerBound(from);
    let last = LAST_HASH;
    for (; position < hashes.length; position++) {
      const hash = hashes[position] as number;
      if (found.size >= count && hash !== hashes[position - 1]) {
        last = hash - 1;
        break;
      }
      const member = this.#members[position] as string;
      if (has(member)) found.add(member);
    }
    const added = this.#added;
    const [start, end] = [added.rankOf(from, ''), added.rankOf(last + 1, '')];
    for (const { member } of added.slice(start, end)) if (has(member)) found.add(member);
    return { members: [...found], next: last === LAST_HASH ? null : last + 1 };
  }

  #lowerBound(hash: number): number {
    let low = 0;
    let high = this.#hashes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#hashes[middle] as number) < hash) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** The indexes of the names in the order of their hashes, and those hashes. Names with the same hash keep their order. */
export function sortByHash(
  names: readonly string[],
  seed: number,
): { readonly indexes: Int32Array; readonly hashes: Uint32Array } {
  const { length } = names;
  // Hashes are spread evenly. With a bucket for each value of their first bits, most names have one of their own.
  const shift = Math.clz32(length | 1);
  const ends = new Int32Array((1 << (32 - shift)) + 1);
  const unsorted = new Uint32Array(length);
  for (let index = 0; index < length; index++) {
    const hash = scanHash(names[index]!, seed);
    unsorted[index] = hash;
    ends[(hash >>> shift) + 1]!++;
  }
  for (let bucket = 1; bucket < ends.length; bucket++) ends[bucket]! += ends[bucket - 1]!;
  const indexes = new Int32Array(length);
  const hashes = new Uint32Array(length);
  for (let index = 0; index < length; index++) {
    const hash = unsorted[index]!;
    let place = ends[hash >>> shift]!++;
    // The places before the bucket are still 0, or have lower hashes.
    for (; place > 0 && hashes[place - 1]! > hash; place--) {
      hashes[place] = hashes[place - 1]!;
      indexes[place] = indexes[place - 1]!;
    }
    hashes[place] = hash;
    indexes[place] = index;
  }
  return { indexes, hashes };
}

export function itemsAt<Item>(items: readonly Item[], indexes: Int32Array): Item[] {
  const chosen = items.slice(0, indexes.length);
  for (let place = 0; place < indexes.length; place++) chosen[place] = items[indexes[place]!]!;
  return chosen;
}

/** 32-bit FNV-1a with a final mix: stable, so that cursors are reproducible. */
export function scanHash(member: string, seed = 0): number {
  let hash = 0x811c9dc5 ^ seed;
  for (let index = 0; index < member.length; index++) {
    hash = Math.imul(hash ^ member.charCodeAt(index), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
