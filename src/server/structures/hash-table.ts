/**
 * A `Map` for tables that can be large and in which one key may come and go, such as a lock among many keys. In V8, a deleted entry
 * stays in its bucket until the map is rebuilt, so each such round would be slower than the one before. Here a deleted key keeps its
 * entry for a while, and uses it again when it returns.
 */

/** A smaller table deletes at once, and so is in insertion order. In a larger one, a key that returns may get its old place. */
const LARGE = 1024;
/** The entries of deleted keys are removed when there was one deletion for this many entries. */
const ENTRIES_PER_DELETION = 16;

export class HashTable<Value extends NonNullable<unknown>> {
  /** The value of a deleted key is undefined. */
  readonly #entries: Map<string, Value | undefined>;
  /** The keys that were deleted since the last clean-up. Some may have returned. */
  #deleted: string[] | null = null;
  #deletedCount = 0;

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
    const mayReturn = this.#deletedCount > 0 && entries.get(key) === undefined;
    entries.set(key, value);
    if (mayReturn && entries.size === size) this.#deletedCount--;
  }

  /** @param keepsOrder whether the key must go to the end if it returns, however large the table is. */
  delete(key: string, keepsOrder = false): boolean {
    const entries = this.#entries;
    if (this.#deleted === null && (keepsOrder || entries.size < LARGE)) return entries.delete(key);
    if (entries.get(key) === undefined) return false;
    entries.set(key, undefined);
    this.#deletedCount++;
    this.#deleted ??= [];
    if (this.#deleted.push(key) * ENTRIES_PER_DELETION > entries.size) {
      for (const deleted of this.#deleted) if (entries.get(deleted) === undefined) entries.delete(deleted);
      this.#deleted = null;
      this.#deletedCount = 0;
    }
    return true;
  }

  /** While iterating, only the keys that were already visited may be deleted. */
  entries(): IterableIterator<[string, Value]> {
    return (this.#deletedCount === 0 ? this.#entries.entries() : this.#liveEntries()) as IterableIterator<
      [string, Value]
    >;
  }

  keys(): IterableIterator<string> {
    return this.#deletedCount === 0 ? this.#entries.keys() : this.#liveParts(0);
  }

  values(): IterableIterator<Value> {
    return this.#deletedCount === 0
      ? (this.#entries.values() as IterableIterator<Value>)
      : this.#liveParts(1);
  }

  *#liveEntries(): IterableIterator<[string, Value | undefined]> {
    for (const entry of this.#entries) if (entry[1] !== undefined) yield entry;
  }

  *#liveParts<Part extends 0 | 1>(part: Part): IterableIterator<[string, Value][Part]> {
    for (const entry of this.entries()) yield entry[part];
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
