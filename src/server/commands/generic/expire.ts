/** EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT, PERSIST. https://redis.io/docs/latest/commands/expire/ */

import { until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { invalidExpireTime, NOT_AN_INTEGER } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { addInt64, multiplyInt64 } from '../../structures/int64.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { isConditionMet, parseExpiryConditions } from './expiry-conditions.js';
import { deleteAlreadyExpiredKey, isExpiryInPast } from './past-expiry.js';

/** @param baseMs now for a relative time, or 0 for a Unix time. */
function setExpiry(
  context: CommandContext,
  argv: readonly ByteString[],
  baseMs: number,
  unitMs: 1 | 1000,
): Reply {
  const conditions = parseExpiryConditions(argv, 3, argv.length);
  if (conditions instanceof ErrorReply) return conditions;
  const given = parseInteger(argv[2]!);
  if (given === null) return NOT_AN_INTEGER;
  const scaled = multiplyInt64(given, unitMs);
  const atMs = scaled === null ? null : addInt64(scaled, baseMs);
  if (atMs === null) return invalidExpireTime(context.command.fullName);

  const { db } = context;
  const key = argv[1]!;
  if (db.lookupWrite(key) === undefined) return 0;
  if (conditions.size > 0 && !isConditionMet(conditions, atMs, db.exactExpiry(key))) return 0;

  if (isExpiryInPast(context, atMs)) {
    deleteAlreadyExpiredKey(context, key);
    return 1;
  }
  db.setExpiry(key, atMs);
  if (context.command.fullName !== 'pexpireat') {
    context.propagateAs(['PEXPIREAT', key, String(atMs), ...argv.slice(3)]);
  }
  db.signalModified(key);
  context.notify('g', 'expire', key);
  return 1;
}

function runPersist(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  if (context.db.lookupWrite(key) === undefined || !context.db.removeExpiry(key)) return 0;
  context.db.signalModified(key);
  context.notify('g', 'persist', key);
  return 1;
}

export const expire = {
  name: 'expire',
  summary: 'Sets the TTL of a key in seconds.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: -3,
  flags: ['write', 'fast'],
  aclCategories: ['keyspace'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  history: [['7.0.0', 'Added `NX`, `XX`, `GT` and `LT`.']],
  variants: [[until('7.0'), { arity: 3 }]],
  run: (context, argv) => setExpiry(context, argv, context.nowMs, 1000),
} as const satisfies Command;

export const pexpire = {
  ...expire,
  name: 'pexpire',
  summary: 'Sets the TTL of a key in milliseconds.',
  since: '2.6.0',
  run: (context, argv) => setExpiry(context, argv, context.nowMs, 1),
} as const satisfies Command;

export const expireat = {
  ...expire,
  name: 'expireat',
  summary: 'Sets the expiry of a key to a Unix time in seconds.',
  since: '1.2.0',
  run: (context, argv) => setExpiry(context, argv, 0, 1000),
} as const satisfies Command;

export const pexpireat = {
  ...expire,
  name: 'pexpireat',
  summary: 'Sets the expiry of a key to a Unix time in milliseconds.',
  since: '2.6.0',
  run: (context, argv) => setExpiry(context, argv, 0, 1),
} as const satisfies Command;

export const persist = {
  name: 'persist',
  summary: 'Removes the TTL of a key.',
  since: '2.2.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 2,
  flags: ['write', 'fast'],
  aclCategories: ['keyspace'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  run: runPersist,
} as const satisfies Command;
