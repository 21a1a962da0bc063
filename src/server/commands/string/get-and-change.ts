/** Reads that also change the key: GETDEL and GETEX. https://redis.io/docs/latest/commands/getex/ */
import { since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { deleteAlreadyExpiredKey, isExpiryInPast } from '../generic/past-expiry.js';
import { oneKey } from '../key-specs.js';
import { runGet } from './get.js';
import { expiryTime, parseStringOptions } from './string-options.js';

const reportsHowItDeletes = until('7.2');

function runGetdel(context: CommandContext, argv: readonly ByteString[]): Reply {
  const value = runGet(context, argv);
  if (value instanceof ErrorReply) return value;
  const key = argv[1]!;
  if (!context.db.delete(key)) return value;
  const { config, version } = context.node;
  const isLazy = reportsHowItDeletes(version) && config.values['lazyfree-lazy-user-del'];
  context.propagateAs([isLazy ? 'UNLINK' : 'DEL', key]);
  context.db.signalModified(key);
  context.notify('g', 'del', key);
  return value;
}

/** Valkey 9.1 validates the expiry time before it looks up the key. */
const checksTimeFirst = since({ valkey: '9.1.0' });

function runGetex(context: CommandContext, argv: readonly ByteString[]): Reply {
  const { db, node } = context;
  const options = parseStringOptions(argv, [2, argv.length], 'get', node.version);
  if (options instanceof ErrorReply) return options;
  const { expiry } = options;
  if (expiry !== null && checksTimeFirst(node.version)) {
    const atMs = expiryTime(context, expiry);
    if (atMs instanceof ErrorReply) return atMs;
  }
  const value = runGet(context, argv);
  if (value === null || value instanceof ErrorReply) return value;
  const key = argv[1]!;
  if (expiry !== null) {
    const atMs = expiryTime(context, expiry);
    if (atMs instanceof ErrorReply) return atMs;
    const isAbsolute = expiry.unit === 'exat' || expiry.unit === 'pxat';
    if (isAbsolute && isExpiryInPast(context, atMs)) {
      deleteAlreadyExpiredKey(context, key);
    } else {
      db.setExpiry(key, atMs);
      context.propagateAs(['PEXPIREAT', key, String(atMs)]);
      db.signalModified(key);
      context.notify('g', 'expire', key);
    }
  } else if (options.persist && db.removeExpiry(key)) {
    db.signalModified(key);
    context.propagateAs(['PERSIST', key]);
    context.notify('g', 'persist', key);
  }
  return value;
}

export const getdel = {
  name: 'getdel',
  summary: 'Reads the string stored under a key and deletes the key.',
  since: '6.2.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 2,
  flags: ['write', 'fast'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'RW', 'access', 'delete')],
  run: runGetdel,
} as const satisfies Command;

export const getex = {
  name: 'getex',
  summary: 'Reads the string stored under a key and sets, changes or removes the expiry of the key.',
  since: '6.2.0',
  group: 'string',
  complexity: 'O(1)',
  arity: -2,
  flags: ['write', 'fast'],
  aclCategories: ['string'],
  keySpecs: [
    { ...oneKey(1, 'RW', 'access', 'update'), notes: 'RW and update are for the TTL, which it changes' },
  ],
  run: runGetex,
} as const satisfies Command;
