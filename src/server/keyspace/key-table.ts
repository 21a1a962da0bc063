/**
 * The keys of one database: a map for lookups, and an index by hash slot that is built on first use. That
 * saves memory in databases that never need it.
 */

import type { ByteString } from '../resp/byte-string.js';
import { HashTable } from '../structures/hash-table.js';
import { IndexedSet } from '../structures/indexed-set.js';
import { OpenScans } from '../structures/scan-index.js';
import type { Random } from '../time/random.js';
import type { HiddenSlots } from './hidden-slots.js';
import { NO_BIN } from './key-sizes.js';
import type { PackedValue } from './packed-value.js';
import { type KeyScanOrder, SlotIndex, type SlotScan, type SlotScanPosition } from './slot-index.js';
import type { StoredValue } from './values/stored-value.js';

export class KeyEntry {
  #value: StoredValue;
  /** The still encoded value, until the value is first read or replaced. */
  packed: PackedValue | null = null;
  /** The last access time or the LFU counter: see access-times.ts. */
  access: number;
  /** Estimated memory of key and value: see memory-size.ts. */
  bytes = 0;
  /** The key's bin in the size histogram: see key-sizes.ts. */
  sizeBin = NO_BIN;

  constructor(value: StoredValue, access: number) {
    this.#value = value;
    this.access = access;
  }

  get value(): StoredValue {
    if (this.packed !== null) this.value = this.packed.unpack();
    return this.#value;
  }

  set value(value: StoredValue) {
    this.#value = value;
    this.packed = null;
  }
}

export class KeyTable {
  #entries: HashTable<KeyEntry> | null = null;
  #slots: SlotIndex | null = null;
  /** Caches the last lookup, because most commands look a key up and then store under it. */
  #lastKey: ByteString = '';
  #lastEntry: KeyEntry | undefined;
  /** The keys to draw from, built on first use. A hidden key is removed when it is drawn. */
  #drawn: IndexedSet | null = null;
  /** Created by the first SCAN that treats all slots as one table. */
  #scans: OpenScans | null = null;
  /** Built by the first keysEndingWith(). */
  #withSuffix: { readonly suffix: ByteString; readonly keys: Set<ByteString> } | null = null;

  get size(): number {
    return this.#entries === null ? 0 : this.#entries.size;
  }

  get(key: ByteString): KeyEntry | undefined {
    if (this.#entries === null) return undefined;
    if (key === this.#lastKey && this.#lastEntry !== undefined) return this.#lastEntry;
    const entry = this.#entries.get(key);
    this.#lastKey = key;
    this.#lastEntry = entry;
    return entry;
  }

  /** The key must not exist yet. */
  add(key: ByteString, entry: KeyEntry): void {
    this.#lastKey = key;
    this.#lastEntry = entry;
    this.#entries ??= new HashTable();
    this.#entries.set(key, entry);
    if (this.#slots !== null) this.#slots.add(key);
    this.#drawn?.add(key);
    this.#scans?.add(key);
    if (this.#withSuffix !== null && key.endsWith(this.#withSuffix.suffix)) this.#withSuffix.keys.add(key);
  }

  /** @returns false when there is no such key. */
  delete(key: ByteString): boolean {
    this.#lastEntry = undefined;
    if (this.#entries === null || !this.#entries.delete(key)) return false;
    if (this.#slots !== null) this.#slots.delete(key);
    this.#drawn?.delete(key);
    this.#withSuffix?.keys.delete(key);
    return true;
  }

  clear(): void {
    this.#entries = null;
    this.#slots = null;
    this.#drawn = null;
    this.#scans = null;
    this.#withSuffix = null;
    this.#lastEntry = undefined;
  }

  /** Every entry, in insertion order. */
  all(): Iterable<[ByteString, KeyEntry]> {
    return this.#entries?.entries() ?? [];
  }

  keys(): Iterable<ByteString> {
    return this.#entries?.keys() ?? [];
  }

  keysEndingWith(suffix: ByteString): Iterable<ByteString> {
    if (this.#entries === null) return [];
    if (this.#withSuffix?.suffix !== suffix) {
      this.#withSuffix = { suffix, keys: new Set() };
      for (const key of this.keys()) if (key.endsWith(suffix)) this.#withSuffix.keys.add(key);
    }
    return this.#withSuffix.keys;
  }

  countInSlot(slot: number): number {
    return this.size === 0 ? 0 : this.#slotIndex().countInSlot(slot);
  }

  /** Up to `count` keys of the slot, oldest first. */
  keysInSlot(slot: number, count: number): ByteString[] {
    return this.size === 0 ? [] : this.#slotIndex().keysInSlot(slot, count);
  }

  /** A uniformly random key that is not hidden; null if there is none. */
  drawKey(random: Random, hidden: HiddenSlots): ByteString | null {
    this.#drawn ??= new IndexedSet(this.keys());
    const drawn = this.#drawn;
    while (drawn.size > 0) {
      const key = drawn.at(random.below(drawn.size));
      if (!hidden.hides(key)) return key;
      drawn.delete(key);
    }
    return null;
  }

  /** Drops the sampling list, so that formerly hidden keys can be drawn again. */
  onHiddenChanged(): void {
    this.#drawn = null;
  }

  /** One step of SCAN: about `count` keys, and the next cursor (0 at the end). */
  scan(
    cursor: number,
    count: number,
    hidden: HiddenSlots,
    order?: KeyScanOrder,
  ): { readonly cursor: number; readonly keys: ByteString[] } {
    if (this.#entries === null || this.size === 0) return { cursor: 0, keys: [] };
    if (!order?.isOneTable) return this.#slotIndex().scan(cursor, count, hidden.slots, order);
    this.#scans ??= new OpenScans(this.#entries);
    const { members, next } = this.#scans.take(cursor, count, order);
    return { cursor: next ?? 0, keys: members.filter((key) => !hidden.hides(key)) };
  }

  /** As `scan`, through the slots up to `last` only. */
  scanSlots(from: SlotScanPosition, last: number, count: number, order?: KeyScanOrder): SlotScan {
    return this.size === 0 ? { next: null, keys: [] } : this.#slotIndex().scanSlots(from, last, count, order);
  }

  /** The slot index, built on first use and then kept up to date. */
  #slotIndex(): SlotIndex {
    this.#slots ??= new SlotIndex(this.keys());
    return this.#slots;
  }
}
