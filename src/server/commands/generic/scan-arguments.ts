/** The arguments that SCAN, HSCAN, SSCAN and ZSCAN share. https://redis.io/docs/latest/commands/scan/ */
import type { ValueType } from '../../keyspace/values/stored-value.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  INVALID_CURSOR,
  NOSCORES_MISPLACED,
  NOT_AN_INTEGER,
  NOVALUES_MISPLACED,
  SYNTAX_ERROR,
  unknownType,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import type { ErrorReply } from '../../resp/reply.js';
import { globMatches } from '../../structures/glob.js';

export interface ScanOptions {
  /** COUNT: roughly how many elements one call examines. */
  count: number;
  /** MATCH; null matches everything. */
  pattern: ByteString | null;
  /** The TYPE option of SCAN, in lower case. */
  type: ByteString | null;
  /** Set by NOVALUES (HSCAN) and NOSCORES (ZSCAN). */
  namesOnly: boolean;
}

export type ScanningCommand = 'scan' | 'hscan' | 'sscan' | 'zscan';

const VALUE_TYPES: ReadonlySet<string> = new Set<ValueType>([
  'string',
  'list',
  'set',
  'zset',
  'hash',
  'stream',
]);
const DEFAULT_COUNT = 10;
const MAX_CURSOR = 2n ** 64n - 1n;

/** The syntax that strtoul accepts, without leading spaces. */
const CURSOR = /^([+-]?)([0-9]+)$/;
const NEGATIVE = /^-[1-9]/;
/** Since Redis 7.4 and Valkey 8, a cursor may have leading spaces, but must not be empty or negative. */
const readsNumbers = since({ redis: '7.4.0', valkey: '8.0.0' });

/** Parses a cursor like strtoul. A 64-bit cursor beyond those that SCAN returns just ends the scan. */
export function parseCursor(text: ByteString, version: RedisVersion): number | ErrorReply {
  let cursor = asCString(text);
  if (readsNumbers(version)) {
    if (cursor === '' || NEGATIVE.test(cursor)) return INVALID_CURSOR;
    cursor = cursor.replace(/^[ \t-\r]+/, '');
  }
  if (cursor === '') return 0;
  const match = CURSOR.exec(cursor);
  if (match === null) return INVALID_CURSOR;
  const magnitude = BigInt(match[2]!);
  if (magnitude > MAX_CURSOR) return INVALID_CURSOR;
  return Number(match[1] === '-' ? BigInt.asUintN(64, -magnitude) : magnitude);
}

const hasNoValues = since({ redis: '7.4.0', valkey: '8.0.0' });
const hasNoScores = since({ valkey: '8.0.0' });
/** Since Valkey 8, an unknown TYPE is an error. */
const checksType = since({ valkey: '8.0.0' });

/** @param start where the options begin in argv. */
export function parseScanOptions(
  argv: readonly ByteString[],
  start: number,
  command: ScanningCommand,
  version: RedisVersion,
): ScanOptions | ErrorReply {
  const options: ScanOptions = { count: DEFAULT_COUNT, pattern: null, type: null, namesOnly: false };
  for (let position = start; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    if (option === 'novalues' && hasNoValues(version)) {
      if (command !== 'hscan') return NOVALUES_MISPLACED;
      options.namesOnly = true;
      continue;
    }
    if (option === 'noscores' && hasNoScores(version)) {
      if (command !== 'zscan') return NOSCORES_MISPLACED;
      options.namesOnly = true;
      continue;
    }
    const value = argv[++position];
    if (value === undefined) return SYNTAX_ERROR;
    if (option === 'count') {
      const count = parseInteger(value);
      if (count === null) return NOT_AN_INTEGER;
      if (count < 1) return SYNTAX_ERROR;
      options.count = Number(count);
    } else if (option === 'match') {
      options.pattern = value === '*' ? null : value;
    } else if (option === 'type' && command === 'scan') {
      options.type = toLowerAscii(asCString(value));
      if (checksType(version) && !VALUE_TYPES.has(options.type)) return unknownType(value);
    } else {
      return SYNTAX_ERROR;
    }
  }
  return options;
}

export function matchesPattern({ pattern }: ScanOptions, member: ByteString): boolean {
  return pattern === null || globMatches(pattern, member);
}
