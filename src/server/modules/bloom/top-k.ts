/** Top-K lists (the HeavyKeeper algorithm) and the TOPK commands. https://redis.io/docs/latest/develop/data-types/probabilistic/top-k/ */
import { type ModuleType, ModuleValue, type ModuleWriter } from '../../keyspace/values/module-value.js';
import { type ByteString, byteStringToBytes } from '../../resp/byte-string.js';
import { parseInteger } from '../../resp/integer.js';
import { DoubleReply, ErrorReply, OK, type Reply } from '../../resp/reply.js';
import { murmurHash32 } from '../../structures/murmur-hash.js';
import {
  type BloomCommandCall,
  booleanReply,
  commandFactoryFor,
  doubleArgumentOrFail,
  infoMapReply,
  integerArgumentOrFail,
  throwBloomError,
} from './declare.js';
import {
  assertValidRdbValue,
  bytesOfCounters,
  defineModuleType,
  isWithin,
  MAX_BYTES,
  readCounters,
} from './stored.js';
import { TopKHeap } from './top-k-heap.js';

const BAD_DECAY = "TopK: invalid decay value. must be '<= 1' & '> 0'";
const BAD_INCREMENT = `TopK: increment must be an integer greater or equal to 0${' '.repeat(28)}and smaller or equal to 100,000`;

const FINGERPRINT_SEED = 1919;
/**
 * Redis dumps each heap entry as six 32-bit words: fingerprint, length of the item, a pointer (two words), count and
 * padding. A dumped pointer is meaningless, so the last item's pointer stores the state of our random decay.
 */
const ENTRY = { words: 6, fingerprint: 0, length: 1, pointer: 2, count: 4 } as const;

type Shape = Readonly<Record<'k' | 'width' | 'depth' | 'decay', number>>;

export const topKType: ModuleType = defineModuleType('TopK-TYPE', 0, (fields) => {
  const shape = {
    k: fields.number(),
    width: fields.number(),
    depth: fields.number(),
    decay: fields.double(),
  };
  assertValidRdbValue(shape.k > 0 && shape.decay > 0 && shape.decay <= 1);
  const cells = readCounters(fields, 2 * shape.width * shape.depth);
  const heap = readCounters(fields, ENTRY.words * shape.k);
  const top = Array.from({ length: shape.k }, (_, place) => {
    const item = fields.string();
    assertValidRdbValue(item.endsWith('\0'));
    return [item.slice(0, -1), heap[ENTRY.words * place + ENTRY.count]!] as const;
  });
  const last = top.findLastIndex(([, count]) => count > 0);
  return new TopK(shape, cells, heap[ENTRY.words * last + ENTRY.pointer], new TopKHeap(top));
});

class TopK extends ModuleValue {
  readonly moduleType = topKType;
  readonly shape: Shape;
  readonly top: TopKHeap;
  /** A fingerprint and a count for each bucket. */
  readonly #cells: Uint32Array;
  /** The state of the random decay. It is part of the value, so that replicas stay equal. */
  #draws: number;

  constructor(shape: Shape, cells: Uint32Array, draws = 0, top = TopKHeap.empty(shape.k)) {
    super();
    this.shape = shape;
    this.top = top;
    this.#cells = cells;
    this.#draws = draws;
  }

  get bytes(): number {
    return 64 + 24 * this.shape.k + this.#cells.byteLength;
  }

