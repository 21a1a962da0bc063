/**
 * A hash: fields, each with a value and an optional TTL.
 * https://redis.io/docs/latest/develop/data-types/hashes/
 */
import type { ByteString } from '../../resp/byte-string.js';
import { sdsAllocationSize } from '../../structures/allocation-size.js';
import { HashTable } from '../../structures/hash-table.js';
import { IndexedSet } from '../../structures/indexed-set.js';
import { DEFAULT_SCAN_ORDER, OpenScans } from '../../structures/scan-index.js';
import { ExpiryTable } from '../expiry-table.js';

/** hash-max-listpack-entries and hash-max-listpack-value: beyond either, a listpack is converted. */
export interface HashLimits {
  readonly maxListpackEntries: number;
  readonly maxListpackValue: number;
  /** The encoding that a listpack converts to when a field gets a TTL. Default: hashtable. */
  readonly expiringEncoding?: 'listpackex' | 'hashtable';
}

/** `listpackex` is a listpack with field TTLs, ordered by expiry. It keeps this encoding when the last TTL is removed. */
export type HashEncoding = 'listpack' | 'listpackex' | 'hashtable';

export class HashValue {
  readonly type = 'hash';
  // The fields in insertion order, except in a listpackex. See commands/hash-table-order.ts for the order in which a hash table is
  // read.
  readonly #fields: HashTable<ByteString>;
  #encoding: HashEncoding;
  #textLength = 0;
  #allocatedBytes = 0;
  /** The fields' expiry times in Unix ms; null until a field gets a TTL. */
  #expiries: ExpiryTable | null = null;
  /** Created by the first HSCAN of a large hash. */
  #scans: OpenScans | null = null;
  /** Created by the first HRANDFIELD of a hash table. */
  #numbered: IndexedSet | null = null;
  /** The cached result of `withoutExpired`. */
  #unexpired: HashValue | null = null;

