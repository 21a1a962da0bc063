/** Changes within a string value: APPEND and SETRANGE. https://redis.io/docs/latest/commands/setrange/ */
import { RawString } from '../../keyspace/values/raw-string.js';
import { isStringValue } from '../../keyspace/values/stored-value.js';
import { type StringValue, valueOfBulk } from '../../keyspace/values/string-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { NOT_AN_INTEGER, OFFSET_OUT_OF_RANGE, STRING_TOO_LONG, WRONG_TYPE } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { bulkAt } from '../../resp/long-bytes.js';
import type { Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { mustObeyClient } from '../session.js';

/** Whether that length fits proto-max-bulk-len. The master, the AOF and slot imports have no limit. */
export function isAllowedLength(context: CommandContext, bytes: number): boolean {
  return mustObeyClient(context.session) || bytes <= context.node.config.values['proto-max-bulk-len'];
}

/** Converts the value to the raw encoding, which can be changed in place. The TTL is kept. */
export function rawStringAt(
  context: CommandContext,
  key: ByteString,
  value: StringValue,
  length = value.length,
): RawString {
  if (value instanceof RawString) return value;
  const raw = new RawString(value.toString(), length);
  context.db.replaceValue(key, raw);
  return raw;
}

function runAppend(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const text = bulkAt(argv, 2);
  const value = context.db.lookupWrite(key);
  let length = text.length;
  if (value === undefined) {
    context.db.set(key, valueOfBulk(text));
  } else {
    if (!isStringValue(value)) return WRONG_TYPE;
    length += value.length;
    if (!isAllowedLength(context, length)) return STRING_TOO_LONG;
    rawStringAt(context, key, value, length).append(text);
  }
  context.db.signalModified(key);
  context.notify('$', 'append', key);
  return length;
}

function runSetrange(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const text = bulkAt(argv, 3);
  const offset = parseInteger(argv[2]!);
  if (offset === null) return NOT_AN_INTEGER;
  if (offset < 0) return OFFSET_OUT_OF_RANGE;
  const value = context.db.lookupWrite(key);
  if (value !== undefined && !isStringValue(value)) return WRONG_TYPE;
  if (text.length === 0) return value === undefined ? 0 : value.length;
  if (!isAllowedLength(context, Number(offset) + text.length)) return STRING_TOO_LONG;
  let raw: RawString;
  if (value === undefined) {
    raw = new RawString('');
    context.db.set(key, raw);
  } else {
    raw = rawStringAt(context, key, value, Number(offset) + text.length);
  }
  raw.write(Number(offset), text);
  context.db.signalModified(key);
  context.notify('$', 'setrange', key);
  return raw.length;
}

export const append = {
  name: 'append',
  summary: 'Adds to the end of the string stored under a key; creates the key if needed.',
  since: '2.0.0',
  group: 'string',
  complexity: 'O(1) on average for short additions, as the room that a string has doubles when it runs out.',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'RW', 'insert')],
  takesLongAt: (position) => position === 2,
  run: runAppend,
} as const satisfies Command;

export const setrange = {
  name: 'setrange',
  summary: 'Overwrites a part of the string stored under a key; creates the key if needed.',
  since: '2.2.0',
  group: 'string',
  complexity: 'O(1) on average for short values; else O(M), M being the length of the value.',
  arity: 4,
  flags: ['write', 'denyoom'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  takesLongAt: (position) => position === 3,
  run: runSetrange,
} as const satisfies Command;
