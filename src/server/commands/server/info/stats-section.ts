/** INFO stats: counters since the start or CONFIG RESETSTAT. */

import { since } from '../../../releases/since.js';
import { hasDatabaseRules } from '../../acl/selector-rules.js';
import type { CommandContext } from '../../context.js';
import type { InfoField, InfoFieldTable, InfoLines } from './section.js';

const reportsEventLoop = since('7.2');

export const statsFields: InfoFieldTable = (version) => [
  ['total_connections_received', ({ node }) => node.stats.totalConnectionsReceived],
  ['total_commands_processed', ({ node }) => node.stats.totalCommandsProcessed],
  ['instantaneous_ops_per_sec', ({ node }) => node.rates.commandsPerSecond],
  ['total_net_input_bytes', ({ node }) => node.stats.totalNetInputBytes],
  ['total_net_output_bytes', ({ node }) => node.stats.totalNetOutputBytes],
  ['total_net_repl_input_bytes', ({ node }) => node.stats.replicationInputBytes],
  ['total_net_repl_output_bytes', ({ node }) => node.stats.replicationOutputBytes],
  ['instantaneous_input_kbps', ({ node }) => kilobytes(node.rates.inputBytesPerSecond)],
  ['instantaneous_output_kbps', ({ node }) => kilobytes(node.rates.outputBytesPerSecond)],
  ['instantaneous_input_repl_kbps', ({ node }) => kilobytes(node.rates.replicationInputBytesPerSecond)],
  ['instantaneous_output_repl_kbps', ({ node }) => kilobytes(node.rates.replicationOutputBytesPerSecond)],
  ['rejected_connections', ({ node }) => node.stats.rejectedConnections],
  ['sync_full', ({ node }) => node.stats.syncFull],
  ['sync_partial_ok', ({ node }) => node.stats.syncPartialOk],
  ['sync_partial_err', ({ node }) => node.stats.syncPartialError],
  ['expired_keys', ({ node }) => node.keyspace.expired],
  ['expired_stale_perc', '0.00'],
  ['expired_time_cap_reached_count', 0],
  ['expire_cycle_cpu_milliseconds', 0],
  ['evicted_keys', ({ node }) => node.keyspace.evicted],
  ['evicted_clients', ({ node }) => node.stats.evictedClients],
  ['total_eviction_exceeded_time', ({ node }) => Math.floor(node.memory.exceededUs.total / 1000)],
  ['current_eviction_exceeded_time', ({ node }) => Math.floor(node.memory.exceededUs.current / 1000)],
  ['keyspace_hits', ({ node }) => node.keyspace.hits],
  ['keyspace_misses', ({ node }) => node.keyspace.misses],
  ['pubsub_channels', ({ node }) => node.pubSub.channels.size],
  ['pubsub_patterns', ({ node }) => node.pubSub.patterns.size],
  ['pubsubshard_channels', ({ node }) => node.pubSub.shardChannels.size],
  ['latest_fork_usec', ({ node }) => node.persistence.child.latestForkUs],
  ['total_forks', ({ node }) => node.persistence.child.forks],
  ['migrate_cached_sockets', ({ node }) => node.migrationLinks.count],
  ['slave_expires_tracked_keys', ({ node }) => node.keyspace.ownExpiries.size],
  ['active_defrag_hits', 0],
  ['active_defrag_misses', 0],
  ['active_defrag_key_hits', 0],
  ['active_defrag_key_misses', 0],
  ['total_active_defrag_time', 0],
  ['current_active_defrag_time', 0],
  ['tracking_total_keys', ({ node }) => node.tracking.keyCount],
  ['tracking_total_items', ({ node }) => node.tracking.itemCount],
  ['tracking_total_prefixes', ({ node }) => node.tracking.prefixCount],
  ['unexpected_error_replies', ({ node }) => node.stats.unexpectedErrorReplies],
  ['total_error_replies', ({ node }) => node.stats.totalErrorReplies],
  ['dump_payload_sanitizations', ({ node }) => node.stats.sanitizedDumps],
  ['total_reads_processed', ({ node }) => node.stats.reads],
  ['total_writes_processed', ({ node }) => node.stats.writes],
  ['io_threaded_reads_processed', 0],
  ['io_threaded_writes_processed', 0],
  ['reply_buffer_shrinks', ({ node }) => node.stats.replyBufferShrinks],
  ['reply_buffer_expands', ({ node }) => node.stats.replyBufferExpands],
  ...(reportsEventLoop(version) ? FIELDS_OF_72 : []),
  ...(hasDatabaseRules(version) ? DATABASE_DENIALS : []),
];

const FIELDS_OF_72: readonly InfoField[] = [
  ['eventloop_cycles', ({ node }) => node.stats.cycles],
  ['eventloop_duration_sum', ({ node }) => node.stats.heldUs],
  ['eventloop_duration_cmd_sum', ({ node }) => node.stats.heldUs],
  ['instantaneous_eventloop_cycles_per_sec', ({ node }) => node.rates.cyclesPerSecond],
  ['instantaneous_eventloop_duration_usec', ({ node }) => node.rates.cycleDurationUs],
  ['acl_access_denied_auth', ({ node }) => node.stats.aclDenied.auth],
  ['acl_access_denied_cmd', ({ node }) => node.stats.aclDenied.command],
  ['acl_access_denied_key', ({ node }) => node.stats.aclDenied.key],
  ['acl_access_denied_channel', ({ node }) => node.stats.aclDenied.channel],
];

const DATABASE_DENIALS: readonly InfoField[] = [
  ['acl_access_denied_db', ({ node }) => node.stats.aclDenied.database],
];

function kilobytes(bytes: number): string {
  return (bytes / 1024).toFixed(2);
}

/** INFO debug, since 7.2. Only commands are timed here, so the AOF and cron durations are 0. */
export function debugSection({ node }: CommandContext): InfoLines {
  return [
    ['eventloop_duration_aof_sum', 0],
    ['eventloop_duration_cron_sum', 0],
    ['eventloop_duration_max', 0],
    ['eventloop_cmd_per_cycle_max', node.stats.mostCommandsInCycle],
  ];
}
