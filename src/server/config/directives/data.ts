// Directives of memory, eviction, expiry and the encodings of values.
import { inValkey, since } from '../../releases/since.js';
import { directiveTable, withReleaseVariants } from '../directive.js';
import {
  INT_MAX,
  INT_MIN,
  integerDirective,
  LONG_MAX,
  memoryDirective,
  ULONG_MAX,
} from '../number-directives.js';
import { enumDirective, stringDirective, yesNo } from '../scalar-directives.js';

const MB = 1024 * 1024;

/** The error for turning on memory tracking after startup. */
export const MEMORY_TRACKING_AT_RUNTIME_ERROR = 'memory tracking cannot be enabled at runtime';

/** The lazyfree-* directives default to yes in Valkey, and to no in Redis. */
const LAZY = withReleaseVariants(yesNo(false), [inValkey, yesNo(true)]);

export const DATA_DIRECTIVES = directiveTable({
  maxmemory: memoryDirective(0, 0, ULONG_MAX, { unsigned: true }),
  'maxmemory-policy': enumDirective(
    [
      'volatile-lru',
      'volatile-lfu',
      'volatile-random',
      'volatile-ttl',
      'volatile-lrm',
      'allkeys-lru',
      'allkeys-lfu',
      'allkeys-random',
      'allkeys-lrm',
      'noeviction',
    ],
    'noeviction',
    { wordsSince: { 'volatile-lrm': { redis: '8.6' }, 'allkeys-lrm': { redis: '8.6' } } },
  ),
  'maxmemory-samples': withReleaseVariants(integerDirective(5, 1, INT_MAX), [
    since({ redis: '7.4', valkey: '8.0' }),
    integerDirective(5, 1, 64),
  ]),
  'maxmemory-eviction-tenacity': integerDirective(10, 0, 100),
  'lfu-log-factor': integerDirective(10, 0, INT_MAX),
  'lfu-decay-time': integerDirective(1, 0, INT_MAX),
  'active-expire-effort': integerDirective(1, 1, 10),
  'lazyexpire-nested-arbitrary-keys': yesNo(true, { hidden: true, since: { redis: '8.4' } }),
  'active-defrag-ignore-bytes': memoryDirective(100 * MB, 1, LONG_MAX, { unsigned: true }),
  'lazyfree-lazy-eviction': LAZY,
  'lazyfree-lazy-expire': LAZY,
  'lazyfree-lazy-server-del': LAZY,
  'lazyfree-lazy-user-del': LAZY,
  'lazyfree-lazy-user-flush': LAZY,
  'sanitize-dump-payload': enumDirective(['no', 'yes', 'clients'], 'no', { until: { valkey: '9.1' } }),
  'hash-seed': stringDirective('', { immutable: true, since: { valkey: '9.1' } }),
  'key-memory-histograms': yesNo(false, {
    since: { redis: '8.6' },
    refusesLater: (value, atStart) => (value && !atStart ? MEMORY_TRACKING_AT_RUNTIME_ERROR : null),
  }),
  'vset-force-single-threaded-execution': yesNo(false, { since: { redis: '8.2' } }),

  'hash-max-listpack-entries': integerDirective(512, 0, LONG_MAX, {
    unsigned: true,
    alias: 'hash-max-ziplist-entries',
    nameSince: '7.0',
  }),
  'hash-max-listpack-value': memoryDirective(64, 0, LONG_MAX, {
    unsigned: true,
    alias: 'hash-max-ziplist-value',
    nameSince: '7.0',
  }),
  'list-max-listpack-size': integerDirective(-2, INT_MIN, INT_MAX, {
    alias: 'list-max-ziplist-size',
    nameSince: '7.0',
  }),
  'list-compress-depth': integerDirective(0, 0, INT_MAX),
  'set-max-intset-entries': integerDirective(512, 0, LONG_MAX, { unsigned: true }),
  'set-max-listpack-entries': integerDirective(128, 0, LONG_MAX, { unsigned: true, since: '7.2' }),
  'set-max-listpack-value': integerDirective(64, 0, LONG_MAX, { unsigned: true, since: '7.2' }),
  'zset-max-listpack-entries': integerDirective(128, 0, LONG_MAX, {
    unsigned: true,
    alias: 'zset-max-ziplist-entries',
    nameSince: '7.0',
  }),
  'zset-max-listpack-value': memoryDirective(64, 0, LONG_MAX, {
    unsigned: true,
    alias: 'zset-max-ziplist-value',
    nameSince: '7.0',
  }),
  'array-slice-size': integerDirective(4096, 256, 65_536, {
    since: { redis: '8.8' },
    refuses: (size) => ((size & (size - 1)) === 0 ? null : 'array-slice-size must be a power of two'),
  }),
  'array-sparse-kmax': integerDirective(10, 0, 256, {
    since: { redis: '8.8' },
    refuses: (max, others) =>
      max === 0 || max > Number(others['array-sparse-kmin'])
        ? null
        : 'array-sparse-kmax must be greater than array-sparse-kmin when non-zero',
  }),
  'array-sparse-kmin': integerDirective(5, 0, 256, {
    since: { redis: '8.8' },
    refuses: (min, { 'array-sparse-kmax': max }) =>
      max === 0 || min < Number(max) ? null : 'array-sparse-kmin must be less than array-sparse-kmax',
  }),
  'hll-sparse-max-bytes': memoryDirective(3000, 0, LONG_MAX, { unsigned: true }),
  'stream-node-max-bytes': memoryDirective(4096, 0, LONG_MAX, { unsigned: true }),
  'stream-node-max-entries': integerDirective(100, 0, LONG_MAX),
  'stream-idmp-duration': integerDirective(100, 1, 86_400, { since: { redis: '8.6' } }),
  'stream-idmp-maxsize': integerDirective(100, 1, 10_000, { since: { redis: '8.6' } }),
});
