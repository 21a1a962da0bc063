/** The TDIGEST commands. https://redis.io/docs/latest/develop/data-types/probabilistic/t-digest/ */
import { keysByCount, oneKey } from '../../commands/key-specs.js';
import type { ByteString } from '../../resp/byte-string.js';
import { DoubleReply, OK, type Reply } from '../../resp/reply.js';
import {
  type BloomCommandCall,
  commandFactoryFor,
  doubleArgumentOrFail,
  indexOfWord,
  infoMapReply,
  integerArgumentOrFail,
  throwBloomError,
} from './declare.js';
import { MAX_BYTES } from './stored.js';
import { TDigest, weightOf } from './t-digest.js';

const problem = (text: string): string => `ERR T-Digest: ${text}`;
const unparsed = (name: string): string => problem(`error parsing ${name}`);

function compressionOf(text: ByteString | undefined): number {
  const value = integerArgumentOrFail(
    text,
    unparsed('compression parameter'),
    1,
    Number.POSITIVE_INFINITY,
    problem('compression parameter needs to be a positive integer'),
  );
  return 96 * value > MAX_BYTES ? throwBloomError(problem('allocation failed')) : value;
}

function create(call: BloomCommandCall<TDigest>): Reply {
  const [word, compression = '100'] = call.args;
  call.checkArity(call.args.length === 0 || call.args.length === 2);
  if (call.find() !== null) throwBloomError(problem('key already exists'));
  if (word !== undefined && word.toLowerCase() !== 'compression') throwBloomError(problem('wrong keyword'));
  call.store(new TDigest(compressionOf(compression)));
  return call.changed(OK);
}

function add(call: BloomCommandCall<TDigest>): Reply {
  const digest = call.get();
  const values = call.args.map((text) => {
    const value = doubleArgumentOrFail(text, unparsed('val parameter'));
    return Number.isFinite(value)
      ? value
      : throwBloomError(problem('val parameter needs to be a finite number'));
  });
  for (const value of values) digest.add(value);
  return call.changed(OK);
}

function merge(call: BloomCommandCall<TDigest>): Reply {
  const target = call.find();
  const [given, ...rest] = call.args;
  const count = integerArgumentOrFail(
    given,
    unparsed('numkeys'),
    1,
    Number.POSITIVE_INFINITY,
    problem('numkeys needs to be a positive integer'),
  );
  call.checkArity(count <= rest.length);
  const options = rest.slice(count);
  const at = indexOfWord(options, 'compression');
  call.checkArity(at < 0 || at + 1 < options.length);
  const compression = at < 0 ? undefined : compressionOf(options[at + 1]);
  const overrides = indexOfWord(options, 'override') >= 0;
  if (options.length > 0 && at < 0 && !overrides) throwBloomError(problem('wrong keyword'));
  const sources = rest.slice(0, count).map((key) => call.get(key));
  const kept = overrides || target === null ? [] : [target];
  const result = new TDigest(
    compression ??
      kept[0]?.compression ??
      sources.reduce((most, each) => Math.max(most, each.compression), 0),
  );
  if ([...kept, ...sources].reduce((sum, each) => sum + each.observations, 0) > Number.MAX_SAFE_INTEGER)
    throwBloomError(problem('overflow detected'));
  for (const source of [...kept, ...sources]) {
    result.compress();
    for (const [mean, weight] of [...source.compress().merged, ...source.unmerged]) result.add(mean, weight);
  }
  // Redis replaces the key, so its TTL is lost.
  if (target !== null) call.context.db.delete(call.key);
  call.store(result);
  return call.changed(OK);
}

/** Builds a command that parses all its arguments first, and then returns an estimate for each. */
function estimates(parse: (text: ByteString) => number, estimate: (digest: TDigest, value: number) => Reply) {
  return (call: BloomCommandCall<TDigest>): Reply => {
    const digest = call.get();
    return call.args.map(parse).map((value) => estimate(digest, value));
  };
}

function ranks(isReverse: boolean) {
  return estimates(
    (text) => doubleArgumentOrFail(text, unparsed('value')),
    (digest, value) => {
      const total = digest.observations;
      if (total === 0) return -2;
      if (value < digest.min) return isReverse ? total : -1;
      if (value > digest.max) return isReverse ? -1 : total;
      // Dividing and multiplying by the total reproduces the rounding of the CDF, which can decide a tie.
      const below = (digest.weightBelow(value) / total) * total;
      // With a single observation, Redis casts NaN to an integer, which gives -2^63.
      if (Number.isNaN(below)) return -(2n ** 63n);
      return isReverse ? total - Math.round(below) : Math.max(0, Math.ceil(below - 0.5));
    },
  );
}

