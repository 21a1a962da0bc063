// Directives of the process, its log, security, latency tracking and shutdown.
import type { RedisVersion } from '../../releases/releases.js';
import { inRedis, inValkey, type Since, since, until } from '../../releases/since.js';
import { directiveTable, varying } from '../directive.js';
import { keyspaceEvents, oomScoreValues, percentiles } from '../list-directives.js';
import { INT_MAX, integer, LONG_MAX } from '../number-directives.js';
import { choice, choices, text, yesNo } from '../scalar-directives.js';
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
const protection = varying(choice(PROTECTED_ACTION, 'no', { immutable: true }), [
  until('7.0'),
  choice(PROTECTED_ACTION, 'yes', { since: '7.0' }),
]);

const shutdownOptions = varying(choices(SHUTDOWN_OPTIONS, { conflict: SHUTDOWN_CONFLICT, since: '7.0' }), [
  since({ valkey: '9.0' }),
  choices(SHUTDOWN_OPTIONS_OF_VALKEY_9, { conflict: SHUTDOWN_CONFLICT }),
]);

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
  supervised: choice(['upstart', 'systemd', 'auto', 'no'], 'no', { immutable: true }),
  pidfile: text('', { immutable: true }),
  loglevel: choice(['debug', 'verbose', 'notice', 'warning', 'nothing'], 'notice', {
    wordsSince: { nothing: '7.2' },
  }),
  logfile: text('', { immutable: true, emptyIsValue: true }),
  'syslog-enabled': yesNo(false, { immutable: true }),
  'syslog-ident': varying(text('redis', { immutable: true, emptyIsValue: true }), [
    inValkey,
    text('valkey', { immutable: true, emptyIsValue: true }),
  ]),
  'log-format': choice(['legacy', 'logfmt', 'json'], 'legacy', {
    since: { valkey: '8.1' },
    wordsSince: { json: { valkey: '9.1' } },
  }),
  'log-timestamp-format': choice(['legacy', 'iso8601', 'milliseconds'], 'legacy', {
    since: { valkey: '8.1' },
  }),
  'hide-user-data-from-log': varying(yesNo(false, { since: PARTED }), [
    inValkey,
    yesNo(true, { since: PARTED }),
  ]),
  'import-mode': yesNo(false, { since: { valkey: '8.1' } }),
  'syslog-facility': choice(
    ['user', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'],
    'local0',
    { immutable: true },
  ),
  'crash-log-enabled': yesNo(true),
  'crash-memcheck-enabled': yesNo(true),
  'enable-debug-assert': yesNo(false, { immutable: true, hidden: true, since: { valkey: '8.0' } }),
  'debug-context': text('', { hidden: true, emptyIsValue: true, since: { valkey: '8.0' } }),
  'lua-enable-deprecated-api': varying(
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
  'proc-title-template': text('{title} {listen-addr} {server-mode}', {
    emptyIsValue: true,
    validate: validateProcTitleTemplate,
  }),
  'ignore-warnings': text('', { emptyIsValue: true }),
  'locale-collate': text('', { emptyIsValue: true, since: '7.2', validate: validateLocale }),
  databases: integer(16, 1, INT_MAX, { immutable: true }),
  'extended-redis-compatibility': yesNo(false, { since: { valkey: '8.0' } }),
  'availability-zone': text('', { emptyIsValue: true, since: { valkey: '8.0' } }),
  hz: integer(10, 0, INT_MAX, { clamp: (hz) => (hz < HZ_MIN ? HZ_MIN : hz > HZ_MAX ? HZ_MAX : hz) }),
  'dynamic-hz': yesNo(true, { until: { valkey: '8.1' } }),
  'watchdog-period': integer(0, 0, INT_MAX, { hidden: since('7.0') }),
  activerehashing: yesNo(true),
  'disable-thp': yesNo(true, { immutable: true }),
  'jemalloc-bg-thread': yesNo(true),
  server_cpulist: text('', { immutable: true, renamed: { to: 'server-cpulist', since: PARTED } }),
  bio_cpulist: text('', { immutable: true, renamed: { to: 'bio-cpulist', since: PARTED } }),
  aof_rewrite_cpulist: text('', { immutable: true, renamed: { to: 'aof-rewrite-cpulist', since: PARTED } }),
  bgsave_cpulist: text('', { immutable: true, renamed: { to: 'bgsave-cpulist', since: PARTED } }),
  'oom-score-adj': choice(['no', 'yes', 'absolute'], 'no', { synonyms: { relative: 'yes' } }),
  'oom-score-adj-values': oomScoreValues([0, 200, 800]),

  aclfile: text('', { immutable: true, emptyIsValue: true }),
  requirepass: text('', { sensitive: true, binary: true }),
  'acl-pubsub-default': varying(choice(['allchannels', 'resetchannels'], 'resetchannels'), [
    until('7.0'),
    choice(['allchannels', 'resetchannels'], 'allchannels'),
  ]),
  'acllog-max-len': integer(128, 0, LONG_MAX),
  'enable-protected-configs': protection,
  'enable-debug-command': protection,
  'enable-module-command': protection,

  'lua-replicate-commands': yesNo(true, { until: '7.0' }),
  'busy-reply-threshold': integer(5000, 0, LONG_MAX, { alias: 'lua-time-limit', nameSince: '7.0' }),
  'slowlog-log-slower-than': integer(10000, -1, LONG_MAX, {
    renamed: { to: 'commandlog-execution-slower-than', since: COMMAND_LOG },
  }),
  'slowlog-entry-max-argc': integer(32, 2, INT_MAX, { since: { redis: '8.8' } }),
  'slowlog-entry-max-string-len': integer(128, 1, LONG_MAX, { since: { redis: '8.8' } }),
  'slowlog-max-len': integer(128, 0, LONG_MAX, {
    renamed: { to: 'commandlog-slow-execution-max-len', since: COMMAND_LOG },
  }),
  'commandlog-request-larger-than': integer(MB, -1, LONG_MAX, { since: COMMAND_LOG }),
  'commandlog-large-request-max-len': integer(128, 0, LONG_MAX, { unsigned: true, since: COMMAND_LOG }),
  'commandlog-reply-larger-than': integer(MB, -1, LONG_MAX, { since: COMMAND_LOG }),
  'commandlog-large-reply-max-len': integer(128, 0, LONG_MAX, { unsigned: true, since: COMMAND_LOG }),
  'latency-monitor-threshold': integer(0, 0, LONG_MAX),
  'latency-tracking': yesNo(true, { since: '7.0' }),
  'latency-tracking-info-percentiles': { ...percentiles([50, 99, 99.9]), since: '7.0' },
  'notify-keyspace-events': keyspaceEvents(),

  // Redis 6.2 does not wait for its replicas.
  'shutdown-timeout': varying(integer(10, 0, INT_MAX), [until('7.0'), integer(0, 0, 0, { since: '7.0' })]),
  'shutdown-on-sigint': shutdownOptions,
  'shutdown-on-sigterm': shutdownOptions,

  activedefrag: varying(
    defragWithoutJemalloc('Redis '),
    [(version) => CAN_DEFRAGMENT.includes(version), yesNo(false)],
    [inValkey, defragWithoutJemalloc('')],
  ),
  'active-defrag-cycle-min': integer(1, 1, 99),
  'active-defrag-cycle-us': integer(500, 0, 100_000, { since: { valkey: '8.1' } }),
  'active-defrag-cycle-max': integer(25, 1, 99),
  'active-defrag-threshold-lower': integer(10, 0, 1000),
  'active-defrag-threshold-upper': integer(100, 0, 1000),
  'active-defrag-max-scan-fields': integer(1000, 1, LONG_MAX),
});
