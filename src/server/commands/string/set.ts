/** Commands that store a whole string value: SET, SETNX, SETEX, PSETEX, GETSET. https://redis.io/docs/latest/commands/set/ */
import { valueOfBulk } from '../../keyspace/values/string-value.js';
import { since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { argvOf, type Bulk, bulkAt } from '../../resp/long-bytes.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import type { Int64 } from '../../structures/int64.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { deleteAlreadyExpiredKey, isExpiryInPast } from '../generic/past-expiry.js';
import { oneKey } from '../key-specs.js';
import { meetsValueCondition } from './comparison.js';
import { runGet } from './get.js';
import { expiryTime, NO_OPTIONS, parseStringOptions, type StringOptions } from './string-options.js';

/** Since 7.2, a SET with PXAT is replicated unchanged, including its conditions. */
const replicatesTimesAsGiven = since('7.2');

function runSet(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const value = bulkAt(argv, 2);
  if (argv.length === 3) {
    context.db.lookupWrite(key);
    store(context, key, value, false);
    return OK;
  }
  const options = parseStringOptions(argv, [3, argv.length], 'set', context.node.version);
  if (options instanceof ErrorReply) return options;
  return setWithOptions(context, argv, value, options);
}

/**
 * Since Redis 8.8 and Valkey 8.1, SET with an expiry in the past deletes the key. Before, it stores the key, which then
 * expires as usual.
 */
const deletesPastKeys = since({ redis: '8.8', valkey: '8.1.0' });

/** SET with options. Like setGenericCommand, it checks the expiry first, then the type for GET, then the condition. */
function setWithOptions(
  context: CommandContext,
  argv: readonly ByteString[],
  value: Bulk,
  options: StringOptions,
): Reply {
  const key = argv[1]!;
  const { comparison, condition, expiry, get } = options;
  let atMs: Int64 | null = null;
  if (expiry !== null) {
    const time = expiryTime(context, expiry);
    if (time instanceof ErrorReply) return time;
    atMs = time;
  }
  const previous = get ? runGet(context, argv) : null;
  if (previous instanceof ErrorReply) return previous;
  const replaced = context.db.lookupWrite(key);
  const exists = replaced !== undefined;
  if (comparison !== null) {
    const isHeld = meetsValueCondition(comparison, replaced);
    if (isHeld instanceof ErrorReply) return isHeld;
    if (!isHeld) return previous;
  }
  if ((condition === 'nx' && exists) || (condition === 'xx' && !exists)) return previous;
  if (atMs !== null && deletesPastKeys(context.node.version) && isExpiryInPast(context, atMs)) {
    if (exists) deleteAlreadyExpiredKey(context, key);
    return get ? previous : OK;
  }
  store(context, key, value, options.keepTtl);
  if (expiry !== null && atMs !== null) {
    context.db.setExpiry(key, atMs);
    if (expiry.unit !== 'pxat' || !replicatesTimesAsGiven(context.node.version)) {
      context.propagateAs(argvOf(['SET', key, value, 'PXAT', String(atMs)]));
    }
    context.notify('g', 'expire', key);
  } else if (get) {
    context.propagateAs(
      argvOf([argv[0]!, key, value, ...argv.slice(3).filter((option) => !isGetOption(option))]),
    );
  }
  return get ? previous : OK;
}

function store(context: CommandContext, key: ByteString, value: Bulk, keepTtl: boolean): void {
  context.db.set(key, valueOfBulk(value), keepTtl ? KEEP_TTL : undefined);
  context.db.signalModified(key);
  context.notify('$', 'set', key);
}

const KEEP_TTL = { keepTtl: true } as const;

function isGetOption(argument: ByteString): boolean {
  return toLowerAscii(asCString(argument)) === 'get';
}

function runSetnx(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  if (context.db.lookupWrite(key) !== undefined) return 0;
  store(context, key, bulkAt(argv, 2), false);
  return 1;
}

function runSetWithTime(context: CommandContext, argv: readonly ByteString[], unit: 'ex' | 'px'): Reply {
  const options: StringOptions = { ...NO_OPTIONS, expiry: { unit, text: argv[2]!, position: 2 } };
  return setWithOptions(context, argv, bulkAt(argv, 3), options);
}

function runGetset(context: CommandContext, argv: readonly ByteString[]): Reply {
  const previous = runGet(context, argv);
  if (previous instanceof ErrorReply) return previous;
  const key = argv[1]!;
  context.db.lookupWrite(key);
  store(context, key, bulkAt(argv, 2), false);
  context.propagateAs(argvOf(['SET', key, bulkAt(argv, 2)]));
  return previous;
}

export const set = {
  name: 'set',
  summary: 'Stores a string under a key, whatever it held before, with an optional condition and expiry.',
  since: '1.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: -3,
  flags: ['write', 'denyoom'],
  aclCategories: ['string'],
  keySpecs: [
    {
      ...oneKey(1, 'RW', 'access', 'update', 'variable_flags'),
      notes: 'RW and access are for `GET`, which reads the old value',
    },
  ],
  history: [
    ['2.6.12', 'Added `EX`, `PX`, `NX` and `XX`.'],
    ['6.0.0', 'Added `KEEPTTL`.'],
    ['6.2.0', 'Added `GET`, `EXAT` and `PXAT`.'],
    ['7.0.0', '`NX` and `GET` can be combined.'],
    [{ redis: '8.4.0', valkey: '8.1.0' }, '`IFEQ` came, in Redis with `IFNE`, `IFDEQ` and `IFDNE`.'],
  ],
  takesLongAt: (position) => position === 2,
  run: runSet,
} as const satisfies Command;

export const setnx = {
  name: 'setnx',
  summary: 'Stores a string under a key that does not exist yet.',
  since: '1.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'OW', 'insert')],
  deprecated: { since: '2.6.12', replacedBy: '`SET` with the `NX` argument' },
  variants: [[until('7.2'), { deprecated: undefined }]],
  takesLongAt: (position) => position === 2,
  run: runSetnx,
} as const satisfies Command;

export const setex = {
  name: 'setex',
  summary: 'Stores a string under a key together with its time to live in seconds.',
  since: '2.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'OW', 'update')],
  deprecated: { since: '2.6.12', replacedBy: '`SET` with the `EX` argument' },
  variants: [[until('7.2'), { deprecated: undefined }]],
  takesLongAt: (position) => position === 3,
  run: (context, argv) => runSetWithTime(context, argv, 'ex'),
} as const satisfies Command;

export const psetex = {
  ...setex,
  name: 'psetex',
  summary: 'Stores a string under a key together with its time to live in milliseconds.',
  since: '2.6.0',
  deprecated: { since: '2.6.12', replacedBy: '`SET` with the `PX` argument' },
  run: (context, argv) => runSetWithTime(context, argv, 'px'),
} as const satisfies Command;

export const getset = {
  name: 'getset',
  summary: 'Stores a string under a key and returns the one it held before.',
  since: '1.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'RW', 'access', 'update')],
  deprecated: { since: '6.2.0', replacedBy: '`SET` with the `!GET` argument' },
  takesLongAt: (position) => position === 2,
  run: runGetset,
} as const satisfies Command;
