/** Updates the destination series of compaction rules when their source changes. */
import type { CommandContext } from '../../commands/context.js';
import type { TimeRange } from './arguments.js';
import { Bucket, bucketStart, bucketTimestamp } from './bucket.js';
import { dropCheckpointsAfter, recomputeBucket } from './checkpoints.js';
import {
  type CompactionLink,
  compactionDestinationsOf,
  compactionSourceOf,
  type KeyedSeries,
} from './links.js';
import { AdjacentSamples } from './neighbours.js';
import type { Sample } from './samples.js';
import type { CompactionRule, Series } from './series.js';

/** Applies the compaction rules after a sample was stored that advances the series' `newest`. */
export function compactAppended(context: CommandContext, source: KeyedSeries, sample: Sample): void {
  for (const { rule, key, series } of compactionDestinationsOf(context, source)) {
    const start = bucketStart(sample.time, rule);
    if (rule.hasBegun && start > rule.open.start) {
      const closed = rule.open;
      closed.after = sample;
      const result = resultOf(rule, closed);
      if (result !== undefined) {
        series.store(result);
        context.db.signalModified(key, 0);
        context.notify('d', 'ts.add:dest', key);
      }
      rule.open = new Bucket(start);
      rule.open.before = closed.last;
    }
    rule.hasBegun = true;
    rule.open.start = start;
    rule.open.add(sample);
  }
}

/** Applies the compaction rules after a late or repeated sample was stored. */
export function compactChanged(context: CommandContext, source: KeyedSeries, time: bigint): void {
  for (const rule of source.series.rules) dropCheckpointsAfter(rule, time);
  for (const link of compactionDestinationsOf(context, source)) {
    const { rule } = link;
    const start = bucketStart(time, rule);
    if (start >= newestStart(source.series, rule)) rule.open = bucketAt(source.series, rule, start);
    else {
      computeAgain(source.series, link, start);
      context.db.signalModified(link.key, 0);
    }
  }
}

/**
 * Applies the compaction rules after samples were deleted. It recomputes the buckets at both ends of the range, and the
 * open bucket if the range reaches it.
 */
export function compactDeleted(context: CommandContext, source: KeyedSeries, { from, to }: TimeRange): void {
  for (const rule of source.series.rules) dropCheckpointsAfter(rule, from);
  for (const link of compactionDestinationsOf(context, source)) {
    const { rule, series, key } = link;
    const [first, last, open] = [
      bucketStart(from, rule),
      bucketStart(to, rule),
      newestStart(source.series, rule),
    ];
    for (const start of new Set([first, last])) if (start < open) computeAgain(source.series, link, start);
    series.delete({ from: first + rule.duration, to: last - 1n });
    if (last >= open) {
      series.delete({ from: open, to: rule.open.start });
      rule.open = bucketAt(source.series, rule, open);
      rule.hasBegun &&= source.series.newest !== undefined;
    }
    context.db.signalModified(key, 0);
  }
}

/** What LATEST adds to a destination: the result of the bucket that is still open. Redis finds it only in database 0. */
export function openBucketSampleOf(context: CommandContext, destination: KeyedSeries): Sample | undefined {
  const link = context.db.index === 0 ? compactionSourceOf(context, destination) : null;
  return link?.rule.hasBegun ? resultOf(link.rule, link.rule.open) : undefined;
}

function newestStart(source: Series, rule: CompactionRule): bigint {
  return bucketStart(source.newest?.time ?? 0n, rule);
}

function bucketAt(source: Series, rule: CompactionRule, start: bigint): Bucket {
  const { duration, aggregator } = rule;
  const span = { from: start, to: start + duration - 1n };
  const bucket = recomputeBucket(source, rule, span);
  if (aggregator === 'twa') new AdjacentSamples(source).addTo(bucket, span);
  return bucket;
}

function computeAgain(source: Series, { rule, series }: CompactionLink, start: bigint): void {
  const result = resultOf(rule, bucketAt(source, rule, start));
  if (result !== undefined) series.backfill(result);
  else series.delete({ from: bucketTimestamp(start), to: bucketTimestamp(start) });
}

function resultOf({ aggregator, duration }: CompactionRule, bucket: Bucket): Sample | undefined {
  if (!bucket.feeds(aggregator)) return undefined;
  const { start } = bucket;
  const value =
    aggregator === 'twa'
      ? bucket.timeWeightedAverage({ from: bucketTimestamp(start), to: start + duration })
      : bucket.result(aggregator);
  return { time: bucketTimestamp(start), value };
}
