/**
 * A stored value that is decoded when it is first used. Many databases can hold the same packed value,
 * because each decodes a copy of its own.
 */
import { sizeBinOf } from './key-sizes.js';
import { valueBytes } from './memory-size.js';
import type { StoredValue } from './values/stored-value.js';

/** What a database has to know about a value in order to store it. */
export interface ValueMetadata {
  /** The estimated memory, without the key. */
  readonly bytes: number;
  readonly sizeBin: number;
  /** When the first field of a hash expires; null if none does. */
  readonly fieldExpiryAtMs: number | null;
}

export abstract class PackedValue implements ValueMetadata {
  readonly bytes: number;
  readonly sizeBin: number;
  readonly fieldExpiryAtMs: number | null;

  constructor({ bytes, sizeBin, fieldExpiryAtMs }: ValueMetadata) {
    this.bytes = bytes;
    this.sizeBin = sizeBin;
    this.fieldExpiryAtMs = fieldExpiryAtMs;
  }

  /** Decodes a new value, which shares no object with any other. */
  abstract unpack(): StoredValue;

  /**
   * Computes a result from the value, and caches it by `id`. Callers share the result, so none may change
   * it. The result must not depend on the times within the value, which differ from test to test.
   */
  abstract derive<Result>(id: string, compute: (value: StoredValue) => Result): Result;
}

export function valueMetadataOf(value: StoredValue): ValueMetadata {
  return { bytes: valueBytes(value), sizeBin: sizeBinOf(value), fieldExpiryAtMs: fieldExpiryOf(value) };
}

export function fieldExpiryOf(value: StoredValue): number | null {
  return typeof value !== 'string' && value.type === 'hash' ? value.nextExpiryAtMs : null;
}
