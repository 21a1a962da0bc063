/** The running totals of one bucket, from which every aggregator gets its result. */
import type { ModuleReader, ModuleWriter } from '../../keyspace/values/module-value.js';
import { maxTime, type TimeRange } from './arguments.js';
import type { Sample } from './samples.js';

export const AGGREGATORS = [
  'avg',
  'sum',
  'min',
  'max',
  'range',
  'count',
  'first',
  'last',
  'std.p',
  'std.s',
  'var.p',
  'var.s',
  'twa',
  'countnan',
  'countall',
] as const;
export type Aggregator = (typeof AGGREGATORS)[number];

/** How time is cut into buckets. */
export interface BucketSpec {
  readonly duration: bigint;
  readonly alignment: bigint;
}

/** The start of the bucket that contains `time`. The first bucket's start can be negative. */
export function bucketStart(time: bigint, { duration, alignment }: BucketSpec): bigint {
  const offset = (time - alignment) % duration;
  return time - (offset < 0n ? offset + duration : offset);
}

/** The timestamp that is stored and shown for a bucket: its start, or 0 if that is negative. */
export function bucketTimestamp(start: bigint): bigint {
  return maxTime(start, 0n);
}

const TOTALS = ['count', 'nanCount', 'sum', 'sumOfSquares', 'min', 'max', 'area'] as const;
const SAMPLES = ['first', 'last', 'before', 'after'] as const;

export const NO_SAMPLE: Sample = { time: 0n, value: Number.NaN };
export const hasNumericValue = ({ value }: Sample): boolean => !Number.isNaN(value);

export class Bucket {
  start: bigint;
  /** The number of samples that are not NaN. `nanCount` counts the others. */
  count = 0;
  nanCount = 0;
  sum = 0;
  sumOfSquares = 0;
  min = Number.POSITIVE_INFINITY;
  max = Number.NEGATIVE_INFINITY;
  /** The area under the straight lines between the samples, for twa. */
  area = 0;
  /** The first and last samples added, ignoring NaN. A reverse range adds the newest first. */
  first = NO_SAMPLE;
  last = NO_SAMPLE;
  /** For twa (time-weighted average): the nearest samples before and after the bucket. */
  before = NO_SAMPLE;
  after = NO_SAMPLE;

  constructor(start: bigint) {
    this.start = start;
  }

  static read(fields: ModuleReader): Bucket {
    const bucket = new Bucket(fields.signed());
    for (const name of TOTALS) bucket[name] = fields.double();
    for (const name of SAMPLES) bucket[name] = { time: fields.signed(), value: fields.double() };
    return bucket;
  }

  write(fields: ModuleWriter): void {
    fields.signed(this.start);
    for (const name of TOTALS) fields.double(this[name]);
    for (const name of SAMPLES) {
      fields.signed(this[name].time);
      fields.double(this[name].value);
    }
  }

  copy(): Bucket {
    return Object.assign(new Bucket(this.start), this);
  }

  add(sample: Sample): void {
    const { value } = sample;
    if (Number.isNaN(value)) {
      this.nanCount++;
      return;
    }
    if (this.count++ === 0) this.first = sample;
    else this.area += areaBetween(this.last, sample);
    this.last = sample;
    this.sum += value;
    this.sumOfSquares += value * value;
    if (value < this.min) this.min = value;
    if (value > this.max) this.max = value;
  }

  /** Whether the bucket has a sample that counts for this aggregator. */
  feeds(aggregator: Aggregator): boolean {
    if (aggregator === 'countnan') return this.nanCount > 0;
    return this.count > 0 || (aggregator === 'countall' && this.nanCount > 0);
  }

  /** For twa, use `timeWeightedAverage`. */
  result(aggregator: Exclude<Aggregator, 'twa'>): number {
    const { count, nanCount, sum } = this;
    if (aggregator === 'count') return count;
    if (aggregator === 'countnan') return nanCount;
    if (aggregator === 'countall') return count + nanCount;
    if (aggregator === 'sum') return sum;
    if (count === 0) return Number.NaN;
    if (aggregator === 'avg') return sum / count;
    if (aggregator === 'range') return this.max - this.min;
    if (aggregator === 'min' || aggregator === 'max') return this[aggregator];
    if (aggregator === 'first' || aggregator === 'last') return this[aggregator].value;
    if (count === 1) return 0;
    const ofPopulation = (this.sumOfSquares - (2 * sum * sum) / count + (sum / count) ** 2 * count) / count;
    const variance = aggregator.endsWith('.s') ? (ofPopulation * count) / (count - 1) : ofPopulation;
    return aggregator.startsWith('std') ? Math.sqrt(variance) : variance;
  }

  /**
   * The time-weighted average from `from` to `to`. On a side without a neighbouring sample, it reaches only to the
   * bucket's outermost sample.
   */
  timeWeightedAverage({ from, to }: TimeRange): number {
    const { before, after } = this;
    if (this.count === 0) return (onLine(before, after, from).value + onLine(before, after, to).value) / 2;
    const [oldest, newest] =
      this.first.time <= this.last.time ? [this.first, this.last] : [this.last, this.first];
    const left = hasNumericValue(before) ? onLine(before, oldest, from) : oldest;
    const right = hasNumericValue(after) ? onLine(newest, after, to) : newest;
    if (left.time === right.time) return oldest.value;
    return (
      (areaBetween(left, oldest) + this.area + areaBetween(newest, right)) / Number(right.time - left.time)
    );
  }
}

function areaBetween(a: Sample, b: Sample): number {
  return ((a.value + b.value) * Math.abs(Number(b.time - a.time))) / 2;
}

function onLine(a: Sample, b: Sample, time: bigint): Sample {
  return { time, value: a.value + (Number(time - a.time) * (b.value - a.value)) / Number(b.time - a.time) };
}