  constructor(encoding: HashEncoding = 'listpack', fields: Iterable<readonly [ByteString, ByteString]> = []) {
    this.#encoding = encoding;
    this.#fields = new HashTable(fields);
    for (const [field, value] of this.#fields.entries()) this.#count(field, value, 1);
  }

  get size(): number {
    return this.#fields.size;
  }

  get encoding(): HashEncoding {
    return this.#encoding;
  }

  /** Length of all fields and values together. */
  get textLength(): number {
    return this.#textLength;
  }

  /** What Redis allocates for the fields and values of a hash table. */
  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  /** The number of fields with a TTL. */
  get expiringCount(): number {
    return this.#expiries === null ? 0 : this.#expiries.size;
  }

  /** When the next field expires, in Unix ms; null if no field has a TTL. */
  get nextExpiryAtMs(): number | null {
    return this.#expiries === null ? null : this.#expiries.nextDueAtMs;
  }

  get(field: ByteString): ByteString | undefined {
    return this.#fields.get(field);
  }

  has(field: ByteString): boolean {
    return this.#fields.has(field);
  }

  /** The field's expiry in Unix ms, as a bigint if a number would round it; null if it has none. */
  expiryOf(field: ByteString): bigint | number | null {
    return this.#expiries?.exact(field) ?? null;
  }

  /** Stores a field. @returns true if it is new. @param keepsExpiry keep the field's TTL instead of removing it. */
  set(field: ByteString, value: ByteString, limits: HashLimits, keepsExpiry = false): boolean {
    const previous = this.#fields.get(field);
    this.#fields.set(field, value);
    this.#unexpired = null;
    const isNew = previous === undefined;
    if (!isNew) this.#count(field, previous, -1);
    this.#count(field, value, 1);
    if (isNew) {
      this.#scans?.add(field);
      this.#numbered?.add(field);
    } else if (this.#expiries !== null && !keepsExpiry) {
      this.removeExpiry(field);
    }
    if (this.#encoding !== 'hashtable') {
      const { maxListpackEntries, maxListpackValue } = limits;
      const tooMany = this.#fields.size > maxListpackEntries;
      if (tooMany || field.length > maxListpackValue || value.length > maxListpackValue)
        this.convertToHashtable();
    }
    return isNew;
  }

  /** A hash table is never converted back to a listpack. */
  convertToHashtable(): void {
    this.#encoding = 'hashtable';
  }

  /** Converts a listpack to an encoding that supports field TTLs. */
  prepareExpiry({ expiringEncoding = 'hashtable' }: HashLimits): void {
    if (this.#encoding === 'listpack') this.#encoding = expiringEncoding;
  }

  /** Sets the expiry of an existing field. @param atMs Unix ms. */
  setExpiry(field: ByteString, atMs: bigint | number, limits: HashLimits): void {
    this.prepareExpiry(limits);
    this.loadExpiry(field, atMs);
    if (this.#encoding === 'listpackex') this.#place(field, Number(atMs));
  }

  /** As `setExpiry`, without reordering: an RDB file already has the fields in order. */
  loadExpiry(field: ByteString, atMs: bigint | number): void {
    this.#unexpired = null;
    this.#expiries ??= new ExpiryTable();
    this.#expiries.set(field, atMs);
  }

  /** @returns false if the field had no TTL. */
  removeExpiry(field: ByteString): boolean {
    if (this.#expiries === null || !this.#expiries.delete(field)) return false;
    this.#unexpired = null;
    if (this.#encoding === 'listpackex') this.#place(field, Number.POSITIVE_INFINITY);
    return true;
  }

  delete(field: ByteString): boolean {
    const value = this.#fields.get(field);
    if (value === undefined) return false;
    this.#numbered?.delete(field);
    this.#unexpired = null;
    this.#count(field, value, -1);
    this.#expiries?.delete(field);
    return this.#fields.delete(field);
  }

  /** Removes the expired fields. @returns their names, earliest first. */
  takeExpired(nowMs: number): ByteString[] {
    const expired: ByteString[] = [];
    const next = this.nextExpiryAtMs;
    if (next === null || next > nowMs) return expired;
    if (this.#encoding === 'listpackex') {
      for (const field of this.#fields.keys()) if (this.isExpired(field, nowMs)) expired.push(field);
      for (const field of expired) this.delete(field);
      return expired;
    }
    for (let field = this.#expiries?.firstDueAt(nowMs) ?? null; field !== null; ) {
      expired.push(field);
      this.delete(field);
      field = this.#expiries?.firstDueAt(nowMs) ?? null;
    }
    return expired;
  }

  /** A read-only view of the hash without its expired fields. */
  withoutExpired(nowMs: number): HashValue {
    const next = this.nextExpiryAtMs;
    if (next === null || next > nowMs) return this;
    let unexpired = this.#unexpired;
    if (unexpired === null) {
      unexpired = this.copy();
      this.#unexpired = unexpired;
    }
    unexpired.takeExpired(nowMs);
    return unexpired;
  }

  fieldList(): ByteString[] {
    return [...this.#fields.keys()];
  }

  /** The fields as an array, for random access; valid until the next change. Those of a hash table are in any order. */
  numbered(): readonly ByteString[] {
    if (this.#encoding !== 'hashtable') return this.fieldList();
    this.#numbered ??= new IndexedSet(this.#fields.keys());
    return this.#numbered.members();
  }

  fields(): IterableIterator<ByteString> {
    return this.#fields.keys();
  }

  values(): IterableIterator<ByteString> {
    return this.#fields.values();
  }

  entries(): IterableIterator<[ByteString, ByteString]> {
    return this.#fields.entries();
  }

  copy(): HashValue {
    const copy = new HashValue(this.#encoding, this.#fields.entries());
    if (this.expiringCount > 0) {
      copy.#expiries = new ExpiryTable();
      for (const field of this.#fields.keys()) {
        const atMs = this.expiryOf(field);
        if (atMs !== null) copy.#expiries.set(field, atMs);
      }
    }
    return copy;
  }

  /** One step of HSCAN: fields, and the next cursor (0 at the end). A listpack is returned whole. */
  scan(
    cursor: number,
    count: number,
    order = DEFAULT_SCAN_ORDER,
  ): { readonly cursor: number; readonly fields: ByteString[] } {
    if (this.#encoding !== 'hashtable') return { cursor: 0, fields: this.fieldList() };
    this.#scans ??= new OpenScans(this.#fields);
    const step = this.#scans.take(cursor, count, order);
    return { cursor: step.next ?? 0, fields: step.members };
  }

  isExpired(field: ByteString, nowMs: number): boolean {
    const atMs = this.#expiries?.get(field);
    return atMs !== undefined && atMs <= nowMs;
  }

  #count(field: ByteString, value: ByteString, sign: 1 | -1): void {
    this.#textLength += sign * (field.length + value.length);
    this.#allocatedBytes += sign * (sdsAllocationSize(field.length) + sdsAllocationSize(value.length));
  }

  /** Repositions a listpackex field: before all fields that expire no earlier, or at the end if it has no TTL. */
  #place(field: ByteString, atMs: number): void {
    const value = this.#fields.get(field) as ByteString;
    this.#fields.delete(field);
    const later: [ByteString, ByteString][] = [];
    if (atMs !== Number.POSITIVE_INFINITY) {
      for (const entry of this.#fields.entries())
        if (later.length > 0 || (this.#expiries?.get(entry[0]) ?? atMs) >= atMs) later.push(entry);
    }
    this.#fields.set(field, value);
    for (const [other, otherValue] of later) {
      this.#fields.delete(other);
      this.#fields.set(other, otherValue);
    }
  }
}
