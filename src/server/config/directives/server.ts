// Directives of the process, its log, security, latency tracking and shutdown.
import type { RedisVersion } from '../../releases/releases.js';
import { inRedis, inValkey, type Since, since, until } from '../../releases/since.js';
import { directiveTable, withReleaseVariants } from '../directive.js';
import { keyspaceEvents, oomScoreValues, percentiles } from '../list-directives.js';
import { INT_MAX, integerDirective, LONG_MAX } from '../number-directives.js';
import { enumDirective, multiEnumDirective, stringDirective, yesNo } from '../scalar-directives.js';
import { validateLocale, validateProcTitleTemplate } from '../validators.js';

const PROTECTED_ACTION = ['no', 'yes', 'local'] as const;
const SHUTDOWN_OPTIONS = ['default', 'save', 'nosave', 'now', 'force'] as const;
const SHUTDOWN_OPTIONS_OF_VALKEY_9 = [...SHUTDOWN_OPTIONS, 'safe', 'failover'] as const;
const SHUTDOWN_CONFLICT = [
  'save',
  'nosave',
  "shutdown options SAVE and NOSAVE can't be used simultaneously",
] as const;

const MB = 1024 * 1024;
const PARTED: Since = { redis: '7.4', valkey: '8.0' };
/** The release in which SLOWLOG became one of three command logs. */
const COMMAND_LOG: Since = { valkey: '8.1' };

const HZ_MIN = 1n;
const HZ_MAX = 500n;

/** The enable-* directives. Redis 6.2 lacks them, and allows everything. */
const protection = withReleaseVariants(enumDirective(PROTECTED_ACTION, 'no', { immutable: true }), [
  until('7.0'),
  enumDirective(PROTECTED_ACTION, 'yes', { since: '7.0' }),
]);

const shutdownOptions = withReleaseVariants(
  multiEnumDirective(SHUTDOWN_OPTIONS, { conflict: SHUTDOWN_CONFLICT, since: '7.0' }),
  [
    since({ valkey: '9.0' }),
    multiEnumDirective(SHUTDOWN_OPTIONS_OF_VALKEY_9, { conflict: SHUTDOWN_CONFLICT }),
  ],
);

/**
 * The releases whose real server in our comparisons has Redis's own jemalloc. The conda-forge builds do, and
 * Debian's do not.
 */
const CAN_DEFRAGMENT: readonly RedisVersion[] = ['7.2', '7.4', '8.8', 'valkey-9.0'];

/**
 * `activedefrag` for builds where CONFIG SET cannot turn it on. A configuration file can, because the official
 * builds accept that.
 */
const defragWithoutJemalloc = (product: string) =>
  yesNo(false, {
    refusesLater: (enabled, atStart) =>
      enabled && !atStart
        ? `Active defragmentation cannot be enabled: it requires a ${product}server compiled with a modified Jemalloc like the one shipped by default with the ${product}source distribution`
        : null,
  });

