/** Jobs with many subscribers, blocked consumers and watched keys, and long transactions and scripts. */
import { type Jobs, repeat, rounds, withItems } from './job.js';
import { readAs } from './streams.js';

const script = (body: string, size: number) => [['EVAL', `for i = 1, ARGV[1] do ${body} end`, 0, size]];

export const CLIENT_JOBS: Jobs = {
  'PUBLISH to many subscribers': {
    waiting: (n) => repeat(n / 100, () => ['SUBSCRIBE', 'news']),
    run: () => repeat(500, (i) => ['PUBLISH', 'news', `story ${i}`]),
  },
  'PUBLISH to many channels': {
    waiting: withItems(['SUBSCRIBE'], (i) => [`room:${i}`]),
    run: (n) => repeat(n, (i) => ['PUBLISH', `room:${i}`, 'hello']),
  },
  'PUBLISH beside many patterns': {
    waiting: (n) => repeat(n / 100, (i) => ['PSUBSCRIBE', `room:${i}:*`]),
    run: () => repeat(3000, (i) => ['PUBLISH', `room:${i % 50}:chat`, 'hello']),
  },
  'PUBSUB CHANNELS and NUMSUB': {
    waiting: withItems(['SUBSCRIBE'], (i) => [`room:${i}`]),
    run: () => [
      ...repeat(10, () => ['PUBSUB', 'CHANNELS']),
      ...repeat(5000, (i) => ['PUBSUB', 'NUMSUB', `room:${i}`]),
    ],
  },
  'One channel that comes and goes among many': {
    waiting: withItems(['SUBSCRIBE'], (i) => [`room:${i}`]),
    run: (n) =>
      rounds(n / 5, () => [
        ['SUBSCRIBE', 'replies'],
        ['UNSUBSCRIBE', 'replies'],
      ]),
  },
  'Keyspace notifications': {
    given: () => [['CONFIG', 'SET', 'notify-keyspace-events', 'KEA']],
    waiting: () => [['PSUBSCRIBE', '__key*']],
    run: (n) => [
      ...repeat(n / 2, (i) => ['SET', `user:${i}`, i]),
      ['CONFIG', 'SET', 'notify-keyspace-events', ''],
    ],
  },
  'RPUSH to many blocked consumers': {
    waiting: (n) => repeat(n / 100, () => ['BLPOP', 'jobs', 0]),
    run: (n) => repeat(n / 2, (i) => ['RPUSH', 'jobs', i]),
  },
  'SET beside many blocked consumers': {
    waiting: (n) => repeat(n / 100, (i) => ['BZPOPMIN', `jobs:${i}`, 600]),
    run: (n) => repeat(n, (i) => ['SET', `user:${i}`, i]),
  },
  'XADD to many blocked consumers': {
    given: () => [['XGROUP', 'CREATE', 'events', 'workers', '$', 'MKSTREAM']],
    waiting: (n) => repeat(n / 100, (i) => readAs(`worker:${i}`, 'BLOCK', 0)),
    run: (n) => repeat(n / 10, (i) => ['XADD', 'events', '*', 'order', i]),
  },
  'CLIENT LIST of many clients': {
    waiting: (n) => repeat(n / 100, () => ['PING']),
    run: () => repeat(50, () => ['CLIENT', 'LIST']),
  },
  'Tracking of many keys': {
    run: (n) => [
      ['HELLO', 3],
      ['CLIENT', 'TRACKING', 'ON'],
      ...repeat(n / 2, (i) => ['GET', `user:${i}`]),
      ...rounds(n / 5, (i) => [
        ['SET', 'user:1', i],
        ['GET', 'user:1'],
      ]),
      ['RESET'],
    ],
  },
  'WATCH, MULTI and EXEC': {
    run: (n) => rounds(n / 5, (i) => [['WATCH', `user:${i}`], ['MULTI'], ['INCR', `user:${i}`], ['EXEC']]),
  },
  'A long transaction': { run: (n) => [['MULTI'], ...repeat(n, (i) => ['SET', `user:${i}`, i]), ['EXEC']] },
  'A script with many calls': { run: (n) => script("redis.call('HINCRBY', 'hits', i % 100, 1)", n) },
  'A script that reads a long list': {
    given: withItems(['RPUSH', 'list'], (i) => [`item:${i}`]),
    run: () => repeat(5, () => ['EVAL', "return redis.call('LRANGE', KEYS[1], 0, -1)", 1, 'list']),
  },
  'A script with cjson and cmsgpack': {
    run: (n) =>
      script("cmsgpack.unpack(cmsgpack.pack(cjson.decode(cjson.encode({ id = i, name = 'job' }))))", n / 5),
  },
  'Many short scripts': {
    run: (n) => repeat(n / 5, (i) => ['EVAL', "return redis.call('INCR', KEYS[1])", 1, `hits:${i % 100}`]),
  },
};
