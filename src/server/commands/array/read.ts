/** Commands that read arrays: ARGET, ARMGET, ARGETRANGE, ARSCAN, ARCOUNT, ARLEN. */

import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/array.js';
import { SYNTAX_ERROR, wrongArity } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { ARRAY_READ_DEFAULTS, arrayForRead } from './array-lookup.js';
import { indexReply, parseIndexes, parseIndexRange, parseLimit } from './indexes.js';

const LONGEST_RANGE = 1_000_000;

function runArmget(context: CommandContext, argv: readonly ByteString[]): Reply[] | ErrorReply {
  const array = arrayForRead(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  const indexes = parseIndexes(argv.slice(2));
  return indexes instanceof ErrorReply ? indexes : indexes.map((index) => array?.get(index) ?? null);
}

function runArget(context: CommandContext, argv: readonly ByteString[]): Reply {
  const values = runArmget(context, argv);
  return values instanceof ErrorReply ? values : (values[0] ?? null);
}

function runArgetrange(context: CommandContext, argv: readonly ByteString[]): Reply {
  const range = parseIndexRange(argv);
  if (range instanceof ErrorReply) return range;
  const array = arrayForRead(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  const [from, to] = range;
  const length = Math.abs(Number(to - from)) + 1;
  if (length > LONGEST_RANGE) return errors.RANGE_TOO_LONG;
  const values = new Array<Reply>(length).fill(null);
  for (const [index, value] of array?.entries(from, to) ?? []) values[Math.abs(Number(index - from))] = value;
  return values;
}

function runArscan(context: CommandContext, argv: readonly ByteString[]): Reply {
  const range = parseIndexRange(argv);
  if (range instanceof ErrorReply) return range;
  if (argv.length !== 4 && argv.length !== 6) return wrongArity('arscan');
  if (argv.length === 6 && keywordAt(argv, 4) !== 'limit') return SYNTAX_ERROR;
  const limit = argv.length === 6 ? parseLimit(argv[5]!) : null;
  if (limit instanceof ErrorReply) return limit;
  const array = arrayForRead(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  const found: Reply[] = [];
  for (const [index, value] of array?.entries(...range) ?? []) {
    if (found.push([indexReply(index), value]) === limit) break;
  }
  return found;
}

function measure(context: CommandContext, key: ByteString, what: 'size' | 'end'): Reply {
  const array = arrayForRead(context, key);
  return array instanceof ErrorReply ? array : indexReply(BigInt(array?.[what] ?? 0));
}

const FAST = { ...ARRAY_READ_DEFAULTS, complexity: 'O(1)', flags: ['readonly', 'fast'] } as const;
const complexity = 'O(N), N being the length of the reply.';

export const arrayReadCommands = [
  { ...FAST, name: 'arget', summary: 'Reads an element of an array.', arity: 3, run: runArget },
  {
    ...FAST,
    name: 'armget',
    summary: 'Reads several elements of an array.',
    complexity,
    arity: -3,
    run: runArmget,
  },
  {
    ...FAST,
    name: 'arcount',
    summary: 'Counts the elements of an array.',
    arity: 2,
    run: (context, argv) => measure(context, argv[1]!, 'size'),
  },
  {
    ...FAST,
    name: 'arlen',
    summary: 'Returns the highest index of an array plus one.',
    arity: 2,
    run: (context, argv) => measure(context, argv[1]!, 'end'),
  },
  {
    ...ARRAY_READ_DEFAULTS,
    name: 'argetrange',
    summary: 'Reads a range of an array, with nil for each gap.',
    complexity,
    arity: 4,
    run: runArgetrange,
  },
  {
    ...ARRAY_READ_DEFAULTS,
    name: 'arscan',
    summary: 'Lists the elements in a range of an array with their indexes.',
    complexity,
    arity: -4,
    run: runArscan,
  },
] as const satisfies readonly Command[];
