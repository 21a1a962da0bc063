/**
 * Recomputes a compaction rule's bucket from a checkpoint shortly before the changed sample. The totals equal those of a
 * full recomputation, to the last digit.
 */
import type { TimeRange } from './arguments.js';
import { Bucket } from './bucket.js';
import type { Sample } from './samples.js';
import type { CompactionRule, Series } from './series.js';

const SAMPLES_PER_CHECKPOINT = 64;

interface Checkpoint {
  /** The totals of the samples before `time`. */
  readonly totals: Bucket;
  readonly time: bigint;
}

/**
 * For each rule, the checkpoints of its last computed bucket. They become invalid when retention drops that bucket's first
 * sample.
 */
const byRule = new WeakMap<
  CompactionRule,
  { readonly first: Sample | undefined; readonly list: Checkpoint[] }
>();

/** Drops the checkpoints after `time`. Call it when samples from then on may have changed. */
export function dropCheckpointsAfter(rule: CompactionRule, time: bigint): void {
  const list = byRule.get(rule)?.list ?? [];
  while (list.length > 0 && list.at(-1)!.time > time) list.pop();
}

export function recomputeBucket(
  source: Pick<Series, 'within'>,
  rule: CompactionRule,
  span: TimeRange,
): Bucket {
  const [first] = source.within(span);
  const known = byRule.get(rule);
  const list = known !== undefined && known.first === first ? known.list : [];
  byRule.set(rule, { first, list });
  const last = list.at(-1);
  const bucket = last?.totals.copy() ?? new Bucket(span.from);
  let added = 0;
  for (const sample of source.within({ from: last?.time ?? span.from, to: span.to })) {
    if (++added % SAMPLES_PER_CHECKPOINT === 0) list.push({ totals: bucket.copy(), time: sample.time });
    bucket.add(sample);
  }
  return bucket;
}
