/** Count-min sketches and the CMS commands. https://redis.io/docs/latest/develop/data-types/probabilistic/count-min-sketch/ */
import { type ModuleType, ModuleValue, type ModuleWriter } from '../../keyspace/values/module-value.js';
import { type ByteString, byteStringToBytes } from '../../resp/byte-string.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import { murmurHash32 } from '../../structures/murmur-hash.js';
import {
  type BloomCommandCall,
  commandFactoryFor,
  doubleArgumentOrFail,
  indexOfWord,
  infoMapReply,
  integerArgumentOrFail,
  throwBloomError,
} from './declare.js';
import { bytesOfCounters, defineModuleType, isWithin, MAX_BYTES, readCounters } from './stored.js';

const MAX_COUNT = 2 ** 32 - 1;

export const sketchType: ModuleType = defineModuleType('CMSk-TYPE', 0, (fields) => {
  const [width, depth, total] = [fields.number(), fields.number(), fields.number64()];
  return new CountMinSketch(width, readCounters(fields, width * depth), total);
});

class CountMinSketch extends ModuleValue {
  readonly moduleType = sketchType;
  readonly width: number;
  readonly depth: number;
  readonly counters: Uint32Array;
  total: bigint;

  constructor(width: number, counters: Uint32Array, total = 0n) {
    super();
    this.width = width;
    this.depth = counters.length / width;
    this.counters = counters;
    this.total = total;
  }

  get bytes(): number {
    return 32 + this.counters.byteLength;
  }

  /** @returns the item's new estimated count. */
  increment(item: ByteString, by: number): number {
    const bytes = byteStringToBytes(item);
    let least = MAX_COUNT;
    for (let row = 0; row < this.depth; row++) {
      const at = row * this.width + (murmurHash32(bytes, row) % this.width);
      this.counters[at] = Math.min(MAX_COUNT, this.counters[at]! + by);
      least = Math.min(least, this.counters[at]!);
    }
    this.total = BigInt.asUintN(63, this.total + BigInt(by));
    return least;
  }

  copy(): CountMinSketch {
    return new CountMinSketch(this.width, this.counters.slice(), this.total);
  }

  write(fields: ModuleWriter): void {
    fields.number(this.width);
    fields.number(this.depth);
    fields.number64(this.total);
    fields.bytes(bytesOfCounters(this.counters));
  }
}

function create(call: BloomCommandCall<CountMinSketch>, dimensions: () => readonly [number, number]): Reply {
  if (call.peek() !== null) throwBloomError('CMS: key already exists');
  const [width, depth] = dimensions();
  if (4 * width * depth > MAX_BYTES) throwBloomError('CMS: Insufficient memory to create the key');
  call.store(new CountMinSketch(width, new Uint32Array(width * depth)));
  return call.changed(OK);
}

function fraction(text: ByteString | undefined, error: string): number {
  const value = doubleArgumentOrFail(text, error);
  return value > 0 && value < 1 ? value : throwBloomError(error);
}

function increment(call: BloomCommandCall<CountMinSketch>): Reply {
  call.checkArity(call.args.length % 2 === 0);
  const sketch = call.get();
  const amounts = call.args
    .filter((_, at) => at % 2 === 1)
    .map((text) =>
      integerArgumentOrFail(
        text,
        'CMS: Cannot parse number',
        0,
        Number.POSITIVE_INFINITY,
        'CMS: Number cannot be negative',
      ),
    );
  const counts = amounts.map((by, index) => sketch.increment(call.args[2 * index]!, by));
  return call.changed(
    counts.map((count) => (count === MAX_COUNT ? new ErrorReply('CMS: INCRBY overflow') : count)),
  );
}

function merge(call: BloomCommandCall<CountMinSketch>): Reply {
  const target = call.get();
  const [given, ...rest] = call.args;
  const count = integerArgumentOrFail(
    given,
    'CMS: invalid numkeys',
    1,
    Number.POSITIVE_INFINITY,
    'CMS: Number of keys must be positive',
  );
  const at = indexOfWord(rest, 'weights');
  if (at < 0 && rest.length !== count) throwBloomError('CMS: wrong number of keys');
  if (at >= 0 && (at !== count || rest.length !== 2 * count + 1))
    throwBloomError('CMS: wrong number of keys/weights');
  const sources = rest.slice(0, count).map((key, index) => {
    const weight = at < 0 ? 1 : integerArgumentOrFail(rest[at + 1 + index], 'CMS: invalid weight value');
    const sketch = call.get(key);
    if (sketch.width !== target.width || sketch.depth !== target.depth)
      throwBloomError('CMS: width/depth is not equal');
    return { sketch, weight };
  });
  const counters = target.counters.map((_, place) => {
    const sum = sources.reduce((total, { sketch, weight }) => total + weight * sketch.counters[place]!, 0);
    return isWithin(sum, 0, MAX_COUNT) ? sum : throwBloomError('CMS: MERGE overflow');
  });
  const total = sources.reduce((sum, { sketch, weight }) => sum + BigInt(weight) * sketch.total, 0n);
  if (total !== BigInt.asUintN(63, total)) throwBloomError('CMS: MERGE overflow');
  target.counters.set(counters);
  target.total = total;
  return call.changed(OK);
}

const command = commandFactoryFor({
  type: CountMinSketch,
  category: 'cms',
  missing: 'CMS: key does not exist',
});

export const sketchCommands = [
  command('cms.initbydim', 4, 'create', 'Creates a sketch of a given width and depth.', (call) =>
    create(call, () => [
      integerArgumentOrFail(call.args[0], 'CMS: invalid width', 1),
      integerArgumentOrFail(call.args[1], 'CMS: invalid depth', 1),
    ]),
  ),
  command('cms.initbyprob', 4, 'create', 'Creates a sketch for a given error and probability.', (call) =>
    create(call, () => [
      Math.ceil(2 / fraction(call.args[0], 'CMS: invalid overestimation value')),
      Math.ceil(-Math.log2(fraction(call.args[1], 'CMS: invalid prob value'))),
    ]),
  ),
  command('cms.incrby', -4, 'write', 'Increases the counts of items.', increment),
  command('cms.query', -3, 'read', 'Estimates the counts of items.', (call) => {
    const sketch = call.get();
    return call.args.map((item) => sketch.increment(item, 0));
  }),
  command('cms.merge', -4, 'write', 'Stores the weighted sum of sketches.', merge),
  command('cms.info', 2, 'rank', 'Describes a sketch.', (call) => {
    const { width, depth, total } = call.get();
    return infoMapReply({ width, depth, count: total });
  }),
];
