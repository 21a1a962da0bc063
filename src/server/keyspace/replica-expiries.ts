/**
 * Keys of a writable replica whose TTL its own clients set. The master does not know them, so the replica expires them
 * itself (rememberSlaveKeyWithExpire in expire.c).
 */
import type { ByteString } from '../resp/byte-string.js';

/** Redis marks a key's databases in a 64-bit mask, so it tracks only the first 64. */
const MAX_DATABASES = 64;

export class WritableReplicaExpiries {
  readonly #databases = new Map<ByteString, Set<number>>();

  /** INFO slave_expires_tracked_keys */
  get size(): number {
    return this.#databases.size;
  }

  add(dbIndex: number, key: ByteString): void {
    if (dbIndex >= MAX_DATABASES) return;
    const databases = this.#databases.get(key);
    if (databases === undefined) this.#databases.set(key, new Set([dbIndex]));
    else databases.add(dbIndex);
  }

  /** @param isDone deletes the key if it has expired, and returns true if it no longer needs tracking. */
  sweep(isDone: (dbIndex: number, key: ByteString) => boolean): void {
    for (const [key, databases] of this.#databases) {
      for (const dbIndex of databases) {
        if (isDone(dbIndex, key)) databases.delete(dbIndex);
      }
      if (databases.size === 0) this.#databases.delete(key);
    }
  }

  clear(): void {
    this.#databases.clear();
  }
}
