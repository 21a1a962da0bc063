/** The BF commands. https://redis.io/docs/latest/develop/data-types/probabilistic/bloom-filter/ */
import type { ByteString } from '../../resp/byte-string.js';
import { formatGeneral } from '../../resp/number-format.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import { BloomFilter, bloomFromHeader, MAX_EXPANSION } from './bloom-filter.js';
import { loadChunk, scanDump } from './chunks.js';
import {
  type BloomCommandCall,
  booleanReply,
  commandFactoryFor,
  doubleArgumentOrFail,
  indexOfWord,
  infoMapReply,
  integerArgumentOrFail,
  throwBloomError,
} from './declare.js';
import { isWithin } from './stored.js';

const MAX_CAPACITY = 2 ** 30;
const MAX_ERROR_RATE = 0.25;

const ADD_REPLIES = {
  added: booleanReply(true),
  present: booleanReply(false),
  full: new ErrorReply('ERR non scaling filter is full'),
  'too large': new ErrorReply('ERR problem inserting into filter'),
};

interface Settings {
  capacity: number;
  errorRate: number;
  /** The growth factor of new layers; 0 means NONSCALING. */
  expansion: number;
  isFixed?: boolean;
}

function defaultsOf({ config }: BloomCommandCall<BloomFilter>): Settings {
  return {
    capacity: config['bf-initial-size'],
    errorRate: config['bf-error-rate'],
    expansion: config['bf-expansion-factor'],
  };
}

function create(
  call: BloomCommandCall<BloomFilter>,
  { capacity, errorRate, expansion, isFixed }: Settings,
): BloomFilter {
  const filter = new BloomFilter(!isFixed && expansion > 0, expansion);
  return filter.grow(capacity, Math.min(errorRate, MAX_ERROR_RATE))
    ? call.store(filter)
    : throwBloomError('ERR Insufficient memory to create filter');
}

function addAll(
  call: BloomCommandCall<BloomFilter>,
  items: readonly ByteString[],
  settings?: Settings,
): Reply[] {
  const filter = call.find() ?? create(call, settings ?? defaultsOf(call));
  const replies: Reply[] = [];
  for (const item of items) {
    replies.push(ADD_REPLIES[filter.add(item)]);
    if (replies.at(-1) instanceof ErrorReply) break;
  }
  return call.changed(replies);
}

function reserve(call: BloomCommandCall<BloomFilter>): Reply {
  const { args } = call;
  call.checkArity(args.length <= 5);
  const errorRate = doubleArgumentOrFail(args[0], 'ERR bad error rate');
  if (errorRate <= 0 || errorRate >= 1)
    throwBloomError('ERR error rate must be in the range (0.000000, 1.000000)');
  const capacity = integerArgumentOrFail(
    args[1],
    'ERR bad capacity',
    1,
    MAX_CAPACITY,
    `ERR capacity must be in the range [1, ${MAX_CAPACITY}]`,
  );
  const isFixed = indexOfWord(args, 'nonscaling') >= 0;
  let { expansion } = defaultsOf(call);
  const at = indexOfWord(args, 'expansion');
  if (at >= 0) {
    expansion = integerArgumentOrFail(
      args[at + 1] ?? throwBloomError('ERR no expansion'),
      'ERR bad expansion',
    );
    if (isFixed && expansion !== 0) throwBloomError('Nonscaling filters cannot expand');
    if (!isWithin(expansion, 0, MAX_EXPANSION))
      throwBloomError(`ERR expansion must be in the range [0, ${MAX_EXPANSION}]`);
  }
  if (call.find() !== null) throwBloomError('ERR item exists');
  create(call, { capacity, errorRate, expansion, isFixed });
  return call.changed(OK);
}

