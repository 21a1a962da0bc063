/**
 * The built-in command groups, each with its command names in any release. Most are loaded on demand. A new group is a folder
 * beside this file and one entry here.
 */

import { loadArrayCommands } from './array/index.js';
import { loadBitmapCommands } from './bitmap/index.js';
import { loadClusterCommands } from './cluster/index.js';
import type { LazyCommands } from './command.js';
import { basicCommands } from './connection/connection.js';
import { loadConnectionCommands } from './connection/index.js';
import { loadGenericCommands } from './generic/index.js';
import { waitCommands } from './generic/wait.js';
import { loadGeoCommands } from './geo/index.js';
import { loadHashCommands } from './hash/index.js';
import { loadHyperLogLogCommands } from './hyperloglog/index.js';
import { loadListCommands } from './list/index.js';
import { loadPubSubCommands } from './pubsub/index.js';
import { loadScriptingCommands } from './scripting/index.js';
import { commonServerCommands } from './server/common-commands.js';
import { loadInspectionCommands } from './server/inspection.js';
import { replicationCommands } from './server/replication.js';
import { loadSetCommands } from './set/index.js';
import { loadSortedSetCommands } from './sorted-set/index.js';
import { loadStreamCommands } from './stream/index.js';
import { loadXnack } from './stream/xnack/index.js';
import { loadIncrex } from './string/increx/index.js';
import { loadStringCommands } from './string/index.js';
import { loadTransactionCommands } from './transactions/index.js';

export const COMMAND_GROUPS: readonly LazyCommands[] = [
  {
    names: 'auth client hello',
    load: loadConnectionCommands,
  },
  {
    // These commands are not loaded lazily, because every replica sends PING as it starts.
    names: 'ping echo select reset quit',
    load: () => basicCommands,
  },
  {
    names:
      'config dbsize flushall flushdb swapdb info time lastsave lolwut shutdown save bgsave bgrewriteaof',
    load: () => commonServerCommands,
  },
  {
    names: 'acl command debug latency memory module monitor slowlog commandlog hotkeys trimslots',
    load: loadInspectionCommands,
  },
  {
    names: 'psync sync replconf role replicaof slaveof failover',
    load: () => replicationCommands,
  },
  {
    names:
      'copy del dump exists expire expireat expiretime keys migrate move object persist pexpire pexpireat pexpiretime pttl randomkey rename renamenx restore restore-asking scan sort sort_ro touch ttl type unlink',
    load: loadGenericCommands,
  },
  {
    names: 'wait waitaof',
    load: () => waitCommands,
  },
  {
    names:
      'append decr decrby delex delifeq digest get getdel getex getrange getset incr incrby incrbyfloat lcs mget mset msetex msetnx psetex set setex setnx setrange stralgo strlen substr',
    load: loadStringCommands,
  },
  {
    names:
      'blmove blmpop blpop brpop brpoplpush lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset ltrim rpop rpoplpush rpush rpushx',
    load: loadListCommands,
  },
  {
    names:
      'sadd scard sdiff sdiffstore sinter sintercard sinterstore sismember smembers smismember smove spop srandmember srem sscan sunion sunionstore',
    load: loadSetCommands,
  },
  {
    names:
      'hdel hexists hexpire hexpireat hexpiretime hget hgetall hgetdel hgetex hincrby hincrbyfloat hkeys hlen hmget hmset hpersist hpexpire hpexpireat hpexpiretime hpttl hrandfield hscan hset hsetex hsetnx hstrlen httl hvals',
    load: loadHashCommands,
  },
  {
    names:
      'bzmpop bzpopmax bzpopmin zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion zunionstore',
    load: loadSortedSetCommands,
  },
  {
    names:
      'geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore',
    load: loadGeoCommands,
  },
  {
    names:
      'xack xackdel xadd xautoclaim xcfgset xclaim xdel xdelex xgroup xidmprecord xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim',
    load: loadStreamCommands,
  },
  {
    names: 'bitcount bitfield bitfield_ro bitop bitpos getbit setbit',
    load: loadBitmapCommands,
  },
  {
    names: 'pfadd pfcount pfdebug pfmerge pfselftest',
    load: loadHyperLogLogCommands,
  },
  {
    names: 'multi exec discard watch unwatch',
    load: loadTransactionCommands,
  },
  {
    names: 'eval evalsha eval_ro evalsha_ro script fcall fcall_ro function',
    load: loadScriptingCommands,
  },
  {
    names: 'cluster asking readonly readwrite clusterscan',
    load: loadClusterCommands,
  },
  {
    names: 'subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe publish spublish pubsub',
    load: loadPubSubCommands,
  },
  {
    names:
      'arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring arscan arseek arset',
    since: { redis: '8.8.0' },
    load: loadArrayCommands,
  },
  { names: 'increx', since: { redis: '8.8.0' }, load: loadIncrex },
  { names: 'xnack', since: { redis: '8.8.0' }, load: loadXnack },
];
