/** Commands that change fields of hashes: HSET, HMSET, HSETNX, HDEL. https://redis.io/docs/latest/commands/hset/ */
import { inValkey, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { wrongArity } from '../../resp/errors/index.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { dropExpiredBeforeSet, isFieldChangeable, liveValue } from './expired-fields.js';
import { fieldsOfPairs } from './field-arguments.js';
import { afterFieldChange } from './field-changes.js';
import { hashForInsert, hashForWrite, hashLimits } from './hash-lookup.js';

/** Since 7.2, HSET converts to a hashtable up front by the number of given fields, duplicates included. */
const convertsAhead = since('7.2');
const convertsWithoutChange = until('7.0');

/** Sets all the fields. @returns how many of them are new. */
function setFields(context: CommandContext, argv: readonly ByteString[]): number | ErrorReply {
  if (argv.length % 2 === 1) return wrongArity(context.command.fullName);
  const key = argv[1]!;
  const hash = hashForInsert(context, key);
  if (hash instanceof ErrorReply) return hash;
  const limits = hashLimits(context);
  const given = (argv.length - 2) / 2;
  if (given > limits.maxListpackEntries && convertsAhead(context.node.version)) hash.convertToHashtable();
  const fields = fieldsOfPairs(argv, 2, argv.length);
  if (hash.expiringCount > 0) dropExpiredBeforeSet(context, key, hash, fields);
  let created = 0;
  for (let position = 2; position < argv.length; position += 2) {
    if (hash.set(argv[position]!, argv[position + 1]!, limits)) created++;
  }
  context.db.signalModified(key, given);
  context.notify('h', 'hset', key, fields);
  return created;
}

function runHmset(context: CommandContext, argv: readonly ByteString[]): Reply {
  const created = setFields(context, argv);
  return created instanceof ErrorReply ? created : OK;
}

function runHsetnx(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const field = argv[2]!;
  const hash = hashForInsert(context, key, field);
  if (hash instanceof ErrorReply) return hash;
  if (
    convertsWithoutChange(context.node.version) &&
    Math.max(field.length, argv[3]!.length) > hashLimits(context).maxListpackValue
  )
    hash.convertToHashtable();
  if (liveValue(context, hash, field) !== null) return 0;
  // A Valkey replica may still have the expired field, so HSET is replicated.
  if (hash.expiringCount > 0 && inValkey(context.node.version))
    context.propagateAs(['HSET', ...argv.slice(1)]);
  dropExpiredBeforeSet(context, key, hash, [field]);
  hash.set(field, argv[3]!, hashLimits(context));
  context.db.signalModified(key);
  context.notify('h', 'hset', key, [field]);
  return 1;
}

/** Deleting the last field deletes the key. */
function runHdel(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const hash = hashForWrite(context, key);
  if (hash === null) return 0;
  if (hash instanceof ErrorReply) return hash;
  const deleted = argv
    .slice(2)
    .filter((field) => isFieldChangeable(context, hash, field) && hash.delete(field));
  afterFieldChange(context, key, hash, deleted, 'hdel');
  return deleted.length;
}

export const hset = {
  name: 'hset',
  summary: 'Sets fields of a hash; creates the key if needed.',
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -4,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  history: [['4.0.0', 'Accepts more than one field and value.']],
  run: setFields,
} as const satisfies Command;

export const hmset = {
  name: 'hmset',
  summary: 'Sets fields of a hash; the older form of HSET.',
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -4,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  deprecated: { since: '4.0.0', replacedBy: '`HSET` with multiple field-value pairs' },
  run: runHmset,
} as const satisfies Command;

export const hsetnx = {
  name: 'hsetnx',
  summary: 'Sets a field of a hash that the hash does not have yet.',
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'insert')],
  run: runHsetnx,
} as const satisfies Command;

export const hdel = {
  name: 'hdel',
  summary: 'Deletes fields of a hash, and the key with the last of them.',
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -3,
  flags: ['write', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RW', 'delete')],
  history: [['2.4.0', 'Accepts more than one field.']],
  run: runHdel,
} as const satisfies Command;
