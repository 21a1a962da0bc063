/**
 * One database: keys with their values and TTLs (db.c). Lookups handle expiry; a caller that changes a value must call
 * `signalModified`. https://redis.io/docs/latest/develop/use/keyspace/
 */

import type { ByteString } from '../resp/byte-string.js';
import { dictTableBytes } from '../structures/allocation-size.js';
import {
  type AccessPolicy,
  accessAfterUse,
  accessWithFrequency,
  frequencyOf,
  idleSecondsOf,
  initialAccess,
} from './access-times.js';
import { ExpiryTable } from './expiry-table.js';
import type { HiddenSlots } from './hidden-slots.js';
import type { KeyspaceHost, KeyspaceObserver } from './host.js';
import { KeySizes, NO_BIN, sizeBinOf } from './key-sizes.js';
import { KeyEntry, KeyTable } from './key-table.js';
import { EXPIRY_BYTES, freeEffort, keyBytes, storedBytes } from './memory-size.js';
import { fieldExpiryOf, PackedValue } from './packed-value.js';
import type { WritableReplicaExpiries } from './replica-expiries.js';
import { SampledExpiryTable } from './sampled-expiry-table.js';
import type { KeyScanOrder, SlotScan, SlotScanPosition } from './slot-index.js';
import type { HashValue } from './values/hash-value.js';
import { type StoredValue, typeOfValue } from './values/stored-value.js';
import type { WatchedData, WatchRegistry } from './watch-registry.js';

/**
 * `access` updates the key's access time, except under CLIENT NO-TOUCH or an LRM policy. `inspect` does not (TYPE, TTL,
 * EXISTS), and `inspect-quietly` also publishes no keymiss event (OBJECT).
 */
export type ReadMode = 'access' | 'inspect' | 'inspect-quietly';

/** What a database shares with the others of its keyspace. */
export interface DatabaseOwner {
  readonly host: KeyspaceHost;
  readonly watches: WatchRegistry;
  readonly accessPolicy: AccessPolicy;
  /** The current client has CLIENT NO-TOUCH on: lookups do not update access times. */
  readonly noTouch: boolean;
  readonly ownExpiries: WritableReplicaExpiries;
  readonly hidden: HiddenSlots;
  readonly observer: KeyspaceObserver | null;
  dirty: number;
  hits: number;
  misses: number;
  expired: number;
  expiredFields: number;
  evicted: number;
  added: number;
}

function isHash(value: StoredValue): value is HashValue {
  return typeof value !== 'string' && value.type === 'hash';
}

/** After this many draws, RANDOMKEY may return an expired key on a node that cannot delete it. */
const RANDOM_KEY_TRIES = 100;

export class Database implements WatchedData {
  readonly index: number;
  keySizes = new KeySizes();
  readonly #owner: DatabaseOwner;
  #keys = new KeyTable();
  #expiry: ExpiryTable;
  /** The hashes with expiring fields, by their earliest field expiry. */
  #fieldExpiry: ExpiryTable;
  /** The meaning of each entry's access field. It changes with the eviction policy. */
  #accessKind: AccessPolicy['kind'] = 'lru';
  /** Estimated memory of all entries. */
  #entryBytes = 0;
  #changedModuleKeys: Set<ByteString> | null = null;

  /** Only Keyspace creates databases. Use `keyspace.databases`. */
  constructor(owner: DatabaseOwner, index: number) {
    this.#owner = owner;
    this.index = index;
    const { samplingSeed = null } = owner.host;
    this.#expiry =
      samplingSeed === null
        ? new ExpiryTable(owner.hidden)
        : new SampledExpiryTable(owner.hidden, samplingSeed);
    this.#fieldExpiry = new ExpiryTable(owner.hidden);
  }

  /** The number of keys, including expired ones that are not deleted yet. */
  get size(): number {
    return this.#keys.size;
  }

