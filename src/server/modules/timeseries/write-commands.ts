/** The commands that create a series and change its samples. A refused command changes nothing. */
import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { allKeys, oneKey } from '../../commands/key-specs.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import {
  catchTsdbErrors,
  integerArgumentOrThrow,
  parseTimeRange,
  TsArguments,
  throwArityError,
  throwRawError,
  throwTsdbError,
} from './arguments.js';
import { bucketStart } from './bucket.js';
import { compactAppended, compactChanged, compactDeleted } from './compaction.js';
import { findSeries, getSeries, peekSeries, timeSeriesCommand } from './declare.js';
import type { DuplicatePolicy } from './directives.js';
import { compactionDestinationsOf, type KeyedSeries } from './links.js';
import { timeReply } from './replies.js';
import type { Sample } from './samples.js';
import type { Series } from './series.js';
import { newSeries, parseDuplicatePolicy, parseSeriesSettings } from './settings.js';

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i;
const NOT_A_SERIES = 'the key is not a TSDB key';
const BLOCKED =
  'Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM';

function timeOf({ nowMs }: CommandContext, text: ByteString | undefined): bigint {
  const time = text === '*' ? BigInt(Math.floor(nowMs)) : integerArgumentOrThrow(text, 'invalid timestamp');
  return time < 0n ? throwTsdbError('invalid timestamp, must be a nonnegative integer') : time;
}

function sampleOf(context: CommandContext, time: ByteString, text: ByteString): Sample {
  const value = JSON_NUMBER.test(text) ? Number(text) : Number.NaN;
  if (!Number.isFinite(value) && !/^[+-]?nan$/i.test(text)) throwTsdbError('invalid value');
  return { time: timeOf(context, time), value };
}

function merged(policy: DuplicatePolicy, old: number, given: number): number {
  const hasNaN = Number.isNaN(old) || Number.isNaN(given);
  if (policy === 'first') return Number.isNaN(old) ? given : old;
  if (policy === 'last') return Number.isNaN(given) ? old : given;
  if (policy === 'block' || (hasNaN && !Object.is(old, given))) return throwTsdbError(BLOCKED);
  return policy === 'sum' ? old + given : Math[policy](old, given);
}

function isIgnored(
  series: Series,
  policy: DuplicatePolicy,
  newest: Sample,
  { time, value }: Sample,
): boolean {
  const { ignoredTime, ignoredValue } = series.settings;
  if (policy !== 'last' || series.source !== null || time < newest.time) return false;
  return time - newest.time <= ignoredTime && Math.abs(value - newest.value) <= ignoredValue;
}

/** @returns the sample's timestamp, or that of the newest sample if IGNORE dropped this one. */
function addSample(
  context: CommandContext,
  target: KeyedSeries,
  sample: Sample,
  override?: DuplicatePolicy,
): Reply {
  const { key, series } = target;
  const { time } = sample;
  const { newest } = series;
  const policy = override ?? series.settings.duplicatePolicy;
  if (time < series.retainedFrom) throwTsdbError('Timestamp is older than retention');
  const ignoredFor = newest !== undefined && isIgnored(series, policy, newest, sample) ? newest : null;
  if (newest === undefined || (ignoredFor === null && time > newest.time)) {
    series.store(sample);
    compactAppended(context, target, sample);
  } else if (ignoredFor === null) {
    const old = series.samples.get(time);
    series.store(old === undefined ? sample : { time, value: merged(policy, old.value, sample.value) });
    compactChanged(context, target, time);
  }
  context.db.signalModified(key);
  return timeReply(ignoredFor?.time ?? time);
}

function stored({ db }: CommandContext, key: ByteString, series: Series): Series {
  db.set(key, series);
  return series;
}

function runCreate(context: CommandContext, [key = '', ...options]: readonly ByteString[]): Reply {
  const series = newSeries(context, new TsArguments(options));
  if (peekSeries(context, key) !== null) throwTsdbError('key already exists');
  stored(context, key, series);
  context.db.signalModified(key);
  context.notify('d', 'ts.create', key);
  return OK;
}

function runAlter(context: CommandContext, [key = '', ...options]: readonly ByteString[]): Reply {
  const { isCompressed: _, ...changes } = parseSeriesSettings(new TsArguments(options));
  getSeries(context, key).alter(changes);
  context.db.signalModified(key);
  context.notify('d', 'ts.alter', key);
  return OK;
}

/** Redis sends the keyspace notification even if it rejects the sample. */
function runAdd(context: CommandContext, args: readonly ByteString[]): Reply {
  const reply = catchTsdbErrors('ts.add', () => addOrCreate(context, args));
  context.notify('d', 'ts.add', args[0]!);
  return reply;
}

