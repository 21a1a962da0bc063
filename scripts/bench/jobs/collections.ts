/** Jobs on large hashes, lists, sets, sorted sets and geospatial indexes. */
import { all, type Commands, type Jobs, repeat, rounds, scatter, withItems } from './job.js';

export const hash = withItems(['HSET', 'hash'], (i) => [`field:${i}`, i]);
const list = withItems(['RPUSH', 'list'], (i) => [`item:${i}`]);
const numbers = withItems(['RPUSH', 'list'], (i, n) => [scatter(i, n)]);
const set = (key: string, step = 1): Commands => withItems(['SADD', key], (i) => [`member:${i * step}`]);
const sorted = (key: string, step = 1): Commands =>
  withItems(['ZADD', key], (i, n) => [scatter(i, n), `member:${i * step}`]);
const words = withItems(['ZADD', 'words'], (i) => [0, `word:${i}`]);
const places = withItems(['GEOADD', 'places'], (i) => [
  2 + scatter(i, 1009) / 1009,
  48 + scatter(i, 991) / 991,
  `place:${i}`,
]);
const oneOfEach = all(hash, list, set('set'), sorted('sorted'));
const EACH_KEY = ['hash', 'list', 'set', 'sorted'];

export const COLLECTION_JOBS: Jobs = {
  'HSET, HINCRBY and HGET': {
    given: hash,
    run: (n) =>
      rounds(n / 2, (i) => [
        ['HSET', 'hash', `new:${i}`, i],
        ['HINCRBY', 'hash', `field:${scatter(i, n)}`, 1],
        ['HGET', 'hash', `field:${i}`],
      ]),
  },
  'HGETALL, HKEYS and HVALS': {
    given: hash,
    run: () => rounds(4, () => ['HGETALL', 'HKEYS', 'HVALS'].map((name) => [name, 'hash'])),
  },
  'HRANDFIELD beside HDEL': {
    given: hash,
    run: (n) =>
      rounds(n / 10, (i) => [
        ['HRANDFIELD', 'hash', 2, 'WITHVALUES'],
        ['HDEL', 'hash', `field:${i}`],
      ]),
  },
  'HSCAN beside HSET': {
    given: hash,
    run: (n) =>
      rounds(n / 5, (i) => [
        ['HSCAN', 'hash', scatter(i, 1000)],
        ['HSET', 'hash', `new:${i}`, i],
      ]),
  },
  'RPUSH and LPOP': {
    given: list,
    run: (n) =>
      rounds(n / 2, (i) => [
        ['RPUSH', 'list', i],
        ['LPOP', 'list'],
      ]),
  },
  'LPUSH and LTRIM': {
    given: list,
    run: (n) =>
      rounds(n / 2, (i) => [
        ['LPUSH', 'list', i],
        ['LTRIM', 'list', 0, n - 1],
      ]),
  },
  'LMOVE and LREM': {
    given: list,
    run: (n) =>
      rounds(n / 2, (i) => [
        ['LMOVE', 'list', 'active', 'LEFT', 'LEFT'],
        ['LREM', 'active', -1, `item:${i - 100}`],
      ]),
  },
  'LINDEX and LSET': {
    given: list,
    run: (n) =>
      rounds(n / 5, (i) => [
        ['LINDEX', 'list', scatter(i, n)],
        ['LSET', 'list', scatter(i + 1, n), i],
      ]),
  },
  'LPOS, LINSERT and LREM': {
    given: list,
    run: (n) =>
      rounds(60, (i) => [
        ['LPOS', 'list', `item:${scatter(i, n)}`],
        ['LINSERT', 'list', 'AFTER', `item:${scatter(i + 1, n)}`, 'new'],
        ['LREM', 'list', 0, 'new'],
      ]),
  },
  LRANGE: { given: list, run: () => repeat(20, () => ['LRANGE', 'list', 0, -1]) },
  'SORT of numbers': { given: numbers, run: () => repeat(4, () => ['SORT', 'list', 'DESC']) },
  'SORT with BY and GET': {
    given: all(
      numbers,
      withItems(['MSET'], (i) => [`weight:${i}`, scatter(i, 1000)]),
    ),
    run: () => repeat(2, () => ['SORT', 'list', 'BY', 'weight:*', 'GET', 'weight:*', 'STORE', 'result']),
  },
  'SADD, SISMEMBER and SMOVE': {
    given: set('set'),
    run: (n) =>
      rounds(n / 2, (i) => [
        ['SADD', 'set', `new:${i}`],
        ['SISMEMBER', 'set', `member:${scatter(i, n)}`],
        ['SMOVE', 'set', 'done', `member:${i}`],
      ]),
  },
  'SRANDMEMBER and SPOP': {
    given: set('set'),
    run: (n) =>
      rounds(n / 5, () => [
        ['SRANDMEMBER', 'set', 3],
        ['SPOP', 'set', 2],
      ]),
  },
  SMEMBERS: { given: set('set'), run: () => repeat(10, () => ['SMEMBERS', 'set']) },
  'SSCAN beside SREM': {
    given: set('set'),
    run: (n) =>
      rounds(n / 5, (i) => [
        ['SSCAN', 'set', scatter(i, 1000)],
        ['SREM', 'set', `member:${i}`],
      ]),
  },
  'SINTER and SINTERCARD': {
    given: all(set('a'), set('b', 2)),
    run: () =>
      rounds(5, () => [
        ['SINTER', 'a', 'b'],
        ['SINTERCARD', 2, 'a', 'b'],
      ]),
  },
  'SUNIONSTORE and SDIFF': {
    given: all(set('a'), set('b', 2)),
    run: () =>
      rounds(3, () => [
        ['SUNIONSTORE', 'c', 'a', 'b'],
        ['SDIFF', 'a', 'b'],
      ]),
  },
  'ZINCRBY and ZREVRANK': {
    given: sorted('board'),
    run: (n) =>
      rounds(n / 2, (i) => [
        ['ZINCRBY', 'board', 1.5, `member:${scatter(i, n)}`],
        ['ZREVRANK', 'board', `member:${i}`],
      ]),
  },
  'ZADD and ZPOPMIN': {
    given: sorted('due'),
    run: (n) =>
      rounds(n / 2, (i) => [
        ['ZADD', 'due', n + i, `new:${i}`],
        ['ZPOPMIN', 'due'],
      ]),
  },
  'ZREMRANGEBYSCORE and ZCOUNT': {
    given: sorted('window'),
    run: (n) =>
      rounds(n / 5, (i) => [
        ['ZREMRANGEBYSCORE', 'window', '-inf', 4 * i],
        ['ZCOUNT', 'window', i, '+inf'],
      ]),
  },
  'ZRANGE of pages': {
    given: all(sorted('board'), words),
    run: (n) =>
      rounds(n / 10, (i) => [
        ['ZRANGE', 'board', scatter(i, n), '+inf', 'BYSCORE', 'LIMIT', 0, 10, 'WITHSCORES'],
        ['ZRANGE', 'words', `[word:${i}`, '+', 'BYLEX', 'LIMIT', 0, 10],
      ]),
  },
  'ZRANGE of all members, and ZRANGESTORE': {
    given: sorted('board'),
    run: () =>
      rounds(4, () => [
        ['ZRANGE', 'board', 0, -1, 'WITHSCORES'],
        ['ZRANGESTORE', 'copy', 'board', 0, -1],
      ]),
  },
  'ZRANDMEMBER and ZSCAN beside ZREM': {
    given: sorted('board'),
    run: (n) =>
      rounds(n / 10, (i) => [
        ['ZRANDMEMBER', 'board', 3],
        ['ZSCAN', 'board', scatter(i, 1000)],
        ['ZREM', 'board', `member:${i}`],
      ]),
  },
  'ZUNIONSTORE, ZINTERSTORE and ZDIFF': {
    given: all(sorted('a'), sorted('b', 2)),
    run: () =>
      rounds(2, () => [
        ['ZUNIONSTORE', 'c', 2, 'a', 'b'],
        ['ZINTERSTORE', 'c', 2, 'a', 'b'],
        ['ZDIFF', 2, 'a', 'b'],
      ]),
  },
  GEOADD: { run: places },
  'GEODIST, GEOPOS and GEOHASH': {
    given: places,
    run: (n) =>
      rounds(n / 5, (i) => [
        ['GEODIST', 'places', `place:${i}`, `place:${scatter(i, n)}`],
        ['GEOPOS', 'places', `place:${i}`],
        ['GEOHASH', 'places', `place:${i}`],
      ]),
  },
  'GEOSEARCH of the nearest': {
    given: places,
    run: () =>
      repeat(50, () => ['GEOSEARCH', 'places', 'FROMLONLAT', 2.5, 48.5, 'BYRADIUS', 10, 'km', 'COUNT', 5]),
  },
  'GEOSEARCH of a box, with distances': {
    given: places,
    run: () =>
      repeat(20, () => [
        'GEOSEARCH',
        'places',
        'FROMLONLAT',
        2.5,
        48.5,
        'BYBOX',
        20,
        20,
        'km',
        'ASC',
        'WITHDIST',
      ]),
  },
  'Adding and removing one member': {
    given: oneOfEach,
    run: (n) =>
      rounds(n / 5, () => [
        ['HSET', 'hash', 'busy', 1],
        ['HDEL', 'hash', 'busy'],
        ['SADD', 'set', 'busy'],
        ['SREM', 'set', 'busy'],
        ['ZADD', 'sorted', 1, 'busy'],
        ['ZREM', 'sorted', 'busy'],
      ]),
  },
  COPY: {
    given: oneOfEach,
    run: () => rounds(3, () => EACH_KEY.map((key) => ['COPY', key, 'copy', 'REPLACE'])),
  },
  DUMP: { given: oneOfEach, run: () => rounds(3, () => EACH_KEY.map((key) => ['DUMP', key])) },
  'MEMORY USAGE and OBJECT ENCODING': {
    given: oneOfEach,
    run: () =>
      rounds(1000, () =>
        EACH_KEY.flatMap((key) => [
          ['MEMORY', 'USAGE', key],
          ['OBJECT', 'ENCODING', key],
        ]),
      ),
  },
};
