/** INCREX: an increment with bounds and a TTL. https://redis.io/docs/latest/commands/increx/ */
import { isStringValue } from '../../../keyspace/values/stored-value.js';
import type { StringValue } from '../../../keyspace/values/string-value.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { WRONG_TYPE } from '../../../resp/errors/index.js';
import { LONGEST_STRING } from '../../../resp/longest-string.js';
import { ErrorReply, type Reply } from '../../../resp/reply.js';
import type { Int64 } from '../../../structures/int64.js';
import type { CommandGroupTable } from '../../command.js';
import type { CommandContext } from '../../context.js';
import { deleteAlreadyExpiredKey, isExpiryInPast } from '../../generic/past-expiry.js';
import { oneKey } from '../../key-specs.js';
import { expiryTime } from '../string-options.js';
import { type Arithmetic, FLOAT_ARITHMETIC, INTEGER_ARITHMETIC } from './arithmetic.js';
import { type IncrexOptions, parseIncrexOptions } from './options.js';

function runIncrex(context: CommandContext, argv: readonly ByteString[]): Reply {
  const options = parseIncrexOptions(argv);
  if (options instanceof ErrorReply) return options;
  return options.byfloat === undefined
    ? increment(context, argv[1]!, options, INTEGER_ARITHMETIC)
    : increment(context, argv[1]!, options, FLOAT_ARITHMETIC);
}

function increment<T>(
  context: CommandContext,
  key: ByteString,
  options: IncrexOptions,
  math: Arithmetic<T>,
): Reply {
  const step = math.parse(options.byfloat ?? options.byint ?? '1', 'Increment');
  if (step instanceof ErrorReply) return step;
  const clamp = clampOf(options, math);
  if (clamp instanceof ErrorReply) return clamp;
  if (options.enx && options.expiry === undefined)
    return new ErrorReply('ERR ENX flag requires an expiration');
  const atMs = options.expiry === undefined ? null : expiryTime(context, options.expiry);
  if (atMs instanceof ErrorReply) return atMs;
  const previous = storedNumber(context, key, math);
  if (previous instanceof ErrorReply) return previous;
  const sum = math.add(previous, step);
  const result = clamp(sum);
  if (result !== sum && !options.saturate) return [math.reply(previous), math.reply(math.zero)];
  const applied = math.subtract(result, previous);
  if (applied instanceof ErrorReply) return applied;
  const keepsTtl = options.enx && context.db.expiresAtMs(key) !== null;
  const ttl = options.persist ? 'persist' : keepsTtl ? null : atMs;
  store(context, key, math.stored(result), math.event, ttl);
  return [math.reply(result), math.reply(applied)];
}

function clampOf<T>({ lbound, ubound }: IncrexOptions, math: Arithmetic<T>): ((number: T) => T) | ErrorReply {
  const low = lbound === undefined ? math.min : math.parse(lbound, 'LBOUND');
  if (low instanceof ErrorReply) return low;
  const high = ubound === undefined ? math.max : math.parse(ubound, 'UBOUND');
  if (high instanceof ErrorReply) return high;
  if (math.isBelow(high, low)) return new ErrorReply("ERR LBOUND can't be greater than UBOUND");
  return (number) => (math.isBelow(number, low) ? low : math.isBelow(high, number) ? high : number);
}

function storedNumber<T>({ db }: CommandContext, key: ByteString, math: Arithmetic<T>): T | ErrorReply {
  const value = db.lookupWrite(key) ?? '0';
  if (!isStringValue(value)) return WRONG_TYPE;
  const number = math.parse(value.length > LONGEST_STRING ? '' : value.toString(), 'value');
  return number instanceof ErrorReply || math.isFinite(number)
    ? number
    : new ErrorReply('ERR value cannot be Infinity');
}

/** @param ttl a Unix time in ms; null keeps the TTL of the key. */
function store(
  context: CommandContext,
  key: ByteString,
  value: StringValue,
  event: string,
  ttl: Int64 | 'persist' | null,
): void {
  const { db } = context;
  if (ttl !== null && ttl !== 'persist' && isExpiryInPast(context, ttl)) {
    if (db.isStored(key)) deleteAlreadyExpiredKey(context, key);
    return;
  }
  if (db.isStored(key)) db.replaceValue(key, value);
  else db.set(key, value);
  db.signalModified(key);
  context.notify('$', event, key);
  const replicated = ['SET', key, value.toString()];
  if (ttl === null) {
    replicated.push('KEEPTTL');
  } else if (ttl !== 'persist') {
    db.setExpiry(key, ttl);
    context.notify('g', 'expire', key);
    replicated.push('PXAT', String(ttl));
  } else if (db.removeExpiry(key)) {
    context.notify('g', 'persist', key);
  }
  context.propagateAs(replicated);
}

export function loadIncrex(): CommandGroupTable {
  return [
    {
      name: 'increx',
      summary: 'Increments a number within bounds and sets its TTL.',
      since: { redis: '8.8.0' },
      group: 'string',
      complexity: 'O(1)',
      arity: -2,
      flags: ['write', 'denyoom', 'fast'],
      aclCategories: ['string'],
      keySpecs: [oneKey(1, 'RW', 'access', 'update')],
      run: runIncrex,
    },
  ];
}
