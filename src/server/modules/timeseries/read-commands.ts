/** The commands that read one series. */
import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { oneKey } from '../../commands/key-specs.js';
import type { ByteString } from '../../resp/byte-string.js';
import { DoubleReply, MapReply, type Reply, SimpleString } from '../../resp/reply.js';
import { MAX_TIME, matchKeyword, TsArguments, throwArityError, throwTsdbError } from './arguments.js';
import { openBucketSampleOf } from './compaction.js';
import { getSeries, timeSeriesCommand } from './declare.js';
import { compactionDestinationsOf, compactionSourceOf, type KeyedSeries } from './links.js';
import { EmptyBucketLimit, type RangeRow, readRange, rowOf } from './range.js';
import { parseRangeQuery, type RangeQuery } from './range-query.js';
import { isResp3, labelsReply, rowReply, timeReply } from './replies.js';
import type { Series } from './series.js';

const ALL_TIME = { from: 0n, to: MAX_TIME };

/** The newest sample as one row, or no row. With LATEST, a compaction's open bucket counts as the newest sample. */
export function newestRows(context: CommandContext, target: KeyedSeries, isLatest: boolean): RangeRow[] {
  const sample = (isLatest ? openBucketSampleOf(context, target) : undefined) ?? target.series.newest;
  return sample === undefined ? [] : [rowOf(sample)];
}

export function rangeRows(
  context: CommandContext,
  target: KeyedSeries,
  query: RangeQuery,
  budget: EmptyBucketLimit,
): RangeRow[] {
  const open = query.isLatest ? openBucketSampleOf(context, target) : undefined;
  return readRange(target.series, open, query, budget);
}

function runGet(context: CommandContext, [key = '', option, ...rest]: readonly ByteString[]): Reply {
  if (rest.length > 0) throwArityError();
  const series = getSeries(context, key);
  if (option !== undefined && !matchKeyword(['latest'], option)) throwTsdbError('wrong 3rd argument');
  const [row] = newestRows(context, { key, series }, option !== undefined);
  return row === undefined ? [] : rowReply(context, row);
}

function range(name: string, summary: string, isReversed: boolean): Command {
  const run = (context: CommandContext, [key = '', ...args]: readonly ByteString[]): Reply => {
    const series = getSeries(context, key);
    const query = parseRangeQuery(new TsArguments(args), isReversed);
    return rangeRows(context, { key, series }, query, new EmptyBucketLimit()).map((row) =>
      rowReply(context, row),
    );
  };
  return timeSeriesCommand({ ...READS_KEY, name, summary, arity: -4, run });
}

function fieldsReply(fields: Readonly<Record<string, Reply>>): Reply {
  return new MapReply(
    Object.entries(fields).flatMap(([name, value]): Reply[] => [new SimpleString(name), value]),
  );
}

function runInfo(context: CommandContext, [key = '', option, ...rest]: readonly ByteString[]): Reply {
  if (rest.length > 0) throwArityError();
  const series = getSeries(context, key);
  const { samples, settings } = series;
  const [oldest] = series.within(ALL_TIME);
  const rules = compactionDestinationsOf(context, { key, series }).map(({ rule }): [ByteString, Reply[]] => [
    rule.destination,
    [timeReply(rule.duration), new SimpleString(rule.aggregator.toUpperCase()), timeReply(rule.alignment)],
  ]);
  return fieldsReply({
    totalSamples: samples.size - samples.countBefore(series.retainedFrom),
    memoryUsage: series.bytes,
    firstTimestamp: timeReply(oldest?.time ?? 0n),
    lastTimestamp: timeReply(series.newest?.time ?? 0n),
    retentionTime: timeReply(settings.retention),
    chunkCount: series.chunkCount,
    chunkSize: settings.chunkSize,
    chunkType: new SimpleString(settings.isCompressed ? 'compressed' : 'uncompressed'),
    duplicatePolicy: new SimpleString(settings.duplicatePolicy),
    labels: labelsReply(context, settings.labels),
    sourceKey: compactionSourceOf(context, { key, series })?.key ?? null,
    rules: isResp3(context) ? new MapReply(rules.flat()) : rules.map((rule) => rule.flat()),
    ignoreMaxTimeDiff: timeReply(settings.ignoredTime),
    ignoreMaxValDiff: new DoubleReply(settings.ignoredValue),
    ...(matchKeyword(['debug'], option) && { keySelfName: key, Chunks: chunksReply(series) }),
  });
}

/** The chunks for TS.INFO DEBUG, as if every full chunk held the same number of samples. */
function chunksReply({ samples, settings, chunkCount, samplesPerChunk }: Series): Reply {
  const all = [...samples.within(ALL_TIME)];
  return Array.from({ length: chunkCount }, (_, index) => {
    const own = all.slice(index * samplesPerChunk, (index + 1) * samplesPerChunk);
    return fieldsReply({
      startTimestamp: timeReply(own[0]?.time ?? -1n),
      endTimestamp: timeReply(own.at(-1)?.time ?? -1n),
      samples: own.length,
      size: settings.chunkSize,
      bytesPerSample: new DoubleReply(own.length === 0 ? 0 : settings.chunkSize / own.length),
    });
  });
}

const READS_KEY = { flags: ['readonly'], keySpecs: [oneKey(1, 'RO')] } as const;

export const seriesReadCommands: readonly Command[] = [
  timeSeriesCommand({
    ...READS_KEY,
    name: 'ts.get',
    summary: 'Returns the newest sample of a series.',
    arity: -2,
    isFast: true,
    run: runGet,
  }),
  timeSeriesCommand({
    ...READS_KEY,
    name: 'ts.info',
    summary: 'Returns the settings, size and rules of a series.',
    arity: -2,
    isFast: true,
    run: runInfo,
  }),
  range('ts.range', 'Returns the samples or buckets of a series, oldest first.', false),
  range('ts.revrange', 'Returns the samples or buckets of a series, newest first.', true),
];
