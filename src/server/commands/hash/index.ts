/** The commands of the hash group. https://redis.io/docs/latest/commands/?group=hash */
import type { CommandGroupTable } from '../command.js';
import { hexpire, hexpireat, hpersist, hpexpire, hpexpireat } from './expire.js';
import { hgetdel, hgetex } from './get-and-change.js';
import { hincrby, hincrbyfloat } from './increment.js';
import { hrandfield } from './random-field.js';
import { hexists, hget, hgetall, hkeys, hlen, hmget, hstrlen, hvals } from './read.js';
import { hscan } from './scan.js';
import { hsetex } from './set-with-expiry.js';
import { hexpiretime, hpexpiretime, hpttl, httl } from './time-to-live.js';
import { hdel, hmset, hset, hsetnx } from './write.js';

export const hashCommands: CommandGroupTable = [
  hdel,
  hexists,
  hexpire,
  hexpireat,
  hexpiretime,
  hget,
  hgetall,
  hgetdel,
  hgetex,
  hincrby,
  hincrbyfloat,
  hkeys,
  hlen,
  hmget,
  hmset,
  hpersist,
  hpexpire,
  hpexpireat,
  hpexpiretime,
  hpttl,
  hrandfield,
  hscan,
  hset,
  hsetex,
  hsetnx,
  hstrlen,
  httl,
  hvals,
];

/** The command table calls this to load the group on demand. */
export function loadHashCommands(): CommandGroupTable {
  return hashCommands;
}
