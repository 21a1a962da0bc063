/** MSET, MSETNX and MSETEX. https://redis.io/docs/latest/commands/mset/ */
import { valueOfBulk } from '../../keyspace/values/string-value.js';
import { inValkey, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  INVALID_KEY_COUNT,
  INVALID_KEY_COUNT_OR_RANGE,
  SYNTAX_ERROR,
  WRONG_PAIR_COUNT,
  wrongArity,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { argvOf, bulkAt, bulksOf } from '../../resp/long-bytes.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { KeySpec } from '../command-metadata.js';
import type { CommandContext } from '../context.js';
import { positionsOfSpecs } from '../key-positions.js';
import { allKeys } from '../key-specs.js';
import { expiryTime, parseStringOptions } from './string-options.js';

const INT_MAX = 0x7fffffff;

function runMset(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length % 2 === 0) return wrongArity(context.command.fullName);
  storeAll(context, argv);
  return OK;
}

/** All keys or none are set. */
function runMsetnx(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length % 2 === 0) return wrongArity(context.command.fullName);
  for (let position = 1; position < argv.length; position += 2) {
    if (context.db.lookupWrite(argv[position]!) !== undefined) return 0;
  }
  storeAll(context, argv);
  return 1;
}

function storeAll(context: CommandContext, argv: readonly ByteString[]): void {
  for (let position = 1; position < argv.length; position += 2) {
    const key = argv[position]!;
    context.db.lookupWrite(key);
    context.db.set(key, valueOfBulk(bulkAt(argv, position + 1)));
    context.db.signalModified(key);
    context.notify('$', 'set', key);
  }
}

/** `MSETEX numkeys key value ... [options]`. Redis and Valkey parse it alike, except for some errors. */
function runMsetex(context: CommandContext, argv: readonly ByteString[]): Reply {
  const { db, node } = context;
  const isValkey = inValkey(node.version);
  const count = parseInteger(argv[1]!);
  if (count === null || count < 1 || count > INT_MAX)
    return isValkey ? INVALID_KEY_COUNT_OR_RANGE : INVALID_KEY_COUNT;
  const end = 2 + 2 * Number(count);
  if (end > argv.length) return isValkey ? SYNTAX_ERROR : WRONG_PAIR_COUNT;
  const options = parseStringOptions(argv, [end, argv.length], 'mset', node.version);
  if (options instanceof ErrorReply) return options;
  const { condition, expiry, keepTtl } = options;
  const atMs = expiry === null ? null : expiryTime(context, expiry);
  if (atMs instanceof ErrorReply) return atMs;
  if (condition !== null) {
    for (let position = 2; position < end; position += 2) {
      const exists = db.lookupWrite(argv[position]!) !== undefined;
      if (exists === (condition === 'nx')) return 0;
    }
  }
  for (let position = 2; position < end; position += 2) {
    const key = argv[position]!;
    db.lookupWrite(key);
    db.set(key, valueOfBulk(bulkAt(argv, position + 1)), { keepTtl });
    if (atMs !== null) db.setExpiry(key, atMs);
    db.signalModified(key);
    if (atMs !== null && !isValkey) context.notify('g', 'expire', key);
    context.notify('$', 'set', key);
    if (atMs !== null && isValkey) context.notify('g', 'expire', key);
  }
  if (
    expiry !== null &&
    (expiry.unit === 'ex' || expiry.unit === 'px' || (isValkey && expiry.unit === 'exat'))
  )
    context.propagateAs(argvOf(bulksOf(argv).toSpliced(expiry.position, 2, 'PXAT', String(atMs))));
  return 1;
}

export const mset = {
  name: 'mset',
  summary: 'Stores several strings under their keys atomically.',
  since: '1.0.1',
  group: 'string',
  complexity: 'O(N), N being the number of keys.',
  arity: -3,
  flags: ['write', 'denyoom'],
  aclCategories: ['string'],
  keySpecs: [allKeys(2, 'OW', 'update')],
  tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  takesLongAt: (position) => position % 2 === 0,
  run: runMset,
} as const satisfies Command;

export const msetnx = {
  name: 'msetnx',
  summary: 'Stores several strings under their keys atomically, unless one of the keys exists.',
  since: '1.0.1',
  group: 'string',
  complexity: 'O(N), N being the number of keys.',
  arity: -3,
  flags: ['write', 'denyoom'],
  aclCategories: ['string'],
  keySpecs: [allKeys(2, 'OW', 'insert')],
  variants: [[until('7.2'), { tips: ['request_policy:multi_shard', 'response_policy:agg_min'] }]],
  takesLongAt: (position) => position % 2 === 0,
  run: runMsetnx,
} as const satisfies Command;

const MSETEX_KEYS: readonly KeySpec[] = [
  {
    flags: ['OW', 'update'],
    beginSearch: { index: 1 },
    findKeys: { keyNumIndex: 0, firstKey: 1, step: 2 },
  },
];

export const msetex = {
  name: 'msetex',
  summary: 'Stores several strings under their keys atomically, with a common condition and expiry.',
  since: { redis: '8.4.0', valkey: '9.1.0' },
  group: 'string',
  complexity: 'O(N), N being the number of keys.',
  arity: -4,
  flags: ['write', 'denyoom', 'movablekeys'],
  aclCategories: ['string'],
  keySpecs: MSETEX_KEYS,
  keyPositions: positionsOfSpecs(MSETEX_KEYS),
  tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  // Valkey does not route MSETEX: it writes the keys whatever their slots are.
  variants: [[inValkey, { keyPositions: () => [] }]],
  takesLongAt: (position) => position % 2 === 1,
  run: runMsetex,
} as const satisfies Command;
