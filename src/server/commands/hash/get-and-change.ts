/** Reads that also change the fields: HGETDEL and HGETEX. https://redis.io/docs/latest/commands/hgetex/ */
import type { HashValue } from '../../keyspace/values/hash-value.js';
import { allOf, inValkey, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { FIELD_COUNT_MISMATCH } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { isExpiryInPast } from '../generic/past-expiry.js';
import { oneKey } from '../key-specs.js';
import { deleteExpiredFields, liveValue } from './expired-fields.js';
import {
  expiryOf,
  type FieldOptions,
  parseFieldOptions,
  parseFieldOptionsOfValkey,
} from './expiry-options.js';
import { parseTrailingFields, parseTrailingFieldsOfValkey } from './field-arguments.js';
import { afterFieldChange, propagateFieldDeletions } from './field-changes.js';
import { hashForRead, hashForWrite, hashLimits } from './hash-lookup.js';

function runHgetdel(context: CommandContext, argv: readonly ByteString[]): Reply {
  const isValkey = inValkey(context.node.version);
  const key = argv[1]!;
  const given = isValkey
    ? parseTrailingFieldsOfValkey(context, argv, FIELD_COUNT_MISMATCH)
    : parseTrailingFields(argv);
  if (isValkey && given instanceof ErrorReply) return given;
  const hash = hashForWrite(context, key);
  if (hash instanceof ErrorReply) return hash;
  if (given instanceof ErrorReply) return given;
  const fields = argv.slice(given.start, given.end);
  if (hash === null) return fields.map(() => null);
  deleteExpiredFields(context, key, hash, fields);
  const deleted: ByteString[] = [];
  const values = fields.map((field) => {
    const value = liveValue(context, hash, field);
    if (value !== null && hash.delete(field)) deleted.push(field);
    return value;
  });
  if (deleted.length > 0 && !isValkey) context.propagateAs(['HDEL', key, ...fields]);
  afterFieldChange(context, key, hash, deleted, 'hdel');
  return values;
}

interface Request extends FieldOptions {
  readonly hash: HashValue | null;
}

function runHgetex(context: CommandContext, argv: readonly ByteString[]): Reply {
  const isValkey = inValkey(context.node.version);
  const request = (isValkey ? readInValkey : readInRedis)(context, argv);
  if (request instanceof ErrorReply) return request;
  const { hash, expiry, persist } = request;
  const atMs = expiry === null ? null : expiryOf(context, expiry, isValkey);
  if (atMs instanceof ErrorReply) return atMs;
  const key = argv[1]!;
  const fields = argv.slice(request.start, request.end);
  if (hash === null) return fields.map(() => null);
  deleteExpiredFields(context, key, hash, fields);
  const limits = hashLimits(context);
  if (!isValkey && (atMs !== null || persist)) hash.prepareExpiry(limits);
  const isDeleting = atMs !== null && isExpiryInPast(context, atMs);
  const changed: ByteString[] = [];
  const values = fields.map((field) => {
    const value = liveValue(context, hash, field);
    if (value === null) return null;
    if (isDeleting) hash.delete(field);
    else if (atMs !== null) hash.setExpiry(field, atMs, limits);
    if (atMs !== null || (persist && hash.removeExpiry(field))) changed.push(field);
    return value;
  });
  if (changed.length === 0) {
    afterFieldChange(context, key, hash, changed);
    return values;
  }
  const named = isValkey ? changed : fields;
  if (isDeleting) propagateFieldDeletions(context, key, changed);
  else if (persist) context.propagateAs(['HPERSIST', key, 'FIELDS', String(named.length), ...named]);
  else context.propagateAs(['HPEXPIREAT', key, String(atMs), 'FIELDS', String(named.length), ...named]);
  if (isDeleting) context.node.keyspace.expiredFields += changed.length;
  const deletion = isValkey ? 'hexpired' : 'hdel';
  afterFieldChange(context, key, hash, changed, isDeleting ? deletion : persist ? 'hpersist' : 'hexpire');
  return values;
}

function readInRedis(context: CommandContext, argv: readonly ByteString[]): Request | ErrorReply {
  const hash = hashForWrite(context, argv[1]!);
  if (hash instanceof ErrorReply) return hash;
  const options = parseFieldOptions(context, argv, 'hget');
  return options instanceof ErrorReply ? options : { ...options, hash };
}

function readInValkey(context: CommandContext, argv: readonly ByteString[]): Request | ErrorReply {
  const options = parseFieldOptionsOfValkey(context, argv, 'hget');
  if (options instanceof ErrorReply) return options;
  const hash = hashForRead(context, argv[1]!);
  return hash instanceof ErrorReply ? hash : { ...options, hash };
}

export const hgetdel = {
  name: 'hgetdel',
  summary: 'Reads fields of a hash and deletes them.',
  since: { redis: '8.0.0', valkey: '9.1.0' },
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -5,
  flags: ['write', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'access', 'delete')],
  run: runHgetdel,
} as const satisfies Command;

export const hgetex = {
  name: 'hgetex',
  summary: 'Reads fields of a hash and sets, changes or removes their time to live.',
  since: { redis: '8.0.0', valkey: '9.0.0' },
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -5,
  flags: ['write', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [{ ...oneKey(1, 'RW', 'access', 'update'), notes: 'RW and update are for the time to live' }],
  variants: [
    [since({ valkey: '9.1.0' }), { keySpecs: [oneKey(1, 'RW', 'access', 'update')] }],
    [allOf(inValkey, until({ valkey: '9.1.0' })), { keySpecs: [oneKey(1, 'RW', 'access')] }],
  ],
  run: runHgetex,
} as const satisfies Command;