export const SERVER_DIRECTIVES = directiveTable({
  daemonize: yesNo(false, { immutable: true }),
  supervised: enumDirective(['upstart', 'systemd', 'auto', 'no'], 'no', { immutable: true }),
  pidfile: stringDirective('', { immutable: true }),
  loglevel: enumDirective(['debug', 'verbose', 'notice', 'warning', 'nothing'], 'notice', {
    wordsSince: { nothing: '7.2' },
  }),
  logfile: stringDirective('', { immutable: true, emptyIsValue: true }),
  'syslog-enabled': yesNo(false, { immutable: true }),
  'syslog-ident': withReleaseVariants(stringDirective('redis', { immutable: true, emptyIsValue: true }), [
    inValkey,
    stringDirective('valkey', { immutable: true, emptyIsValue: true }),
  ]),
  'log-format': enumDirective(['legacy', 'logfmt', 'json'], 'legacy', {
    since: { valkey: '8.1' },
    wordsSince: { json: { valkey: '9.1' } },
  }),
  'log-timestamp-format': enumDirective(['legacy', 'iso8601', 'milliseconds'], 'legacy', {
    since: { valkey: '8.1' },
  }),
  'hide-user-data-from-log': withReleaseVariants(yesNo(false, { since: PARTED }), [
    inValkey,
    yesNo(true, { since: PARTED }),
  ]),
  'import-mode': yesNo(false, { since: { valkey: '8.1' } }),
  'syslog-facility': enumDirective(
    ['user', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'],
    'local0',
    { immutable: true },
  ),
  'crash-log-enabled': yesNo(true),
  'crash-memcheck-enabled': yesNo(true),
  'enable-debug-assert': yesNo(false, { immutable: true, hidden: true, since: { valkey: '8.0' } }),
  'debug-context': stringDirective('', { hidden: true, emptyIsValue: true, since: { valkey: '8.0' } }),
  'lua-enable-deprecated-api': withReleaseVariants(
    yesNo(false, {
      hidden: true,
      protected: true,
      since: { redis: '7.4', valkey: '8.0' },
      renamed: { to: 'lua-enable-insecure-api', since: { valkey: '8.0' } },
    }),
    [inRedis, yesNo(false, { hidden: true, immutable: true, since: { redis: '7.4' } })],
  ),
  'use-exit-on-panic': yesNo(false, { hidden: since('7.0') }),
  'always-show-logo': yesNo(false, { immutable: true }),
  'set-proc-title': yesNo(true, { immutable: true }),
  'proc-title-template': stringDirective('{title} {listen-addr} {server-mode}', {
    emptyIsValue: true,
    validate: validateProcTitleTemplate,
  }),
  'ignore-warnings': stringDirective('', { emptyIsValue: true }),
  'locale-collate': stringDirective('', { emptyIsValue: true, since: '7.2', validate: validateLocale }),
  databases: integerDirective(16, 1, INT_MAX, { immutable: true }),
  'extended-redis-compatibility': yesNo(false, { since: { valkey: '8.0' } }),
  'availability-zone': stringDirective('', { emptyIsValue: true, since: { valkey: '8.0' } }),
  hz: integerDirective(10, 0, INT_MAX, { clamp: (hz) => (hz < HZ_MIN ? HZ_MIN : hz > HZ_MAX ? HZ_MAX : hz) }),
  'dynamic-hz': yesNo(true, { until: { valkey: '8.1' } }),
  'watchdog-period': integerDirective(0, 0, INT_MAX, { hidden: since('7.0') }),
  activerehashing: yesNo(true),
  'disable-thp': yesNo(true, { immutable: true }),
  'jemalloc-bg-thread': yesNo(true),
  server_cpulist: stringDirective('', { immutable: true, renamed: { to: 'server-cpulist', since: PARTED } }),
  bio_cpulist: stringDirective('', { immutable: true, renamed: { to: 'bio-cpulist', since: PARTED } }),
  aof_rewrite_cpulist: stringDirective('', {
    immutable: true,
    renamed: { to: 'aof-rewrite-cpulist', since: PARTED },
  }),
  bgsave_cpulist: stringDirective('', { immutable: true, renamed: { to: 'bgsave-cpulist', since: PARTED } }),
  'oom-score-adj': enumDirective(['no', 'yes', 'absolute'], 'no', { synonyms: { relative: 'yes' } }),
  'oom-score-adj-values': oomScoreValues([0, 200, 800]),

  aclfile: stringDirective('', { immutable: true, emptyIsValue: true }),
  requirepass: stringDirective('', { sensitive: true, binary: true }),
  'acl-pubsub-default': withReleaseVariants(
    enumDirective(['allchannels', 'resetchannels'], 'resetchannels'),
    [until('7.0'), enumDirective(['allchannels', 'resetchannels'], 'allchannels')],
  ),
  'acllog-max-len': integerDirective(128, 0, LONG_MAX),
  'enable-protected-configs': protection,
  'enable-debug-command': protection,
  'enable-module-command': protection,

  'lua-replicate-commands': yesNo(true, { until: '7.0' }),
  'busy-reply-threshold': integerDirective(5000, 0, LONG_MAX, { alias: 'lua-time-limit', nameSince: '7.0' }),
  'slowlog-log-slower-than': integerDirective(10000, -1, LONG_MAX, {
    renamed: { to: 'commandlog-execution-slower-than', since: COMMAND_LOG },
  }),
  'slowlog-entry-max-argc': integerDirective(32, 2, INT_MAX, { since: { redis: '8.8' } }),
  'slowlog-entry-max-string-len': integerDirective(128, 1, LONG_MAX, { since: { redis: '8.8' } }),
  'slowlog-max-len': integerDirective(128, 0, LONG_MAX, {
    renamed: { to: 'commandlog-slow-execution-max-len', since: COMMAND_LOG },
  }),
  'commandlog-request-larger-than': integerDirective(MB, -1, LONG_MAX, { since: COMMAND_LOG }),
  'commandlog-large-request-max-len': integerDirective(128, 0, LONG_MAX, {
    unsigned: true,
    since: COMMAND_LOG,
  }),
  'commandlog-reply-larger-than': integerDirective(MB, -1, LONG_MAX, { since: COMMAND_LOG }),
  'commandlog-large-reply-max-len': integerDirective(128, 0, LONG_MAX, {
    unsigned: true,
    since: COMMAND_LOG,
  }),
  'latency-monitor-threshold': integerDirective(0, 0, LONG_MAX),
  'latency-tracking': yesNo(true, { since: '7.0' }),
  'latency-tracking-info-percentiles': { ...percentiles([50, 99, 99.9]), since: '7.0' },
  'notify-keyspace-events': keyspaceEvents(),

  // Redis 6.2 does not wait for its replicas.
  'shutdown-timeout': withReleaseVariants(integerDirective(10, 0, INT_MAX), [
    until('7.0'),
    integerDirective(0, 0, 0, { since: '7.0' }),
  ]),
  'shutdown-on-sigint': shutdownOptions,
  'shutdown-on-sigterm': shutdownOptions,

  activedefrag: withReleaseVariants(
    defragWithoutJemalloc('Redis '),
    [(version) => CAN_DEFRAGMENT.includes(version), yesNo(false)],
    [inValkey, defragWithoutJemalloc('')],
  ),
  'active-defrag-cycle-min': integerDirective(1, 1, 99),
  'active-defrag-cycle-us': integerDirective(500, 0, 100_000, { since: { valkey: '8.1' } }),
  'active-defrag-cycle-max': integerDirective(25, 1, 99),
  'active-defrag-threshold-lower': integerDirective(10, 0, 1000),
  'active-defrag-threshold-upper': integerDirective(100, 0, 1000),
  'active-defrag-max-scan-fields': integerDirective(1000, 1, LONG_MAX),
});
