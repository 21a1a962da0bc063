/** The value of a time series key, and its form in RDB data. */
import {
  type ModuleReader,
  type ModuleType,
  ModuleValue,
  type ModuleWriter,
} from '../../keyspace/values/module-value.js';
import { RdbFormatError, UnsupportedValueError } from '../../rdb/rdb-format-error.js';
import type { ByteString } from '../../resp/byte-string.js';
import { MAX_TIME, maxTime, type TimeRange } from './arguments.js';
import { AGGREGATORS, type Aggregator, Bucket, type BucketSpec } from './bucket.js';
import { DUPLICATE_POLICIES, type DuplicatePolicy, isChunkSize } from './directives.js';
import { type Sample, Samples } from './samples.js';

export type Label = readonly [name: ByteString, value: ByteString];

export interface SeriesSettings {
  /** The retention in milliseconds; 0 keeps samples forever. */
  readonly retention: bigint;
  readonly chunkSize: number;
  readonly isCompressed: boolean;
  readonly duplicatePolicy: DuplicatePolicy;
  readonly ignoredTime: bigint;
  readonly ignoredValue: number;
  readonly labels: readonly Label[];
}

export interface CompactionRule extends BucketSpec {
  destination: ByteString;
  readonly aggregator: Aggregator;
  /** The bucket of the newest sample. */
  open: Bucket;
  /**
   * False until a sample is appended, and again after TS.DEL empties the source. As in Redis, the next sample then
   * joins the open bucket whatever its timestamp.
   */
  hasBegun: boolean;
}

/**
 * Expired samples are deleted when a new sample finds more than this many. Redis frees only whole chunks, so raising
 * RETENTION brings recent ones back.
 */
const MAX_EXPIRED_SAMPLES = 1024;
const SAMPLE_BYTES = 16;
/** The estimated size of a compressed sample, if the value changes with every sample. */
const COMPRESSED_SAMPLE_BYTES = 4;
const SERIES_BYTES = 328;

/** Our RDB layout differs from Redis's, so it has a version far from Redis's own, which count up from 0. */
const OWN_ENCODING_VERSION = 1023;

export const seriesType: ModuleType = {
  name: 'TSDB-TYPE',
  encodingVersion: OWN_ENCODING_VERSION,
  allowsCopy: true,
  read(fields, version) {
    if (version === OWN_ENCODING_VERSION) return readSeries(fields);
    throw new UnsupportedValueError(
      'built-in nodes cannot load a time series that a real server has dumped; copy its samples with TS.RANGE and TS.MADD',
    );
  },
};

/**
 * A time series. A compaction rule applies only while both of its keys exist and name each other. So deletion, expiry and
 * eviction need no hook, and the two keys can be loaded in any order. Read `rules` and `source` through links.ts.
 */
export class Series extends ModuleValue {
  readonly moduleType = seriesType;
  readonly samples: Samples;
  rules: CompactionRule[] = [];
  source: ByteString | null = null;
  /** The sample that TS.GET and retention use. After a compaction's backfill(), it can differ from the last. */
  newest: Sample | undefined;
  #settings: SeriesSettings;
  #labelBytes = 0;

  constructor(settings: SeriesSettings, samples = new Samples()) {
    super();
    this.samples = samples;
    this.#settings = settings;
    this.alter({});
  }

  get settings(): SeriesSettings {
    return this.#settings;
  }

  get samplesPerChunk(): number {
    const { chunkSize, isCompressed } = this.#settings;
    return Math.floor(chunkSize / (isCompressed ? COMPRESSED_SAMPLE_BYTES : SAMPLE_BYTES));
  }

  get chunkCount(): number {
    return Math.max(1, Math.ceil(this.samples.size / this.samplesPerChunk));
  }

  get bytes(): number {
    return SERIES_BYTES + this.#labelBytes + this.chunkCount * this.#settings.chunkSize;
  }

  /** The oldest timestamp within the retention period. */
  get retainedFrom(): bigint {
    const { retention } = this.#settings;
    return retention === 0n ? 0n : maxTime((this.newest?.time ?? 0n) - retention, 0n);
  }

