/** ARINFO. The figures of the memory layout are estimated from the indexes in use. https://redis.io/docs/latest/commands/arinfo/ */
import { type ArrayValue, MAX_ARRAY_INDEX } from '../../keyspace/values/array-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { NO_SUCH_KEY, SYNTAX_ERROR } from '../../resp/errors/index.js';
import { DoubleReply, ErrorReply, MapReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { ARRAY_READ_DEFAULTS, arrayForRead } from './array-lookup.js';
import { indexReply } from './indexes.js';

/** From this slice number on, the directory has two levels. */
const SLICES_PER_DIRECTORY = 2048n;

interface Slice {
  readonly first: bigint;
  span: number;
  count: number;
}

function runArinfo(context: CommandContext, argv: readonly ByteString[]): Reply {
  const isFull = argv.length === 3 && keywordAt(argv, 2) === 'full';
  if (argv.length > 2 && !isFull) return SYNTAX_ERROR;
  const array = arrayForRead(context, argv[1]!) ?? NO_SUCH_KEY;
  if (array instanceof ErrorReply) return array;
  const slices = slicesOf(array);
  const numbers = [...slices.keys()];
  const highest = numbers.at(-1) ?? 0n;
  const directories =
    highest < SLICES_PER_DIRECTORY ? 0 : new Set(numbers.map((number) => number / SLICES_PER_DIRECTORY)).size;
  return new MapReply([
    ...['count', array.size, 'len', indexReply(array.end)],
    ...['next-insert-index', array.cursor > MAX_ARRAY_INDEX ? 0 : indexReply(array.cursor)],
    ...['slices', slices.size],
    ...['directory-size', directories === 0 ? capacity(Number(highest) + 1, 1) : capacity(directories, 4)],
    ...['super-dir-entries', directories, 'slice-size', array.sliceSize],
    ...(isFull ? layoutOf([...slices.values()], context.node.config.values['array-sparse-kmax']) : []),
  ]);
}

function slicesOf(array: ArrayValue): Map<bigint, Slice> {
  const slices = new Map<bigint, Slice>();
  for (const [index] of array.entries()) {
    const number = index / BigInt(array.sliceSize);
    const slice = slices.get(number) ?? { first: index, span: 0, count: 0 };
    slice.span = Number(index - slice.first) + 1;
    slice.count++;
    slices.set(number, slice);
  }
  return slices;
}

function layoutOf(slices: readonly Slice[], largestSparse: number): Reply[] {
  const dense = slices.filter(({ count }) => count > largestSparse);
  const sparse = slices.filter(({ count }) => count <= largestSparse);
  const denseRoom = dense.reduce((sum, { span }) => sum + capacity(span, 8), 0);
  const denseCount = dense.reduce((sum, { count }) => sum + count, 0);
  const sparseRoom = sparse.reduce((sum, { count }) => sum + Math.min(capacity(count, 4), largestSparse), 0);
  const ratio = (part: number, whole: number): Reply => new DoubleReply(whole === 0 ? 0 : part / whole);
  return [
    ...['dense-slices', dense.length, 'sparse-slices', sparse.length],
    ...['avg-dense-size', ratio(denseRoom, dense.length), 'avg-dense-fill', ratio(denseCount, denseRoom)],
    ...['avg-sparse-size', ratio(sparseRoom, sparse.length)],
  ];
}

function capacity(needed: number, least: number): number {
  return Math.max(least, 2 ** Math.ceil(Math.log2(needed)));
}

export const arinfo = {
  ...ARRAY_READ_DEFAULTS,
  name: 'arinfo',
  summary: 'Describes the size and layout of an array.',
  complexity: 'O(N), N being the number of elements.',
  arity: -2,
  run: runArinfo,
} as const satisfies Command;
