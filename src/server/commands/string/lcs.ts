/** LCS, and STRALGO LCS of Redis 6: the longest common subsequence of two strings. https://redis.io/docs/latest/commands/lcs/ */
import { isStringValue } from '../../keyspace/values/stored-value.js';
import type { StringValue } from '../../keyspace/values/string-value.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  LCS_LENGTH_AND_INDEXES,
  LCS_NEEDS_STRINGS,
  LCS_TABLE_TOO_BIG,
  NOT_AN_INTEGER,
  STRALGO_STRINGS_TWICE,
  STRALGO_WITHOUT_STRINGS,
  SYNTAX_ERROR,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, MapReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { allKeys } from '../key-specs.js';
import { keywordAt } from '../keywords.js';

type Strings = readonly [StringValue, StringValue];

interface LcsOptions {
  /** From the option KEYS or STRINGS of STRALGO. */
  strings?: Strings;
  length: boolean;
  indexes: boolean;
  withMatchLength: boolean;
  minMatchLength: bigint | number;
}

/** A substring that both strings share, with inclusive positions. */
interface Match {
  readonly length: number;
  readonly inFirst: readonly [start: number, end: number];
  readonly inSecond: readonly [start: number, end: number];
}

function runLcs(context: CommandContext, argv: readonly ByteString[]): Reply {
  const strings = stringsAt(context, argv[1]!, argv[2]!);
  if (strings instanceof ErrorReply) return strings;
  const options = parseOptions(context, argv, false);
  return options instanceof ErrorReply ? options : compare(context, strings, options);
}

function runStralgo(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (keywordAt(argv, 1) !== 'lcs') return SYNTAX_ERROR;
  const options = parseOptions(context, argv, true);
  if (options instanceof ErrorReply) return options;
  return options.strings === undefined ? STRALGO_WITHOUT_STRINGS : compare(context, options.strings, options);
}

function stringsAt(
  { db }: CommandContext,
  firstKey: ByteString,
  secondKey: ByteString,
): Strings | ErrorReply {
  const first = db.lookupRead(firstKey) ?? '';
  const second = db.lookupRead(secondKey) ?? '';
  return isStringValue(first) && isStringValue(second) ? [first, second] : LCS_NEEDS_STRINGS;
}

function compare(context: CommandContext, [first, second]: Strings, options: LcsOptions): Reply {
  if (options.length && options.indexes) return LCS_LENGTH_AND_INDEXES;
  const tableBytes = (first.length + 1) * (second.length + 1) * Uint32Array.BYTES_PER_ELEMENT;
  if (tableBytes > context.node.config.values['proto-max-bulk-len']) return LCS_TABLE_TOO_BIG;

  const a = first.toString();
  const b = second.toString();
  const table = lengthTable(a, b);
  const length = table[table.length - 1]!;
  if (options.length) return length;
  const { common, matches } = walkBack(a, b, table);
  if (!options.indexes) return common;
  const ranges = matches
    .filter((match) => options.minMatchLength <= 0 || match.length >= options.minMatchLength)
    .map(({ inFirst, inSecond, length: matchLength }): Reply => {
      const both: Reply[] = [[...inFirst], [...inSecond]];
      return options.withMatchLength ? [...both, matchLength] : both;
    });
  return new MapReply(['matches', ranges, 'len', length]);
}

function parseOptions(
  context: CommandContext,
  argv: readonly ByteString[],
  isStralgo: boolean,
): LcsOptions | ErrorReply {
  const options: LcsOptions = { length: false, indexes: false, withMatchLength: false, minMatchLength: 0 };
  for (let position = isStralgo ? 2 : 3; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    if (option === 'idx') {
      options.indexes = true;
    } else if (option === 'len') {
      options.length = true;
    } else if (option === 'withmatchlen') {
      options.withMatchLength = true;
    } else if (option === 'minmatchlen' && position + 1 < argv.length) {
      const minimum = parseInteger(argv[++position]!);
      if (minimum === null) return NOT_AN_INTEGER;
      options.minMatchLength = minimum;
    } else if (isStralgo && (option === 'keys' || option === 'strings') && position + 2 < argv.length) {
      if (options.strings !== undefined) return STRALGO_STRINGS_TWICE;
      const given = [argv[++position]!, argv[++position]!] as const;
      const strings = option === 'keys' ? stringsAt(context, ...given) : given;
      if (strings instanceof ErrorReply) return strings;
      options.strings = strings;
    } else {
      return SYNTAX_ERROR;
    }
  }
  return options;
}

/**
 * The dynamic programming table. Index i * (b.length + 1) + j holds the LCS length of the first i bytes of `a` and j bytes of
 * `b`.
 */
function lengthTable(a: ByteString, b: ByteString): Uint32Array {
  const width = b.length + 1;
  const table = new Uint32Array((a.length + 1) * width);
  for (let i = 1; i <= a.length; i++) {
    const code = a.charCodeAt(i - 1);
    for (let j = 1; j <= b.length; j++) {
      const here = i * width + j;
      table[here] =
        code === b.charCodeAt(j - 1)
          ? table[here - width - 1]! + 1
          : Math.max(table[here - width]!, table[here - 1]!);
    }
  }
  return table;
}

/** Backtracks through the table. Returns the subsequence, and its matches from last to first. */
function walkBack(
  a: ByteString,
  b: ByteString,
  table: Uint32Array,
): { common: ByteString; matches: Match[] } {
  const width = b.length + 1;
  const matches: Match[] = [];
  let common = '';
  let i = a.length;
  let j = b.length;
  while (i > 0 && j > 0) {
    if (a.charCodeAt(i - 1) !== b.charCodeAt(j - 1)) {
      // On a tie, Redis steps back in the second string.
      if (table[(i - 1) * width + j]! > table[i * width + j - 1]!) i--;
      else j--;
      continue;
    }
    const [endA, endB] = [i, j];
    while (i > 0 && j > 0 && a.charCodeAt(i - 1) === b.charCodeAt(j - 1)) {
      i--;
      j--;
    }
    common = a.slice(i, endA) + common;
    matches.push({ length: endA - i, inFirst: [i, endA - 1], inSecond: [j, endB - 1] });
  }
  return { common, matches };
}

export const lcs = {
  name: 'lcs',
  summary: 'Finds the longest subsequence that the strings under two keys have in common.',
  since: '7.0.0',
  group: 'string',
  complexity: 'O(N*M), N and M being the lengths of the two strings.',
  arity: -3,
  flags: ['readonly'],
  aclCategories: ['string'],
  keySpecs: [{ ...allKeys(1, 'RO', 'access'), findKeys: { lastKey: 1, step: 1, limit: 0 } }],
  run: runLcs,
} as const satisfies Command;

export const stralgo = {
  ...lcs,
  name: 'stralgo',
  since: '6.0.0',
  until: '7.0.0',
  arity: -2,
  keySpecs: [{ flags: ['RO', 'access'], beginSearch: 'unknown', findKeys: 'unknown' }],
  keyPositions(argv) {
    const at = argv.findIndex((word) => /^(keys|strings)$/i.test(word));
    return at > 0 && keywordAt(argv, at) === 'keys' && at + 2 < argv.length ? [at + 1, at + 2] : [];
  },
  run: runStralgo,
} as const satisfies Command;
