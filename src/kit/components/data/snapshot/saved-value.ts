/**
 * A snapshot's value that stays a DUMP payload until it is used. readSnapshot() or the first restore decodes
 * the payload to validate it and measure its size. Later restores skip that work.
 */
import {
  PackedValue,
  type ValueMetadata,
  valueMetadataOf,
} from '../../../../server/keyspace/packed-value.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import {
  createDumpPayload,
  uncompressedPayloadLength,
  versionOfPayload,
} from '../../../../server/rdb/dump-payload.js';
import type { ValueLimits } from '../../../../server/rdb/value-codec.js';
import { type Bulk, bytesToBulk } from '../../../../server/resp/long-bytes.js';
import { convertToRdbVersion, decodePayload, isPortable, shiftTimestamps } from './values.js';

/** The Unix time (in January 1970) from which all deadlines take the same number of bytes in a payload. */
const FIRST_WIDE_TIME_MS = 2 ** 31;

/** How a shard decodes and replicates values. */
export interface ValueFormat {
  /** An id that is equal for shards that treat every payload alike. */
  readonly id: string;
  /**
   * An id that is equal for shards that encode hashes and sorted sets alike; null if no value stays packed.
   */
  readonly limitsId: string | null;
  readonly limits: ValueLimits;
  readonly rdbVersion: number;
  /** The RDB version of the payloads that replicas and the AOF get. */
  readonly streamRdbVersion: number;
}

/** The `id` of a format that fits the shards of every release, if they have its limits. */
const ANY_RELEASE = 'any';

/** The format in which readSnapshot() measures the values that all releases store alike. */
export function portableFormat(limits: ValueLimits, rdbVersion: number): ValueFormat {
  return { id: ANY_RELEASE, limitsId: limitsIdOf(limits), limits, rdbVersion, streamRdbVersion: rdbVersion };
}

export function limitsIdOf({ hash, zset }: ValueLimits): string {
  return String([
    hash.maxListpackEntries,
    hash.maxListpackValue,
    zset.maxListpackEntries,
    zset.maxListpackValue,
  ]);
}

/** A value's payloads and format from its first decoding, which later restores share. */
interface Origin {
  /** The payload in the snapshot, in base64. */
  readonly saved: string;
  readonly format: ValueFormat;
  readonly shiftMs: number | null;
  /**
   * The payload for replicas and the AOF. A different `shiftMs` changes the timestamps in it, but not its
   * length. It is made when it is first needed.
   */
  payload: Bulk | null;
  readonly payloadLength: number;
  /** The results of derive(), by their ids. */
  derived?: Map<string, unknown>;
}

export class SavedValue extends PackedValue {
  readonly origin: Origin;
  /** The milliseconds to add to the timestamps in the saved value; null if it has none. */
  readonly shiftMs: number | null;

  private constructor(origin: Origin, measures: ValueMetadata, shiftMs: number | null) {
    super(measures);
    this.origin = origin;
    this.shiftMs = shiftMs;
  }

  /**
   * Measures a decoded value, and returns its undecoded form.
   * @param value the result of decoding `saved` in that format and with that shift. It is not kept.
   */
  static of(value: StoredValue, saved: string, format: ValueFormat, shiftMs: number | null): SavedValue {
    const payloadLength = uncompressedPayloadLength(value, format.streamRdbVersion);
    const origin = { saved, format, shiftMs, payload: null, payloadLength };
    return new SavedValue(origin, valueMetadataOf(value), shiftMs);
  }

  /** The payload for replicas and the AOF. */
  get payload(): Bulk {
    const { origin } = this;
    if (this.shiftMs !== origin.shiftMs) return streamPayloadOf(this.unpack(), origin.format);
    origin.payload ??= streamPayloadOf(this.unpack(), origin.format);
    return origin.payload;
  }

  unpack(): StoredValue {
    const { saved, format } = this.origin;
    const payload = Buffer.from(saved, 'base64');
    const value = decodePayload(payload, format.limits) as StoredValue;
    return adaptToShard(value, payload, format, this.shiftMs);
  }

  derive<Result>(id: string, compute: (value: StoredValue) => Result): Result {
    this.origin.derived ??= new Map();
    const { derived } = this.origin;
    if (!derived.has(id)) derived.set(id, compute(this.unpack()));
    return derived.get(id) as Result;
  }

  /**
   * Returns this value adjusted for another restore, or null if its payload has to be decoded and measured
   * again.
   */
  reusedFor(saved: string, format: ValueFormat, shiftMs: number | null): SavedValue | null {
    const { origin, bytes, sizeBin, fieldExpiryAtMs: oldAtMs } = this;
    if (saved !== origin.saved) return null;
    if (origin.format.id === ANY_RELEASE && origin.format.limitsId === format.limitsId && shiftMs === null)
      return new SavedValue({ ...origin, format }, this, null);
    if (format.id !== origin.format.id) return null;
    if (shiftMs === this.shiftMs) return this;
    if (shiftMs === null || this.shiftMs === null) return null;
    if (oldAtMs === null) return new SavedValue(origin, this, shiftMs);
    const fieldExpiryAtMs = oldAtMs + shiftMs - this.shiftMs;
    if (Math.min(oldAtMs, fieldExpiryAtMs) < FIRST_WIDE_TIME_MS) return null;
    return new SavedValue(origin, { bytes, sizeBin, fieldExpiryAtMs }, shiftMs);
  }
}

/** Adjusts a newly decoded value's timestamps and encoding to the clock and RDB version of a shard. */
export function adaptToShard(
  value: StoredValue,
  payload: Uint8Array,
  { rdbVersion, limits }: ValueFormat,
  shiftMs: number | null,
): StoredValue {
  if (shiftMs !== null) shiftTimestamps(value, shiftMs);
  const fits = versionOfPayload(payload) === rdbVersion || isPortable(payload[0] as number, value);
  return fits ? value : convertToRdbVersion(value, rdbVersion, limits);
}

export function streamPayloadOf(value: StoredValue, { streamRdbVersion }: ValueFormat): Bulk {
  return bytesToBulk(createDumpPayload(value, streamRdbVersion, false));
}
