/** A sorted set: members in the order of their scores. https://redis.io/docs/latest/develop/data-types/sorted-sets/ */
import type { ByteString } from '../../resp/byte-string.js';
import { HashTable } from '../../structures/hash-table.js';
import { type EntryPredicate, type RankedEntry, RankedTree } from '../../structures/ranked-tree.js';
import { DEFAULT_SCAN_ORDER, OpenScans } from '../../structures/scan-index.js';

/** zset-max-listpack-entries and zset-max-listpack-value: beyond either, a listpack is converted. */
export interface SortedSetLimits {
  readonly maxListpackEntries: number;
  readonly maxListpackValue: number;
  /** Whether a score of -0 is kept, as in Redis 6.2's ziplist. A listpack stores it as the integer 0. */
  readonly keepsNegativeZero?: boolean;
}

export type SortedSetEncoding = 'listpack' | 'skiplist';

export class SortedSetValue {
  readonly type = 'zset';
  readonly #byMember = new HashTable<RankedEntry>();
  readonly #byScore = new RankedTree();
  #encoding: SortedSetEncoding;
  #textLength = 0;
  /** Created by the first ZSCAN of a large set. */
  #scans: OpenScans | null = null;

  constructor(encoding: SortedSetEncoding = 'listpack') {
    this.#encoding = encoding;
  }

  get size(): number {
    return this.#byMember.size;
  }

  get encoding(): SortedSetEncoding {
    return this.#encoding;
  }

  /** Length of all members together. */
  get textLength(): number {
    return this.#textLength;
  }

  score(member: ByteString): number | undefined {
    return this.#byMember.get(member)?.score;
  }

  has(member: ByteString): boolean {
    return this.#byMember.has(member);
  }

  /** Adds a member or changes its score. Converts to a skiplist first if a new member exceeds the limits. */
  set(member: ByteString, score: number, limits: SortedSetLimits): void {
    const previous = this.#byMember.get(member);
    if (previous === undefined) {
      if (this.#encoding === 'listpack') {
        const { maxListpackEntries, maxListpackValue } = limits;
        if (this.size >= maxListpackEntries || member.length > maxListpackValue) this.convertToSkiplist();
      }
      this.#scans?.add(member);
      this.#textLength += member.length;
    } else {
      this.#byScore.remove(previous.score, member);
    }
    this.#put(member, score, limits.keepsNegativeZero);
  }

  /** Adds a new member without checking the encoding's limits. */
  add(member: ByteString, score: number, keepsNegativeZero = false): void {
    this.#scans?.add(member);
    this.#textLength += member.length;
    this.#put(member, score, keepsNegativeZero);
  }

  delete(member: ByteString): boolean {
    const entry = this.#byMember.get(member);
    if (entry === undefined) return false;
    this.#byMember.delete(member);
    this.#byScore.remove(entry.score, member);
    this.#textLength -= member.length;
    return true;
  }

  /** The member's rank, 0 for the lowest score; undefined if it is absent. */
  rank(member: ByteString): number | undefined {
    const entry = this.#byMember.get(member);
    return entry === undefined ? undefined : this.#byScore.rankOf(entry.score, member);
  }

  /** The rank of the first entry that passes. The test must fail for all earlier entries and pass for all later ones. */
  rankOfFirst(passes: EntryPredicate): number {
    return this.#byScore.rankOfFirst(passes);
  }

  /** @param rank 0 .. size-1. */
  at(rank: number): RankedEntry {
    return this.#byScore.at(rank);
  }

  /** The entries from rank `start` up to, not including, `end`. */
  slice(start: number, end: number): RankedEntry[] {
    return this.#byScore.slice(start, end);
  }

  /** Removes the entries from rank `start` up to, not including, `end`, and returns them. */
  removeRange(start: number, end: number): RankedEntry[] {
    const entries = this.slice(start, end);
    for (const { member } of entries) this.delete(member);
    return entries;
  }

  /** The entries in score order. The set must not change meanwhile. */
  entries(): IterableIterator<RankedEntry> {
    return this.#byScore.entries();
  }

  /** Only `convertToListpackIfSmall` converts the set back to a listpack. */
  convertToSkiplist(): void {
    this.#encoding = 'skiplist';
  }

  /** Call after a sorted set is built or loaded as a whole (zsetConvertToListpackIfNeeded). */
  convertToListpackIfSmall({
    maxListpackEntries,
    maxListpackValue,
    keepsNegativeZero,
  }: SortedSetLimits): void {
    if (this.#encoding === 'listpack' || this.size > maxListpackEntries) return;
    for (const member of this.#byMember.keys()) if (member.length > maxListpackValue) return;
    this.#encoding = 'listpack';
    if (keepsNegativeZero) return;
    for (const { member, score } of this.slice(0, this.size)) {
      if (!Object.is(score, -0)) continue;
      this.delete(member);
      this.add(member, score);
    }
  }

  copy(): SortedSetValue {
    const copy = new SortedSetValue(this.#encoding);
    for (const { member, score } of this.entries()) copy.add(member, score, true);
    return copy;
  }

  /** One step of ZSCAN: members, and the next cursor (0 at the end). A listpack is returned whole. */
  scan(
    cursor: number,
    count: number,
    order = DEFAULT_SCAN_ORDER,
  ): { readonly cursor: number; readonly members: ByteString[] } {
    if (this.#encoding === 'listpack') {
      return { cursor: 0, members: this.slice(0, this.size).map(({ member }) => member) };
    }
    this.#scans ??= new OpenScans(this.#byMember);
    const step = this.#scans.take(cursor, count, order);
    return { cursor: step.next ?? 0, members: step.members };
  }

  #put(member: ByteString, score: number, keepsNegativeZero = false): void {
    const entry = {
      member,
      score: this.#encoding === 'listpack' && score === 0 && !keepsNegativeZero ? 0 : score,
    };
    this.#byMember.set(member, entry);
    this.#byScore.insert(entry);
  }
}
