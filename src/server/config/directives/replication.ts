// Directives of replication.
import { inValkey, until } from '../../releases/since.js';
import { directiveTable, withReleaseVariants } from '../directive.js';
import { masterAddress } from '../list-directives.js';
import { INT_MAX, integerDirective, LONG_MAX, memoryDirective } from '../number-directives.js';
import { enumDirective, stringDirective, yesNo } from '../scalar-directives.js';

const MB = 1024 * 1024;
const PORT_MAX = 65535;
const BACKLOG_MIN = 16n * 1024n;

const clampBacklog = (bytes: bigint): bigint => (bytes < BACKLOG_MIN ? BACKLOG_MIN : bytes);

export const REPLICATION_DIRECTIVES = directiveTable({
  replicaof: masterAddress({ alias: 'slaveof', immutable: true }),
  masteruser: stringDirective('', {
    sensitive: true,
    renamed: { to: 'primaryuser', since: { valkey: '8.0' } },
  }),
  masterauth: stringDirective('', {
    sensitive: true,
    binary: true,
    renamed: { to: 'primaryauth', since: { valkey: '8.0' } },
  }),
  'replica-serve-stale-data': yesNo(true, { alias: 'slave-serve-stale-data' }),
  'replica-read-only': yesNo(true, { alias: 'slave-read-only' }),
  'replica-lazy-flush': withReleaseVariants(yesNo(false, { alias: 'slave-lazy-flush' }), [
    inValkey,
    yesNo(true, { alias: 'slave-lazy-flush' }),
  ]),
  'replica-full-sync-buffer-limit': memoryDirective(0, 0, LONG_MAX, {
    unsigned: true,
    since: { redis: '8.0' },
  }),
  'dual-channel-replication-enabled': yesNo(false, { since: { valkey: '8.0' } }),
  'repl-rdb-channel': yesNo(true, { hidden: true, since: { redis: '8.0' } }),
  'repl-mptcp': yesNo(false, { immutable: true, since: { valkey: '9.0' } }),
  'replica-ignore-maxmemory': yesNo(true, { alias: 'slave-ignore-maxmemory' }),
  'replica-ignore-disk-write-errors': yesNo(false, { since: '7.0' }),
  'replica-priority': integerDirective(100, 0, INT_MAX, { alias: 'slave-priority' }),
  'replica-announced': yesNo(true),
  'replica-announce-ip': stringDirective('', { alias: 'slave-announce-ip' }),
  'replica-announce-port': integerDirective(0, 0, PORT_MAX, { alias: 'slave-announce-port' }),
  'repl-timeout': integerDirective(60, 1, INT_MAX),
  'repl-ping-replica-period': integerDirective(10, 1, INT_MAX, { alias: 'repl-ping-slave-period' }),
  'repl-disable-tcp-nodelay': yesNo(false),
  'repl-backlog-size': withReleaseVariants(memoryDirective(MB, 1, LONG_MAX, { clamp: clampBacklog }), [
    inValkey,
    memoryDirective(10 * MB, 1, LONG_MAX, { clamp: clampBacklog }),
  ]),
  'repl-backlog-ttl': integerDirective(3600, 0, LONG_MAX),
  'repl-diskless-sync': withReleaseVariants(yesNo(true), [until('7.0'), yesNo(false)]),
  'repl-diskless-sync-delay': integerDirective(5, 0, INT_MAX),
  'repl-diskless-sync-max-replicas': integerDirective(0, 0, INT_MAX, { since: '7.0' }),
  // 'flush-before-load' (Valkey) and 'flushdb' (Redis) are two names for the same mode.
  'repl-diskless-load': enumDirective(
    ['disabled', 'on-empty-db', 'swapdb', 'flush-before-load', 'flushdb'],
    'disabled',
    { denyLoading: true, wordsSince: { 'flush-before-load': { valkey: '8.1' }, flushdb: { redis: '8.6' } } },
  ),
  'min-replicas-to-write': integerDirective(0, 0, INT_MAX, { alias: 'min-slaves-to-write' }),
  'min-replicas-max-lag': integerDirective(10, 0, INT_MAX, { alias: 'min-slaves-max-lag' }),
  'propagation-error-behavior': enumDirective(['ignore', 'panic', 'panic-on-replicas'], 'ignore', {
    since: '7.0',
  }),
});
