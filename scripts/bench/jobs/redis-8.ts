/** Jobs with the commands and modules of Redis 8. A real server that lacks a job's commands is left out of that job. */
import { hash } from './collections.js';
import { type Commands, type Jobs, repeat, rounds, scatter, withItems } from './job.js';
import { backlog, entryId, readAs } from './streams.js';

const jsonArray: Commands = (n) => [['JSON.SET', 'doc', '$', JSON.stringify(repeat(n, (id) => ({ id })))]];
const jsonObject: Commands = (n) => [
  ['JSON.SET', 'doc', '$', JSON.stringify(Object.fromEntries(repeat(n, (i) => [`k${i}`, i])))],
];
const samples: Commands = (n) => repeat(n, (i) => ['TS.ADD', 'load', 1000 * (i + 1), i % 90]);
const products: Commands = (n) => [
  ['FT.CREATE', 'products', 'SCHEMA', 'title', 'TEXT', 'color', 'TAG', 'price', 'NUMERIC', 'SORTABLE'],
  ...repeat(n / 5, (i) => product(i, i)),
];
const product = (id: number, kind: number) => [
  ...['HSET', `product:${id}`, 'title', `shirt model${kind}`],
  ...['color', `color${kind % 20}`, 'price', scatter(kind, 5000)],
];
const vector = (index: number) => ['VALUES', 8, ...repeat(8, (part) => scatter(8 * index + part, 1009))];
const vectors: Commands = (n) => repeat(n / 10, (i) => ['VADD', 'vectors', ...vector(i), `item:${i}`]);

