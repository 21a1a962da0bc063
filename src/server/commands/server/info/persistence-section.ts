/** INFO persistence: loading, RDB and AOF. The forked child and its copy-on-write memory are simulated. */
import type { CommandContext } from '../../context.js';
import type { InfoFieldTable, InfoLines } from './section.js';

type Persistence = CommandContext['node']['persistence'];

export const persistenceFields: InfoFieldTable = () => [
  ['loading', ({ node }) => (node.loading === true ? 1 : 0)],
  ['async_loading', ({ node }) => (node.asyncLoading === true ? 1 : 0)],
  ['current_cow_peak', ({ node }) => node.persistence.child.copiedBytes],
  ['current_cow_size', ({ node }) => node.persistence.child.copiedBytes],
  ['current_cow_size_age', 0],
  ['current_fork_perc', ({ node }) => savedPercent(node.persistence).toFixed(2)],
  ['current_save_keys_processed', ({ node }) => node.persistence.child.savedKeys],
  ['current_save_keys_total', ({ node }) => node.persistence.child.running?.keys ?? 0],
  ['rdb_changes_since_last_save', ({ node }) => node.persistence.rdb.changes],
  ['rdb_bgsave_in_progress', ({ node }) => (node.persistence.child.isRunning('rdb') ? 1 : 0)],
  ['rdb_last_save_time', ({ node }) => seconds(node.persistence.rdb.lastSaveMs)],
  ['rdb_last_bgsave_status', ({ node }) => (node.persistence.rdb.lastStatusOk ? 'ok' : 'err')],
  ['rdb_last_bgsave_time_sec', ({ node }) => node.persistence.rdb.lastDurationS],
  ['rdb_current_bgsave_time_sec', ({ node, nowMs }) => runningSeconds(node.persistence, 'rdb', nowMs)],
  ['rdb_saves', ({ node }) => node.persistence.rdb.saves],
  ['rdb_last_cow_size', ({ node }) => node.persistence.child.lastCopiedBytes('rdb')],
  ['rdb_last_load_keys_expired', ({ node }) => node.persistence.lastLoad.expired],
  ['rdb_last_load_keys_loaded', ({ node }) => node.persistence.lastLoad.keys],
  ['aof_enabled', ({ node }) => (node.persistence.aof.state === 'off' ? 0 : 1)],
  ['aof_rewrite_in_progress', ({ node }) => (node.persistence.child.isRunning('aof') ? 1 : 0)],
  ['aof_rewrite_scheduled', ({ node }) => (node.persistence.rewriter.isScheduled ? 1 : 0)],
  ['aof_last_rewrite_time_sec', ({ node }) => node.persistence.rewriter.lastDurationS],
  ['aof_current_rewrite_time_sec', ({ node, nowMs }) => runningSeconds(node.persistence, 'aof', nowMs)],
  ['aof_last_bgrewrite_status', ({ node }) => (node.persistence.rewriter.lastStatusOk ? 'ok' : 'err')],
  ['aof_rewrites', ({ node }) => node.persistence.rewriter.rewrites],
  ['aof_rewrites_consecutive_failures', ({ node }) => node.persistence.rewriter.consecutiveFailures],
  ['aof_last_write_status', ({ node }) => (hasAofFailed(node.persistence) ? 'err' : 'ok')],
  ['aof_last_cow_size', ({ node }) => node.persistence.child.lastCopiedBytes('aof')],
  ['module_fork_in_progress', 0],
  ['module_fork_last_cow_size', 0],
  ({ node }) => (node.config.values.appendonly ? aofLines(node.persistence) : []),
  ({ node }) => (node.loading === true || node.asyncLoading === true ? loadingLines(node.persistence) : []),
];

function savedPercent({ child }: Persistence): number {
  const keys = child.running?.keys ?? 0;
  return keys === 0 ? 0 : (child.savedKeys / keys) * 100;
}

/** How many seconds the RDB or AOF child has been running; -1 if there is none. */
function runningSeconds({ child }: Persistence, kind: 'rdb' | 'aof', nowMs: number): number {
  return child.running !== null && child.isRunning(kind)
    ? seconds(nowMs) - seconds(child.running.startedAtMs)
    : -1;
}

function hasAofFailed({ aof }: Persistence): boolean {
  return aof.writeFailure !== null || aof.syncFailure !== null;
}

function aofLines({ aof, rewriter }: Persistence): InfoLines {
  return [
    ['aof_current_size', aof.currentSize],
    ['aof_base_size', aof.baseSize],
    ['aof_pending_rewrite', rewriter.isScheduled ? 1 : 0],
    ['aof_buffer_length', aof.bufferLength],
    ['aof_pending_bio_fsync', aof.pendingSyncs],
    ['aof_delayed_fsync', aof.delayedSyncs],
  ];
}

function loadingLines({ lastLoad, loadDurationMs, loadElapsedMs: elapsedMs }: Persistence): InfoLines {
  const part = loadDurationMs === 0 ? 1 : Math.min(1, elapsedMs / loadDurationMs);
  const loaded = Math.floor(lastLoad.bytes * part);
  const elapsedS = seconds(lastLoad.startedAtMs + elapsedMs) - seconds(lastLoad.startedAtMs);
  // If the size is 0, as in a simulated loading delay without a file, the ETA comes from the time. Clients such as ioredis
  // wait for the ETA.
  const left =
    lastLoad.bytes === 0 && part > 0 ? (1 - part) / part : (lastLoad.bytes - loaded) / (loaded + 1);
  const etaS = elapsedS === 0 ? 1 : Math.floor(elapsedS * left);
  return [
    ['loading_start_time', seconds(lastLoad.startedAtMs)],
    ['loading_total_bytes', lastLoad.bytes],
    ['loading_rdb_used_mem', 0],
    ['loading_loaded_bytes', loaded],
    ['loading_loaded_perc', (part * 100).toFixed(2)],
    ['loading_eta_seconds', etaS],
  ];
}

function seconds(ms: number): number {
  return Math.floor(ms / 1000);
}
