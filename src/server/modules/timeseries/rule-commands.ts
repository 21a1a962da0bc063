/** TS.CREATERULE and TS.DELETERULE. */
import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { oneKey } from '../../commands/key-specs.js';
import type { ByteString } from '../../resp/byte-string.js';
import { OK, type Reply } from '../../resp/reply.js';
import { nonNegativeArgument, TsArguments, throwArityError, throwTsdbError } from './arguments.js';
import { Bucket } from './bucket.js';
import { getSeries, timeSeriesCommand } from './declare.js';
import { compactionDestinationsOf, compactionSourceOf, type KeyedSeries } from './links.js';
import { parseBuckets } from './range-query.js';

function runCreateRule(context: CommandContext, args: readonly ByteString[]): Reply {
  const [from = '', to = ''] = args;
  const given =
    (args.length === 5 || args.length === 6 ? new TsArguments(args).after('aggregation') : null) ??
    throwArityError();
  const { aggregators, duration } = parseBuckets(given);
  const [aggregator] = aggregators;
  if (aggregator === undefined || aggregators.length > 1)
    return throwTsdbError('a rule takes exactly one aggregation type');
  const alignment = given.length > 2 ? nonNegativeArgument(given[2], "Couldn't parse alignTimestamp") : 0n;
  if (from === to) throwTsdbError('the source key and destination key should be different');
  const source = { key: from, series: getSeries(context, from) };
  if (compactionSourceOf(context, source) !== null)
    throwTsdbError('the source key already has a source rule');
  const destination = { key: to, series: getSeries(context, to) };
  if (compactionDestinationsOf(context, destination).length > 0)
    throwTsdbError('the destination key already has a dst rule');
  if (compactionSourceOf(context, destination) !== null)
    throwTsdbError('the destination key already has a src rule');
  const rules = compactionDestinationsOf(context, source).map(({ rule }) => rule);
  source.series.rules = [
    ...rules,
    { destination: to, aggregator, duration, alignment, open: new Bucket(0n), hasBegun: false },
  ];
  source.series.source = null;
  destination.series.rules = [];
  destination.series.source = from;
  return changed(context, source, destination);
}

function runDeleteRule(context: CommandContext, [key = '', to]: readonly ByteString[]): Reply {
  const source = { key, series: getSeries(context, key) };
  const link =
    compactionDestinationsOf(context, source).find((one) => one.key === to) ??
    throwTsdbError('compaction rule does not exist');
  source.series.rules = source.series.rules.filter((rule) => rule !== link.rule);
  link.series.source = null;
  return changed(context, source, link);
}

function changed(context: CommandContext, source: KeyedSeries, destination: KeyedSeries): Reply {
  for (const [end, { key }] of Object.entries({ src: source, dest: destination })) {
    context.db.signalModified(key);
    context.notify('d', `${context.command.fullName}:${end}`, key);
  }
  return OK;
}

export const ruleCommands: readonly Command[] = [
  timeSeriesCommand({
    name: 'ts.createrule',
    summary: 'Has the later samples of one series aggregated into another.',
    arity: -5,
    flags: ['write', 'module', 'fast'],
    keySpecs: [
      { ...oneKey(1, 'RO'), notes: 'Source time series key' },
      { ...oneKey(2, 'RW'), notes: 'Destination time series key' },
    ],
    run: runCreateRule,
  }),
  timeSeriesCommand({
    name: 'ts.deleterule',
    summary: 'Ends the compaction of one series into another.',
    arity: 3,
    flags: ['write'],
    isFast: true,
    keySpecs: [oneKey(1, 'RO'), oneKey(2, 'RW')],
    run: runDeleteRule,
  }),
];
