/** Numbers kept in fields: HINCRBY and HINCRBYFLOAT. https://redis.io/docs/latest/commands/hincrby/ */
import type { HashLimits, HashValue } from '../../keyspace/values/hash-value.js';
import { inValkey, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  HASH_VALUE_NOT_A_FLOAT,
  HASH_VALUE_NOT_AN_INTEGER,
  INCREMENT_NAN_OR_INFINITY,
  INCREMENT_OVERFLOW,
  NAN_OR_INFINITY,
  NOT_A_FLOAT,
  NOT_AN_INTEGER,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { LongDouble } from '../../resp/long-double.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { addInt64 } from '../../structures/int64.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { dropExpiredBeforeSet, liveValue } from './expired-fields.js';
import { hashForInsert, hashLimits } from './hash-lookup.js';

function runHincrby(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const field = argv[2]!;
  const increment = parseInteger(argv[3]!);
  if (increment === null) return NOT_AN_INTEGER;
  const hash = hashForInsert(context, key, field);
  if (hash instanceof ErrorReply) return hash;
  const previous = parseInteger(liveValue(context, hash, field) ?? '0');
  if (previous === null) return HASH_VALUE_NOT_AN_INTEGER;
  const sum = addInt64(previous, increment);
  if (sum === null) return INCREMENT_OVERFLOW;
  const hadExpiringFields = hash.expiringCount > 0;
  dropExpiredBeforeSet(context, key, hash, [field]);
  hash.set(field, String(sum), limitsOfIncrement(context), true);
  context.db.signalModified(key);
  context.notify('h', 'hincrby', key, [field]);
  // On a Valkey replica the field may have expired, so the result is replicated instead of the increment.
  if (hadExpiringFields && inValkey(context.node.version)) {
    propagateField(context, key, hash, field);
  }
  return sum;
}

function runHincrbyfloat(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const field = argv[2]!;
  const increment = LongDouble.parse(argv[3]!);
  if (increment === null) return NOT_A_FLOAT;
  if (!increment.isFinite) return INCREMENT_NAN_OR_INFINITY;
  const hash = hashForInsert(context, key, field);
  if (hash instanceof ErrorReply) return hash;
  const previous = LongDouble.parse(liveValue(context, hash, field) ?? '0');
  if (previous === null) return HASH_VALUE_NOT_A_FLOAT;
  const sum = previous.plus(increment);
  if (sum === null) return NAN_OR_INFINITY;
  const text = sum.toHumanString();
  dropExpiredBeforeSet(context, key, hash, [field]);
  hash.set(field, text, limitsOfIncrement(context), true);
  context.db.signalModified(key);
  context.notify('h', 'hincrbyfloat', key, [field]);
  // Replicate the result, because a replica's floating-point arithmetic might differ.
  propagateField(context, key, hash, field);
  return text;
}

const ignoresLengths = until('7.0');

function limitsOfIncrement(context: CommandContext): HashLimits {
  const limits = hashLimits(context);
  return ignoresLengths(context.node.version)
    ? { ...limits, maxListpackValue: Number.POSITIVE_INFINITY }
    : limits;
}

const keepsFieldExpiry = since({ redis: '8.0.0' });

/** Replicates the field as it is now, with its TTL. */
function propagateField(context: CommandContext, key: ByteString, hash: HashValue, field: ByteString): void {
  const { version } = context.node;
  const pair = [field, hash.get(field)!];
  const atMs = hash.expiryOf(field);
  if (keepsFieldExpiry(version)) {
    context.propagateAs(['HSETEX', key, 'KEEPTTL', 'FIELDS', '1', ...pair]);
  } else if (atMs !== null && inValkey(version)) {
    context.propagateAs(['HSETEX', key, 'PXAT', String(atMs), 'FIELDS', '1', ...pair]);
  } else {
    context.propagateAs(['HSET', key, ...pair]);
    if (atMs !== null) context.alsoPropagate(['HPEXPIREAT', key, String(atMs), 'FIELDS', '1', field]);
  }
}

export const hincrby = {
  name: 'hincrby',
  summary: 'Adds to the integer in a field of a hash; a missing field counts as 0.',
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'access', 'update')],
  run: runHincrby,
} as const satisfies Command;

export const hincrbyfloat = {
  ...hincrby,
  name: 'hincrbyfloat',
  summary: 'Adds to the floating point number in a field of a hash; a missing field counts as 0.',
  since: '2.6.0',
  run: runHincrbyfloat,
} as const satisfies Command;
