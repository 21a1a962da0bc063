/** The CF commands. https://redis.io/docs/latest/develop/data-types/probabilistic/cuckoo-filter/ */
import type { ByteString } from '../../resp/byte-string.js';
import { OK, type Reply } from '../../resp/reply.js';
import { loadChunk, scanDump } from './chunks.js';
import { CuckooFilter, type CuckooOptions, cuckooFromHeader, nextPowerOfTwo } from './cuckoo-filter.js';
import {
  type BloomCommandCall,
  booleanReply,
  commandFactoryFor,
  indexOfWord,
  infoMapReply,
  integerArgumentOrFail,
  throwBloomError,
} from './declare.js';
import { isWithin } from './stored.js';

const MAX_CAPACITY = 2 ** 30;

function defaultsOf({ config }: BloomCommandCall<CuckooFilter>): CuckooOptions {
  return {
    bucketSize: config['cf-bucket-size'],
    maxIterations: config['cf-max-iterations'],
    expansion: config['cf-expansion-factor'],
  };
}

function create(
  call: BloomCommandCall<CuckooFilter>,
  capacity = call.config['cf-initial-size'],
  settings = defaultsOf(call),
): CuckooFilter {
  const buckets = nextPowerOfTwo(Math.max(1, Math.floor(capacity / settings.bucketSize)));
  const filter = new CuckooFilter({ ...settings, buckets, expansion: nextPowerOfTwo(settings.expansion) });
  return filter.grow() ? call.store(filter) : throwBloomError("Couldn't create Cuckoo Filter");
}

function reserve(call: BloomCommandCall<CuckooFilter>): Reply {
  const { args } = call;
  call.checkArity(args.length % 2 === 1);
  const capacity = integerArgumentOrFail(args[0], 'Bad capacity');
  const option = (name: string, usual: number, min: number, max: number): number => {
    const at = indexOfWord(args, name.toLowerCase());
    return at < 0
      ? usual
      : integerArgumentOrFail(
          args[at + 1],
          `Couldn't parse ${name}`,
          min,
          max,
          `${name}: value must be in the range [${min}, ${max}]`,
        );
  };
  const defaults = defaultsOf(call);
  const settings = {
    maxIterations: option('MAXITERATIONS', defaults.maxIterations, 1, 65_535),
    bucketSize: option('BUCKETSIZE', defaults.bucketSize, 1, 255),
    expansion: option('EXPANSION', defaults.expansion, 0, 32_768),
  };
  if (!isWithin(capacity, 2 * settings.bucketSize, MAX_CAPACITY))
    throwBloomError(`Capacity must be in the range [2 * BUCKETSIZE, ${MAX_CAPACITY}]`);
  if (call.find() !== null) throwBloomError('ERR item exists');
  create(call, capacity, settings);
  return call.changed(OK);
}

function add(call: BloomCommandCall<CuckooFilter>, onlyNew: boolean): Reply {
  const [filter, item = ''] = [call.find() ?? create(call), call.args[0]];
  if (onlyNew && filter.occurrences(item) > 0) return call.changed(booleanReply(false));
  return filter.add(item, call.config['cf-max-expansions'])
    ? call.changed(booleanReply(true))
    : throwBloomError('Filter is full');
}

function insert(call: BloomCommandCall<CuckooFilter>, onlyNew: boolean): Reply {
  const { args } = call;
  let [at, creates] = [0, true];
  let capacity: number | undefined;
  const next = (): ByteString => {
    call.checkArity(at < args.length);
    return args[at++]!;
  };
  // Redis recognizes these options by their first letter.
  for (let word = next().toLowerCase(); word[0] !== 'i'; word = next().toLowerCase()) {
    if (word[0] === 'n') creates = false;
    else if (word[0] === 'c')
      capacity = integerArgumentOrFail(
        next(),
        'Bad capacity',
        2 * call.config['cf-bucket-size'],
        MAX_CAPACITY,
        `Capacity must be in the range [cf-bucket-size * 2, ${MAX_CAPACITY}]`,
      );
    else throwBloomError('Unknown argument received');
  }
  call.checkArity(at < args.length);
  const filter = creates ? (call.find() ?? create(call, capacity)) : call.get();
  const results = args
    .slice(at)
    .map((item) =>
      onlyNew && filter.occurrences(item) > 0
        ? 0
        : filter.add(item, call.config['cf-max-expansions'])
          ? 1
          : -1,
    );
  return call.changed(
    onlyNew || call.context.session.protocol === 2
      ? results
      : results.map((result) => booleanReply(result === 1)),
  );
}

function test(call: BloomCommandCall<CuckooFilter>): Reply[] {
  const filter = call.peek();
  return call.args.map((item) => booleanReply((filter?.occurrences(item) ?? 0) > 0));
}

const command = commandFactoryFor({ type: CuckooFilter, category: 'cuckoo', missing: 'ERR not found' });

export const cuckooCommands = [
  command('cf.reserve', -3, 'create', 'Creates a cuckoo filter.', reserve),
  command('cf.add', 3, 'write', 'Adds an item.', (call) => add(call, false)),
  command('cf.addnx', 3, 'write', 'Adds an item unless it exists.', (call) => add(call, true)),
  command('cf.insert', -4, 'write', 'Adds several items.', (call) => insert(call, false)),
  command('cf.insertnx', -4, 'write', 'Adds the items that do not exist.', (call) => insert(call, true)),
  command('cf.exists', 3, 'test', 'Tests for an item.', (call) => test(call)[0]!),
  command('cf.mexists', -3, 'test', 'Tests for several items.', test),
  command(
    'cf.count',
    3,
    'test',
    'Estimates how often an item was added.',
    (call) => call.peek()?.occurrences(call.args[0]!) ?? 0,
  ),
  command('cf.del', 3, 'remove', 'Deletes one occurrence of an item.', (call) =>
    call.changed(booleanReply((call.peek() ?? throwBloomError('Not found')).delete(call.args[0]!))),
  ),
  command('cf.compact', -1, 'test', 'Merges the layers of a filter.', (call) => {
    (call.peek() ?? throwBloomError('Cuckoo filter was not found')).compact();
    return call.changed(OK);
  }),
  command('cf.info', 2, 'info', 'Describes a cuckoo filter.', (call) => {
    const { bytes, layers, count, deletions, settings } = call.get();
    return infoMapReply({
      Size: bytes,
      'Number of buckets': settings.buckets,
      'Number of filters': layers.length,
      'Number of items inserted': count,
      'Number of items deleted': deletions,
      'Bucket size': settings.bucketSize,
      'Expansion rate': settings.expansion,
      'Max iterations': settings.maxIterations,
    });
  }),
  command('cf.debug', -1, 'test', 'Describes a cuckoo filter in one line.', (call) => {
    const { layers, count, deletions, settings } = call.get();
    const { buckets, bucketSize, maxIterations, expansion } = settings;
    return `bktsize:${bucketSize} buckets:${buckets} items:${count} deletes:${deletions} filters:${layers.length} max_iterations:${maxIterations} expansion:${expansion}`;
  }),
  command('cf.scandump', 3, 'test', 'Reads a chunk of a filter.', (call) => {
    const position = integerArgumentOrFail(call.args[0], 'Invalid position', 0);
    const filter = call.get();
    return filter.count === 0 ? [0, null] : scanDump(filter, position, null);
  }),
  command('cf.loadchunk', 4, 'write', 'Restores a chunk of CF.SCANDUMP.', (call) =>
    loadChunk(call, cuckooFromHeader),
  ),
];
