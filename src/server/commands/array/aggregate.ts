/** AROP: aggregates a range of an array. */

import { storedDouble } from '../../rdb/codecs/array-codec.js';
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/array.js';
import { wrongArity } from '../../resp/errors/index.js';
import { parseSafeInteger } from '../../resp/integer.js';
import { LongDouble } from '../../resp/long-double.js';
import { compareLongDoubles, formatLongDouble, truncate } from '../../resp/long-double-math.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { INT64_MAX, INT64_MIN } from '../../structures/int64.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { ARRAY_READ_DEFAULTS, arrayForRead } from './array-lookup.js';
import { parseIndexRange } from './indexes.js';

type Operation = (values: readonly ByteString[], operand: ByteString | undefined) => Reply;

const OPERATIONS = new Map<string, Operation>([
  ['sum', sum],
  ['min', (values) => extreme(values, -1)],
  ['max', (values) => extreme(values, 1)],
  ['and', (values) => bitwise(values, (a, b) => a & b)],
  ['or', (values) => bitwise(values, (a, b) => a | b)],
  ['xor', (values) => bitwise(values, (a, b) => a ^ b)],
  ['match', (values, operand) => values.filter((value) => value === operand).length],
  ['used', (values) => values.length],
]);

function runArop(context: CommandContext, argv: readonly ByteString[]): Reply {
  const range = parseIndexRange(argv);
  if (range instanceof ErrorReply) return range;
  const name = keywordAt(argv, 4);
  const operation = OPERATIONS.get(name);
  if (operation === undefined) return errors.UNKNOWN_OPERATION;
  if (name === 'match' && argv.length !== 6) return errors.MATCH_NEEDS_VALUE;
  if (name !== 'match' && argv.length !== 5) return wrongArity('arop');
  const array = arrayForRead(context, argv[1]!);
  if (array instanceof ErrorReply) return array;
  return operation(array?.valuesBetween(range[0], range[1]) ?? [], argv[5]);
}

/**
 * The values that are numbers. Long doubles are slow, so leading integers are first combined into one.
 * @param combine the operation; it ends that shortcut with a result that is not a safe integer.
 */
function numbersOf(values: readonly ByteString[], combine: (a: number, b: number) => number): LongDouble[] {
  let total: number | null = null;
  let combined = 0;
  for (; combined < values.length; combined++) {
    const integer = parseSafeInteger(values[combined]!);
    const next: number | null = total === null || integer === null ? integer : combine(total, integer);
    if (!Number.isSafeInteger(next)) break;
    total = next;
  }
  const rest = values.slice(combined).flatMap((value) => {
    const double = storedDouble(value);
    return (double === null ? LongDouble.parse(value) : LongDouble.fromNumber(double)) ?? [];
  });
  return total === null ? rest : [LongDouble.fromNumber(total), ...rest];
}

function sum(values: readonly ByteString[]): Reply {
  const numbers = numbersOf(values, (a, b) => a + b);
  if (numbers.length === 0) return null;
  let total = LongDouble.fromNumber(0);
  for (const number of numbers) {
    if (total.isFinite)
      total =
        total.plus(number) ??
        LongDouble.fromNumber(number.isNegative ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY);
    else if (!number.isFinite && number.isNegative !== total.isNegative) return 'nan';
  }
  return formatLongDouble(total);
}

function extreme(values: readonly ByteString[], direction: 1 | -1): Reply {
  const numbers = numbersOf(values, direction === 1 ? Math.max : Math.min);
  if (numbers.length === 0) return null;
  return formatLongDouble(
    numbers.reduce((best, number) => (compareLongDoubles(number, best) === direction ? number : best)),
  );
}

function bitwise(values: readonly ByteString[], combine: (a: bigint, b: bigint) => bigint): Reply {
  const integers = numbersOf(values, (a, b) => Number(combine(BigInt(a), BigInt(b))))
    .filter((number) => number.isFinite)
    .map(truncate)
    .filter((integer) => integer >= INT64_MIN && integer <= INT64_MAX);
  return integers.length === 0 ? null : integers.reduce(combine);
}

export const arop = {
  ...ARRAY_READ_DEFAULTS,
  name: 'arop',
  summary: 'Aggregates the elements in a range of an array.',
  complexity: 'O(N), N being the number of elements in the range.',
  arity: -5,
  run: runArop,
} as const satisfies Command;
