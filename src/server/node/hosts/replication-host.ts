/** Gives replication what it needs from its node (replication/replication-host.ts). */

import type { Config } from '../../config/config.js';
import { keyDelayMs } from '../../persistence/child.js';
import type { Persistence } from '../../persistence/persistence.js';
import { logAsRelease } from '../../releases/log-terms.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ClientReadMode, MasterAddress, ReplicationHost } from '../../replication/replication-host.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ClientSession } from '../clients/client-session.js';
import type { PauseState } from '../clients/pause.js';
import type { Snapshots } from '../dataset/snapshots.js';
import type { NodeHost } from '../node-host.js';
import type { ServerStats } from '../statistics/stats.js';

const reportsFsyncedOffset = since('7.2');

export interface ReplicationHostOptions {
  readonly host: NodeHost;
  readonly version: RedisVersion;
  readonly config: Config;
  readonly stats: ServerStats;
  readonly snapshots: Snapshots;
  persistence(): Persistence;
  readonly pause: PauseState;
  /** The session that runs the commands from the master. */
  masterSession(): ClientSession;
  /** The master link is up, and is listed as a client from now on. */
  onMasterLinkUp(): void;
  /** The node's cluster id; null outside cluster mode. */
  clusterNodeId(): string | null;
  isManualFailoverInProgress(): boolean;
  dispatch(session: ClientSession, argv: readonly ByteString[]): void;
  isHeldBack(session: ClientSession, argv: readonly ByteString[]): boolean;
  disconnectBlockedClients(master: MasterAddress): void;
  /** Sets how a snapshot is being loaded: `async` serves the old data meanwhile, and `blocking` does not. */
  setLoading(mode: 'blocking' | 'async' | null): void;
  readClients(when: ClientReadMode): void;
}

export function createReplicationHost(parts: ReplicationHostOptions): ReplicationHost {
  const { host, config, stats, snapshots, pause } = parts;
  return {
    version: parts.version,
    clock: host.clock,
    random: host.random,
    config: config.values,
    stats,
    connect: (ip, port, handlers) =>
      host.connectStream(ip, port, {
        onConnected: () => handlers.onConnected(),
        onData(chunk) {
          stats.reads++;
          parts.masterSession().lastInteractionMs = host.clock.nowMs();
          stats.totalNetInputBytes += chunk.length;
          stats.replicationInputBytes += chunk.length;
          handlers.onData(chunk);
        },
        onClose: (reason) => handlers.onClose(reason),
      }),
    createSnapshot: (request) => snapshots.create(request),
    saver: {
      get running() {
        return parts.persistence().runningSnapshot;
      },
      start: (rdb, target, watcher) => parts.persistence().saveForReplicas(rdb, target === 'disk', watcher),
      abandon: () => parts.persistence().abandonSnapshot(),
    },
    isDatasetEmpty: () => parts.persistence().isDatasetEmpty,
    beforeLoad: () => parts.persistence().beforeSync(),
    loading: {
      get keyDelayMs() {
        return keyDelayMs(config.values['key-load-delay']);
      },
      begin(isAsync, totalBytes) {
        parts.persistence().startLoad(totalBytes);
        parts.setLoading(isAsync ? 'async' : 'blocking');
      },
      end: () => parts.setLoading(null),
      get intervalBytes() {
        return config.values['loading-process-events-interval-bytes'];
      },
      countFirstKeys: (beginning) => snapshots.countFirstKeys(beginning),
      readClients: (when) => parts.readClients(when),
    },
    countKeys: (rdb) => snapshots.countKeys(rdb),
    loadSnapshot(rdb) {
      host.interceptor?.onDataset?.({ kind: 'syncing' });
      const loaded = snapshots.load(rdb);
      parts.persistence().onSnapshotLoaded(loaded, rdb.length);
      return loaded;
    },
    onInSync(rdb) {
      host.interceptor?.onDataset?.({ kind: 'synced', rdb });
      parts.persistence().afterSync(rdb);
    },
    onPromoted() {
      host.interceptor?.onDataset?.({ kind: 'promoted' });
      parts.persistence().followAppendOnly();
    },
    fsyncedOffset: () => (reportsFsyncedOffset(parts.version) ? parts.persistence().aof.fsyncedOffset : null),
    resetMasterSession(dbIndex) {
      const session = parts.masterSession();
      session.transaction = null;
      if (dbIndex !== null) session.dbIndex = dbIndex;
    },
    applyFromMaster: (argv) => parts.dispatch(parts.masterSession(), argv),
    isHeldBack: (argv) => parts.isHeldBack(parts.masterSession(), argv),
    masterSessionDbIndex: () => parts.masterSession().dbIndex,
    isSamePort: (ip, one, other) => host.isSamePort?.(ip, one, other) === true,
    localListeningPort: () =>
      config.values['tls-replication'] ? config.values['tls-port'] : config.values.port,
    isStreamPaused: () => pause.active !== null,
    clusterNodeId: () => parts.clusterNodeId(),
    isManualFailoverInProgress: () => parts.isManualFailoverInProgress(),
    pauseWritesForFailover: (untilMs) => pause.pause('failover', 'write', untilMs),
    endFailoverPause: () => pause.unpause('failover'),
    disconnectBlockedClients: (master) => parts.disconnectBlockedClients(master),
    log: (level, text) => logAsRelease(parts.version, host, { level, text }),
    emit(event) {
      if (event.kind === 'in-sync') parts.onMasterLinkUp();
      host.emit(event);
    },
  };
}
