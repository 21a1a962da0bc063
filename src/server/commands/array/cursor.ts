/** Commands that use the insert cursor of an array. https://redis.io/docs/latest/commands/arinsert/ */
import { type ArrayValue, MAX_ARRAY_INDEX } from '../../keyspace/values/array-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/array.js';
import { SYNTAX_ERROR, wrongArity } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import {
  ARRAY_READ_DEFAULTS,
  ARRAY_WRITE_DEFAULTS,
  arrayForInsert,
  arrayForRead,
  arrayForWrite,
  signalChange,
} from './array-lookup.js';
import { indexReply, parseIndex } from './indexes.js';

function runArinsert(context: CommandContext, argv: readonly ByteString[]): Reply {
  const array = arrayForInsert(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  const values = argv.slice(2);
  if (array.cursor + BigInt(values.length - 1) > MAX_ARRAY_INDEX) return errors.CURSOR_OVERFLOW;
  for (const value of values) array.set(array.cursor++, value);
  signalChange(context, argv[1]!, array, values.length);
  return indexReply(array.cursor - 1n);
}

function runArring(context: CommandContext, argv: readonly ByteString[]): Reply {
  const size = parseInteger(argv[2]!);
  if (size === null) return errors.INVALID_SIZE;
  if (size <= 0) return errors.SIZE_NOT_POSITIVE;
  const array = arrayForInsert(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  const { end, cursor } = array;
  const hasWrapped = cursor > 0n && cursor < end;
  if (size < end || (size > end && hasWrapped)) resizeRing(array, Number(size));
  for (const value of argv.slice(3)) {
    array.cursor %= BigInt(size);
    array.set(array.cursor++, value);
  }
  signalChange(context, argv[1]!, array, argv.length - 3);
  return indexReply(array.cursor - 1n);
}

/** Resizes an ARRING buffer: keeps up to `size` of the newest elements, back to the first gap, and moves them to the start. */
function resizeRing(array: ArrayValue, size: number): void {
  const kept: ByteString[] = [];
  array.cursor %= array.end;
  for (const value of array.newest(size)) {
    if (value === null) break;
    kept.push(value);
  }
  for (const [index] of [...array.entries()]) array.delete(index);
  array.cursor = 0n;
  for (const value of kept.reverse()) array.set(array.cursor++, value);
}

function runArseek(context: CommandContext, argv: readonly ByteString[]): Reply {
  const index = parseIndex(argv[2]!, MAX_ARRAY_INDEX + 1n);
  if (index instanceof ErrorReply) return index;
  const array = arrayForWrite(context, argv[1]!);
  if (array === null || array instanceof ErrorReply) return array ?? 0;
  array.cursor = index;
  signalChange(context, argv[1]!, array, 1);
  return 1;
}

function runArnext(context: CommandContext, argv: readonly ByteString[]): Reply {
  const array = arrayForRead(context, argv[1]!);
  if (array === null || array instanceof ErrorReply) return array ?? 0;
  return array.cursor > MAX_ARRAY_INDEX ? null : indexReply(array.cursor);
}

function runArlastitems(context: CommandContext, argv: readonly ByteString[]): Reply {
  const count = parseInteger(argv[2]!);
  if (count === null) return errors.INVALID_COUNT;
  if (count <= 0) return [];
  if (argv.length > 4) return wrongArity('arlastitems');
  const isNewestFirst = argv.length === 4;
  if (isNewestFirst && keywordAt(argv, 3) !== 'rev') return SYNTAX_ERROR;
  const array = arrayForRead(context, argv[1]!);
  if (array === null || array instanceof ErrorReply) return array ?? [];
  const values = [...array.newest(Number(count))];
  return isNewestFirst ? values : values.reverse();
}

export const cursorCommands = [
  {
    ...ARRAY_WRITE_DEFAULTS,
    name: 'arinsert',
    summary: 'Writes elements at the insert cursor of an array and advances it.',
    arity: -3,
    run: runArinsert,
  },
  {
    ...ARRAY_WRITE_DEFAULTS,
    name: 'arring',
    summary: 'Appends to an array that is used as a ring buffer.',
    arity: -4,
    flags: ['write', 'denyoom'],
    run: runArring,
  },
  {
    ...ARRAY_WRITE_DEFAULTS,
    name: 'arseek',
    summary: 'Moves the insert cursor of an array.',
    complexity: 'O(1)',
    arity: 3,
    flags: ['write', 'fast'],
    run: runArseek,
  },
  {
    ...ARRAY_READ_DEFAULTS,
    name: 'arnext',
    summary: 'Returns the insert cursor of an array.',
    complexity: 'O(1)',
    arity: 2,
    flags: ['readonly', 'fast'],
    run: runArnext,
  },
  {
    ...ARRAY_READ_DEFAULTS,
    name: 'arlastitems',
    summary: 'Returns the elements before the insert cursor of an array.',
    complexity: 'O(N), N being the count.',
    arity: -3,
    run: runArlastitems,
  },
] as const satisfies readonly Command[];
