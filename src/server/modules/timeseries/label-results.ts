/** Finds the series of one node for a query by label, and makes the reply from those of one or all nodes. */
import type { CommandContext } from '../../commands/context.js';
import type { Database } from '../../keyspace/database.js';
import type { ByteString } from '../../resp/byte-string.js';
import { MapReply, type Reply, SetReply } from '../../resp/reply.js';
import { Bucket } from './bucket.js';
import { seriesMatching } from './label-index.js';
import type { Grouping, LabelQuery } from './label-query.js';
import type { KeyedSeries } from './links.js';
import { EmptyBucketLimit, type RangeRow } from './range.js';
import type { RangeQuery } from './range-query.js';
import { newestRows, rangeRows } from './read-commands.js';
import { isResp3, labelsReply, rowReply } from './replies.js';
import type { Label } from './series.js';

export interface MatchedSeries {
  readonly key: ByteString;
  readonly labels: readonly Label[];
  readonly rows: readonly RangeRow[];
}

const byKey = (a: MatchedSeries, b: MatchedSeries): number => (a.key < b.key ? -1 : Number(a.key > b.key));

export function findLocalSeries(
  context: CommandContext,
  { filters, reads, grouping }: LabelQuery,
): MatchedSeries[] {
  const budget = new EmptyBucketLimit();
  // With GROUPBY, each series is read oldest first even in reverse, which affects the aggregators `first` and
  // `last`.
  const inOrder = (range: RangeQuery): RangeQuery =>
    grouping !== null && range.isReversed
      ? { ...range, isReversed: false, count: Number.POSITIVE_INFINITY }
      : range;
  const rowsOf = (target: KeyedSeries): RangeRow[] => {
    if (typeof reads !== 'string') return rangeRows(context, target, inOrder(reads), budget);
    return reads === 'key' ? [] : newestRows(context, target, reads === 'latest');
  };
  // As in Redis, TS.QUERYINDEX sees the keys of every database.
  const databases: readonly Database[] = reads === 'key' ? context.node.keyspace.databases : [context.db];
  const found: MatchedSeries[] = [];
  for (const db of databases) {
    for (const { key, series } of seriesMatching(db, filters)) {
      if (db.isExpired(key) || context.node.keyspace.hidden.hides(key)) continue;
      found.push({ key, labels: series.settings.labels, rows: rowsOf({ key, series }) });
    }
  }
  return found;
}

export function labelReply(context: CommandContext, query: LabelQuery, all: readonly MatchedSeries[]): Reply {
  const { reads, grouping } = query;
  // Removes duplicates, because two shards can have a key while its slot migrates.
  const found = [...new Map(all.map((one) => [one.key, one])).values()].sort(byKey);
  if (reads === 'key') return new SetReply(found.map(({ key }) => key));
  const entries =
    grouping !== null && typeof reads !== 'string'
      ? groupEntries(context, query, reads, grouping, found)
      : found.map((one) => seriesEntry(context, query, one));
  return isResp3(context) ? new MapReply(entries.flatMap(([key = null, ...rest]) => [key, rest])) : entries;
}

function shownLabels(context: CommandContext, query: LabelQuery, labels: readonly Label[]): Reply {
  const labelled = (name: ByteString) => labels.find(([own]) => own === name)?.[1] ?? null;
  return labelsReply(
    context,
    query.shownLabels === 'all' ? labels : query.shownLabels.map((name) => [name, labelled(name)]),
  );
}

function seriesEntry(
  context: CommandContext,
  query: LabelQuery,
  { key, labels, rows }: MatchedSeries,
): Reply[] {
  const { reads } = query;
  const head = [key, shownLabels(context, query, labels)];
  const samples = rows.map((row) => rowReply(context, row));
  if (typeof reads === 'string') return [...head, samples[0] ?? []];
  if (!isResp3(context)) return [...head, samples];
  return [...head, new MapReply(['aggregators', [...(reads.aggregation?.aggregators ?? [])]]), samples];
}

function groupEntries(
  context: CommandContext,
  query: LabelQuery,
  range: RangeQuery,
  { label, reducer }: Grouping,
  found: readonly MatchedSeries[],
): Reply[][] {
  const groups = new Map<ByteString, MatchedSeries[]>();
  for (const one of found) {
    const value = one.labels.find(([name]) => name === label)?.[1];
    if (value !== undefined && groups.get(value)?.push(one) === undefined) groups.set(value, [one]);
  }
  return [...groups.keys()].sort().map((value) => {
    const members = groups.get(value) ?? [];
    const sources = members.map(({ key }) => key);
    const samples = reduced(members, reducer, range).map((row) => rowReply(context, row));
    const own: Label[] = [[label, value]];
    const name = `${label}=${value}`;
    if (isResp3(context))
      return [
        name,
        shownLabels(context, query, own),
        new MapReply(['reducers', [reducer]]),
        new MapReply(['sources', sources]),
        samples,
      ];
    return [
      name,
      shownLabels(context, query, [...own, ['__reducer__', reducer], ['__source__', sources.join(',')]]),
      samples,
    ];
  });
}

function reduced(
  members: readonly MatchedSeries[],
  reducer: Grouping['reducer'],
  { isReversed, count }: RangeQuery,
): RangeRow[] {
  const buckets = new Map<bigint, Bucket>();
  for (const { rows } of members) {
    for (const { time, values } of rows) {
      const bucket = buckets.get(time) ?? new Bucket(time);
      buckets.set(time, bucket);
      bucket.add({ time, value: values[0] ?? Number.NaN });
    }
  }
  return [...buckets.values()]
    .sort((a, b) => (a.start < b.start === isReversed ? 1 : -1))
    .slice(0, count)
    .map((bucket) => ({
      time: bucket.start,
      values: [reducer === 'sum' && bucket.count === 0 ? Number.NaN : bucket.result(reducer)],
    }));
}
