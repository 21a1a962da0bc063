/**
 * Parses `FIELDS numfields field ...` and the options around it. Redis and Valkey added these commands independently, and
 * differ in their checks and errors.
 */

import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply } from '../../resp/reply.js';
import { addInt64, type Int64, multiplyInt64 } from '../../structures/int64.js';
import type { CommandContext } from '../context.js';
import { type ExpiryCondition, parseExpiryConditions } from '../generic/expiry-conditions.js';
import { keywordAt } from '../keywords.js';

/** Before Redis 8.4, FIELDS must come last. */
export const allowsFieldsAnywhere = since({ redis: '8.4.0' });
const checksKeyword = since({ valkey: '9.1.0' });

export const INT_MAX = 0x7fffffff;
/** Redis limits a field's expiry to 46 bits; Valkey uses 64. */
const LAST_TIME_OF_REDIS = 2 ** 46 - 1;

/** The fields are at argv[start..end). */
export interface FieldRange {
  readonly start: number;
  readonly end: number;
}

/** Parses `FIELDS numfields field ...` from argv[at] to the end, as for Redis's HTTL and HPERSIST. */
export function parseTrailingFields(argv: readonly ByteString[], at = 2): FieldRange | ErrorReply {
  if (keywordAt(argv, at) !== 'fields') return errors.FIELDS_MISPLACED;
  const count = parseNumFields(argv[at + 1]!);
  if (count === null) return errors.FIELD_COUNT_NOT_POSITIVE;
  if (count !== argv.length - at - 2) return errors.FIELD_COUNT_DIFFERS;
  return { start: at + 2, end: argv.length };
}

/** Valkey's `parseTrailingFields`. @param mismatch the error for a wrong numfields. */
export function parseTrailingFieldsOfValkey(
  { node }: CommandContext,
  argv: readonly ByteString[],
  mismatch: ErrorReply,
): FieldRange | ErrorReply {
  if (keywordAt(argv, 2) !== 'fields' && checksKeyword(node.version)) return errors.SYNTAX_ERROR;
  return fieldsAfterCount(argv, 3, 1, mismatch);
}

/** In Valkey the fields end the command. @param width arguments per field: 2 with a value. */
export function fieldsAfterCount(
  argv: readonly ByteString[],
  countAt: number,
  width: 1 | 2,
  mismatch: ErrorReply = errors.FIELD_COUNT_MISMATCH,
): FieldRange | ErrorReply {
  const count = parseInteger(argv[countAt] ?? '');
  if (count === null) return errors.NOT_AN_INTEGER;
  const start = countAt + 1;
  if (count <= 0 || Number(count) * width !== argv.length - start) return mismatch;
  return { start, end: argv.length };
}

export interface ExpireArguments extends FieldRange {
  readonly conditions: ReadonlySet<ExpiryCondition>;
}

/** Parses `[NX | XX | GT | LT] FIELDS numfields field ...` from argv[3] on, in any order, as Redis 8.4 does. */
export function parseExpireArguments(argv: readonly ByteString[]): ExpireArguments | ErrorReply {
  const conditions = new Set<ExpiryCondition>();
  let fields: FieldRange | null = null;
  for (let position = 3; position < argv.length; position++) {
    const word = keywordAt(argv, position);
    if (word === 'nx' || word === 'xx' || word === 'gt' || word === 'lt') {
      conditions.add(word);
      continue;
    }
    if (word !== 'fields') return errors.unknownArgument(argv[position]!);
    if (fields !== null) return errors.FIELDS_REPEATED;
    if (position + 2 >= argv.length) return errors.FIELDS_TOO_SHORT;
    const count = parseNumFields(argv[position + 1]!);
    if (count === null) return errors.FIELD_COUNT_TOO_SMALL;
    fields = { start: position + 2, end: position + 2 + count };
    if (fields.end > argv.length) return errors.TOO_FEW_FIELDS;
    position = fields.end - 1;
  }
  if (fields === null) return errors.FIELDS_MISSING;
  return conditions.size > 1 ? errors.SEVERAL_CONDITIONS : { ...fields, conditions };
}

/** Like parseExpireArguments(), but with at most one condition, before FIELDS. */
export function parseExpireArgumentsInOrder(argv: readonly ByteString[]): ExpireArguments | ErrorReply {
  const conditions = new Set(
    (['nx', 'xx', 'gt', 'lt'] as const).filter((word) => word === keywordAt(argv, 3)),
  );
  const start = 5 + conditions.size;
  if (keywordAt(argv, start - 2) !== 'fields') return errors.FIELDS_MISPLACED;
  const count = parseInteger(argv[start - 1]!);
  if (count === null || count <= 0) return errors.FIELD_COUNT_TOO_SMALL;
  return count === argv.length - start ? { start, end: argv.length, conditions } : errors.FIELD_COUNT_DIFFERS;
}

export function parseExpireArgumentsOfValkey(argv: readonly ByteString[]): ExpireArguments | ErrorReply {
  const at = indexOfFieldsKeyword(argv, 3);
  if (at === null) return errors.FIELD_COUNT_MISMATCH;
  const conditions = parseExpiryConditions(argv, 3, at);
  if (conditions instanceof ErrorReply) return conditions;
  const fields = fieldsAfterCount(argv, at + 1, 1);
  return fields instanceof ErrorReply ? fields : { ...fields, conditions };
}

/** The position of the keyword FIELDS; null if it is missing or comes last. */
export function indexOfFieldsKeyword(argv: readonly ByteString[], start: number): number | null {
  for (let position = start; position < argv.length - 1; position++) {
    if (keywordAt(argv, position) === 'fields') return position;
  }
  return null;
}

/** The fields' expiry in Unix ms, possibly in the past. @param baseMs now for a relative time, or 0 for a Unix time. */
export function fieldExpiryTime(
  context: CommandContext,
  text: ByteString,
  baseMs: number,
  unitMs: 1 | 1000,
  isValkey: boolean,
): Int64 | ErrorReply {
  const given = parseInteger(text);
  if (given === null) return errors.NOT_AN_INTEGER;
  const invalid = errors.invalidExpireTime(context.command.fullName);
  if (given < 0) return isValkey ? invalid : errors.NEGATIVE_EXPIRE_TIME;
  const scaled = multiplyInt64(given, unitMs);
  const atMs = scaled === null ? null : addInt64(scaled, baseMs);
  if (atMs === null || (!isValkey && atMs > LAST_TIME_OF_REDIS)) return invalid;
  return atMs;
}

/** Parses numfields; null unless it is a positive 32-bit integer. */
export function parseNumFields(text: ByteString): number | null {
  const count = parseInteger(text);
  return count === null || count <= 0 || count > INT_MAX ? null : Number(count);
}

/** The fields among the field-value pairs at argv[start..end). */
export function fieldsOfPairs(argv: readonly ByteString[], start: number, end: number): ByteString[] {
  const fields: ByteString[] = [];
  for (let position = start; position < end; position += 2) fields.push(argv[position]!);
  return fields;
}
