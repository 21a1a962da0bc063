/** HSETEX: fields with their time to live. https://redis.io/docs/latest/commands/hsetex/ */
import { HashValue } from '../../keyspace/values/hash-value.js';
import { inValkey } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Int64 } from '../../structures/int64.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { isExpiryInPast } from '../generic/past-expiry.js';
import { oneKey } from '../key-specs.js';
import { keywordAt } from '../keywords.js';
import { deleteExpiredFields, dropExpiredBeforeSet, liveValue } from './expired-fields.js';
import {
  expiryOf,
  type FieldOptions,
  parseFieldOptions,
  parseFieldOptionsOfValkey,
} from './expiry-options.js';
import { fieldsOfPairs } from './field-arguments.js';
import { afterFieldChange, propagateFieldDeletions } from './field-changes.js';
import { hashForWrite, hashLimits } from './hash-lookup.js';

function runHsetex(context: CommandContext, argv: readonly ByteString[]): Reply {
  const isValkey = inValkey(context.node.version);
  const options = (isValkey ? parseFieldOptionsOfValkey : parseFieldOptions)(context, argv, 'hset');
  if (options instanceof ErrorReply) return options;
  const key = argv[1]!;
  const found = hashForWrite(context, key);
  if (found instanceof ErrorReply) return found;
  if (options.condition !== null && (options.condition === 'nx') === (found !== null)) return 0;
  const atMs = options.expiry === null ? null : expiryOf(context, options.expiry, isValkey);
  if (atMs instanceof ErrorReply) return atMs;
  if (!meetsFieldCondition(context, found, argv, options)) {
    if (found !== null) afterFieldChange(context, key, found, []);
    return 0;
  }
  const hash = found ?? new HashValue();
  if (found === null) context.db.set(key, hash);
  if (atMs !== null && isExpiryInPast(context, atMs)) deleteFields(context, argv, hash, options);
  else setFields(context, argv, hash, options, atMs);
  return 1;
}

/** With FXX all of the fields must exist, and with FNX none may. */
function meetsFieldCondition(
  context: CommandContext,
  hash: HashValue | null,
  argv: readonly ByteString[],
  { fieldCondition, start, end }: FieldOptions,
): boolean {
  if (fieldCondition === null) return true;
  const fields = fieldsOfPairs(argv, start, end);
  const failing = fields.findIndex(
    (field) => (liveValue(context, hash, field) !== null) !== (fieldCondition === 'fxx'),
  );
  if (hash !== null)
    deleteExpiredFields(context, argv[1]!, hash, failing < 0 ? fields : fields.slice(0, failing + 1));
  return failing < 0;
}

function setFields(
  context: CommandContext,
  argv: readonly ByteString[],
  hash: HashValue,
  options: FieldOptions,
  atMs: Int64 | null,
): void {
  const limits = hashLimits(context);
  const { start, end, expiry, keepTtl } = options;
  const fields = fieldsOfPairs(argv, start, end);
  const expired = dropExpiredBeforeSet(context, argv[1]!, hash, fields);
  // Replicate the deletion first, or KEEPTTL would keep the expired TTL on a replica.
  if (keepTtl && expired.length > 0)
    context.node.keyspace.host.propagateFieldDeletion(context.db.index, argv[1]!, expired);
  for (let position = start; position < end; position += 2) {
    const field = argv[position]!;
    hash.set(field, argv[position + 1]!, limits, keepTtl);
    if (atMs !== null) hash.setExpiry(field, atMs, limits);
  }
  const replicated = [...argv];
  if (expiry !== null && expiry.unit !== 'pxat') {
    replicated[expiry.position] = 'PXAT';
    replicated[expiry.position + 1] = String(atMs);
  }
  context.propagateAs(inValkey(context.node.version) ? withoutConditions(replicated, start) : replicated);
  afterFieldChange(context, argv[1]!, hash, fields, ...(atMs === null ? ['hset'] : ['hset', 'hexpire']));
}

function withoutConditions(argv: readonly ByteString[], start: number): ByteString[] {
  return argv.filter(
    (_, position) =>
      position < 2 || position >= start || !['nx', 'xx', 'fnx', 'fxx'].includes(keywordAt(argv, position)),
  );
}

/** The expiry is now or in the past, so the fields are deleted instead of set. */
function deleteFields(
  context: CommandContext,
  argv: readonly ByteString[],
  hash: HashValue,
  { start, end }: FieldOptions,
): void {
  const isValkey = inValkey(context.node.version);
  const fields: ByteString[] = [];
  for (let position = start; position < end; position += 2) {
    const field = argv[position]!;
    // Redis sets and then deletes each field, so it replicates HDEL even for fields that did not exist.
    if (hash.delete(field) || !isValkey) fields.push(field);
  }
  if (fields.length > 0) propagateFieldDeletions(context, argv[1]!, fields);
  context.node.keyspace.expiredFields += (end - start) / 2;
  const events = isValkey ? ['hset', 'hexpire', 'hexpired'] : ['hset', 'hdel'];
  for (const event of events) context.notify('h', event, argv[1]!, fields);
  afterFieldChange(context, argv[1]!, hash, fields);
}

export const hsetex = {
  name: 'hsetex',
  summary: 'Sets fields of a hash together with their time to live.',
  since: { redis: '8.0.0', valkey: '9.0.0' },
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -6,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  variants: [[inValkey, { keySpecs: [oneKey(1, 'RW', 'insert')] }]],
  run: runHsetex,
} as const satisfies Command;
