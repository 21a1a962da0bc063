/** Gives the keyspace what it needs from its node. */

import type { Session } from '../../commands/session.js';
import type { Config } from '../../config/config.js';
import type { DeletionReason, KeyspaceHost, NotificationClass } from '../../keyspace/host.js';
import type { RedisVersion } from '../../releases/releases.js';
import { inValkey } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { BlockedOnKeys } from '../clients/blocked-on-keys.js';
import type { PauseState } from '../clients/pause.js';
import type { Propagation } from '../execution/propagation.js';
import type { NodeHost } from '../node-host.js';
import type { Tracking } from '../notifications/tracking.js';
import type { LatencyMonitor } from '../statistics/latency-monitor.js';

interface KeyspaceOwner {
  readonly version: RedisVersion;
  readonly config: Config;
  readonly replication: { readonly isReplica: boolean };
  readonly replaying: boolean;
  readonly isInScript: boolean;
  readonly executor: { readonly nowMs: number; readonly runsFor: Session | null };
  readonly pause: PauseState;
  readonly propagation: Propagation;
  readonly latency: LatencyMonitor;
  readonly tracking: Tracking;
  readonly slotMigrations: { onFlush(dbIndex: number | null): void } | null;
  readonly blockedOnKeys: BlockedOnKeys;
  readonly onKeyAdded: ((dbIndex: number, key: ByteString) => void) | null;
  notify(
    eventClass: NotificationClass,
    event: string,
    key: ByteString,
    dbIndex: number,
    fields?: readonly ByteString[],
  ): void;
}

const LAZY_DELETION_DIRECTIVES = {
  expire: 'lazyfree-lazy-expire',
  eviction: 'lazyfree-lazy-eviction',
  slot: 'lazyfree-lazy-server-del',
} as const satisfies Record<DeletionReason, string>;

/** Redis replicates one HDEL per expired field. Valkey replicates one for all, and the key's deletion. */
const deletesFieldsTogether = inValkey;

/** @param runsForMaster whether the current command came from the master. */
export function createKeyspaceHost(
  node: KeyspaceOwner,
  host: NodeHost,
  runsForMaster: () => boolean,
): KeyspaceHost {
  const isImporting = (): boolean => node.config.values['import-mode'] && !node.replication.isReplica;
  // Keys of a slot being imported expire only when the source says so.
  const isReplayed = (): boolean => node.replaying || node.executor.runsFor?.kind === 'import';
  return {
    random: host.random,
    samplingSeed: host.hashSeed ?? null,
    nowMs: () => (node.isInScript ? node.executor.nowMs : host.clock.nowMs()),
    isClockRunning: () => host.clock.isRunning,
    // For expiry, a master in import-mode acts as a writable replica of its import sources.
    isReplica: () => node.replication.isReplica || isReplayed() || isImporting(),
    isWritableReplica: () => !node.config.values['replica-read-only'] || isImporting(),
    isMasterLink: () =>
      runsForMaster() || isReplayed() || (isImporting() && node.executor.runsFor?.isImportSource === true),
    expiryPaused: () => node.pause.active !== null,
    // Replicas do not expire or evict these keys themselves, so the deletion is propagated.
    propagateDeletion: (dbIndex, key, reason) => {
      const lazily = node.config.values[LAZY_DELETION_DIRECTIVES[reason]];
      node.propagation.add(dbIndex, [lazily ? 'UNLINK' : 'DEL', key]);
    },
    propagateFieldDeletion: (dbIndex, key, fields) => node.propagation.add(dbIndex, ['HDEL', key, ...fields]),
    onFieldsExpired: (dbIndex, key, fields, isEmptied) => {
      const { propagation, version } = node;
      const isTogether = deletesFieldsTogether(version);
      if (isTogether) {
        propagation.enter();
        propagation.add(dbIndex, ['HDEL', key, ...fields]);
        if (isEmptied) {
          const lazily = node.config.values['lazyfree-lazy-expire'];
          propagation.add(dbIndex, [lazily ? 'UNLINK' : 'DEL', key]);
        }
        propagation.leave(true);
      } else {
        for (const field of fields) propagation.add(dbIndex, ['HDEL', key, field]);
      }
      node.notify(isTogether ? 'x' : 'h', 'hexpired', key, dbIndex, fields);
      if (isEmptied) node.notify('g', 'del', key, dbIndex);
    },
    onExpired: (pieces) => {
      if (!node.config.values['lazyfree-lazy-expire']) node.latency.onExpired(pieces);
    },
    notify: (eventClass, event, key, dbIndex) => node.notify(eventClass, event, key, dbIndex),
    onKeyModified: (_dbIndex, key, byNode) => node.tracking.onKeyModified(key, byNode),
    onFlush(dbIndex): void {
      node.tracking.onFlush();
      node.slotMigrations?.onFlush(dbIndex);
    },
    hasKeyWaiters: () => !node.blockedOnKeys.isEmpty,
    onKeyAdded: (dbIndex, key) => {
      node.onKeyAdded?.(dbIndex, key);
      if (!node.blockedOnKeys.isEmpty) node.blockedOnKeys.signalReady(dbIndex, key);
    },
    onKeyRemoved: (dbIndex, key) => {
      if (node.blockedOnKeys.awaitsDeletions) node.blockedOnKeys.signalRemoved(dbIndex, key);
    },
  };
}
