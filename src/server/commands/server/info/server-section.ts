/** INFO server, clients and cpu: the process and who is connected to it. */
import { type RedisVersion, releaseOf, reportedRedisVersion } from '../../../releases/releases.js';
import { inValkey, isValkeyProduct, since } from '../../../releases/since.js';
import { allClientsOf, clientTypeOf } from '../../connection/client-type.js';
import type { InfoField, InfoFieldTable, InfoLines, InfoSource } from './section.js';

const reportsAwaitedKeys = since('7.2');

const SECONDS_PER_DAY = 86400;
/** The clock of the LRU counts seconds and has 24 bits. */
const LRU_CLOCK_RANGE = 2 ** 24;
/** The build fields, as constants for a released build. */
const BUILD_LINES: InfoLines = [
  ['redis_git_sha1', '00000000'],
  ['redis_git_dirty', 0],
  ['redis_build_id', '0'],
];

const VALKEY_LINES = (version: RedisVersion): InfoLines =>
  isValkeyProduct(version)
    ? [
        ['server_name', 'valkey'],
        ['valkey_version', releaseOf(version).number],
        ...(reportsStage(version) ? [['valkey_release_stage', 'ga'] as const] : []),
      ]
    : [];
const reportsStage = since({ valkey: '8.1' });
const reportsZone = since({ valkey: '8.0' });
const listsListeners = since('7.2');

export const serverFields: InfoFieldTable = (version) => [
  ['redis_version', reportedRedisVersion(version)],
  ...VALKEY_LINES(version),
  ...BUILD_LINES,
  ({ node }) => [[node.saysValkey ? 'server_mode' : 'redis_mode', modeOf(node)]],
  ['os', 'Linux 6.1.0 x86_64'],
  ['arch_bits', 64],
  ['monotonic_clock', 'POSIX clock_gettime'],
  ['multiplexing_api', 'epoll'],
  ...(inValkey(version) ? [] : [['atomicvar_api', 'c11-builtin'] as const]),
  ['gcc_version', '12.2.0'],
  ['process_id', ({ node }) => node.processId ?? 1],
  [
    'process_supervised',
    ({ node: { config } }) => (config.values.supervised === 'auto' ? 'no' : config.values.supervised),
  ],
  ['run_id', ({ node }) => node.runId],
  ['tcp_port', ({ node }) => node.config.values.port || node.config.values['tls-port']],
  ['server_time_usec', ({ node }) => node.clock.nowUs()],
  ['uptime_in_seconds', uptimeSeconds],
  ['uptime_in_days', (source) => Math.floor(uptimeSeconds(source) / SECONDS_PER_DAY)],
  ['hz', ({ node }) => node.config.values.hz],
  ['configured_hz', ({ node }) => node.config.values.hz],
  ['lru_clock', ({ nowMs }) => Math.floor(nowMs / 1000) % LRU_CLOCK_RANGE],
  ['executable', '/usr/local/bin/redis-server'],
  ['config_file', ({ node }) => node.configFile?.path ?? ''],
  ['io_threads_active', 0],
  ({ node: { shutdown } }) =>
    shutdown.remainingMs === null ? [] : [['shutdown_in_milliseconds', shutdown.remainingMs]],
  ...(reportsZone(version) ? [ZONE] : []),
  ...(listsListeners(version) ? [listenerLines] : []),
];

const ZONE: InfoField = ['availability_zone', ({ node }) => node.config.values['availability-zone']];

function modeOf({ sentinel, cluster }: InfoSource['node']): string {
  return sentinel ? 'sentinel' : cluster === null ? 'standalone' : 'cluster';
}

function uptimeSeconds({ node, nowMs }: InfoSource): number {
  return Math.max(0, Math.floor((nowMs - node.stats.startedAtMs) / 1000));
}

function listenerLines({ node }: InfoSource): InfoLines {
  const { values } = node.config;
  let addresses = '';
  for (const address of values.bind) addresses += `,bind=${address}`;
  const lines: [string, string][] = [];
  const add = (listener: string): number => lines.push([`listener${lines.length}`, listener]);
  if (values.port !== 0) add(`name=tcp${addresses},port=${values.port}`);
  if (values['tls-port'] !== 0) add(`name=tls${addresses},port=${values['tls-port']}`);
  if (values.unixsocket !== '') add(`name=unix,bind=${values.unixsocket}`);
  return lines;
}

interface ClientCounts extends InfoSource {
  connected: number;
  blocked: number;
  withTimeout: number;
  tracking: number;
}

export function countClients({ node, nowMs }: InfoSource): ClientCounts {
  const counts = { node, nowMs, connected: 0, blocked: 0, withTimeout: 0, tracking: 0 };
  for (const session of allClientsOf(node)) {
    if (clientTypeOf(session) !== 'replica') counts.connected++;
    if (session.blocked !== null) counts.blocked++;
    if ((session.blocked?.timeoutAtMs ?? 0) > 0) counts.withTimeout++;
    if (session.tracking) counts.tracking++;
  }
  return counts;
}

export const clientsFields: InfoFieldTable<ClientCounts> = (version) => [
  ['connected_clients', ({ connected }) => connected],
  // One inbound and one outbound bus link per other node.
  ['cluster_connections', ({ node }) => ((node.cluster?.state.nodes.size ?? 1) - 1) * 2],
  ['maxclients', ({ node }) => node.config.values.maxclients],
  ['client_recent_max_input_buffer', ({ node }) => node.memory.recentClientBuffers.input],
  ['client_recent_max_output_buffer', ({ node }) => node.memory.recentClientBuffers.output],
  ['blocked_clients', ({ blocked }) => blocked],
  ['tracking_clients', ({ tracking }) => tracking],
  ['clients_in_timeout_table', ({ withTimeout }) => withTimeout],
  ...(reportsAwaitedKeys(version) ? AWAITED_KEYS : []),
];

const AWAITED_KEYS: readonly InfoField[] = [
  ['total_blocking_keys', ({ node }) => node.blockedOnKeys.awaitedKeys],
  ['total_blocking_keys_on_nokey', ({ node }) => node.blockedOnKeys.awaitedDeletions],
];

/** A node in this process has no processor time of its own, so these fields are 0. */
export function cpuFields(): InfoLines {
  return [
    'used_cpu_sys',
    'used_cpu_user',
    'used_cpu_sys_children',
    'used_cpu_user_children',
    'used_cpu_sys_main_thread',
    'used_cpu_user_main_thread',
  ].map((name) => [name, '0.000000'] as const);
}