  /** A pseudo-random number that is at least 0 and below 1. */
  #draw(): number {
    this.#draws = (Math.imul(this.#draws, 1_664_525) + 1_013_904_223) >>> 0;
    return this.#draws / 2 ** 32;
  }

  /** Adds to the item's buckets, and decays those of other items. @returns the estimated count. */
  count(item: ByteString, by = 0): number {
    const { width, depth, decay } = this.shape;
    const [bytes, cells] = [byteStringToBytes(item), this.#cells];
    const fingerprint = murmurHash32(bytes, FINGERPRINT_SEED);
    let most = 0;
    for (let row = 0; row < depth; row++) {
      const at = 2 * (row * width + (murmurHash32(bytes, row) % width));
      let [left, count] = [by, cells[at + 1]!];
      while (cells[at] !== fingerprint && left > 0) {
        if (count > 0 && this.#draw() < decay ** count) count--;
        if (count === 0) cells[at] = fingerprint;
        else left--;
      }
      cells[at + 1] = Math.min(2 ** 32 - 1, count + left);
      if (cells[at] === fingerprint) most = Math.max(most, cells[at + 1]!);
    }
    return most;
  }

  /** @returns the item that was expelled from the Top-K list, or null. */
  add(item: ByteString, by: number): ByteString | null {
    const count = this.count(item, by);
    return count === 0 ? null : this.top.offer(item, count);
  }

  copy(): TopK {
    return new TopK(this.shape, this.#cells.slice(), this.#draws, new TopKHeap(this.top.entries));
  }

  write(fields: ModuleWriter): void {
    const { k, width, depth, decay } = this.shape;
    for (const number of [k, width, depth]) fields.number(number);
    fields.double(decay);
    fields.bytes(bytesOfCounters(this.#cells));
    const { entries } = this.top;
    const heap = new Uint32Array(ENTRY.words * k);
    const last = entries.findLastIndex(([, count]) => count > 0);
    for (const [place, [item, count]] of entries.entries()) {
      if (count === 0) continue;
      const at = ENTRY.words * place;
      heap[at + ENTRY.fingerprint] = murmurHash32(byteStringToBytes(item), FINGERPRINT_SEED);
      heap[at + ENTRY.length] = item.length;
      heap[at + ENTRY.pointer] = place === last ? this.#draws : 0;
      heap[at + ENTRY.count] = count;
    }
    fields.bytes(bytesOfCounters(heap));
    for (const [item] of entries) fields.string(`${item}\0`);
  }
}

function reserve(call: BloomCommandCall<TopK>): Reply {
  call.checkArity(call.args.length === 1 || call.args.length === 4);
  if (call.peek() !== null) throwBloomError('TopK: key already exists');
  const [k, width = '8', depth = '7', decay = '0.9'] = call.args;
  const shape = {
    k: integerArgumentOrFail(k, 'TopK: invalid k', 1),
    width: integerArgumentOrFail(width, 'TopK: invalid width', 1),
    depth: integerArgumentOrFail(depth, 'TopK: invalid depth', 1),
    decay: doubleArgumentOrFail(decay, BAD_DECAY),
  };
  if (shape.decay <= 0 || shape.decay > 1) throwBloomError(BAD_DECAY);
  if (24 * shape.k + 8 * shape.width * shape.depth > MAX_BYTES)
    throwBloomError('TopK: Insufficient memory to create topk data structure');
  call.store(new TopK(shape, new Uint32Array(2 * shape.width * shape.depth)));
  return call.changed(OK);
}

function increment(call: BloomCommandCall<TopK>): Reply {
  const { args } = call;
  call.checkArity(args.length % 2 === 0);
  const list = call.get();
  const replies: Reply[] = [];
  for (let at = 0; at < args.length; at += 2) {
    const by = Number(parseInteger(args[at + 1]!) ?? -1);
    if (!isWithin(by, 0, 100_000)) return call.changed([...replies, new ErrorReply(BAD_INCREMENT)]);
    replies.push(list.add(args[at]!, by));
  }
  return call.changed(replies);
}

function forEachItem(call: BloomCommandCall<TopK>, reply: (list: TopK, item: ByteString) => Reply): Reply {
  const list = call.get();
  return call.args.map((item) => reply(list, item));
}

const command = commandFactoryFor({ type: TopK, category: 'topk', missing: 'TopK: key does not exist' });

export const topKCommands = [
  command('topk.reserve', -3, 'create', 'Creates a Top-K list.', reserve),
  command('topk.add', -3, 'write', 'Counts items once.', (call) =>
    call.changed(forEachItem(call, (list, item) => list.add(item, 1))),
  ),
  command('topk.incrby', -4, 'write', 'Increases the counts of items.', increment),
  command('topk.query', -3, 'read', 'Tests whether items are in the list.', (call) =>
    forEachItem(call, (list, item) => booleanReply(list.top.has(item))),
  ),
  command('topk.count', -3, 'read', 'Estimates the counts of items.', (call) =>
    forEachItem(call, (list, item) => list.count(item)),
  ),
  command('topk.list', -2, 'read', 'Lists the most frequent items.', (call) => {
    call.checkArity(call.args.length <= 1);
    const [option] = call.args;
    if (option !== undefined && option.toLowerCase() !== 'withcount')
      throwBloomError('WITHCOUNT keyword expected');
    const sorted = call.get().top.sorted();
    return option === undefined ? sorted.map(([item]) => item) : sorted.flat();
  }),
  command('topk.info', 2, 'rank', 'Describes a Top-K list.', (call) => {
    const { shape } = call.get();
    return infoMapReply({ ...shape, decay: new DoubleReply(shape.decay) });
  }),
];