  /** As `size`, without the keys of slots that Valkey is importing (see hidden-slots.ts). */
  get visibleSize(): number {
    let { size } = this.#keys;
    for (const slot of this.#owner.hidden.uncounted) size -= this.#keys.countInSlot(slot);
    return size;
  }

  /** As `expiringCount`, without the keys of slots that Valkey is importing. */
  get visibleExpiringCount(): number {
    let { size } = this.#expiry;
    for (const slot of size === 0 ? [] : this.#owner.hidden.uncounted) {
      for (const key of this.keysInSlot(slot, Number.POSITIVE_INFINITY))
        if (this.#expiry.get(key) !== undefined) size--;
    }
    return size;
  }

  onHiddenChanged(): void {
    for (const table of [this.#keys, this.#expiry, this.#fieldExpiry]) table.onHiddenChanged();
  }

  /** Estimated memory of keys, values and tables. */
  get memoryBytes(): number {
    return this.#entryBytes + this.tableBytes;
  }

  /** The part of `memoryBytes` that is hash table overhead. */
  get tableBytes(): number {
    const expiring = this.#expiry.size;
    return dictTableBytes(this.#keys.size) + dictTableBytes(expiring) + EXPIRY_BYTES * expiring;
  }

  get expiringCount(): number {
    return this.#expiry.size;
  }

  get expiringHashCount(): number {
    return this.#fieldExpiry.size;
  }

  /** The value for a command that reads. Counts a hit or miss. */
  lookupRead(key: ByteString, mode: ReadMode = 'access'): StoredValue | undefined {
    const entry = this.#keys.get(key);
    const owner = this.#owner;
    if (entry === undefined || (this.#expiry.size !== 0 && this.#expireIfNeeded(key, false))) {
      if (mode !== 'inspect-quietly') owner.host.notify('m', 'keymiss', key, this.index);
      owner.misses++;
      return undefined;
    }
    owner.hits++;
    if (mode === 'access' && !owner.noTouch) this.#use(entry);
    return entry.value;
  }

  /** The value for a command that may change it. */
  lookupWrite(key: ByteString): StoredValue | undefined {
    const entry = this.#keys.get(key);
    if (entry === undefined) return undefined;
    if (this.#expiry.size !== 0 && this.#expireIfNeeded(key, true)) return undefined;
    if (!this.#owner.noTouch) this.#use(entry);
    return entry.value;
  }

  /** The value without any side effect. An expired key is absent, unless `obeysMaster()`. */
  peek(key: ByteString): StoredValue | undefined {
    const entry = this.#keys.get(key);
    if (entry === undefined) return undefined;
    return this.#expiry.size !== 0 && this.isExpired(key) && !this.obeysMaster() ? undefined : entry.value;
  }

  /** The value even if the key has expired, as for dumps and full syncs. */
  peekStored(key: ByteString): StoredValue | undefined {
    return this.#keys.get(key)?.value;
  }

  /** The packed value from `restore`, until it is decoded or replaced; otherwise null. */
  peekPacked(key: ByteString): PackedValue | null {
    return this.#keys.get(key)?.packed ?? null;
  }

  isStored(key: ByteString): boolean {
    return this.#keys.get(key) !== undefined;
  }

  /**
   * Redis keeps a key through its last millisecond. Here that holds only while the clock's `isRunning` is set. Otherwise
   * keys expire at its start, so that a sleep or an advance of exactly the TTL expires them.
   */
  isExpired(key: ByteString): boolean {
    const atMs = this.#expiry.get(key);
    if (atMs === undefined) return false;
    const nowMs = this.#owner.host.nowMs();
    return nowMs >= atMs && !this.#isKept(key, nowMs);
  }

  /** Whether the expiry cycle's next key is due now, but lives through this millisecond. */
  keepsDueKey(nowMs: number): boolean {
    return this.#expiry.nextCycleAtMs === nowMs && this.#owner.host.isClockRunning?.() === true;
  }

  #isKept(key: ByteString, nowMs: number): boolean {
    return this.#expiry.get(key) === nowMs && this.#owner.host.isClockRunning?.() === true;
  }

  /** Stores a value and removes the old TTL, unless `keepTtl`. The caller signals the change. */
  set(key: ByteString, value: StoredValue, options?: { readonly keepTtl?: boolean }): void {
    const entry = this.#keys.get(key);
    const host = this.#owner.host;
    if (entry === undefined) {
      this.#add(key, value);
      this.#onAdded(key);
      return;
    }
    const hasOtherType = typeOfValue(entry.value) !== typeOfValue(value);
    this.#replace(key, entry, value);
    host.notify('o', 'overwritten', key, this.index);
    if (hasOtherType) host.notify('c', 'type_changed', key, this.index);
    if (this.#expiry.size !== 0 && options?.keepTtl !== true) this.#expiry.delete(key);
    host.onKeyRemoved?.(this.index, key);
  }

  /** Replaces the value's representation (dbReplaceValue). Keeps the TTL and sends no notification. */
  replaceValue(key: ByteString, value: StoredValue): void {
    const entry = this.#keys.get(key);
    if (entry === undefined) this.#add(key, value);
    else this.#replace(key, entry, value);
  }

  /** Stores a key without keyspace events, as when loading an RDB file or a full resync. */
  load(key: ByteString, value: StoredValue, expiresAtMs: bigint | number | null): void {
    this.replaceValue(key, value);
    if (expiresAtMs !== null) this.#expiry.set(key, expiresAtMs);
    else this.#expiry.delete(key);
    this.#owner.observer?.onKeyChanged(this.index, key);
  }

  /** Stores a key of a snapshot, and signals the change. */
  restore(key: ByteString, value: StoredValue | PackedValue, expiresAtMs: bigint | number | null): void {
    if (!(value instanceof PackedValue)) this.set(key, value);
    // A client woken by an earlier restored key may have created this one, as BLMOVE does.
    else if (this.isStored(key)) this.set(key, value.unpack());
    else this.#addPacked(key, value);
    if (expiresAtMs !== null) this.#expiry.set(key, expiresAtMs);
    this.signalModified(key);
  }

  /** Removes a key with its expiry. The caller signals the change. @returns false when there was none. */
  delete(key: ByteString): boolean {
    const entry = this.#keys.get(key);
    if (entry === undefined) return false;
    this.#keys.delete(key);
    this.#changedModuleKeys?.delete(key);
    this.#entryBytes -= entry.bytes;
    this.keySizes.move(entry.sizeBin, NO_BIN);
    this.#expiry.delete(key);
    if (this.#fieldExpiry.size !== 0) this.#fieldExpiry.delete(key);
    this.#owner.host.onKeyRemoved?.(this.index, key);
    return true;
  }

  /** Unix ms, or null for a key without expiry. Rounded beyond 2^53: see `exactExpiry`. */
  expiresAtMs(key: ByteString): number | null {
    return this.#expiry.get(key) ?? null;
  }

  /** Like `expiresAtMs`, but returns a bigint where a number would be rounded. */
  exactExpiry(key: ByteString): bigint | number | null {
    return this.#expiry.exact(key) ?? null;
  }

  /** Sets the expiry time of an existing key. */
  setExpiry(key: ByteString, atMs: bigint | number): void {
    this.#expiry.set(key, atMs);
    const { host, ownExpiries } = this.#owner;
    if (host.isReplica() && host.isWritableReplica() && !host.isMasterLink())
      ownExpiries.add(this.index, key);
  }

  /** Moves key and hash field expiries, except bigint ones, so that TTLs survive a change of date. It signals nothing. */
  shiftExpiries(byMs: number): void {
    if (this.#expiry.size + this.#fieldExpiry.size === 0) return;
    for (const [key, entry] of this.#keys.all()) {
      // A bigint expiry is too far away to matter, and could overflow.
      const atMs = this.exactExpiry(key);
      if (typeof atMs === 'number') this.#expiry.set(key, atMs + byMs);
      if (this.#fieldExpiry.get(key) === undefined) continue;
      const hash = entry.value as HashValue;
      for (const field of hash.fields()) {
        const fieldAtMs = hash.expiryOf(field);
        if (typeof fieldAtMs === 'number') hash.loadExpiry(field, fieldAtMs + byMs);
      }
      this.#measure(key, entry);
    }
  }

  /** Removes the TTL. @returns false if the key had none. */
  removeExpiry(key: ByteString): boolean {
    return this.#expiry.delete(key);
  }

  /** Updates the key's access time. Most lookups do this automatically. */
  touch(key: ByteString): void {
    const entry = this.#keys.get(key);
    if (entry !== undefined) this.#use(entry);
  }

  /** Whole seconds since the key was used; 0 under an LFU policy. */
  idleSeconds(key: ByteString): number {
    const entry = this.#accessKind === 'lru' ? this.#keys.get(key) : undefined;
    return entry === undefined ? 0 : idleSecondsOf(entry.access, this.#owner.host.nowMs());
  }

  /** The LFU counter of the key, 0 to 255. */
  frequency(key: ByteString): number {
    const { accessPolicy, host } = this.#owner;
    const nowMs = host.nowMs();
    const entry = this.#accessKind === 'lfu' ? this.#keys.get(key) : undefined;
    return frequencyOf(entry?.access ?? initialAccess('lfu', nowMs), nowMs, accessPolicy);
  }

  /** Sets the idle time or the LFU counter, whichever the eviction policy uses. */
  setAccess(key: ByteString, use: { readonly idleSeconds?: number; readonly frequency?: number }): void {
    const entry = this.#keys.get(key);
    if (entry === undefined) return;
    const nowMs = this.#owner.host.nowMs();
    if (this.#accessKind === 'lfu') {
      if (use.frequency !== undefined) entry.access = accessWithFrequency(use.frequency, nowMs);
    } else if (use.idleSeconds !== undefined) {
      entry.access = initialAccess('lru', nowMs) - use.idleSeconds;
    }
  }

  /**
   * Call once for each key that a command changed: updates WATCH, client tracking and the dirty counter.
   * @param byNode the node changed it, not a client: by expiry, eviction or the loss of its slot.
   */
  signalModified(key: ByteString, changes = 1, byNode = false): void {
    this.#signal(key, changes, byNode);
    const { observer } = this.#owner;
    // With `changes` 0, a client has only opened the key for writing, unless it is gone now.
    if (observer !== null && (changes > 0 || byNode || !this.isStored(key)))
      observer.onKeyChanged(this.index, key);
  }

  /** As `signalModified`, for both keys of a RENAME. */
  signalRenamed(from: ByteString, to: ByteString): void {
    this.#signal(from, 0, false);
    this.#signal(to, 1, false);
    this.#owner.observer?.onKeyRenamed(this.index, from, to);
  }

  #signal(key: ByteString, changes: number, byNode: boolean): void {
    const owner = this.#owner;
    owner.dirty += changes;
    // A bare string was measured when it was stored; other values change in place.
    const entry = this.#keys.get(key);
    if (entry?.packed === null && typeof entry.value !== 'string') this.#measure(key, entry);
    if (entry !== undefined && owner.accessPolicy.onlyChanges) this.#use(entry, true);
    if (!owner.watches.isEmpty) owner.watches.touch(this.index, key, this);
    owner.host.onKeyModified?.(this.index, key, byNode);
  }

  /** Every key with its value, expired ones too. The database must not change meanwhile. */
  *entries(): IterableIterator<[ByteString, StoredValue]> {
    for (const [key, entry] of this.#keys.all()) yield [key, entry.value];
  }

  /** Every key, expired ones too. The database must not change meanwhile. */
  keys(): Iterable<ByteString> {
    return this.#keys.keys();
  }

  /** Like keys(). Only the first of several calls with one suffix looks at every key. */
  keysEndingWith(suffix: ByteString): Iterable<ByteString> {
    return this.#keys.keysEndingWith(suffix);
  }

  /**
   * The keys that may have a new or changed value of a module, for an index that catches up only when it is read. Its reader empties
   * the set. After a flush there is a new one, which begins with all keys.
   */
  changedModuleKeys(): Set<ByteString> {
    this.#changedModuleKeys ??= new Set(this.keys());
    return this.#changedModuleKeys;
  }

  countInSlot(slot: number): number {
    return this.#keys.countInSlot(slot);
  }

  /** Up to `count` keys of the hash slot. */
  keysInSlot(slot: number, count: number): ByteString[] {
    return this.#keys.keysInSlot(slot, count);
  }

  /** One step of SCAN: about `count` keys, expired ones too, and the next cursor (0 at the end). */
  scan(
    cursor: number,
    count: number,
    order?: KeyScanOrder,
  ): { readonly cursor: number; readonly keys: ByteString[] } {
    return this.#keys.scan(cursor, count, this.#owner.hidden, order);
  }

  /** As `scan`, up to slot `last`. */
  scanSlots(from: SlotScanPosition, last: number, count: number, order?: KeyScanOrder): SlotScan {
    return this.#keys.scanSlots(from, last, count, order);
  }

  /** A random key for RANDOMKEY, which tries to skip expired keys; null if there is none. */
  randomKey(): ByteString | null {
    const { hidden, host } = this.#owner;
    for (let tries = 1; ; tries++) {
      const key = this.drawKey(false);
      if (key === null) return null;
      // If expired keys cannot be deleted, this loop might never end. Redis gives up too.
      const mayAllExpire = this.#expiry.size === this.#keys.size || !hidden.isEmpty;
      if (tries >= RANDOM_KEY_TRIES && mayAllExpire && (host.isReplica() || host.expiryPaused())) return key;
      if (this.#expiry.size === 0 || !this.#expireIfNeeded(key, false)) return key;
    }
  }

  /** True when the key has expired for a command that reads; deletes it where that is allowed. Counts no hit or miss. */
  expireIfNeeded(key: ByteString): boolean {
    return this.#expiry.size !== 0 && this.#expireIfNeeded(key, false);
  }

  /** Deletes an expired key, with notification and replication (deleteExpiredKeyAndPropagate). */
  deleteExpired(key: ByteString): void {
    const { host } = this.#owner;
    const entry = this.#keys.get(key);
    if (entry !== undefined) host.onExpired?.(freeEffort(entry.value));
    this.delete(key);
    host.notify('x', 'expired', key, this.index);
    this.signalModified(key, 0, true);
    host.propagateDeletion(this.index, key, 'expire');
    this.#owner.expired++;
  }

  /** A random key, possibly expired; with `expiring`, one with a TTL. Null if there is none. */
  drawKey(expiring: boolean): ByteString | null {
    const { random } = this.#owner.host;
    return expiring ? this.#expiry.drawKey(random) : this.#keys.drawKey(random, this.#owner.hidden);
  }

  /**
   * Deletes the expired fields of a hash, and the key if none is left, with notification and replication (Valkey's
   * dbReclaimExpiredFields).
   */
  deleteExpiredFields(key: ByteString, nowMs: number): void {
    const entry = this.#keys.get(key);
    if (entry === undefined || !isHash(entry.value)) {
      this.#fieldExpiry.delete(key);
      return;
    }
    const { host } = this.#owner;
    const fields = entry.value.takeExpired(nowMs);
    this.#owner.expiredFields += fields.length;
    const isEmptied = entry.value.size === 0;
    if (isEmptied) this.delete(key);
    host.onFieldsExpired(this.index, key, fields, isEmptied);
    this.signalModified(key, 0, true);
  }

  /** Evicts a key, with notification and replication (performEvictions in evict.c). */
  evict(key: ByteString): void {
    const { host } = this.#owner;
    this.delete(key);
    this.signalModified(key, 0, true);
    host.notify('e', 'evicted', key, this.index);
    host.propagateDeletion(this.index, key, 'eviction');
    this.#owner.evicted++;
  }

  /** The average remaining TTL in ms of the keys that have one; 0 if none has. */
  get averageTtlMs(): number {
    return Math.max(0, Math.floor(this.#expiry.averageMs - this.#owner.host.nowMs()));
  }

  /** The key that expires first, if its time has passed. */
  firstExpired(nowMs: number): ByteString | null {
    return this.#expiry.firstDueAt(nowMs);
  }

  /** The expired keys that the expiry cycle finds now. The caller deletes each one before it takes the next. */
  keysToRemove(nowMs: number): Iterable<ByteString> {
    if (this.#expiry.size === 0) return [];
    return this.#expiry.keysToRemove(this.#owner.host.isClockRunning?.() === true ? nowMs - 1 : nowMs);
  }

  /** The hash whose field expires first, if that field has expired. */
  firstWithExpiredFields(nowMs: number): ByteString | null {
    return this.#fieldExpiry.firstDueAt(nowMs);
  }

  /** When the expiry cycle next has work on a key or hash field, in Unix ms; null if it has none. */
  get nextExpiryAtMs(): number | null {
    const keyAtMs = this.#expiry.nextCycleAtMs;
    const fieldAtMs = this.#fieldExpiry.nextDueAtMs;
    if (keyAtMs === null || fieldAtMs === null) return keyAtMs ?? fieldAtMs;
    return Math.min(keyAtMs, fieldAtMs);
  }

  get keysWithExpiringFields(): number {
    return this.#fieldExpiry.size;
  }

  /** Removes all keys without notifications. Use `keyspace.flush`. */
  clear(): void {
    this.#keys.clear();
    this.#expiry.clear();
    this.#fieldExpiry.clear();
    this.#entryBytes = 0;
    this.#changedModuleKeys = null;
    this.keySizes = new KeySizes();
  }

  /** Swaps contents with another database without notifications. Use `keyspace.swap`. */
  swapContents(other: Database): void {
    [this.#keys, other.#keys] = [other.#keys, this.#keys];
    [this.#expiry, other.#expiry] = [other.#expiry, this.#expiry];
    [this.#fieldExpiry, other.#fieldExpiry] = [other.#fieldExpiry, this.#fieldExpiry];
    [this.#accessKind, other.#accessKind] = [other.#accessKind, this.#accessKind];
    [this.#entryBytes, other.#entryBytes] = [other.#entryBytes, this.#entryBytes];
    [this.#changedModuleKeys, other.#changedModuleKeys] = [other.#changedModuleKeys, this.#changedModuleKeys];
    [this.keySizes, other.keySizes] = [other.keySizes, this.keySizes];
  }

  #add(key: ByteString, value: StoredValue): void {
    this.#measure(key, this.#addEntry(key, value));
  }

  #addPacked(key: ByteString, value: PackedValue): void {
    const entry = this.#addEntry(key, '');
    entry.packed = value;
    this.#changedModuleKeys?.add(key);
    this.#account(key, entry, keyBytes(key) + value.bytes, value.sizeBin, value.fieldExpiryAtMs);
    this.#onAdded(key);
  }

  #addEntry(key: ByteString, value: StoredValue): KeyEntry {
    const { accessPolicy, host } = this.#owner;
    if (accessPolicy.kind !== this.#accessKind) this.#changeAccessKind(accessPolicy.kind);
    const entry = new KeyEntry(value, initialAccess(accessPolicy.kind, host.nowMs()));
    this.#keys.add(key, entry);
    return entry;
  }

  #onAdded(key: ByteString): void {
    const { host } = this.#owner;
    this.#owner.added++;
    host.onKeyAdded?.(this.index, key);
    host.notify('n', 'new', key, this.index);
  }

  #replace(key: ByteString, entry: KeyEntry, value: StoredValue): void {
    entry.value = value;
    this.#measure(key, entry);
  }

  #measure(key: ByteString, entry: KeyEntry): void {
    const { value } = entry;
    if (this.#changedModuleKeys !== null && typeOfValue(value) === 'module') this.#changedModuleKeys.add(key);
    this.#account(key, entry, storedBytes(key, value), sizeBinOf(value), fieldExpiryOf(value));
  }

  /** Adds a key's size and field expiry to the database's tables. @param dueAtMs when its first hash field expires. */
  #account(key: ByteString, entry: KeyEntry, bytes: number, sizeBin: number, dueAtMs: number | null): void {
    this.#entryBytes += bytes - entry.bytes;
    entry.bytes = bytes;
    this.keySizes.move(entry.sizeBin, sizeBin);
    entry.sizeBin = sizeBin;
    if (dueAtMs === null) {
      if (this.#fieldExpiry.size !== 0) this.#fieldExpiry.delete(key);
    } else if (this.#fieldExpiry.get(key) !== dueAtMs) {
      this.#fieldExpiry.set(key, dueAtMs);
    }
  }

  #use(entry: KeyEntry, isChange = false): void {
    const { accessPolicy, host } = this.#owner;
    if (accessPolicy.onlyChanges && !isChange) return;
    if (accessPolicy.kind !== this.#accessKind) this.#changeAccessKind(accessPolicy.kind);
    entry.access = accessAfterUse(entry.access, host.nowMs(), accessPolicy, host.random);
  }

  /** Resets all access fields. Redis reinterprets the old bits instead, with arbitrary results. */
  #changeAccessKind(kind: AccessPolicy['kind']): void {
    this.#accessKind = kind;
    const access = initialAccess(kind, this.#owner.host.nowMs());
    for (const [, entry] of this.#keys.all()) entry.access = access;
  }

  /** Whether no key counts as expired, as for a command from the master, the AOF or an import. */
  obeysMaster(): boolean {
    const { host } = this.#owner;
    return host.isReplica() && host.isMasterLink();
  }

  /**
   * expireIfNeeded in db.c: a master deletes an expired key unless paused, and a replica usually only treats
   * it as absent.
   */
  #expireIfNeeded(key: ByteString, forWrite: boolean): boolean {
    const atMs = this.#expiry.get(key);
    if (atMs === undefined) return false;
    const { host } = this.#owner;
    const nowMs = host.nowMs();
    if (nowMs < atMs || this.#isKept(key, nowMs)) return false;
    if (host.isReplica()) {
      if (host.isMasterLink()) return false;
      if (!forWrite || !host.isWritableReplica()) return true;
    }
    if (!host.expiryPaused()) this.deleteExpired(key);
    return true;
  }
}
