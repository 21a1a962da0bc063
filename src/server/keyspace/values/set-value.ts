/** A set of byte strings. https://redis.io/docs/latest/develop/data-types/sets/ */
import type { ByteString } from '../../resp/byte-string.js';
import { parseInteger } from '../../resp/integer.js';
import { IndexedSet } from '../../structures/indexed-set.js';
import { IntSet } from '../../structures/int-set.js';
import { DEFAULT_SCAN_ORDER, OpenScans } from '../../structures/scan-index.js';

/** What decides the encoding of a set: set-max-intset-entries, set-max-listpack-entries, set-max-listpack-value. */
export interface SetLimits {
  readonly maxIntsetEntries: number;
  readonly maxListpackEntries: number;
  readonly maxListpackValue: number;
  /** Small sets that are not all integers are listpacks, as since Redis 7.2. */
  readonly hasListpacks: boolean;
}

export type SetEncoding = 'intset' | 'listpack' | 'hashtable';

const GREATEST_INTSET = 2 ** 30;

export class SetValue {
  readonly type = 'set';
  /** An intset is in ascending order, a listpack in insertion order, and a hash table unordered. */
  #members: IntSet | Set<ByteString> | IndexedSet;
  /** Total length of all members; not maintained for an intset. */
  #textLength = 0;
  /** Created by the first SSCAN of a large set. */
  #scans: OpenScans | null = null;

  private constructor(members: IntSet | Set<ByteString> | IndexedSet) {
    this.#members = members;
    this.#measure();
  }

  static withEncoding(encoding: SetEncoding): SetValue {
    if (encoding === 'intset') return new SetValue(new IntSet());
    return new SetValue(encoding === 'listpack' ? new Set() : new IndexedSet());
  }

  /** An empty set, with the encoding for its first member and expected size (setTypeCreate in t_set.c). */
  static for(member: ByteString, expectedSize: number, limits: SetLimits): SetValue {
    const isInteger = parseInteger(member) !== null;
    if (!limits.hasListpacks) return SetValue.withEncoding(isInteger ? 'intset' : 'hashtable');
    if (isInteger && expectedSize <= limits.maxIntsetEntries) return SetValue.withEncoding('intset');
    return SetValue.withEncoding(expectedSize <= limits.maxListpackEntries ? 'listpack' : 'hashtable');
  }

  static fromIntSet(members: IntSet): SetValue {
    return new SetValue(members);
  }

  static fromListpack(members: readonly ByteString[]): SetValue {
    return new SetValue(new Set(members));
  }

  get size(): number {
    return this.#members.size;
  }

  get encoding(): SetEncoding {
    if (this.#members instanceof IntSet) return 'intset';
    return this.#members instanceof IndexedSet ? 'hashtable' : 'listpack';
  }

  /** The total length of all members; 0 for an intset. */
  get textLength(): number {
    return this.#textLength;
  }

  /** What Redis allocates for the members of a hash table; null for other encodings. */
  get allocatedBytes(): number | null {
    return this.#members instanceof IndexedSet ? this.#members.allocatedBytes : null;
  }

  /** Bytes per member of an intset; null for other encodings. */
  get intWidth(): 2 | 4 | 8 | null {
    return this.#members instanceof IntSet ? this.#members.width : null;
  }

  has(member: ByteString): boolean {
    return this.#members.has(member);
  }

  /** @returns true if the member is new. */
  add(member: ByteString, limits: SetLimits): boolean {
    const members = this.#members;
    if (members instanceof IndexedSet) {
      const isNew = members.add(member);
      if (!isNew) return false;
      this.#scans?.add(member);
      this.#textLength += member.length;
      return true;
    }
    if (members.has(member)) return false;
    if (members instanceof IntSet) {
      this.#addToIntset(members, member, limits);
      return true;
    }
    if (members.size < limits.maxListpackEntries && member.length <= limits.maxListpackValue)
      members.add(member);
    else this.convertToHashtable().add(member);
    this.#textLength += member.length;
    return true;
  }

  /** @returns false if it was not a member. */
  delete(member: ByteString): boolean {
    if (!this.#members.delete(member)) return false;
    if (this.#textLength !== 0) this.#textLength -= member.length;
    return true;
  }

  /**
   * Call before adding `count` members. Since 7.2, too many at once convert the set to a hash table, even if
   * some are duplicates.
   */
  prepareToGrow(count: number, limits: SetLimits): void {
    const { encoding } = this;
    if (!limits.hasListpacks || encoding === 'hashtable') return;
    const most = encoding === 'listpack' ? limits.maxListpackEntries : limits.maxIntsetEntries;
    if (count > most) this.convertToHashtable();
  }

  /** Converts the set to an intset if it is small enough. All members must be integers. */
  tryIntset(limits: SetLimits): void {
    if (this.#members instanceof IntSet || this.size > intsetLimit(limits)) return;
    const members = new IntSet();
    for (const member of this.members()) members.add(member);
    this.#members = members;
    this.#measure();
  }

  convertToHashtable(): IndexedSet {
    const members = new IndexedSet(this.members());
    this.#scans = null;
    this.#members = members;
    this.#measure();
    return members;
  }

  /** The members in the encoding's order; valid until the next change. */
  members(): Iterable<ByteString> {
    return this.#members instanceof Set ? this.#members : this.#members.members();
  }

  toArray(): ByteString[] {
    return [...this.members()];
  }

  /** The members as an array, for random access; valid until the next change. */
  numbered(): readonly ByteString[] {
    return this.#members instanceof Set ? [...this.#members] : this.#members.members();
  }

  copy(): SetValue {
    const members = this.#members;
    if (members instanceof IntSet) return new SetValue(new IntSet(members.members(), members.width));
    return new SetValue(members instanceof Set ? new Set(members) : new IndexedSet(members.members()));
  }

  /** One step of SSCAN: members, and the next cursor (0 at the end). Only a hash table takes several steps. */
  scan(
    cursor: number,
    count: number,
    order = DEFAULT_SCAN_ORDER,
  ): { readonly cursor: number; readonly members: ByteString[] } {
    const members = this.#members;
    if (!(members instanceof IndexedSet)) return { cursor: 0, members: this.toArray() };
    this.#scans ??= new OpenScans(members);
    const step = this.#scans.take(cursor, count, order);
    return { cursor: step.next ?? 0, members: step.members };
  }

  #addToIntset(members: IntSet, member: ByteString, limits: SetLimits): void {
    if (parseInteger(member) !== null) {
      members.add(member);
      if (members.size > intsetLimit(limits)) this.convertToHashtable();
      return;
    }
    const longest =
      members.size === 0 ? 0 : Math.max(members.at(0).length, members.at(members.size - 1).length);
    const { maxListpackEntries, maxListpackValue } = limits;
    if (members.size < maxListpackEntries && Math.max(longest, member.length) <= maxListpackValue) {
      this.#members = new Set(members.members()).add(member);
      this.#measure();
    } else {
      this.convertToHashtable().add(member);
      this.#textLength += member.length;
    }
  }

  #measure(): void {
    this.#textLength = 0;
    if (this.#members instanceof IntSet) return;
    for (const member of this.members()) this.#textLength += member.length;
  }
}

export function intsetLimit({ maxIntsetEntries }: SetLimits): number {
  return Math.min(maxIntsetEntries, GREATEST_INTSET);
}
