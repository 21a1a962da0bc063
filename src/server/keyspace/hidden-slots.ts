/**
 * Slots whose keys are stored, but not listed, actively expired or evicted: in Valkey those that an atomic
 * migration is filling, since Redis 8.4 those of other shards.
 */
import type { ByteString } from '../resp/byte-string.js';
import { slotOfKey } from './slot-of-key.js';

export class HiddenSlots {
  slots: ReadonlySet<number> = new Set();

  /** Whether INFO keyspace counts the hidden keys. Redis does, and Valkey does not. */
  areCounted = false;

  get uncounted(): Iterable<number> {
    return this.areCounted ? [] : this.slots;
  }

  get isEmpty(): boolean {
    return this.slots.size === 0;
  }

  hides(key: ByteString): boolean {
    return this.slots.size !== 0 && this.slots.has(slotOfKey(key));
  }
}