function valuesByRank(isReverse: boolean) {
  return estimates(
    (text) =>
      integerArgumentOrFail(
        text,
        unparsed('rank'),
        0,
        Number.POSITIVE_INFINITY,
        problem('rank needs to be non negative'),
      ),
    (digest, rank) => {
      const total = digest.observations;
      if (total === 0) return new DoubleReply(Number.NaN);
      if (rank >= total)
        return new DoubleReply(isReverse ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY);
      if (rank === 0) return new DoubleReply(isReverse ? digest.max : digest.min);
      return new DoubleReply(digest.quantile((isReverse ? total - rank - 1 : rank) / total));
    },
  );
}

function quantileOf(text: ByteString): number {
  const share = doubleArgumentOrFail(text, unparsed('quantile'));
  return share >= 0 && share <= 1 ? share : throwBloomError(problem('quantile should be in [0,1]'));
}

function trimmedMean(call: BloomCommandCall<TDigest>): Reply {
  const digest = call.get();
  const low = doubleArgumentOrFail(call.args[0], unparsed('low_cut_percentile'));
  const high = doubleArgumentOrFail(call.args[1], unparsed('high_cut_percentile'));
  if (Math.min(low, high) < 0 || Math.max(low, high) > 1)
    throwBloomError(problem('low_cut_percentile and high_cut_percentile should be in [0,1]'));
  if (low >= high) throwBloomError(problem('low_cut_percentile should be lower than high_cut_percentile'));
  return new DoubleReply(digest.trimmedMean(low, high));
}

function extreme(digest: TDigest, which: 'min' | 'max'): Reply {
  return new DoubleReply(digest.observations === 0 ? Number.NaN : digest[which]);
}

const command = commandFactoryFor({
  type: TDigest,
  category: 'tdigest',
  missing: problem('key does not exist'),
});

export const tDigestCommands = [
  command('tdigest.create', -2, 'create', 'Creates a t-digest.', create),
  command('tdigest.add', -3, 'write', 'Adds observations.', add),
  command('tdigest.reset', 2, 'create', 'Removes all observations.', (call) => {
    const digest = call.get();
    Object.assign(digest, new TDigest(digest.compression));
    return call.changed(OK);
  }),
  {
    ...command('tdigest.merge', -4, 'write', 'Merges t-digests.', merge),
    keySpecs: [oneKey(1, 'RW'), keysByCount(2, 'RO')],
  },
  command('tdigest.min', 2, 'rank', 'Returns the smallest observation.', (call) =>
    extreme(call.get(), 'min'),
  ),
  command('tdigest.max', 2, 'rank', 'Returns the largest observation.', (call) => extreme(call.get(), 'max')),
  command(
    'tdigest.quantile',
    -3,
    'rank',
    'Estimates quantiles.',
    estimates(quantileOf, (digest, share) => new DoubleReply(digest.quantile(share))),
  ),
  command(
    'tdigest.cdf',
    -3,
    'rank',
    'Estimates the share of observations below each value.',
    estimates(
      (text) => doubleArgumentOrFail(text, unparsed('cdf')),
      (digest, value) => new DoubleReply(digest.weightBelow(value) / digest.observations),
    ),
  ),
  command('tdigest.rank', -3, 'rank', 'Estimates the ranks of values.', ranks(false)),
  command('tdigest.revrank', -3, 'rank', 'Estimates the reverse ranks of values.', ranks(true)),
  command('tdigest.byrank', -3, 'rank', 'Estimates the values at ranks.', valuesByRank(false)),
  command('tdigest.byrevrank', -3, 'rank', 'Estimates the values at reverse ranks.', valuesByRank(true)),
  command('tdigest.trimmed_mean', 4, 'read', 'Estimates the mean between two quantiles.', trimmedMean),
  command('tdigest.info', 2, 'rank', 'Describes a t-digest.', (call) => {
    const { compression, capacity, merged, unmerged, observations, compressions, bytes } = call.get();
    return infoMapReply({
      Compression: compression,
      Capacity: capacity,
      'Merged nodes': merged.length,
      'Unmerged nodes': unmerged.length,
      'Merged weight': weightOf(merged),
      'Unmerged weight': weightOf(unmerged),
      Observations: observations,
      'Total compressions': compressions,
      'Memory usage': bytes,
    });
  }),
];
