/** HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT and HPERSIST: times to live of single fields. https://redis.io/docs/latest/commands/hexpire/ */
import type { HashValue } from '../../keyspace/values/hash-value.js';
import { allOf, inRedis, inValkey, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { FIELD_COUNT_MISMATCH } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Int64 } from '../../structures/int64.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { type ExpiryCondition, isConditionMet } from '../generic/expiry-conditions.js';
import { isExpiryInPast } from '../generic/past-expiry.js';
import { oneKey } from '../key-specs.js';
import { isFieldChangeable, liveValue } from './expired-fields.js';
import {
  allowsFieldsAnywhere,
  type ExpireArguments,
  fieldExpiryTime,
  parseExpireArguments,
  parseExpireArgumentsInOrder,
  parseExpireArgumentsOfValkey,
  parseTrailingFields,
  parseTrailingFieldsOfValkey,
} from './field-arguments.js';
import { afterFieldChange, propagateFieldDeletions } from './field-changes.js';
import { hashForWrite, hashLimits } from './hash-lookup.js';

/** The reply codes for each field. */
const NOT_THERE = -2;
const CONDITION_NOT_MET = 0;
const SET = 1;
const DELETED = 2;

interface Request extends ExpireArguments {
  readonly hash: HashValue | null;
  readonly atMs: Int64;
}

/** @param baseMs now for a relative time, or 0 for a Unix time. */
function expireFields(
  context: CommandContext,
  argv: readonly ByteString[],
  baseMs: number,
  unitMs: 1 | 1000,
): Reply {
  const isValkey = inValkey(context.node.version);
  const request = (isValkey ? readInValkey : readInRedis)(context, argv, baseMs, unitMs);
  if (request instanceof ErrorReply) return request;
  const { hash, atMs, conditions, start, end } = request;
  const fields = argv.slice(start, end);
  if (hash === null) return fields.map(() => NOT_THERE);
  if (!isValkey) hash.prepareExpiry(hashLimits(context));
  const results = fields.map((field) => expireField(context, hash, field, atMs, conditions));
  const changed = (result: number): ByteString[] => fields.filter((_, index) => results[index] === result);
  const set = changed(SET);
  const deleted = changed(DELETED);
  if (deleted.length > 0) {
    propagateFieldDeletions(context, argv[1]!, deleted);
    context.node.keyspace.expiredFields += deleted.length;
    afterFieldChange(context, argv[1]!, hash, deleted, isValkey ? 'hexpired' : 'hdel');
  } else if (set.length > 0) {
    const head = ['HPEXPIREAT', argv[1]!, String(atMs), ...argv.slice(3, start - 1)];
    // Redis replicates only the fields whose TTL was set.
    const named = isValkey ? fields : fields.filter((_, index) => results[index] === SET);
    context.propagateAs([...head, String(named.length), ...named, ...argv.slice(end)]);
    afterFieldChange(context, argv[1]!, hash, set, 'hexpire');
  }
  return results;
}

/** Redis checks the key first, then the time, then the other arguments. */
function readInRedis(
  context: CommandContext,
  argv: readonly ByteString[],
  baseMs: number,
  unitMs: 1 | 1000,
): Request | ErrorReply {
  const hash = hashForWrite(context, argv[1]!);
  if (hash instanceof ErrorReply) return hash;
  const atMs = fieldExpiryTime(context, argv[2]!, baseMs, unitMs, false);
  if (atMs instanceof ErrorReply) return atMs;
  const given = (
    allowsFieldsAnywhere(context.node.version) ? parseExpireArguments : parseExpireArgumentsInOrder
  )(argv);
  return given instanceof ErrorReply ? given : { ...given, hash, atMs };
}

function readInValkey(
  context: CommandContext,
  argv: readonly ByteString[],
  baseMs: number,
  unitMs: 1 | 1000,
): Request | ErrorReply {
  const given = parseExpireArgumentsOfValkey(argv);
  if (given instanceof ErrorReply) return given;
  const atMs = fieldExpiryTime(context, argv[2]!, baseMs, unitMs, true);
  if (atMs instanceof ErrorReply) return atMs;
  const hash = hashForWrite(context, argv[1]!);
  return hash instanceof ErrorReply ? hash : { ...given, hash, atMs };
}

function expireField(
  context: CommandContext,
  hash: HashValue,
  field: ByteString,
  atMs: Int64,
  conditions: ReadonlySet<ExpiryCondition>,
): number {
  if (!isFieldChangeable(context, hash, field)) return NOT_THERE;
  if (!isConditionMet(conditions, atMs, hash.expiryOf(field))) return CONDITION_NOT_MET;
  if (isExpiryInPast(context, atMs)) {
    hash.delete(field);
    return DELETED;
  }
  hash.setExpiry(field, atMs, hashLimits(context));
  return SET;
}

function runHpersist(context: CommandContext, argv: readonly ByteString[]): Reply {
  const isValkey = inValkey(context.node.version);
  const given = isValkey
    ? parseTrailingFieldsOfValkey(context, argv, FIELD_COUNT_MISMATCH)
    : parseTrailingFields(argv);
  if (isValkey && given instanceof ErrorReply) return given;
  const hash = hashForWrite(context, argv[1]!);
  if (hash instanceof ErrorReply) return hash;
  if (given instanceof ErrorReply) return given;
  const fields = argv.slice(given.start, given.end);
  const results = fields.map((field) => {
    if (hash === null || liveValue(context, hash, field) === null) return NOT_THERE;
    return hash.removeExpiry(field) ? 1 : -1;
  });
  const changed = fields.filter((_, index) => results[index] === 1);
  if (hash !== null) afterFieldChange(context, argv[1]!, hash, changed, 'hpersist');
  return results;
}

export const hexpire = {
  name: 'hexpire',
  summary: 'Sets the TTL of fields of a hash in seconds.',
  since: { redis: '7.4.0', valkey: '9.0.0' },
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -6,
  flags: ['write', 'fast'],
  variants: [[allOf(inRedis, until({ redis: '8.0.0' })), { flags: ['write', 'denyoom', 'fast'] }]],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  run: (context, argv) => expireFields(context, argv, context.nowMs, 1000),
} as const satisfies Command;

export const hpexpire = {
  ...hexpire,
  name: 'hpexpire',
  summary: 'Sets the TTL of fields of a hash in milliseconds.',
  run: (context, argv) => expireFields(context, argv, context.nowMs, 1),
} as const satisfies Command;

export const hexpireat = {
  ...hexpire,
  name: 'hexpireat',
  summary: 'Sets the expiry of fields of a hash to a Unix time in seconds.',
  run: (context, argv) => expireFields(context, argv, 0, 1000),
} as const satisfies Command;

export const hpexpireat = {
  ...hexpire,
  name: 'hpexpireat',
  summary: 'Sets the expiry of fields of a hash to a Unix time in milliseconds.',
  run: (context, argv) => expireFields(context, argv, 0, 1),
} as const satisfies Command;

export const hpersist = {
  ...hexpire,
  name: 'hpersist',
  summary: 'Removes the TTL of hash fields.',
  arity: -5,
  variants: [],
  run: runHpersist,
} as const satisfies Command;
