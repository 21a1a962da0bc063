/**
 * Where Redis 7.0 sends a keyspace event relative to the reply of the command that causes it: before it, except as listed
 * here. A client that subscribes and writes sees this order.
 */

import { keywordOf } from '../../commands/keywords.js';
import type { KnownCommand } from '../../commands/known-command.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';

/** By command, the events that come after its reply. */
const EVENTS_AFTER_REPLY: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    getset: ['new', 'set'],
    getdel: ['del'],
    getex: ['del', 'expire', 'persist'],
    bitfield: ['setbit'],
    expire: ['expire'],
    expireat: ['expire'],
    pexpire: ['expire'],
    pexpireat: ['expire'],
    hset: ['hset'],
    hmset: ['hset'],
    hsetnx: ['hset'],
    hincrby: ['hincrby'],
    hincrbyfloat: ['hincrbyfloat'],
    lpush: ['lpush'],
    lpushx: ['lpush'],
    rpush: ['rpush'],
    rpushx: ['rpush'],
    lset: ['lset'],
    lpop: ['lpop', 'del'],
    rpop: ['rpop', 'del'],
    lmpop: ['lpop', 'rpop', 'del'],
    blmpop: ['lpop', 'rpop', 'del'],
    blpop: ['lpop', 'del'],
    brpop: ['rpop', 'del'],
    // The event for the push to the destination list comes before the reply.
    lmove: ['lpop', 'rpop', 'del'],
    blmove: ['lpop', 'rpop', 'del'],
    rpoplpush: ['rpop', 'del'],
    brpoplpush: ['rpop', 'del'],
    spop: ['del'],
    sinterstore: ['sinterstore'],
    sunionstore: ['sunionstore', 'del'],
    sdiffstore: ['sdiffstore', 'del'],
    zadd: ['zadd', 'zincr'],
    zincrby: ['zincr'],
    zrangestore: ['zrangestore', 'del'],
    zunionstore: ['zunionstore', 'del'],
    zinterstore: ['zinterstore', 'del'],
    zdiffstore: ['zdiffstore', 'del'],
    zpopmin: ['del'],
    zpopmax: ['del'],
    zmpop: ['del'],
    bzpopmin: ['del'],
    bzpopmax: ['del'],
    bzmpop: ['del'],
    geoadd: ['zadd'],
    xadd: ['xadd', 'xtrim'],
    xsetid: ['xsetid'],
    'xgroup|create': ['xgroup-create'],
    'xgroup|setid': ['xgroup-setid'],
    'xgroup|destroy': ['xgroup-destroy'],
  }),
);

const EVENTS_AFTER_SET_GET = ['new', 'set', 'expire'];

/** By command, the events that come inside its reply, with the number of RESP elements before each. */
const EVENTS_INSIDE_REPLY: ReadonlyMap<string, Readonly<Record<string, number>>> = new Map(
  Object.entries({
    zpopmin: { zpopmin: 1 },
    zpopmax: { zpopmax: 1 },
    zmpop: { zpopmin: 3, zpopmax: 3 },
    bzpopmin: { zpopmin: 2 },
    bzpopmax: { zpopmax: 2 },
    bzmpop: { zpopmin: 3, zpopmax: 3 },
    xclaim: { 'xgroup-createconsumer': 1 },
    xautoclaim: { 'xgroup-createconsumer': 3 },
    // The event for the first stream follows the map header and the stream's key.
    xreadgroup: { 'xgroup-createconsumer': 2 },
  }),
);

/** Where an event comes: before the reply, after it, or after the returned number of RESP elements. */
export function eventPositionInReply(
  event: ByteString,
  { fullName }: KnownCommand,
  argv: readonly ByteString[],
): 'before' | 'after' | number {
  if (fullName === 'set') {
    const isAfter =
      EVENTS_AFTER_SET_GET.includes(event) &&
      argv.some((option, index) => index > 2 && keywordOf(option) === 'get');
    return isAfter ? 'after' : 'before';
  }
  if (EVENTS_AFTER_REPLY.get(fullName)?.includes(event) === true) return 'after';
  return EVENTS_INSIDE_REPLY.get(fullName)?.[event] ?? 'before';
}

const notifiesFirst = since({ valkey: '8.1' });
const countsFirst = since({ redis: '8.0' });

/** Whether the command has begun its reply before the event. That decides whether its client or a subscriber is written to first. */
export function repliesBeforeEvent(
  event: ByteString,
  command: KnownCommand,
  argv: readonly ByteString[],
  version: RedisVersion,
): boolean {
  if (notifiesFirst(version) && !command.fullName.startsWith('get')) return false;
  if (event === 'incrby' && countsFirst(version)) return true;
  return eventPositionInReply(event, command, argv) !== 'before';
}
