/** Jobs on many keys, and on long strings, bitmaps and HyperLogLogs. */
import { all, type Commands, type Jobs, repeat, rounds, scatter, withItems } from './job.js';

const keys = withItems(['MSET'], (i) => [`user:${i}`, i]);
const expiringKeys: Commands = (n) => repeat(n, (i) => ['SET', `user:${i}`, i, 'EX', 900 + scatter(i, 900)]);
const bitmap =
  (key: string): Commands =>
  (n) => [['SETRANGE', key, 0, 'visitors'.repeat(n * 5)]];
const visitors = (key: string): Commands => withItems(['PFADD', key], (i) => [`${key}:${i}`]);

export const KEY_JOBS: Jobs = {
  'SET with a TTL, and GET': {
    run: (n) =>
      rounds(n / 2, (i) => [
        ['SET', `user:${i}`, i, 'EX', 600],
        ['GET', `user:${scatter(i, n)}`],
      ]),
  },
  'MGET and MSET': {
    given: keys,
    run: (n) => rounds(5, () => [...keys(n), ...withItems(['MGET'], (i) => [`user:${i}`])(n)]),
  },
  'INCR and INCRBYFLOAT': {
    run: (n) =>
      rounds(n / 2, (i) => [
        ['INCR', `hits:${i % 100}`],
        ['INCRBYFLOAT', `sum:${i % 100}`, 1.25],
      ]),
  },
  'EXPIRE and TTL': {
    given: expiringKeys,
    run: (n) =>
      rounds(n / 2, (i) => [
        ['EXPIRE', `user:${scatter(i, n)}`, 900 + (i % 300)],
        ['TTL', `user:${i}`],
      ]),
  },
  'RENAME and DEL': {
    given: expiringKeys,
    run: (n) =>
      rounds(n / 2, (i) => [
        ['RENAME', `user:${i}`, 'old'],
        ['DEL', 'old'],
      ]),
  },
  'One lock among many keys': {
    given: expiringKeys,
    run: (n) =>
      rounds(n / 2, () => [
        ['SET', '{user}:lock', 'owner', 'NX', 'EX', 30],
        ['DEL', '{user}:lock'],
      ]),
  },
  'One lock among many keys of its slot': {
    given: all(
      withItems(['MSET'], (i) => [`{queue}:${i}`, i]),
      () => [['RANDOMKEY'], ['SCAN', 0]],
    ),
    run: (n) =>
      rounds(n / 2, () => [
        ['SET', '{queue}:lock', 'owner'],
        ['DEL', '{queue}:lock'],
      ]),
  },
  'RANDOMKEY in one slot': {
    given: withItems(['MSET'], (i) => [`{queue}:${i}`, i]),
    run: (n) => repeat(n / 10, () => ['RANDOMKEY']),
  },
  'RANDOMKEY beside DEL': {
    given: keys,
    run: (n) => rounds(n / 10, (i) => [['RANDOMKEY'], ['DEL', `user:${i}`]]),
  },
  'SCAN beside SET': {
    given: keys,
    run: (n) =>
      rounds(n / 5, (i) => [
        ['SCAN', scatter(i, 1000), 'MATCH', 'user:1*'],
        ['SET', `new:${i}`, i],
      ]),
  },
  'SCAN of all keys at once': { given: keys, run: (n) => repeat(5, () => ['SCAN', 0, 'COUNT', 2 * n]) },
  'KEYS of all keys': { given: keys, run: () => repeat(10, () => ['KEYS', '*']) },
  'KEYS with a pattern': { given: keys, run: () => repeat(20, () => ['KEYS', 'user:*7?']) },
  'DBSIZE and INFO': {
    given: expiringKeys,
    run: () => rounds(1000, (i) => [['SET', `new:${i}`, i, 'EX', 60], ['DBSIZE'], ['INFO', 'keyspace']]),
  },
  'Eviction by LRU': {
    given: all(keys, () => [['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru', 'maxmemory', '5mb']]),
    run: (n) => [
      ...repeat(n, (i) => ['SET', `page:${i}`, 'x'.repeat(100)]),
      ['CONFIG', 'SET', 'maxmemory', 0, 'maxmemory-policy', 'noeviction'],
    ],
  },
  'APPEND and GETRANGE': {
    run: (n) =>
      rounds(n / 2, () => [
        ['APPEND', 'log', 'a line of the log\n'.repeat(5)],
        ['GETRANGE', 'log', -20, -1],
      ]),
  },
  'SETRANGE and STRLEN': {
    given: bitmap('text'),
    run: (n) =>
      rounds(n / 2, (i) => [
        ['SETRANGE', 'text', scatter(i, 40 * n), 'patch'],
        ['STRLEN', 'text'],
      ]),
  },
  LCS: {
    given: (n) => [['MSET', 'a', 'kitten'.repeat(n / 250), 'b', 'sitting'.repeat(n / 250)]],
    run: () => repeat(5, () => ['LCS', 'a', 'b']),
  },
  'SETBIT and GETBIT': {
    run: (n) =>
      rounds(n / 2, (i) => [
        ['SETBIT', 'seen', scatter(i, 300 * n), 1],
        ['GETBIT', 'seen', i],
      ]),
  },
  BITCOUNT: { given: bitmap('seen'), run: () => repeat(50, () => ['BITCOUNT', 'seen']) },
  'Reading bits of a string that SET stored': {
    given: (n) => [['SET', 'seen', 'visitors'.repeat(n)]],
    run: (n) =>
      rounds(n / 10, (i) => [
        ['GETBIT', 'seen', i],
        ['BITCOUNT', 'seen', i, i + 9],
        ['BITFIELD_RO', 'seen', 'GET', 'u8', i],
      ]),
  },
  BITPOS: {
    given: (n) => [['SETBIT', 'seen', 300 * n, 1]],
    run: () => repeat(100, () => ['BITPOS', 'seen', 1]),
  },
  BITOP: {
    given: all(bitmap('a'), bitmap('b')),
    run: () =>
      rounds(10, () => [
        ['BITOP', 'OR', 'c', 'a', 'b'],
        ['BITOP', 'XOR', 'c', 'a', 'b'],
        ['BITOP', 'NOT', 'c', 'a'],
      ]),
  },
  BITFIELD: {
    run: (n) => repeat(n, (i) => ['BITFIELD', 'counters', 'INCRBY', 'u16', `#${scatter(i, n)}`, 1]),
  },
  'PFADD and PFCOUNT': {
    run: (n) => repeat(n, (i) => (i % 10 === 0 ? ['PFCOUNT', 'day'] : ['PFADD', 'day', `visitor:${i}`])),
  },
  'PFADD of many elements': { run: all(...['a', 'b', 'c', 'd'].map(visitors)) },
  'PFADD to sparse HyperLogLogs': {
    run: (n) => repeat(n, (i) => ['PFADD', `page:${i % 50}`, `visitor:${i}`]),
  },
  'PFMERGE and PFCOUNT of several keys': {
    given: all(visitors('a'), visitors('b')),
    run: () =>
      rounds(200, () => [
        ['PFMERGE', 'week', 'a', 'b'],
        ['PFCOUNT', 'a', 'b'],
      ]),
  },
};
