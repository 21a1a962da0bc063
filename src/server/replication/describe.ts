/** Replication state for INFO and ROLE (genRedisInfoString in server.c, roleCommand in replication.c). */
import { DEFAULT_VERSION } from '../releases/releases.js';
import { perRelease, since } from '../releases/since.js';
import type { Reply } from '../resp/reply.js';
import { secondsSince } from '../time/seconds.js';
import type { FailoverState } from './coordinated-failover.js';
import type { ReplicationHistory } from './history.js';
import type { PrimarySide } from './primary-side.js';
import type { ConnectedReplica, ReplicaState } from './replica.js';
import type { ReplicaSide } from './replica-side.js';
import type { ReplicationHost } from './replication-host.js';

export interface ReplicationView {
  readonly host: ReplicationHost;
  readonly history: ReplicationHistory;
  readonly primary: PrimarySide;
  readonly link: ReplicaSide;
  readonly failoverState: FailoverState;
}

/** INFO fields for the stream that a replica buffers during a full sync. */
const BUFFER_LINES = perRelease<readonly string[]>(
  [],
  [since({ valkey: '8.0.0' }), ['replicas_repl_buffer_size', 'replicas_repl_buffer_peak']],
  [since({ redis: '8.0.0' }), ['replica_full_sync_buffer_size', 'replica_full_sync_buffer_peak']],
);
const reportsAttempts = since({ redis: '8.6.0' });
/** The extra field at the end of each `slaveN` line. */
const endOfReplica = perRelease(
  '',
  [since({ valkey: '8.0.0' }), ',type=replica'],
  [since({ redis: '8.0.0' }), ',io-thread=0'],
);

type Lines = (readonly [name: string, value: string])[];

const STATE_NAMES: Readonly<Record<ReplicaState, string>> = {
  'waiting-for-snapshot': 'wait_bgsave',
  'snapshot-under-way': 'wait_bgsave',
  online: 'online',
  'snapshot-only': 'rdb_transmitted',
};

/** The fields of INFO replication, without the header. */
export function describeReplication(replication: ReplicationView): Lines {
  const { history, host, link } = replication;
  const lines: Lines = [['role', link.master === null ? 'master' : 'slave']];
  if (link.master !== null) lines.push(...linkLines(host, link, link.master));
  lines.push(
    ...replicaLines(replication),
    ['master_failover_state', replication.failoverState],
    ['master_replid', history.replicationId],
    ['master_replid2', history.secondId],
    ['master_repl_offset', String(history.offset)],
    ['second_repl_offset', String(history.secondOffset)],
    ['repl_backlog_active', history.backlog === null ? '0' : '1'],
    ['repl_backlog_size', String(host.config['repl-backlog-size'])],
    ['repl_backlog_first_byte_offset', String(history.backlog?.firstOffset ?? 0)],
    ['repl_backlog_histlen', String(history.backlog?.length ?? 0)],
  );
  return lines;
}

export function describeRole({ history, link, primary }: ReplicationView): Reply {
  if (link.master !== null) {
    return ['slave', link.master.host, link.master.port, link.state, link.liveOffset];
  }
  const replicas = primary.replicas.filter(({ state }) => state === 'online');
  return ['master', history.offset, replicas.map(roleOfReplica)];
}

function roleOfReplica(replica: ConnectedReplica): Reply {
  return [replica.ip, String(replica.listeningPort), String(replica.ackOffset)];
}

function linkLines(
  host: ReplicationHost,
  link: ReplicaSide,
  master: { readonly host: string; readonly port: number },
): Lines {
  const nowMs = host.clock.nowMs();
  const secondsAgo = (thenMs: number): string => String(secondsSince(thenMs, host.clock, nowMs));
  const lines: Lines = [
    ['master_host', master.host],
    ['master_port', String(master.port)],
    ['master_link_status', link.state === 'connected' ? 'up' : 'down'],
    [
      'master_last_io_seconds_ago',
      link.lastInteractionMs === null ? '-1' : secondsAgo(link.lastInteractionMs),
    ],
    ['master_sync_in_progress', link.state === 'sync' ? '1' : '0'],
    ['slave_read_repl_offset', String(link.receivedOffset ?? 1)],
    ['slave_repl_offset', String(link.processedOffset ?? 1)],
    ...BUFFER_LINES(host.version ?? DEFAULT_VERSION).map((name) => [name, '0'] as const),
  ];
  const { transfer } = link;
  if (transfer !== null) {
    const { totalBytes, readBytes } = transfer;
    const percent = totalBytes === 0 ? 0 : (readBytes / totalBytes) * 100;
    lines.push(
      ['master_sync_total_bytes', String(totalBytes)],
      ['master_sync_read_bytes', String(readBytes)],
      ['master_sync_left_bytes', String(totalBytes - readBytes)],
      ['master_sync_perc', percent.toFixed(2)],
      ['master_sync_last_io_seconds_ago', secondsAgo(transfer.lastIoMs)],
    );
  }
  if (reportsAttempts(host.version ?? DEFAULT_VERSION)) {
    const attempts = String(link.attempts);
    lines.push(['master_current_sync_attempts', attempts], ['master_total_sync_attempts', attempts]);
  }
  if (link.state !== 'connected') {
    lines.push([
      'master_link_down_since_seconds',
      link.downSinceMs === 0 ? '-1' : secondsAgo(link.downSinceMs),
    ]);
  }
  if (reportsAttempts(host.version ?? DEFAULT_VERSION)) {
    if (link.state === 'connected')
      lines.push(
        ['master_link_up_since_seconds', secondsAgo(link.upSinceMs)],
        ['master_client_io_thread', '0'],
      );
    lines.push(['total_disconnect_time_sec', String(link.downSeconds)]);
  }
  const { config } = host;
  lines.push(
    ['slave_priority', String(config['replica-priority'])],
    ['slave_read_only', config['replica-read-only'] ? '1' : '0'],
    ['replica_announced', config['replica-announced'] ? '1' : '0'],
  );
  return lines;
}

function replicaLines({ host, primary }: ReplicationView): Lines {
  const lines: Lines = [['connected_slaves', String(primary.replicas.length)]];
  if (host.config['min-replicas-to-write'] !== 0 && host.config['min-replicas-max-lag'] !== 0) {
    lines.push(['min_slaves_good_slaves', String(primary.goodReplicas)]);
  }
  const nowMs = host.clock.nowMs();
  for (const [index, replica] of primary.replicas.entries()) {
    if (replica.state === null) continue;
    const lag = replica.state === 'online' ? secondsSince(replica.ackAtMs, host.clock, nowMs) : 0;
    const state = STATE_NAMES[replica.state];
    lines.push([
      `slave${index}`,
      `ip=${replica.ip},port=${replica.listeningPort},state=${state},offset=${replica.ackOffset},lag=${lag}${endOfReplica(host.version ?? DEFAULT_VERSION)}`,
    ]);
  }
  return lines;
}
