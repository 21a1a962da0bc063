/** The arguments that TS.RANGE, TS.MRANGE and their reverse forms share. */
import type { ByteString } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { parseBigInteger } from '../../resp/integer.js';
import {
  integerArgumentOrThrow,
  matchKeyword,
  nonNegativeArgument,
  parseTimeRange,
  type TimeRange,
  type TsArguments,
  throwArityError,
  throwTsdbError,
} from './arguments.js';
import { AGGREGATORS, type Aggregator, type BucketSpec } from './bucket.js';

export interface Aggregation extends BucketSpec {
  readonly aggregators: readonly Aggregator[];
  readonly fillsEmpty: boolean;
  /** The offset that BUCKETTIMESTAMP adds to a bucket's start time. */
  readonly shift: bigint;
}

export interface RangeQuery extends TimeRange {
  readonly isReversed: boolean;
  readonly isLatest: boolean;
  readonly count: number;
  readonly aggregation: Aggregation | null;
  /** The timestamps of FILTER_BY_TS, ascending; null without it. */
  readonly times: readonly bigint[] | null;
  readonly values: { readonly min: number; readonly max: number } | null;
}

const MAX_AGGREGATORS = 16;
/** Redis ignores FILTER_BY_TS timestamps beyond this number. */
const MAX_FILTER_TIMES = 128;
/** For each BUCKETTIMESTAMP value, the offset from the bucket's start, in half buckets. */
const POSITIONS = new Map(
  Object.entries({ '-': 0n, start: 0n, low: 0n, '~': 1n, mid: 1n, '+': 2n, end: 2n, high: 2n }),
);

/** @param args the arguments, beginning with fromTimestamp. */
export function parseRangeQuery(args: TsArguments, isReversed: boolean): RangeQuery {
  const span = parseTimeRange(args.texts[0], args.texts[1]);
  const count = countIn(args);
  const aggregation = aggregationIn(args);
  const alignment = alignmentIn(args, span, aggregation !== null);
  return {
    ...span,
    isReversed,
    isLatest: args.has('latest'),
    count,
    aggregation: aggregation && { ...aggregation, alignment },
    values: valuesIn(args),
    times: timesIn(args),
  };
}

/** Parses the aggregators and the bucket duration after AGGREGATION. */
export function parseBuckets([names, length]: readonly ByteString[]): Pick<
  Aggregation,
  'aggregators' | 'duration'
> {
  const duration = integerArgumentOrThrow(length, "Couldn't parse AGGREGATION");
  const aggregators = (names ?? '')
    .split(',', MAX_AGGREGATORS + 1)
    .map((name) => matchKeyword(AGGREGATORS, name) ?? throwTsdbError('Unknown aggregation type'));
  if (aggregators.length > MAX_AGGREGATORS)
    throwTsdbError(`at most ${MAX_AGGREGATORS} aggregators can be given`);
  return duration > 0n
    ? { aggregators, duration }
    : throwTsdbError('bucketDuration must be greater than zero');
}

function countIn({ words, texts }: TsArguments): number {
  // COUNT is also the name of an aggregator, so it is skipped after AGGREGATION or REDUCE.
  const at = words.findIndex(
    (word, index) => word === 'count' && !['aggregation', 'reduce'].includes(words[index - 1] ?? ''),
  );
  if (at < 0) return Number.POSITIVE_INFINITY;
  const count = integerArgumentOrThrow(
    texts[at + 1] ?? throwTsdbError('COUNT argument is missing'),
    "Couldn't parse COUNT",
  );
  return count > 0n ? Number(count) : throwTsdbError('Invalid COUNT value');
}

function aggregationIn({ words, texts }: TsArguments): Omit<Aggregation, 'alignment'> | null {
  const at = words.indexOf('aggregation');
  if (at < 0) return null;
  const buckets = parseBuckets(texts.slice(at + 1, at + 3));
  const [emptyAt, positionAt] = [words.indexOf('empty'), words.indexOf('buckettimestamp')];
  if (![-1, at + 3, at + 5].includes(emptyAt))
    throwTsdbError('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag');
  if (![-1, at + 3, at + 4].includes(positionAt))
    throwTsdbError('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag');
  const position = positionAt < 0 ? '-' : (words[positionAt + 1] ?? throwArityError());
  const halves = POSITIONS.get(position) ?? throwTsdbError('unknown BUCKETTIMESTAMP parameter');
  return { ...buckets, fillsEmpty: emptyAt >= 0, shift: (buckets.duration * halves) / 2n };
}

function alignmentIn(
  { words, texts }: TsArguments,
  { from, to }: TimeRange,
  hasAggregation: boolean,
): bigint {
  const at = words.indexOf('align');
  if (at < 0) return 0n;
  const word = words[at + 1] ?? throwArityError();
  const [isStart, isEnd] = [word === 'start' || word === '-', word === 'end' || word === '+'];
  const alignment = isStart ? from : isEnd ? to : nonNegativeArgument(word, 'unknown ALIGN parameter');
  if (!hasAggregation) throwTsdbError('ALIGN parameter can only be used with AGGREGATION');
  if (isStart && texts[0] === '-')
    throwTsdbError('start alignment can only be used with explicit start timestamp');
  if (isEnd && texts[1] === '+') throwTsdbError('end alignment can only be used with explicit end timestamp');
  return alignment;
}

function valuesIn(args: TsArguments): RangeQuery['values'] {
  const given = args.after('filter_by_value');
  if (given === null) return null;
  const [min, max] = given;
  if (min === undefined || max === undefined)
    return throwTsdbError('FILTER_BY_VALUE one or more arguments are missing');
  return {
    min: parseDouble(min) ?? throwTsdbError("Couldn't parse MIN"),
    max: parseDouble(max) ?? throwTsdbError("Couldn't parse MAX"),
  };
}

function timesIn(args: TsArguments): RangeQuery['times'] {
  const given = args.after('filter_by_ts');
  if (given === null) return null;
  const times = new Set<bigint>();
  for (const text of given.slice(0, MAX_FILTER_TIMES)) {
    const time = parseBigInteger(text);
    if (time === null || time < 0n) break;
    times.add(time);
  }
  if (times.size === 0) throwTsdbError('FILTER_BY_TS one or more arguments are missing');
  return [...times].sort((a, b) => Number(a - b));
}
