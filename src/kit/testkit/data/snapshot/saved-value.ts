/**
 * A snapshot's value that stays a DUMP payload until it is used. The first restore decodes the payload to
 * validate it and measure its size. Restores for later tests skip that work.
 */
import { measuresOf, PackedValue, type ValueMeasures } from '../../../../server/keyspace/packed-value.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import { createDumpPayload, versionOfPayload } from '../../../../server/rdb/dump-payload.js';
import type { ValueLimits } from '../../../../server/rdb/value-codec.js';
import { type Bulk, bytesToBulk } from '../../../../server/resp/long-bytes.js';
import { converted, decode, shiftTimes } from './values.js';

/** The Unix time (in January 1970) from which all deadlines take the same number of bytes in a payload. */
const FIRST_WIDE_TIME_MS = 2 ** 31;

/** How a shard decodes and replicates values. */
export interface ValueFormat {
  /** An id that is equal for shards that treat every payload alike. */
  readonly id: string;
  readonly limits: ValueLimits;
  readonly rdbVersion: number;
  /** The RDB version of the payloads that replicas and the AOF get. */
  readonly streamRdbVersion: number;
}

/** A value's payloads and format from its first decoding, which later restores share. */
interface Origin {
  /** The payload in the snapshot, in base64. */
  readonly saved: string;
  readonly format: ValueFormat;
  readonly shiftMs: number | null;
  /**
   * The payload for replicas and the AOF. A different `shiftMs` changes the timestamps in it, but not its
   * length.
   */
  readonly payload: Bulk;
  /** The results of derive(), by their ids. */
  derived?: Map<string, unknown>;
}

export class SavedValue extends PackedValue {
  readonly origin: Origin;
  /** The milliseconds to add to the timestamps in the saved value; null if it has none. */
  readonly shiftMs: number | null;

  private constructor(origin: Origin, measures: ValueMeasures, shiftMs: number | null) {
    super(measures);
    this.origin = origin;
    this.shiftMs = shiftMs;
  }

  /**
   * Measures a decoded value, and returns its undecoded form.
   * @param value the result of decoding `saved` in that format and with that shift. It is not kept.
   */
  static of(value: StoredValue, saved: string, format: ValueFormat, shiftMs: number | null): SavedValue {
    const origin = { saved, format, shiftMs, payload: streamPayloadOf(value, format) };
    return new SavedValue(origin, measuresOf(value), shiftMs);
  }

  /** The payload for replicas and the AOF. */
  get payload(): Bulk {
    const { shiftMs, payload, format } = this.origin;
    return this.shiftMs === shiftMs ? payload : streamPayloadOf(this.unpack(), format);
  }

  unpack(): StoredValue {
    const { saved, format } = this.origin;
    const payload = Buffer.from(saved, 'base64');
    const value = decode(payload, format.limits) as StoredValue;
    return adapted(value, versionOfPayload(payload), format, this.shiftMs);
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
    if (saved !== origin.saved || format.id !== origin.format.id) return null;
    if (shiftMs === this.shiftMs) return this;
    if (shiftMs === null || this.shiftMs === null) return null;
    if (oldAtMs === null) return new SavedValue(origin, this, shiftMs);
    const fieldExpiryAtMs = oldAtMs + shiftMs - this.shiftMs;
    if (Math.min(oldAtMs, fieldExpiryAtMs) < FIRST_WIDE_TIME_MS) return null;
    return new SavedValue(origin, { bytes, sizeBin, fieldExpiryAtMs }, shiftMs);
  }
}

/** Adjusts a newly decoded value's timestamps and encoding to the clock and RDB version of a shard. */
export function adapted(
  value: StoredValue,
  savedRdbVersion: number,
  { rdbVersion, limits }: ValueFormat,
  shiftMs: number | null,
): StoredValue {
  if (shiftMs !== null) shiftTimes(value, shiftMs);
  return savedRdbVersion === rdbVersion ? value : converted(value, rdbVersion, limits);
}

export function streamPayloadOf(value: StoredValue, { streamRdbVersion }: ValueFormat): Bulk {
  return bytesToBulk(createDumpPayload(value, streamRdbVersion, false));
}
