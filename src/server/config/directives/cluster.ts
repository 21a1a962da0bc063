// Directives of Redis Cluster.
import { inValkey, since, until } from '../../releases/since.js';
import { directiveTable, withReleaseVariants } from '../directive.js';
import { INT_MAX, integerDirective, LONG_MAX, memoryDirective, ULONG_MAX } from '../number-directives.js';
import { enumDirective, multiEnumDirective, stringDirective, yesNo } from '../scalar-directives.js';
import {
  validateAnnouncedIp,
  validateHostname,
  validateIpv4,
  validateIpv6,
  validateNodename,
} from '../validators.js';
import { MEMORY_TRACKING_AT_RUNTIME_ERROR } from './data.js';

const PORT_MAX = 65535;
const MB = 1024 * 1024;

/** Whether the value turns on memory statistics, which is possible only if they were on at startup. */
const tracksMemory = (words: string): boolean => words === 'yes' || words.split(' ').includes('mem');

const SLOT_STATS_SINCE = { redis: '8.2', valkey: '8.0' } as const;

/** Which slot statistics are kept. Valkey keeps all or none. */
const SLOT_STATS = multiEnumDirective(['no', 'yes', 'cpu', 'net', 'mem'], {
  all: 'yes',
  since: SLOT_STATS_SINCE,
  refusesLater: (value, atStart) =>
    tracksMemory(value) && !tracksMemory(atStart) ? MEMORY_TRACKING_AT_RUNTIME_ERROR : null,
});
const ALL_SLOT_STATS = enumDirective<string>(['no', 'yes'], 'no', {
  refused: "argument must be 'yes' or 'no'",
  since: SLOT_STATS_SINCE,
});

export const CLUSTER_DIRECTIVES = directiveTable({
  'cluster-enabled': yesNo(false, { immutable: true }),
  'cluster-config-file': stringDirective('nodes.conf', {
    immutable: true,
    emptyIsValue: true,
    hidden: until('7.0'),
  }),
  'cluster-node-timeout': integerDirective(15000, 0, LONG_MAX),
  'cluster-ping-interval': integerDirective(0, 0, LONG_MAX, { hidden: true, since: '7.2' }),
  // Redis 6.2 lacks cluster-port, but the test kit needs it to give each node a free bus port.
  'cluster-port': integerDirective(0, 0, PORT_MAX, { immutable: true, hidden: until('7.0') }),
  'cluster-announce-ip': stringDirective('', { validate: validateAnnouncedIp }),
  'cluster-announce-port': integerDirective(0, 0, PORT_MAX),
  'cluster-announce-tls-port': integerDirective(0, 0, PORT_MAX),
  'cluster-announce-bus-port': integerDirective(0, 0, PORT_MAX),
  'cluster-announce-hostname': stringDirective('', { validate: validateHostname, since: '7.0' }),
  'cluster-announce-human-nodename': stringDirective('', { since: '7.2', validate: validateNodename }),
  'cluster-preferred-endpoint-type': enumDirective(['ip', 'hostname', 'unknown-endpoint'], 'ip', {
    since: '7.0',
  }),
  'cluster-require-full-coverage': yesNo(true),
  'cluster-allow-reads-when-down': yesNo(false),
  'cluster-allow-pubsubshard-when-down': yesNo(true, { since: '7.0' }),
  'cluster-replica-no-failover': yesNo(false, { alias: 'cluster-slave-no-failover' }),
  'cluster-replica-validity-factor': integerDirective(10, 0, INT_MAX, {
    alias: 'cluster-slave-validity-factor',
  }),
  'cluster-migration-barrier': integerDirective(1, 0, INT_MAX),
  'cluster-allow-replica-migration': yesNo(true),
  'cluster-slot-stats-enabled': withReleaseVariants(SLOT_STATS, [inValkey, ALL_SLOT_STATS]),
  'cluster-databases': integerDirective(1, 1, INT_MAX, { immutable: true, since: { valkey: '9.0' } }),
  'cluster-blacklist-ttl': integerDirective(60, 0, ULONG_MAX, {
    unsigned: true,
    printedSigned: true,
    since: { valkey: '8.0' },
  }),
  'cluster-manual-failover-timeout': integerDirective(5000, 1, INT_MAX, { since: { valkey: '8.1' } }),
  'cluster-config-save-behavior': enumDirective(['sync', 'best-effort'], 'sync', {
    since: { valkey: '9.1' },
  }),
  'cluster-message-gossip-perc': integerDirective(10, 1, 100, { hidden: true, since: { valkey: '9.1' } }),
  'cluster-announce-client-ipv4': stringDirective('', { since: { valkey: '8.0' }, validate: validateIpv4 }),
  'cluster-announce-client-ipv6': stringDirective('', { since: { valkey: '8.0' }, validate: validateIpv6 }),
  'cluster-announce-client-port': integerDirective(0, 0, PORT_MAX, { since: { valkey: '9.0' } }),
  'cluster-announce-client-tls-port': integerDirective(0, 0, PORT_MAX, { since: { valkey: '9.0' } }),
  'cluster-slot-migration-log-max-len': integerDirective(1000, 0, LONG_MAX, {
    unsigned: true,
    since: { valkey: '9.0' },
  }),
  'slot-migration-max-failover-repl-bytes': withReleaseVariants(
    memoryDirective(0, -1, LONG_MAX, { since: { valkey: '9.0' } }),
    [
      since({ valkey: '9.1' }),
      memoryDirective(0, -1, LONG_MAX, { signed: true, printedSigned: true, since: { valkey: '9.0' } }),
    ],
  ),
  'cluster-slot-migration-handoff-max-lag-bytes': memoryDirective(MB, 0, LONG_MAX, {
    unsigned: true,
    since: { redis: '8.4' },
  }),
  'cluster-slot-migration-write-pause-timeout': integerDirective(10_000, 0, LONG_MAX, {
    since: { redis: '8.4' },
  }),
  'cluster-slot-migration-sync-buffer-drain-timeout': integerDirective(60_000, 0, LONG_MAX, {
    hidden: true,
    since: { redis: '8.4' },
  }),
  'cluster-slot-migration-max-archived-tasks': integerDirective(32, 1, INT_MAX, {
    hidden: true,
    since: { redis: '8.4' },
  }),
  'cluster-compatibility-sample-ratio': integerDirective(0, 0, 100, { since: { redis: '8.0' } }),
  'cluster-link-sendbuf-limit': memoryDirective(0, 0, ULONG_MAX, { unsigned: true, since: '7.0' }),
});
