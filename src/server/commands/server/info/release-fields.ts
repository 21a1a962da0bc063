/** INFO fields that later releases added, each with its position. */
import type { RedisVersion } from '../../../releases/releases.js';
import { isSince, type Since, until } from '../../../releases/since.js';
import { allClientsOf } from '../../connection/client-type.js';
import type { CommandStats } from '../../context.js';
import type { InfoField, InfoLines, InfoSource } from './section.js';

interface AddedField {
  readonly name: string;
  /** The field that this one follows, or precedes. */
  readonly after?: string;
  readonly before?: string;
  readonly since: Since;
  readonly value: string | number | ((source: InfoSource) => string | number);
}

const AFTER_72 = { redis: '7.4.0', valkey: '8.0.0' };

/** The added fields. Those at the same position are printed in this order. */
const ADDED: readonly AddedField[] = [
  ...fieldsOf88('clients_in_timeout_table', {
    active_clients: ({ node, nowMs }) =>
      allClientsOf(node).filter((client) => nowMs - client.lastInteractionMs < 512).length,
  }),
  ...fieldsOf88('mem_clients_normal', { mem_clients_normal_shared: 0, mem_clients_normal_unshared: 0 }),
  ...fieldsOf88('instantaneous_eventloop_duration_usec', {
    eventloop_cycles_with_clients_processing: ({ node }) => node.stats.reads,
    total_client_processing_events: ({ node }) => node.stats.reads,
    avg_pipeline_length_sum: ({ node }) => node.stats.totalCommandsProcessed,
    avg_pipeline_length_cnt: ({ node }) => node.stats.reads,
    avg_pipeline_length: ({ node: { stats } }) =>
      (stats.totalCommandsProcessed / Math.max(1, stats.reads)).toFixed(2),
    slowlog_commands_count: (context) => slowCalls(context).reduce((sum, { count }) => sum + count, 0),
    slowlog_commands_time_ms_max: (context) =>
      Math.max(0, ...slowCalls(context).map(({ maxMs }) => maxMs)).toFixed(2),
    slowlog_commands_time_ms_sum: (context) =>
      slowCalls(context)
        .reduce((sum, { sumMs }) => sum + sumMs, 0)
        .toFixed(2),
  }),
  { name: 'clients_hz', after: 'configured_hz', since: { valkey: '8.1.0' }, value: hertz },

  { name: 'pubsub_clients', after: 'tracking_clients', since: AFTER_72, value: subscribers },
  { name: 'watching_clients', after: 'pubsub_clients', since: AFTER_72, value: watchers },
  { name: 'total_watched_keys', after: 'clients_in_timeout_table', since: AFTER_72, value: watchedKeys },
  {
    name: 'paused_reason',
    after: 'total_blocking_keys_on_nokey',
    since: { valkey: '8.1.0' },
    value: ({ node }) => node.pause.inForce?.reason ?? 'none',
  },
  {
    name: 'paused_actions',
    after: 'paused_reason',
    since: { valkey: '8.1.0' },
    value: ({ node }) => node.pause.inForce?.mode ?? 'none',
  },
  {
    name: 'paused_timeout_milliseconds',
    after: 'paused_actions',
    since: { valkey: '8.1.0' },
    value: ({ node }) => Math.ceil(node.pause.inForce?.leftMs ?? 0),
  },

  {
    name: 'used_memory_peak_time',
    after: 'used_memory_peak_human',
    since: { redis: '8.2.0' },
    value: ({ node }) => Math.floor(node.stats.startedAtMs / 1000),
  },
  { name: 'allocator_muzzy', after: 'allocator_resident', since: AFTER_72, value: 0 },
  {
    name: 'mem_replica_full_sync_buffer',
    after: 'mem_total_replication_buffers',
    since: { redis: '8.0.0' },
    value: 0,
  },
  {
    name: 'mem_replicas_repl_buffer',
    after: 'mem_total_replication_buffers',
    since: { valkey: '9.1.0' },
    value: 0,
  },
  ...['output_buffer', 'input_buffer', 'input_buffer_peak'].map((name, index, all) => ({
    name: `mem_cluster_slot_migration_${name}`,
    after: index === 0 ? 'mem_clients_normal' : `mem_cluster_slot_migration_${all[index - 1]}`,
    since: { redis: '8.4.0' },
    value: 0,
  })),
  { name: 'mem_cluster_slot_import', after: 'mem_cluster_links', since: { valkey: '9.0.0' }, value: 0 },
  {
    name: 'mem_cluster_slot_export',
    after: 'mem_cluster_slot_import',
    since: { valkey: '9.0.0' },
    value: 0,
  },
  {
    name: 'mem_overhead_db_hashtable_rehashing',
    after: 'mem_allocator',
    since: AFTER_72,
    value: 0,
  },

  {
    name: 'rdb_saves_consecutive_failures',
    after: 'rdb_saves',
    since: { redis: '8.2.0' },
    value: ({ node }) => (node.persistence.rdb.lastStatusOk ? 0 : 1),
  },
  {
    name: 'slot_migration_fork_in_progress',
    after: 'module_fork_last_cow_size',
    since: { valkey: '9.0.0' },
    value: 0,
  },

  ...['import', 'export'].map((name, index) => ({
    name: `total_net_cluster_slot_${name}_bytes`,
    after: index === 0 ? 'total_net_repl_output_bytes' : 'total_net_cluster_slot_import_bytes',
    since: { valkey: '9.0.0' },
    value: 0,
  })),
  { name: 'expired_subkeys', after: 'sync_partial_err', since: { redis: '7.4.0' }, value: expiredFields },
  {
    name: 'expired_subkeys_active',
    after: 'expired_subkeys',
    since: { redis: '8.6.0' },
    value: expiredFields,
  },
  {
    name: 'expired_keys_active',
    after: 'expired_keys',
    since: { redis: '8.6.0' },
    value: ({ node }) => node.keyspace.expired,
  },
  { name: 'expired_fields', after: 'expired_keys', since: { valkey: '9.0.0' }, value: expiredFields },
  {
    name: 'expired_keys_with_volatile_items_stale_perc',
    after: 'expired_stale_perc',
    since: { valkey: '9.0.0' },
    value: '0.00',
  },
  {
    name: 'evicted_scripts',
    after: 'evicted_clients',
    since: AFTER_72,
    value: ({ node }) => node.stats.evictedScripts,
  },
  ...Object.entries({ freed_objects: '8.0.0', accept_processed: '8.1.0', poll_processed: '8.0.0' }).map(
    ([name, valkey]) => ({
      name: `io_threaded_${name}`,
      after: 'io_threaded_writes_processed',
      since: { valkey },
      value: 0,
    }),
  ),
  {
    name: 'io_threaded_total_prefetch_batches',
    after: 'io_threaded_poll_processed',
    since: { valkey: '8.0.0' },
    value: 0,
  },
  {
    name: 'io_threaded_total_prefetch_batches',
    after: 'io_threaded_writes_processed',
    since: { redis: '8.2.0' },
    value: 0,
  },
  {
    name: 'io_threaded_total_prefetch_entries',
    after: 'io_threaded_total_prefetch_batches',
    since: { redis: '8.2.0', valkey: '8.0.0' },
    value: 0,
  },
  {
    name: 'client_query_buffer_limit_disconnections',
    before: 'reply_buffer_shrinks',
    since: AFTER_72,
    value: ({ node }) => node.stats.queryLimitDisconnections,
  },
  {
    name: 'client_output_buffer_limit_disconnections',
    after: 'client_query_buffer_limit_disconnections',
    since: AFTER_72,
    value: ({ node }) => node.stats.outputLimitDisconnections,
  },
  {
    name: 'acl_access_denied_tls_cert',
    after: 'acl_access_denied_channel',
    since: { redis: '8.6.0', valkey: '9.0.0' },
    value: ({ node }) => node.stats.aclDenied['tls-cert'],
  },

  {
    name: 'replicas_waiting_psync',
    before: 'master_failover_state',
    since: { valkey: '8.0.0' },
    value: 0,
  },
  {
    name: 'used_active_time_main_thread',
    after: 'used_cpu_user_main_thread',
    since: { valkey: '9.1.0' },
    value: '0.000000',
  },
];

