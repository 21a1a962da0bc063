/**
 * The expiry times of a database's keys or a hash's fields, by name and by due time.
 * https://redis.io/docs/latest/commands/expire/#how-redis-expires-keys
 */

import type { ByteString } from '../resp/byte-string.js';
import { DeadlineHeap } from '../structures/deadline-heap.js';
import { HashTable } from '../structures/hash-table.js';
import type { Random } from '../time/random.js';
import { HiddenSlots } from './hidden-slots.js';

/** The heap is rebuilt when its outdated entries outnumber the keys by more than this. */
const FREE_OUTDATED = 64;
const NONE_HIDDEN = new HiddenSlots();

export class ExpiryTable {
  #times: HashTable<number> | null = null;
  /** Holds an entry for each key that is not hidden, and outdated ones of keys whose time changed. */
  #due: DeadlineHeap | null = null;
  /** Expiry times above 2^53, which EXPIRETIME must report exactly. */
  #exact: Map<ByteString, bigint> | null = null;

  #sumMs = 0;
  readonly #hidden: HiddenSlots;

  constructor(hidden = NONE_HIDDEN) {
    this.#hidden = hidden;
  }

  get size(): number {
    return this.#times === null ? 0 : this.#times.size;
  }

  /** The key's expiry time in Unix ms, or undefined. */
  get(key: ByteString): number | undefined {
    return this.#times === null ? undefined : this.#times.get(key);
  }

  /** Like `get`, but returns a bigint where a number would be rounded. */
  exact(key: ByteString): bigint | number | undefined {
    return this.#exact?.get(key) ?? this.get(key);
  }

  set(key: ByteString, atMs: bigint | number): void {
    this.#times ??= new HashTable();
    this.#due ??= new DeadlineHeap();
    const rounded = Number(atMs);
    if (!Number.isSafeInteger(rounded)) {
      this.#exact ??= new Map();
      this.#exact.set(key, BigInt(atMs));
    } else if (this.#exact !== null) {
      this.#exact.delete(key);
    }
    this.#sumMs += rounded - (this.#times.get(key) ?? 0);
    this.#times.set(key, rounded);
    if (!this.#hidden.hides(key)) this.#due.add(rounded, key);
    if (this.#due.size > 2 * this.#times.size + FREE_OUTDATED) this.#rebuildHeap();
  }

  delete(key: ByteString): boolean {
    const atMs = this.#times?.get(key);
    if (this.#times === null || atMs === undefined) return false;
    this.#times.delete(key);
    this.#sumMs -= atMs;
    if (this.#exact !== null) this.#exact.delete(key);
    if (this.#times.size === 0) this.clear();
    return true;
  }

  clear(): void {
    this.#times = null;
    this.#due = null;
    this.#exact = null;
    this.#sumMs = 0;
  }

  /** The key that expires first, if its time has come. */
  firstDueAt(nowMs: number): ByteString | null {
    const dueAtMs = this.nextDueAtMs;
    return dueAtMs === null || dueAtMs > nowMs ? null : (this.#due?.nextName ?? null);
  }

  /** When the expiry cycle next has work in this table; null if it has none. */
  get nextCycleAtMs(): number | null {
    return this.nextDueAtMs;
  }

  /** The keys that the expiry cycle finds up to that time. The caller deletes each one before it takes the next. */
  *keysToRemove(untilMs: number): Generator<ByteString> {
    for (let key = this.firstDueAt(untilMs); key !== null; key = this.firstDueAt(untilMs)) yield key;
  }

  /** A random key, roughly uniformly chosen; null if there is none. */
  drawKey(random: Random): ByteString | null {
    const due = this.#due;
    if (due === null || this.#times === null) return null;
    if (!this.#hidden.isEmpty && this.nextDueAtMs === null) return null;
    for (;;) {
      const place = random.below(due.size);
      const key = due.nameAt(place);
      if (this.#times.get(key) === due.timeAt(place)) return key;
    }
  }

  /** The average expiry time in Unix ms; 0 if the table is empty. */
  get averageMs(): number {
    return this.size === 0 ? 0 : this.#sumMs / this.size;
  }

  /** The earliest expiry time, ignoring keys of hidden slots; null if there is none. */
  get nextDueAtMs(): number | null {
    const due = this.#due;
    for (let key = due?.nextName ?? null; due !== null && key !== null; key = due.nextName) {
      const dueAtMs = due.nextDueAtMs;
      if (this.#times?.get(key) === dueAtMs) return dueAtMs;
      due.drop();
    }
    return null;
  }

  onHiddenChanged(): void {
    if (this.#times !== null) this.#rebuildHeap();
  }

  #rebuildHeap(): void {
    const heap = new DeadlineHeap();
    for (const [key, atMs] of this.#times?.entries() ?? []) if (!this.#hidden.hides(key)) heap.add(atMs, key);
    this.#due = heap;
  }
}
