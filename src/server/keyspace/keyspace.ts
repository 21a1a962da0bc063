/** All databases of a node, their shared state, and the operations on several of them. */

import type { ByteString } from '../resp/byte-string.js';
import type { AccessPolicy } from './access-times.js';
import { Database, type DatabaseOwner } from './database.js';
import { HiddenSlots } from './hidden-slots.js';
import type { KeyspaceHost, KeyspaceObserver } from './host.js';
import { WritableReplicaExpiries } from './replica-expiries.js';
import { type StoredValue, typeOfValue } from './values/stored-value.js';
import { type Watcher, WatchRegistry } from './watch-registry.js';

export class Keyspace implements DatabaseOwner {
  readonly host: KeyspaceHost;
  readonly databases: readonly Database[];
  readonly watches = new WatchRegistry();
  /** Replaced when maxmemory-policy, lfu-log-factor or lfu-decay-time change. */
  accessPolicy: AccessPolicy = { kind: 'lru', lfuLogFactor: 10, lfuDecayMinutes: 1 };
  /** Whether the latest command's session has CLIENT NO-TOUCH on. */
  noTouch = false;
  /** The number of changes since the node started. A command that raises it is normally replicated. */
  dirty = 0;
  /** INFO keyspace_hits, keyspace_misses, expired_keys. */
  hits = 0;
  misses = 0;
  expired = 0;
  /** INFO expired_subkeys (expired_fields in Valkey). */
  expiredFields = 0;
  /** INFO evicted_keys. */
  evicted = 0;
  /** Counts the keys that commands have created. */
  added = 0;
  observer: KeyspaceObserver | null = null;
  readonly ownExpiries = new WritableReplicaExpiries();
  readonly hidden = new HiddenSlots();
  /** Where the next active expire cycle begins, so that one database cannot starve the others. */
  #nextToExpire = 0;

  /** @param databaseCount the `databases` directive. */
  constructor(host: KeyspaceHost, databaseCount: number) {
    this.host = host;
    this.databases = Array.from({ length: databaseCount }, (_, index) => new Database(this, index));
  }

  /** The database with this index. Throws if there is none. */
  database(index: number): Database {
    const database = this.databases[index];
    if (database === undefined) throw new Error(`there is no database ${index}`);
    return database;
  }

  get memoryBytes(): number {
    let bytes = 0;
    for (const database of this.databases) bytes += database.memoryBytes;
    return bytes;
  }

  get totalKeys(): number {
    let total = 0;
    for (const database of this.databases) total += database.size;
    return total;
  }

  hide(slots: ReadonlySet<number>): void {
    this.hidden.slots = slots;
    for (const database of this.databases) database.onHiddenChanged();
  }

  /** WATCH. When the key changes, the session's `watchedKeyChanged` is set. */
  watch(watcher: Watcher, dbIndex: number, key: ByteString): void {
    this.watches.watch(watcher, dbIndex, key, this.database(dbIndex).isExpired(key));
  }

  unwatchAll(watcher: Watcher): void {
    this.watches.unwatchAll(watcher);
  }

  /** For EXEC: whether a watched key has expired since WATCH, but is not deleted yet. */
  hasExpiredWatchedKey(watcher: Watcher): boolean {
    for (const { dbIndex, key, expired } of watcher.watchedKeys) {
      if (!expired && this.database(dbIndex).isExpired(key)) return true;
    }
    return false;
  }

  /** FLUSHDB, or FLUSHALL with null. @returns the number of deleted keys; the caller increments `dirty`. */
  flush(dbIndex: number | null): number {
    if (dbIndex === null) this.ownExpiries.clear();
    const flushed = dbIndex === null ? this.databases : [this.database(dbIndex)];
    let removed = 0;
    for (const database of flushed) {
      if (this.host.onKeyRemoved !== undefined && this.host.hasKeyWaiters?.() !== false) {
        for (const key of database.keys()) this.host.onKeyRemoved(database.index, key);
      }
      if (!this.watches.isEmpty) this.watches.touchAll(database.index, database, null);
    }
    this.host.onFlush?.(dbIndex);
    for (const database of flushed) {
      removed += database.size;
      database.clear();
    }
    this.observer?.onFlushed(dbIndex);
    return removed;
  }

  /** Deletes the keys of these slots without keyspace events. The caller replicates it. */
  trimSlots(slots: Iterable<number>): void {
    for (const slot of slots) {
      for (const database of this.databases) {
        for (const key of database.keysInSlot(slot, Number.POSITIVE_INFINITY)) {
          database.delete(key);
          database.signalModified(key, 1, true);
        }
      }
    }
  }

  /** SWAPDB: sessions stay in the database they selected and see the other contents. */
  swap(firstIndex: number, secondIndex: number): void {
    if (firstIndex === secondIndex) return;
    const first = this.database(firstIndex);
    const second = this.database(secondIndex);
    if (!this.watches.isEmpty) {
      this.watches.touchAll(firstIndex, first, second);
      this.watches.touchAll(secondIndex, second, first);
    }
    const isAwaited = this.host.hasKeyWaiters?.() !== false;
    if (isAwaited) {
      this.#tellOfLost(first, second);
      this.#tellOfLost(second, first);
    }
    first.swapContents(second);
    if (!isAwaited) return;
    for (const database of [first, second]) {
      for (const key of database.keys()) this.host.onKeyAdded?.(database.index, key);
    }
  }

  /** Reports the keys that `next` lacks or has with another type (scanDatabaseForDeletedKeys in db.c). */
  #tellOfLost(database: Database, next: Database): void {
    for (const key of database.keys()) {
      const value = next.peekStored(key);
      const isLost =
        value === undefined || typeOfValue(value) !== typeOfValue(database.peekStored(key) as StoredValue);
      if (isLost) this.host.onKeyRemoved?.(database.index, key);
    }
  }

  /**
   * Deletes expired keys and hash fields, in at most `limit` keys. Does nothing on a replica or during a
   * pause.
   * @returns how many keys were affected.
   */
  activeExpireCycle(nowMs: number, limit = Number.POSITIVE_INFINITY): number {
    if (this.host.isReplica() || this.host.expiryPaused()) return 0;
    let deleted = 0;
    for (let turn = this.databases.length; turn > 0 && deleted < limit; turn--) {
      const database = this.databases[this.#nextToExpire] as Database;
      this.#nextToExpire = (this.#nextToExpire + 1) % this.databases.length;
      for (const key of database.keysToRemove(nowMs)) {
        database.deleteExpired(key);
        if (++deleted >= limit) break;
      }
      while (deleted < limit) {
        const key = database.firstWithExpiredFields(nowMs);
        if (key === null) break;
        database.deleteExpiredFields(key, nowMs);
        deleted++;
      }
    }
    return deleted;
  }

  /** Active expiry on a writable replica, for the TTLs that its own clients set. */
  expireOwnKeys(): void {
    if (this.ownExpiries.size === 0) return;
    this.ownExpiries.sweep((dbIndex, key) => {
      const database = this.database(dbIndex);
      if (database.expiresAtMs(key) === null) return true;
      if (!database.isExpired(key)) return false;
      database.deleteExpired(key);
      return true;
    });
  }

  /** When the expiry cycle next has work in a database; null if it has none. */
  get nextExpiryAtMs(): number | null {
    let earliest: number | null = null;
    for (const { nextExpiryAtMs } of this.databases) {
      if (nextExpiryAtMs !== null && (earliest === null || nextExpiryAtMs < earliest))
        earliest = nextExpiryAtMs;
    }
    return earliest;
  }
}
