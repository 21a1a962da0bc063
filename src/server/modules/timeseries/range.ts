/** Reads a range of one series: the span, FILTER_BY_TS, FILTER_BY_VALUE, aggregation and COUNT, in this order. */
import { maxTime, minTime, throwTsdbError } from './arguments.js';
import { Bucket, type BucketSpec, bucketStart, bucketTimestamp } from './bucket.js';
import { AdjacentSamples } from './neighbours.js';
import type { Aggregation, RangeQuery } from './range-query.js';
import type { Sample } from './samples.js';
import type { Series } from './series.js';

/** A row of a range reply: a sample's value, or one value for each aggregator. */
export interface RangeRow {
  readonly time: bigint;
  readonly values: readonly number[];
}

const MAX_EMPTY_BUCKETS = 1_000_000;

/** Limits how many values EMPTY generates for one command, because the stored data does not bound them. */
export class EmptyBucketLimit {
  #left = MAX_EMPTY_BUCKETS;

  spend(values: number): void {
    this.#left -= values;
    if (this.#left < 0)
      throwTsdbError(
        `built-in nodes fill at most ${MAX_EMPTY_BUCKETS} EMPTY buckets in one reply; use longer buckets, a shorter range or COUNT`,
      );
  }
}

export const rowOf = ({ time, value }: Sample): RangeRow => ({ time, values: [value] });

/** @param open with LATEST, the sample for a compaction destination's unfinished bucket. */
export function readRange(
  series: Series,
  open: Sample | undefined,
  query: RangeQuery,
  budget: EmptyBucketLimit,
): RangeRow[] {
  const passesNewest = series.newest === undefined || query.to > series.newest.time;
  if (passesNewest && losesReverseBuckets(series, open, query)) return [];
  const samples = filtered(series, passesNewest ? open : undefined, query);
  if (query.aggregation !== null) return aggregate(series, samples, query, query.aggregation, budget);
  const rows: RangeRow[] = [];
  for (const sample of samples) if (rows.push(rowOf(sample)) >= query.count) break;
  return rows;
}

/**
 * Redis returns no buckets for a reverse range with LATEST on a compaction destination, if the range ends after the
 * newest sample but does not reach an open bucket, and has no FILTER_BY_TS or FILTER_BY_VALUE.
 */
function losesReverseBuckets({ source }: Series, open: Sample | undefined, query: RangeQuery): boolean {
  const { isReversed, isLatest, aggregation, to, times, values } = query;
  if (!isReversed || !isLatest || aggregation === null || source === null) return false;
  return times === null && values === null && (open === undefined || open.time > to);
}

function* filtered(series: Series, open: Sample | undefined, query: RangeQuery): Generator<Sample, void> {
  const { from, to, isReversed, times, values } = query;
  const isWanted = ({ value }: Sample): boolean =>
    values === null || (value >= values.min && value <= values.max);
  const extra =
    open && open.time >= from && open.time <= to && (times?.includes(open.time) ?? true) && isWanted(open)
      ? [open]
      : [];
  const spans = times
    ?.filter((time) => time >= from && time <= to)
    .map((time) => ({ from: time, to: time })) ?? [query];
  if (isReversed) yield* extra;
  for (const span of isReversed ? spans.reverse() : spans)
    for (const sample of series.within(span, isReversed)) if (isWanted(sample)) yield sample;
  if (!isReversed) yield* extra;
}

/** Yields each bucket together with the first sample beyond it, if any. */
function* bucketsOf(
  samples: Iterable<Sample>,
  grid: BucketSpec,
): Generator<[Bucket, Sample | undefined], void> {
  let bucket: Bucket | null = null;
  let end = 0n;
  for (const sample of samples) {
    if (bucket === null || sample.time >= end || sample.time < bucket.start) {
      if (bucket !== null) yield [bucket, sample];
      bucket = new Bucket(bucketStart(sample.time, grid));
      end = bucket.start + grid.duration;
    }
    bucket.add(sample);
  }
  if (bucket !== null) yield [bucket, undefined];
}

function aggregate(
  series: Series,
  samples: Iterable<Sample>,
  query: RangeQuery,
  aggregation: Aggregation,
  budget: EmptyBucketLimit,
): RangeRow[] {
  const { aggregators, duration, fillsEmpty, shift } = aggregation;
  const step = query.isReversed ? -duration : duration;
  const [behind, ahead] = query.isReversed ? (['after', 'before'] as const) : (['before', 'after'] as const);
  const rows: RangeRow[] = [];
  const neighbours = new AdjacentSamples(series);
  let last = Number.NaN;
  let previous: Bucket | undefined;

  /** Computes twa. Within the range, a bucket's neighbouring samples are those that passed the filters. */
  const timeWeighted = (bucket: Bucket, following?: Sample): number => {
    const [from, end] = [maxTime(bucket.start, query.from), bucket.start + duration];
    neighbours.addTo(bucket, { from, to: minTime(end - 1n, query.to) });
    if (bucket.count > 0 && previous !== undefined) bucket[behind] = previous.last;
    if (bucket.count > 0 && following !== undefined) bucket[ahead] = following;
    return bucket.timeWeightedAverage({ from, to: minTime(end, query.to) });
  };
  const add = (bucket: Bucket, following?: Sample): void => {
    if (bucket.count > 0) last = bucket.last.value;
    const values = aggregators.map((aggregator) =>
      aggregator === 'twa'
        ? timeWeighted(bucket, following)
        : aggregator === 'last'
          ? last
          : bucket.result(aggregator),
    );
    rows.push({ time: bucketTimestamp(bucket.start) + shift, values });
  };

  for (const [bucket, following] of bucketsOf(samples, aggregation)) {
    if (fillsEmpty && previous !== undefined) {
      const count = Math.min(Number((bucket.start - previous.start) / step) - 1, query.count - rows.length);
      budget.spend(count * aggregators.length);
      for (let index = 1; index <= count; index++) add(new Bucket(previous.start + BigInt(index) * step));
    }
    if (rows.length < query.count && (fillsEmpty || aggregators.some((one) => bucket.feeds(one))))
      add(bucket, following);
    if (rows.length >= query.count) break;
    previous = bucket;
  }
  return rows;
}
