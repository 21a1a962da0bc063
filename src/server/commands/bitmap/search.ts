/** BITCOUNT and BITPOS: count and find bits in a string. https://redis.io/docs/latest/commands/bitcount/ */

import type { RedisVersion } from '../../releases/releases.js';
import { inValkey, since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { BIT_NOT_ZERO_OR_ONE, NOT_AN_INTEGER, SYNTAX_ERROR } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { countBits, findBit } from '../../structures/bitmap.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { bytesAround, parseBitUnit, resolveNegativeIndex, stringForRead } from './bitmap-lookup.js';

const hasUnits = since('7.0');
/** Since Redis 7.4 and Valkey 8, all arguments are checked before the key is looked up. */
const checksArgumentsFirst = since({ redis: '7.4.0', valkey: '8.0.0' });
const needsNoEnd = since({ valkey: '8.0.0' });

function runBitcount(context: CommandContext, argv: readonly ByteString[]): Reply {
  const { version } = context.node;
  const isNew = checksArgumentsFirst(version);
  const range =
    argv.length === 3 && !needsNoEnd(version)
      ? SYNTAX_ERROR
      : parseRange(argv, 2, inValkey(version), version);
  if (range instanceof ErrorReply && isNew) return range;
  if (!(range instanceof ErrorReply) && range.unit === null && isNew) return SYNTAX_ERROR;
  const value = stringForRead(context, argv[1]!);
  if (value === null) return 0;
  if (value instanceof ErrorReply) return value;
  if (range instanceof ErrorReply) return range;
  const { start, end, unit } = range;
  if (start < 0 && end < 0 && start > end) return 0;
  if (unit === null) return SYNTAX_ERROR;
  const { first, last } = bitRange(start, end, value.length, unit);
  const { bytes, offset } = bytesAround(value, first, last);
  return countBits(bytes, first - offset, last - offset);
}

interface Range {
  readonly start: bigint | number;
  readonly end: bigint | number;
  /** Null if the unit is invalid. */
  readonly unit: 'bit' | 'byte' | null;
}

/**
 * Parses `[start [end [BYTE | BIT]]]` at argv[at].
 * @param unitFirst whether an invalid unit is reported before an invalid end.
 */
function parseRange(
  argv: readonly ByteString[],
  at: number,
  unitFirst: boolean,
  version: RedisVersion,
): Range | ErrorReply {
  if (argv.length > at + (hasUnits(version) ? 3 : 2)) return SYNTAX_ERROR;
  const start = argv.length > at ? parseInteger(argv[at]!) : 0;
  if (start === null) return NOT_AN_INTEGER;
  const unit = argv.length > at + 2 ? parseBitUnit(argv[at + 2]!) : 'byte';
  if (unit === null && unitFirst) return SYNTAX_ERROR;
  const end = argv.length > at + 1 ? parseInteger(argv[at + 1]!) : -1;
  return end === null ? NOT_AN_INTEGER : { start, end, unit };
}

function runBitpos(context: CommandContext, argv: readonly ByteString[]): Reply {
  const bit = parseInteger(argv[2]!);
  if (bit === null) return NOT_AN_INTEGER;
  if (bit !== 0 && bit !== 1) return BIT_NOT_ZERO_OR_ONE;
  const range = parseRange(argv, 3, true, context.node.version);
  if (range instanceof ErrorReply && checksArgumentsFirst(context.node.version)) return range;
  const value = stringForRead(context, argv[1]!);
  if (value === null) return bit === 1 ? -1 : 0;
  if (value instanceof ErrorReply) return value;
  if (range instanceof ErrorReply) return range;
  const { first, last } = bitRange(range.start, range.end, value.length, range.unit ?? 'byte');
  if (first > last) return -1;
  const { bytes, offset } = bytesAround(value, first, last);
  const position = findBit(bytes, bit, first - offset, last - offset);
  if (position >= 0) return offset + position;
  // Without an end argument, the string counts as padded with zeros.
  return bit === 0 && argv.length <= 4 ? value.length * 8 : -1;
}

function bitRange(
  start: bigint | number,
  end: bigint | number,
  length: number,
  unit: 'bit' | 'byte',
): { readonly first: number; readonly last: number } {
  const width = unit === 'bit' ? 1 : 8;
  const total = (length * 8) / width;
  const first = resolveNegativeIndex(start, total);
  const last = Math.min(resolveNegativeIndex(end, total), total - 1);
  return { first: first * width, last: last * width + width - 1 };
}

export const bitcount = {
  name: 'bitcount',
  summary: 'Counts the bits that are set in a string.',
  since: '2.6.0',
  group: 'bitmap',
  complexity: 'O(N)',
  arity: -2,
  flags: ['readonly'],
  aclCategories: ['bitmap'],
  keySpecs: [oneKey(1, 'RO', 'access')],
  history: [
    ['7.0.0', 'Added `BYTE` and `BIT`.'],
    [{ valkey: '8.0.0' }, 'The end may be left out.'],
  ],
  run: runBitcount,
} as const satisfies Command;

export const bitpos = {
  ...bitcount,
  name: 'bitpos',
  history: [['7.0.0', 'Added `BYTE` and `BIT`.']],
  summary: 'Finds the first bit that is set, or clear, in a string.',
  since: '2.8.7',
  arity: -3,
  run: runBitpos,
} as const satisfies Command;
