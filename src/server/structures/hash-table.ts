/**
 * A `Map` for tables that can be large and in which one key may come and go, such as a lock among many keys. In V8, a deleted entry
 * stays in its bucket until the map is rebuilt, so each such round would be slower than the one before. Here a deleted key keeps its
 * entry for a while, and uses it again when it returns.
 */

/** A smaller table deletes at once. */
const LARGE = 1024;
/** The map catches up when there was one deletion or addition for this many entries. */
const ENTRIES_PER_CHANGE = 16;

export class HashTable<Value extends NonNullable<unknown>> {
  /** The value of a deleted key is undefined. */
  readonly #entries: Map<string, Value | undefined>;
  /** The keys that were deleted since the map caught up. Some may have returned. */
  #deleted: string[] | null = null;
  #deletedCount = 0;
  /** The keys that were added since one returned, beginning with that one. In insertion order, they come last. */
  #added: string[] | null = null;

  constructor(entries?: Iterable<readonly [string, Value]>) {
    this.#entries = new Map(entries);
  }

  get size(): number {
    return this.#entries.size - this.#deletedCount;
  }

  get(key: string): Value | undefined {
    return this.#entries.get(key);
  }

  has(key: string): boolean {
    return this.#entries.get(key) !== undefined;
  }

  set(key: string, value: Value): void {
    const entries = this.#entries;
    const { size } = entries;
    const isAddedAfterDeletion = this.#deleted !== null && entries.get(key) === undefined;
    entries.set(key, value);
    if (!isAddedAfterDeletion) return;
    if (entries.size === size) {
      this.#deletedCount--;
      this.#added ??= [];
    }
    if (this.#added !== null && this.#added.push(key) * ENTRIES_PER_CHANGE > size) this.#catchUp();
  }

  delete(key: string): boolean {
    const entries = this.#entries;
    if (this.#deleted === null && entries.size < LARGE) return entries.delete(key);
    if (entries.get(key) === undefined) return false;
    entries.set(key, undefined);
    this.#deletedCount++;
    this.#deleted ??= [];
    if (this.#deleted.push(key) * ENTRIES_PER_CHANGE > entries.size) this.#catchUp();
    return true;
  }

  /** In insertion order. While iterating, only the keys that were already visited may be deleted. */
  entries(): IterableIterator<[string, Value]> {
    return this.#catchUp().entries();
  }

  keys(): IterableIterator<string> {
    return this.#catchUp().keys();
  }

  values(): IterableIterator<Value> {
    return this.#catchUp().values();
  }

  /** Removes the entries of deleted keys, and restores insertion order. */
  #catchUp(): ReadonlyMap<string, Value> {
    const entries = this.#entries;
    if (this.#deleted !== null) {
      for (const key of this.#deleted) if (entries.get(key) === undefined) entries.delete(key);
      const latestFirst = new Set(this.#added?.reverse());
      for (const key of [...latestFirst].reverse()) {
        const value = entries.get(key);
        if (entries.delete(key)) entries.set(key, value);
      }
      this.#deleted = null;
      this.#deletedCount = 0;
      this.#added = null;
    }
    return entries as ReadonlyMap<string, Value>;
  }
}

/** A `Set` with the properties of `HashTable`. */
export class HashSet {
  readonly #members = new HashTable<true>();

  get size(): number {
    return this.#members.size;
  }

  has(member: string): boolean {
    return this.#members.has(member);
  }

  add(member: string): void {
    this.#members.set(member, true);
  }

  delete(member: string): boolean {
    return this.#members.delete(member);
  }

  keys(): IterableIterator<string> {
    return this.#members.keys();
  }

  [Symbol.iterator](): IterableIterator<string> {
    return this.keys();
  }
}