const lacksFieldsOf70 = until('7.0');
const FIELD_OF_70 =
  /^(monotonic_clock|used_memory_(vm_\w+|scripts_eval|functions)|number_of_(functions|libraries)|mem_(total_replication_buffers|cluster_links)|async_loading|current_cow_peak|rdb_(saves|last_load_\w+)|aof_rewrites\w*|total_net_repl_\w+|instantaneous_\w+_repl_kbps|evicted_clients|\w+_(eviction_exceeded|active_defrag)_time|pubsubshard_channels|reply_buffer_\w+)$/;

type AddedLine = readonly [name: string, value: AddedField['value']];

/**
 * Adjusts a section's fields to the release: adds the newer ones or, before 7.0, removes those that it lacks.
 */
export function withReleaseFields<Own extends InfoField<never>>(
  fields: readonly Own[],
  version: RedisVersion,
): readonly (Own | AddedLine)[] {
  if (lacksFieldsOf70(version))
    return fields.filter((field) => typeof field === 'function' || !FIELD_OF_70.test(field[0]));
  const added = addedIn(version);
  if (added.size === 0) return fields;
  const all: (Own | AddedLine)[] = [];
  const add = (field: Own | AddedLine): void => {
    const beside = typeof field === 'function' ? undefined : added.get(field[0]);
    if (beside === undefined) {
      all.push(field);
      return;
    }
    for (const { name, value, before } of beside) if (before !== undefined) add([name, value]);
    all.push(field);
    for (const { name, value, before } of beside) if (before === undefined) add([name, value]);
  };
  for (const field of fields) add(field);
  return all;
}

