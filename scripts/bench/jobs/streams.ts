/** Jobs on long streams and their consumer groups. As from most producers, every ID ends in -0. */
import { all, type Commands, type Jobs, repeat, rounds, scatter } from './job.js';

export const entryId = (index: number): string => `${1_700_000_000_000 + index}-0`;
const stream: Commands = (n) => repeat(n, (i) => ['XADD', 'events', entryId(i), 'order', i]);
const group = all(stream, () => [['XGROUP', 'CREATE', 'events', 'workers', 0]]);
export const readAs = (consumer: string, ...options: readonly (string | number)[]): (string | number)[] => [
  ...['XREADGROUP', 'GROUP', 'workers', consumer, ...options],
  ...['STREAMS', 'events', '>'],
];
export const backlog = all(group, () => [readAs('crashed')]);
const manyConsumers = all(group, (n) => repeat(n / 10, (i) => readAs(`worker:${i}`, 'COUNT', 10)));

export const STREAM_JOBS: Jobs = {
  'XADD with MAXLEN': {
    given: stream,
    run: (n) => repeat(n, (i) => ['XADD', 'events', 'MAXLEN', n, '*', 'order', i]),
  },
  'XRANGE of all entries': { given: stream, run: () => repeat(4, () => ['XRANGE', 'events', '-', '+']) },
  'XREAD and XREVRANGE of pages': {
    given: stream,
    run: (n) =>
      rounds(n / 10, (i) => [
        ['XREAD', 'COUNT', 10, 'STREAMS', 'events', entryId(10 * i)],
        ['XREVRANGE', 'events', entryId(scatter(i, n)), '-', 'COUNT', 10],
      ]),
  },
  'XINFO STREAM beside XADD': {
    given: stream,
    run: (n) =>
      rounds(n / 10, (i) => [
        ['XADD', 'events', '*', 'order', i],
        ['XINFO', 'STREAM', 'events'],
      ]),
  },
  'XDEL and XTRIM': {
    given: stream,
    run: (n) =>
      rounds(n / 5, (i) => [
        ['XDEL', 'events', entryId(scatter(i, n))],
        ['XTRIM', 'events', 'MINID', entryId(i)],
      ]),
  },
  'XREADGROUP and XACK of a backlog': {
    given: group,
    run: (n) => [
      readAs('worker'),
      ...repeat(n / 2, (i) => ['XACK', 'events', 'workers', entryId(scatter(i, n))]),
    ],
  },
  'XREADGROUP and XACK in turns': {
    given: group,
    run: (n) =>
      rounds(n / 2, (i) => [
        readAs(`worker:${i % 500}`, 'COUNT', 1),
        ['XACK', 'events', 'workers', entryId(i)],
      ]),
  },
  XAUTOCLAIM: {
    given: backlog,
    run: (n) => repeat(n / 100, (i) => ['XAUTOCLAIM', 'events', 'workers', 'heir', 0, entryId(100 * i)]),
  },
  'XCLAIM in any order': {
    given: backlog,
    run: (n) => repeat(n / 2, (i) => ['XCLAIM', 'events', 'workers', 'heir', 0, entryId(scatter(i, n))]),
  },
  'XPENDING of a backlog': {
    given: backlog,
    run: (n) =>
      rounds(n / 10, (i) => [
        ['XACK', 'events', 'workers', entryId(n - 1 - i)],
        ['XPENDING', 'events', 'workers'],
        ['XPENDING', 'events', 'workers', entryId(scatter(i, n)), '+', 5],
      ]),
  },
  'XPENDING with IDLE': {
    given: backlog,
    run: () => repeat(50, () => ['XPENDING', 'events', 'workers', 'IDLE', 3_600_000, '-', '+', 10]),
  },
  'XPENDING and XINFO with many consumers': {
    given: manyConsumers,
    run: () =>
      rounds(20, () => [
        ['XPENDING', 'events', 'workers'],
        ['XINFO', 'CONSUMERS', 'events', 'workers'],
        ['XINFO', 'GROUPS', 'events'],
        ['XINFO', 'STREAM', 'events'],
      ]),
  },
  'XGROUP DELCONSUMER': {
    given: manyConsumers,
    run: (n) => repeat(n / 10, (i) => ['XGROUP', 'DELCONSUMER', 'events', 'workers', `worker:${i}`]),
  },
  'COPY and DUMP of a stream': {
    given: backlog,
    run: () =>
      rounds(3, () => [
        ['COPY', 'events', 'copy', 'REPLACE'],
        ['DUMP', 'events'],
      ]),
  },
};
