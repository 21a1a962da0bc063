/**
 * Removes expired keys as late as Redis does, which samples 20 keys with a TTL in each cron tick (activeExpireCycle in expire.c).
 * The tick that finds a key is drawn when the key expires, so the ticks before it can be skipped.
 */
import type { ByteString } from '../resp/byte-string.js';
import { scanHash } from '../structures/scan-index.js';
import { ExpiryTable } from './expiry-table.js';
import type { HiddenSlots } from './hidden-slots.js';

const KEYS_PER_TICK = 20;
const TICK_MS = 100;
/** Redis keeps sampling within one tick while a larger share of the keys has expired. */
const ACCEPTED_SHARE = 0.1;
const NEVER = Number.POSITIVE_INFINITY;

export class SampledExpiryTable extends ExpiryTable {
  readonly #seed: number;
  /** Keys not yet assigned to the tick that will find them, by expiry time. */
  readonly #live: ExpiryTable;
  /** Expired keys, by the time of the tick that finds them. */
  readonly #stale: ExpiryTable;

  constructor(hidden: HiddenSlots, seed: number) {
    super(hidden);
    this.#seed = seed;
    this.#live = new ExpiryTable(hidden);
    this.#stale = new ExpiryTable(hidden);
  }

  override set(key: ByteString, atMs: bigint | number): void {
    super.set(key, atMs);
    this.#live.set(key, atMs);
    this.#stale.delete(key);
  }

  override delete(key: ByteString): boolean {
    this.#live.delete(key);
    this.#stale.delete(key);
    return super.delete(key);
  }

  override clear(): void {
    super.clear();
    this.#live.clear();
    this.#stale.clear();
  }

  override onHiddenChanged(): void {
    super.onHiddenChanged();
    this.#live.onHiddenChanged();
    this.#stale.onHiddenChanged();
  }

  override get nextCycleAtMs(): number | null {
    const foundAtMs = this.#stale.nextDueAtMs;
    if (foundAtMs === null || this.#findsAll) return this.nextDueAtMs;
    return Math.min(foundAtMs, this.#live.nextDueAtMs ?? NEVER);
  }

  /** Goes through the deadlines and ticks in order, so that one cycle after skipped time removes the same keys as many cycles. */
  override *keysToRemove(untilMs: number): Generator<ByteString> {
    for (let atMs = this.nextCycleAtMs; atMs !== null && atMs <= untilMs; atMs = this.nextCycleAtMs) {
      const ticks = Math.ceil(this.size / KEYS_PER_TICK);
      for (const key of this.#live.keysToRemove(atMs)) {
        this.#live.delete(key);
        this.#stale.set(key, atMs + (scanHash(`${this.#seed} ${key}`) % ticks) * TICK_MS);
      }
      for (const key of this.#stale.keysToRemove(this.#findsAll ? NEVER : atMs)) {
        const deadlineMs = this.get(key) as number;
        // A key is live again if the date has been set back.
        if (deadlineMs > untilMs) this.set(key, deadlineMs);
        else yield key;
      }
    }
  }

  /** Whether one tick finds every expired key. */
  get #findsAll(): boolean {
    return this.size <= KEYS_PER_TICK || this.#stale.size > this.size * ACCEPTED_SHARE;
  }
}
