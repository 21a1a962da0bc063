/** ARSET, ARMSET, ARDEL and ARDELRANGE. https://redis.io/docs/latest/commands/arset/ */
import { MAX_ARRAY_INDEX } from '../../keyspace/values/array-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/array.js';
import { wrongArity } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { ARRAY_WRITE_DEFAULTS, arrayForInsert, arrayForWrite, signalChange } from './array-lookup.js';
import { parseIndex, parseIndexes } from './indexes.js';

function runArset(context: CommandContext, argv: readonly ByteString[]): Reply {
  const first = parseIndex(argv[2]!);
  if (first instanceof ErrorReply) return first;
  const values = argv.slice(3);
  if (first + BigInt(values.length - 1) > MAX_ARRAY_INDEX) return errors.INDEX_OVERFLOW;
  const array = arrayForInsert(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  const before = array.size;
  for (const [offset, value] of values.entries()) array.set(first + BigInt(offset), value);
  signalChange(context, argv[1]!, array, values.length);
  return array.size - before;
}

function runArmset(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length % 2 === 1) return wrongArity('armset');
  const indexes = parseIndexes(argv.slice(2).filter((_, position) => position % 2 === 0));
  if (indexes instanceof ErrorReply) return indexes;
  const array = arrayForInsert(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  const before = array.size;
  for (const [pair, index] of indexes.entries()) array.set(index, argv[3 + 2 * pair]!);
  signalChange(context, argv[1]!, array, indexes.length);
  return array.size - before;
}

/** @param width the arguments per range: a single index, or a first and a last one. */
function deleteRanges(context: CommandContext, argv: readonly ByteString[], width: 1 | 2): Reply {
  if (argv.length % width !== 0) return wrongArity(context.command.fullName);
  const indexes = parseIndexes(argv.slice(2));
  if (indexes instanceof ErrorReply) return indexes;
  const array = arrayForWrite(context, argv[1]!);
  if (array === null || array instanceof ErrorReply) return array ?? 0;
  const before = array.size;
  for (let at = 0; at < indexes.length; at += width) {
    for (const [index] of [...array.entries(indexes[at], indexes[at + width - 1])]) array.delete(index);
  }
  signalChange(context, argv[1]!, array, before - array.size);
  return before - array.size;
}

export const arrayWriteCommands = [
  {
    ...ARRAY_WRITE_DEFAULTS,
    name: 'arset',
    summary: 'Sets consecutive elements of an array.',
    arity: -4,
    run: runArset,
  },
  {
    ...ARRAY_WRITE_DEFAULTS,
    name: 'armset',
    summary: 'Sets elements of an array, each at its own index.',
    arity: -4,
    run: runArmset,
  },
  {
    ...ARRAY_WRITE_DEFAULTS,
    name: 'ardel',
    summary: 'Deletes elements of an array by index.',
    arity: -3,
    flags: ['write', 'fast'],
    keySpecs: [oneKey(1, 'RW', 'delete')],
    run: (context, argv) => deleteRanges(context, argv, 1),
  },
  {
    ...ARRAY_WRITE_DEFAULTS,
    name: 'ardelrange',
    summary: 'Deletes the elements of an array in index ranges.',
    arity: -4,
    flags: ['write'],
    keySpecs: [oneKey(1, 'RW', 'delete')],
    run: (context, argv) => deleteRanges(context, argv, 2),
  },
] as const satisfies readonly Command[];