export const REDIS_8_JOBS: Jobs = {
  'HEXPIRE and HTTL': {
    given: hash,
    run: (n) =>
      rounds(n / 2, (i) => [
        ['HEXPIRE', 'hash', 900 + scatter(i, 900), 'FIELDS', 1, `field:${scatter(i, n)}`],
        ['HTTL', 'hash', 'FIELDS', 1, `field:${i}`],
      ]),
  },
  'HSETEX on small hashes': {
    run: (n) =>
      repeat(n / 2, (i) => ['HSETEX', `hash:${i % 251}`, 'EX', 900 + i, 'FIELDS', 1, `field:${i}`, i]),
  },
  'XREADGROUP with CLAIM': {
    given: backlog,
    run: (n) => repeat(n / 100, (i) => readAs('heir', 'COUNT', 10, 'CLAIM', i % 2 === 0 ? 0 : 3_600_000)),
  },
  'XNACK and XACKDEL': {
    given: backlog,
    run: (n) =>
      rounds(n / 5, (i) => [
        ['XNACK', 'events', 'workers', 'FAIL', 'IDS', 1, entryId(n - 1 - i)],
        ['XACKDEL', 'events', 'workers', 'ACKED', 'IDS', 1, entryId(i)],
      ]),
  },
  'ARSET, ARGET and ARGETRANGE': {
    run: (n) => [
      ...rounds(n / 2, (i) => [
        ['ARSET', 'array', scatter(i, n), i],
        ['ARGET', 'array', i],
      ]),
      ...repeat(5, () => ['ARGETRANGE', 'array', 0, n]),
    ],
  },
  'AROP and ARSCAN': {
    given: withItems(['ARSET', 'array', 0], (i) => [i]),
    run: (n) =>
      rounds(5, () => [
        ['AROP', 'array', 0, n, 'SUM'],
        ['ARSCAN', 'array', 0, n],
      ]),
  },
  VADD: { run: vectors },
  VSIM: { given: vectors, run: () => repeat(200, (i) => ['VSIM', 'vectors', ...vector(i), 'COUNT', 5]) },
  'VRANDMEMBER and VRANGE beside VREM': {
    given: vectors,
    run: (n) =>
      rounds(n / 20, (i) => [
        ['VRANDMEMBER', 'vectors'],
        ['VRANGE', 'vectors', `[item:${i}`, '+', 5],
        ['VREM', 'vectors', `item:${i}`],
      ]),
  },
  'JSON.ARRAPPEND and JSON.ARRPOP': {
    given: jsonArray,
    run: (n) =>
      rounds(n / 10, (i) => [
        ['JSON.ARRAPPEND', 'doc', '$', i],
        ['JSON.ARRPOP', 'doc', '$'],
      ]),
  },
  'JSON.SET, JSON.NUMINCRBY and JSON.DEL of members': {
    given: jsonObject,
    run: (n) =>
      rounds(n / 10, (i) => [
        ['JSON.SET', 'doc', `$.new${i}`, i],
        ['JSON.NUMINCRBY', 'doc', `$.k${i}`, 1],
        ['JSON.DEL', 'doc', `$.k${i}`],
      ]),
  },
  'JSON.GET with a filter': {
    given: jsonArray,
    run: () =>
      rounds(5, () => [
        ['JSON.GET', 'doc', '$[?(@.id < 10)]'],
        ['JSON.GET', 'doc'],
      ]),
  },
  'BF.ADD and BF.EXISTS': {
    run: (n) => rounds(n / 5, (i) => ['BF.ADD', 'BF.EXISTS'].map((name) => [name, 'filter', `item:${i}`])),
  },
  'CF.ADD and CF.EXISTS': {
    run: (n) => rounds(n / 5, (i) => ['CF.ADD', 'CF.EXISTS'].map((name) => [name, 'filter', `item:${i}`])),
  },
  'CMS.INCRBY and TOPK.ADD': {
    given: () => [
      ['CMS.INITBYDIM', 'counts', 2000, 5],
      ['TOPK.RESERVE', 'top', 100],
    ],
    run: (n) =>
      rounds(n / 5, (i) => [
        ['CMS.INCRBY', 'counts', `item:${i}`, 1],
        ['TOPK.ADD', 'top', `item:${scatter(i, 999)}`],
      ]),
  },
  'TDIGEST.ADD and TDIGEST.QUANTILE': {
    given: () => [['TDIGEST.CREATE', 'latency']],
    run: (n) =>
      repeat(n / 2, (i) =>
        i % 10 === 9 ? ['TDIGEST.QUANTILE', 'latency', 0.99] : ['TDIGEST.ADD', 'latency', scatter(i, n)],
      ),
  },
  'TS.ADD with a retention': {
    given: (n) => [['TS.CREATE', 'load', 'RETENTION', 500 * n]],
    run: samples,
  },
  'TS.ADD of late samples, and TS.DEL': {
    given: samples,
    run: (n) =>
      rounds(n / 10, (i) => [
        ['TS.ADD', 'load', 1000 * scatter(i, n) + 1 + (i % 999), 1, 'ON_DUPLICATE', 'LAST'],
        ['TS.DEL', 'load', 1000 * i, 1000 * i],
      ]),
  },
  'TS.RANGE and TS.REVRANGE': {
    given: samples,
    run: (n) => [
      ...repeat(5, () => ['TS.RANGE', 'load', '-', '+', 'AGGREGATION', 'avg', 60_000]),
      ...repeat(n / 50, () => ['TS.REVRANGE', 'load', '-', '+', 'COUNT', 5]),
    ],
  },
  'TS.MGET among many series': {
    given: (n) => repeat(n / 10, (i) => ['TS.ADD', `load:${i}`, 1, i, 'LABELS', 'host', `host${i}`]),
    run: (n) => repeat(n / 100, (i) => ['TS.MGET', 'FILTER', `host=host${i}`]),
  },
  'HSET and DEL of indexed hashes': {
    given: products,
    run: (n) => rounds(n / 10, (i) => [product(2 * i, n + i), ['DEL', `product:${2 * i + 1}`]]),
  },
  'FT.SEARCH beside HSET': {
    given: products,
    run: (n) =>
      rounds(n / 100, (i) => [
        product(i, n + i),
        ['FT.SEARCH', 'products', `model${i}*`],
        ['FT.SEARCH', 'products', `@color:{color1} @price:[${i} ${i + 20}]`, 'SORTBY', 'price'],
      ]),
  },
  'FT.AGGREGATE': {
    given: products,
    run: () =>
      repeat(10, () => [
        'FT.AGGREGATE',
        'products',
        '*',
        'GROUPBY',
        1,
        '@color',
        'REDUCE',
        'AVG',
        1,
        '@price',
      ]),
  },
};