  alter(changes: Partial<SeriesSettings>): void {
    this.#settings = { ...this.#settings, ...changes };
    this.#labelBytes = this.#settings.labels.reduce(
      (sum, [name, value]) => sum + name.length + value.length + 32,
      0,
    );
  }

  label(name: ByteString): ByteString | undefined {
    return this.#settings.labels.find(([own]) => own === name)?.[1];
  }

  /** The samples that have not expired. */
  within({ from, to }: TimeRange, isReversed = false): Generator<Sample, void> {
    return this.samples.within({ from: maxTime(from, this.retainedFrom), to }, isReversed);
  }

  store(sample: Sample): void {
    this.samples.set(sample);
    if (sample.time >= (this.newest?.time ?? 0n)) this.newest = sample;
    const { retainedFrom } = this;
    if (retainedFrom > 0n && this.samples.countBefore(retainedFrom) > MAX_EXPIRED_SAMPLES)
      this.samples.delete({ from: 0n, to: retainedFrom - 1n });
  }

  /** Stores a recomputed bucket. As in Redis, one that is later than `newest` does not replace it. */
  backfill(sample: Sample): void {
    if (this.newest !== undefined && sample.time > this.newest.time) this.samples.set(sample);
    else this.store(sample);
  }

  /** @returns the number of deleted samples. */
  delete(span: TimeRange): number {
    const count = this.samples.delete(span);
    if (this.newest !== undefined && this.samples.get(this.newest.time) === undefined)
      this.newest = this.samples.newest;
    return count;
  }

  copy(): Series {
    const copy = new Series(this.#settings, this.samples.copy());
    copy.rules = this.rules.map((rule) => ({ ...rule, open: rule.open.copy() }));
    copy.source = this.source;
    copy.newest = this.newest;
    return copy;
  }

  override onCopied(): void {
    this.rules = [];
    this.source = null;
  }

  override onRenamed(from: ByteString, to: ByteString, valueAt: (key: ByteString) => unknown): void {
    this.rules = this.rules.filter(({ destination }) => {
      const other = valueAt(destination);
      if (!(other instanceof Series) || other.source !== from) return false;
      other.source = to;
      return true;
    });
    const source = this.source === null ? null : valueAt(this.source);
    const rule =
      source instanceof Series ? source.rules.find(({ destination }) => destination === from) : undefined;
    if (rule === undefined || !(source instanceof Series)) {
      this.source = null;
      return;
    }
    source.rules = source.rules.filter(({ destination }) => destination !== to);
    rule.destination = to;
  }

  write(fields: ModuleWriter): void {
    writeSettings(fields, this.#settings);
    const bytes = new DataView(new ArrayBuffer(this.samples.size * SAMPLE_BYTES));
    let at = 0;
    for (const { time, value } of this.samples.within({ from: 0n, to: MAX_TIME })) {
      bytes.setBigInt64(at, time, true);
      bytes.setFloat64(at + 8, Number.isNaN(value) ? Number.NaN : value, true);
      at += SAMPLE_BYTES;
    }
    fields.bytes(new Uint8Array(bytes.buffer));
    fields.signed(this.newest?.time ?? 0n);
    fields.number(this.source === null ? 0 : 1);
    if (this.source !== null) fields.string(this.source);
    fields.number(this.rules.length);
    for (const rule of this.rules) writeRule(fields, rule);
  }
}

function check(isValid: boolean): asserts isValid {
  if (!isValid) throw new RdbFormatError('Broken module data');
}

function readWord<Word extends string>(fields: ModuleReader, words: readonly Word[]): Word {
  const text = fields.string();
  const word = words.find((one) => one === text);
  check(word !== undefined);
  return word;
}

function readTime(fields: ModuleReader): bigint {
  const time = fields.signed();
  check(time >= 0n);
  return time;
}

function writeSettings(fields: ModuleWriter, settings: SeriesSettings): void {
  fields.signed(settings.retention);
  fields.number(settings.chunkSize);
  fields.number(settings.isCompressed ? 1 : 0);
  fields.string(settings.duplicatePolicy);
  fields.signed(settings.ignoredTime);
  fields.double(settings.ignoredValue);
  fields.number(settings.labels.length);
  for (const text of settings.labels.flat()) fields.string(text);
}

function writeRule(fields: ModuleWriter, rule: CompactionRule): void {
  fields.string(rule.destination);
  fields.string(rule.aggregator);
  fields.signed(rule.duration);
  fields.signed(rule.alignment);
  fields.number(rule.hasBegun ? 1 : 0);
  rule.open.write(fields);
}

function readSeries(fields: ModuleReader): Series {
  const series = new Series({
    retention: readTime(fields),
    chunkSize: fields.number(),
    isCompressed: fields.number() === 1,
    duplicatePolicy: readWord(fields, DUPLICATE_POLICIES),
    ignoredTime: readTime(fields),
    ignoredValue: fields.double(),
    labels: Array.from({ length: fields.count() }, (): Label => [fields.string(), fields.string()]),
  });
  const { buffer, byteOffset, length } = fields.bytes();
  check(isChunkSize(series.settings.chunkSize) && length % SAMPLE_BYTES === 0);
  const bytes = new DataView(buffer, byteOffset, length);
  for (let at = 0; at < length; at += SAMPLE_BYTES) {
    const time = bytes.getBigInt64(at, true);
    check(time > (series.samples.newest?.time ?? -1n));
    series.samples.set({ time, value: bytes.getFloat64(at + 8, true) });
  }
  series.newest = series.samples.get(fields.signed()) ?? series.samples.newest;
  series.source = fields.number() === 1 ? fields.string() : null;
  series.rules = Array.from({ length: fields.count() }, () => ({
    destination: fields.string(),
    aggregator: readWord(fields, AGGREGATORS),
    duration: readTime(fields),
    alignment: readTime(fields),
    hasBegun: fields.number() === 1,
    open: Bucket.read(fields),
  }));
  check(series.rules.every(({ duration }) => duration > 0n));
  return series;
}