function insert(call: BloomCommandCall<BloomFilter>): Reply {
  const { args } = call;
  const settings = defaultsOf(call);
  let [at, creates] = [0, true];
  const next = (): ByteString => {
    call.checkArity(at < args.length);
    return args[at++]!;
  };
  // As in CF.INSERT, the first letters of an option are enough.
  for (let word = next().toLowerCase(); word[0] !== 'i'; word = next().toLowerCase()) {
    if (word.startsWith('noc')) creates = false;
    else if (word[0] === 'n') settings.isFixed = true;
    else if (word[0] === 'c')
      settings.capacity = integerArgumentOrFail(next(), 'Bad capacity', 1, MAX_CAPACITY);
    else if (word.startsWith('er')) settings.errorRate = doubleArgumentOrFail(next(), 'Bad error rate');
    else if (word[0] === 'e')
      settings.expansion = integerArgumentOrFail(next(), 'Bad expansion', 0, MAX_EXPANSION);
    else throwBloomError('Unknown argument received');
    if (settings.errorRate <= 0 || settings.errorRate >= 1) throwBloomError('Bad error rate');
  }
  call.checkArity(at < args.length);
  if (!creates) call.get();
  return addAll(call, args.slice(at), settings);
}

function describe(call: BloomCommandCall<BloomFilter>): Reply {
  call.checkArity(call.args.length <= 1);
  const { bytes, layers, count, scales, expansion } = call.get();
  const fields = {
    Capacity: layers.reduce((sum, { capacity }) => sum + capacity, 0),
    Size: bytes,
    'Number of filters': layers.length,
    'Number of items inserted': count,
    'Expansion rate': scales ? expansion : null,
  };
  if (call.args.length === 0) return infoMapReply(fields);
  const index = ['capacity', 'size', 'filters', 'items', 'expansion'].indexOf(call.args[0]!.toLowerCase());
  const [name, value] = Object.entries(fields)[index] ?? throwBloomError('Invalid information value');
  return call.context.session.protocol === 3 ? infoMapReply({ [name]: value }) : [value];
}

function debug(filter: BloomFilter): Reply {
  const lines = filter.layers.map(
    ({ bits, hashes, capacity, count, errorRate }) =>
      `bytes:${bits / 8} bits:${bits} hashes:${hashes} hashwidth:64 capacity:${capacity} size:${count} ratio:${formatGeneral(errorRate, 6)}`,
  );
  return [`size:${filter.count}`, ...lines];
}

function test(call: BloomCommandCall<BloomFilter>): Reply[] {
  const filter = call.peek();
  return call.args.map((item) => booleanReply(filter?.has(item) ?? false));
}

const command = commandFactoryFor({ type: BloomFilter, category: 'bloom', missing: 'ERR not found' });

export const bloomCommands = [
  command('bf.reserve', -4, 'create', 'Creates a Bloom filter.', reserve),
  command('bf.add', 3, 'write', 'Adds an item.', (call) => addAll(call, call.args)[0]!),
  command('bf.madd', -3, 'write', 'Adds several items.', (call) => addAll(call, call.args)),
  command('bf.insert', -4, 'write', 'Adds items, and creates the filter with the given settings.', insert),
  command('bf.exists', 3, 'test', 'Tests for an item.', (call) => test(call)[0]!),
  command('bf.mexists', -3, 'test', 'Tests for several items.', test),
  command('bf.card', 2, 'info', 'Counts the added items.', (call) => call.find()?.count ?? 0),
  command('bf.info', -2, 'info', 'Describes a Bloom filter.', describe),
  command('bf.debug', -1, 'test', 'Describes each layer.', (call) => debug(call.get())),
  command('bf.scandump', 3, 'test', 'Reads a chunk of a filter.', (call) =>
    scanDump(call.get(), integerArgumentOrFail(call.args[0], 'Second argument must be numeric'), ''),
  ),
  command('bf.loadchunk', 4, 'write', 'Restores a chunk of BF.SCANDUMP.', (call) =>
    loadChunk(call, bloomFromHeader),
  ),
];