const known = new Map<RedisVersion, ReadonlyMap<string | undefined, readonly AddedField[]>>();

/** The release's added fields, by the name of the field that they precede or follow. */
function addedIn(version: RedisVersion): ReadonlyMap<string | undefined, readonly AddedField[]> {
  let added = known.get(version);
  if (added === undefined) {
    const own = ADDED.filter((field) => isSince(version, field.since));
    const placeOf = ({ before, after }: AddedField): string | undefined => before ?? after;
    added = new Map(
      own.map(placeOf).map((place) => [place, own.filter((field) => placeOf(field) === place)]),
    );
    known.set(version, added);
  }
  return added;
}

export function tlsSection(): InfoLines {
  return ['server', 'client', 'ca'].flatMap((certificate) => [
    [`tls_${certificate}_cert_serial`, 'none'] as const,
    [`tls_${certificate}_cert_expires_in_seconds`, 0] as const,
  ]);
}

export function threadsSection(context: InfoSource): InfoLines {
  const { reads, writes } = context.node.stats;
  return [['io_thread_0', `clients=${allClientsOf(context.node).length},reads=${reads},writes=${writes}`]];
}

export function scriptingEnginesSection({ node }: InfoSource): InfoLines {
  const bytes = (node.scripting?.stateBytes ?? 0) + (node.functions?.stateBytes ?? 0);
  return [
    ['engines_count', 1],
    ['engines_total_used_memory', bytes],
    ['engines_total_memory_overhead', 64],
    ['engine_0', `name=LUA,module=lua,abi_version=4,used_memory=${bytes},memory_overhead=64`],
  ];
}

function fieldsOf88(after: string, values: Readonly<Record<string, AddedField['value']>>): AddedField[] {
  return Object.entries(values).map(([name, value]) => ({ name, after, since: { redis: '8.8.0' }, value }));
}

function slowCalls({ node }: InfoSource): NonNullable<CommandStats['slow']>[] {
  return [...node.stats.commands.values()].flatMap(({ slow }) => slow ?? []);
}

function hertz({ node }: InfoSource): number {
  return node.config.values.hz;
}

function subscribers({ node }: InfoSource): number {
  return allClientsOf(node).filter(({ subscriptions }) => {
    if (!subscriptions) return false;
    const { channels, patterns, shardChannels } = subscriptions;
    return channels.size + patterns.size + shardChannels.size > 0;
  }).length;
}

function watchers({ node }: InfoSource): number {
  return allClientsOf(node).filter(({ watchedKeys }) => watchedKeys.size > 0).length;
}

function watchedKeys({ node }: InfoSource): number {
  const keys = allClientsOf(node).flatMap((session) =>
    [...session.watchedKeys].map(({ dbIndex, key }) => `${dbIndex} ${key}`),
  );
  return new Set(keys).size;
}

function expiredFields({ node }: InfoSource): number {
  return node.keyspace.expiredFields;
}