function addOrCreate(
  context: CommandContext,
  [key = '', time = '', value = '', ...rest]: readonly ByteString[],
): Reply {
  const sample = sampleOf(context, time, value);
  const options = new TsArguments(rest);
  const found = peekSeries(context, key);
  if (found === undefined) return throwTsdbError(NOT_A_SERIES);
  const override = found && options.after('on_duplicate');
  const series = found ?? stored(context, key, newSeries(context, options));
  const reply = addSample(
    context,
    { key, series },
    sample,
    override ? parseDuplicatePolicy(override[0]) : undefined,
  );
  if (time === '*') context.propagateAs(['TS.ADD', key, String(sample.time), value, ...rest]);
  return reply;
}

function runMultiAdd(context: CommandContext, args: readonly ByteString[]): Reply {
  if (args.length % 3 !== 0) throwArityError();
  const added = ['TS.MADD'];
  const replies = Array.from({ length: args.length / 3 }, (_, index) => {
    const [key = '', time = '', value = ''] = args.slice(3 * index, 3 * index + 3);
    return catchTsdbErrors('ts.madd', () => {
      const sample = sampleOf(context, time, value);
      const series = peekSeries(context, key) ?? throwTsdbError(NOT_A_SERIES);
      const reply = addSample(context, { key, series }, sample);
      added.push(key, String(sample.time), value);
      return reply;
    });
  });
  if (added.length > 1) context.propagateAs(added);
  for (const [index, reply] of replies.entries()) {
    if (reply instanceof ErrorReply) context.countError(reply);
    context.notify('d', 'ts.add', args[3 * index]!);
  }
  return replies;
}

/**
 * Declares TS.INCRBY or TS.DECRBY. As in Redis, they replicate verbatim, so without TIMESTAMP a replica uses
 * its own clock.
 */
function increment(name: string, summary: string, sign: 1 | -1): Command {
  const run = (context: CommandContext, [key = '', amount = '', ...rest]: readonly ByteString[]): Reply => {
    const options = new TsArguments(rest);
    const found = findSeries(context, key);
    const series = found ?? newSeries(context, options);
    const change = parseDouble(amount) ?? throwTsdbError('invalid increase/decrease value');
    const time = timeOf(context, (options.after('timestamp') ?? ['*'])[0]);
    const newest = series.newest ?? { time, value: 0 };
    if (time < newest.time)
      throwRawError('TSDB: timestamp must be equal to or higher than the maximum existing timestamp');
    if (Number.isNaN(newest.value)) throwTsdbError('cannot increment/decrement NaN value');
    if (found === null) stored(context, key, series);
    const reply = addSample(context, { key, series }, { time, value: newest.value + sign * change }, 'last');
    context.notify('g', name, key);
    return reply;
  };
  return timeSeriesCommand({ name, summary, arity: -3, flags: GROWS, keySpecs: [oneKey(1, 'RW')], run });
}

function runDelete(context: CommandContext, [key = '', from, to]: readonly ByteString[]): Reply {
  const span = parseTimeRange(from, to);
  const series = getSeries(context, key);
  const { retainedFrom } = series;
  const links = compactionDestinationsOf(context, { key, series });
  if (retainedFrom > 0n && links.some(({ rule }) => bucketStart(span.from, rule) < retainedFrom))
    throwTsdbError(
      'When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible',
    );
  const count = series.delete(span);
  if (span.from <= span.to) compactDeleted(context, { key, series }, span);
  context.db.signalModified(key);
  context.notify('d', 'ts.del', key);
  return count;
}

const GROWS = ['write', 'denyoom'] as const;
const CREATED_KEY = { ...oneKey(1, 'RW', 'insert'), notes: '' };

export const seriesWriteCommands: readonly Command[] = [
  timeSeriesCommand({
    name: 'ts.create',
    summary: 'Creates an empty time series.',
    arity: -2,
    flags: GROWS,
    isFast: true,
    keySpecs: [CREATED_KEY],
    run: runCreate,
  }),
  timeSeriesCommand({
    name: 'ts.alter',
    summary: 'Changes the settings or labels of a time series.',
    arity: -2,
    flags: GROWS,
    keySpecs: [{ ...oneKey(1, 'RW'), notes: '' }],
    run: runAlter,
  }),
  timeSeriesCommand({
    name: 'ts.add',
    summary: 'Stores one sample, and creates the series if it is missing.',
    arity: -4,
    flags: GROWS,
    keySpecs: [CREATED_KEY],
    run: runAdd,
  }),
  timeSeriesCommand({
    name: 'ts.madd',
    summary: 'Stores samples in existing series, with one reply for each.',
    arity: -4,
    flags: GROWS,
    keySpecs: [allKeys(3, 'RW', 'insert')],
    run: runMultiAdd,
  }),
  increment('ts.incrby', 'Stores the newest value plus a number as the newest sample.', 1),
  increment('ts.decrby', 'Stores the newest value minus a number as the newest sample.', -1),
  timeSeriesCommand({
    name: 'ts.del',
    summary: 'Removes the samples from one time to another.',
    arity: 4,
    flags: ['write'],
    keySpecs: [oneKey(1, 'RW')],
    run: runDelete,
  }),
];
