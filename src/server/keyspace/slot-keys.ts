/** The keyspace as the cluster state machine sees it: by hash slot. It has the shape of SlotKeys in cluster/cluster-host.ts. */
import type { ByteString } from '../resp/byte-string.js';
import type { Keyspace } from './keyspace.js';

export class KeyspaceSlotKeys {
  readonly #keyspace: Keyspace;
  readonly #propagatesDeletions: boolean;

  /** @param propagatesDeletions replicate the deletion of a lost slot's keys, as Redis does since 7.2. */
  constructor(keyspace: Keyspace, propagatesDeletions: boolean) {
    this.#keyspace = keyspace;
    this.#propagatesDeletions = propagatesDeletions;
  }

  countKeysInSlot(slot: number): number {
    let count = 0;
    for (const database of this.#keyspace.databases) count += database.countInSlot(slot);
    return count;
  }

  keysInSlot(slot: number, count: number): ByteString[] {
    return this.#keyspace.database(0).keysInSlot(slot, count);
  }

  slotsWithKeys(first: number, last: number): number[] {
    const slots = new Set<number>();
    for (const database of this.#keyspace.databases) {
      for (let slot = first; slot <= last; slot++) {
        // A scan with a count of 0 stops at the first slot that has keys.
        const { next } = database.scanSlots({ slot, position: 0 }, last, 0);
        if (next === null) break;
        slot = next.slot;
        slots.add(slot);
      }
    }
    return [...slots].sort((one, other) => one - other);
  }

  hideForeignSlots(slots: ReadonlySet<number>): void {
    const { hidden } = this.#keyspace;
    hidden.areCounted = true;
    if (slots.size !== hidden.slots.size || [...slots].some((slot) => !hidden.slots.has(slot)))
      this.#keyspace.hide(slots);
  }

  /** Deletes the keys of a slot (delKeysInSlot in cluster.c). */
  deleteKeysInSlot(slot: number): number {
    const { databases, host } = this.#keyspace;
    let deleted = 0;
    for (const database of databases) {
      for (const key of database.keysInSlot(slot, Number.POSITIVE_INFINITY)) {
        database.delete(key);
        deleted++;
        if (!this.#propagatesDeletions) continue;
        host.propagateDeletion(database.index, key, 'slot');
        database.signalModified(key, 1, true);
      }
    }
    return deleted;
  }

  totalKeys(): number {
    return this.#keyspace.totalKeys;
  }

  keyExists(key: ByteString, dbIndex = 0): boolean {
    return this.#keyspace.database(dbIndex).peek(key) !== undefined;
  }

  emptyDataset(): void {
    this.#keyspace.flush(null);
  }
}
