/** Writes the dataset in RDB format and loads it, for replication and persistence. */

import { applyOpenSlots, encodeOpenSlots } from '../../cluster/index.js';
import type { ValkeyMigrations } from '../../cluster/slot-migration/valkey-migrations.js';
import type { NodeContext } from '../../commands/context.js';
import type { DefinitionCommand } from '../../commands/modules-api.js';
import { valueLimitsOf } from '../../commands/value-limits.js';
import type {
  ExpiredKey,
  LoadedRdb,
  LoadRdbOptions,
  RdbWriteRequest,
} from '../../persistence/persistence-host.js';
import { AUX_OPEN_SLOTS, type ReplicationPoint } from '../../rdb/rdb-file.js';
import { RdbFormatError } from '../../rdb/rdb-format-error.js';
import { type RdbInfo, type RdbSink, readRdb } from '../../rdb/read-rdb.js';
import { writeRdb } from '../../rdb/write-rdb.js';
import { newestLoadableRelease, releaseOf } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { SnapshotRequest } from '../../replication/replication-host.js';
import type { CommandInterceptor } from '../clients/command-interceptor.js';
import type { NodeModules } from '../modules/node-modules.js';
import type { NodeFunctions } from '../scripts/functions.js';

const dropsExpiredFields = since({ valkey: '9.1.0' });

export interface SnapshotContext extends NodeContext {
  /** Whether the node is a replica. In a cluster, this may be true before replication starts. */
  readonly isReplica: boolean;
  readonly functions: NodeFunctions | null;
  readonly modules: NodeModules;
  readonly interceptor?: CommandInterceptor | null;
}

export class Snapshots {
  readonly #context: SnapshotContext;

  constructor(context: SnapshotContext) {
    this.#context = context;
  }

  /** Creates the RDB data for a full sync. */
  create(request: SnapshotRequest): Uint8Array {
    const { cluster } = this.#context;
    const openSlots = cluster === null ? null : encodeOpenSlots(cluster.state);
    return this.#write({ ...request, replication: request, isAofBase: false, openSlots });
  }

  /**
   * Creates a file for the disk. An RDB file records the replication offset, if there is one; the base of an
   * AOF does not.
   */
  createFile({ isAofBase }: RdbWriteRequest): Uint8Array {
    const replication = isAofBase ? undefined : (this.#context.replication.point ?? undefined);
    return this.#write({ replication, excludeData: false, excludeFunctions: false, isAofBase });
  }

  /** Counts the keys in a snapshot. Throws RdbFormatError. */
  countKeys(rdb: Uint8Array): number {
    return this.#read(rdb, { onKey: () => true }).keys;
  }

  countFirstKeys(beginning: Uint8Array): number {
    let keys = 0;
    try {
      this.#read(beginning, { onKey: () => ++keys > 0 });
    } catch (error) {
      if (!(error instanceof RdbFormatError)) throw error;
    }
    return keys;
  }

  /** Replaces the dataset with the master's. Throws RdbFormatError; the dataset is empty then, as after a load that failed in Redis. */
  load(rdb: Uint8Array): RdbInfo {
    const { keyspace, functions, cluster } = this.#context;
    keyspace.flush(null);
    functions?.flush();
    try {
      const info = this.#read(rdb, {
        onKey(dbIndex, key, value, expiresAtMs, use): boolean {
          const database = keyspace.database(dbIndex);
          if (database.isStored(key)) return false;
          database.load(key, value, expiresAtMs);
          if (use !== null) database.setAccess(key, use);
          return true;
        },
        onFunction: (code) => functions?.loadFromRdb(code),
        onDefinition: (definition) => this.#restore(definition),
      });
      const openSlots = info.aux.get(AUX_OPEN_SLOTS);
      if (cluster !== null && openSlots !== undefined) applyOpenSlots(cluster.state, openSlots);
      this.#migrations?.onLoaded(info.slotImports);
      return info;
    } catch (error) {
      keyspace.flush(null);
      functions?.flush();
      throw error;
    }
  }

  /** Adds the contents of an RDB file to the dataset. Throws RdbFormatError. */
  loadFile(rdb: Uint8Array, { isAofBase, mayReplace }: LoadRdbOptions): LoadedRdb {
    const { keyspace, clock, isReplica, functions } = this.#context;
    const nowMs = clock.nowMs();
    // A replica keeps expired keys until its master deletes them.
    const dropsExpired = !isAofBase && !isReplica;
    const dropsFields = dropsExpired && dropsExpiredFields(this.#context.version);
    const expired: ExpiredKey[] = [];
    const expiredFields: ExpiredKey[] = [];
    const info = this.#read(
      rdb,
      {
        onKey(dbIndex, key, value, expiresAtMs, use): boolean {
          if (dropsExpired && expiresAtMs !== null && expiresAtMs < nowMs) {
            expired.push({ dbIndex, key });
            return true;
          }
          if (dropsFields && typeof value !== 'string' && value.type === 'hash') {
            for (const field of value.takeExpired(nowMs)) expiredFields.push({ dbIndex, key, field });
            if (value.size === 0) {
              expired.push({ dbIndex, key });
              return true;
            }
          }
          const database = keyspace.database(dbIndex);
          if (mayReplace !== true && database.isStored(key)) return false;
          database.load(key, value, expiresAtMs);
          if (use !== null) database.setAccess(key, use);
          return true;
        },
        onFunction: (code) => functions?.loadFromRdb(code, mayReplace),
        onDefinition: (definition) => this.#restore(definition),
      },
      newestLoadableRelease(this.#context.version),
    );
    this.#migrations?.onLoaded(info.slotImports);
    return { ...info, keys: info.keys - expired.length, expired, expiredFields };
  }

  #restore(definition: DefinitionCommand): void {
    const { modules } = this.#context;
    const problem = modules.problemWith(definition);
    if (problem !== null)
      throw new RdbFormatError(`The RDB file contains AUX module data I can't load: ${problem}`);
    modules.restore(definition);
  }

  #write(what: {
    readonly replication: ReplicationPoint | undefined;
    readonly excludeData: boolean;
    readonly excludeFunctions: boolean;
    readonly isAofBase: boolean;
    readonly isForOlder?: boolean;
    readonly openSlots?: string | null;
  }): Uint8Array {
    const { keyspace, config, version, clock, functions } = this.#context;
    const rdb = writeRdb(what.excludeData ? [] : keyspace.databases, {
      rdbVersion: what.isForOlder === true ? releaseOf('7.2').rdbVersion : this.#rdbVersion,
      redisVersion: releaseOf(version).number,
      family: releaseOf(version).family,
      nowMs: clock.nowMs(),
      usedMemoryBytes: 0,
      replication: what.replication,
      functions: what.excludeFunctions ? [] : (functions?.codes ?? []),
      definitions: what.excludeData ? [] : this.#context.modules.definitions,
      isAofBase: what.isAofBase,
      openSlots: what.openSlots ?? null,
      slotImports: what.isForOlder === true || what.excludeData ? [] : (this.#migrations?.imports ?? []),
      use: useKeptUnder(config.values['maxmemory-policy']),
      compress: config.values.rdbcompression,
      checksum: config.values.rdbchecksum,
    });
    this.#context.interceptor?.onDataset?.({ kind: 'saved', rdb });
    return rdb;
  }

  #read(rdb: Uint8Array, sink: RdbSink, newest = this.#context.version): ReturnType<typeof readRdb> {
    const { keyspace, config } = this.#context;
    return readRdb(rdb, sink, {
      rdbVersion: releaseOf(newest).rdbVersion,
      isRelaxed: config.values['rdb-version-check'] === 'relaxed',
      databaseCount: keyspace.databases.length,
      checksum: config.values.rdbchecksum,
      limits: valueLimitsOf(this.#context),
    });
  }

  /** Only Valkey stores slot migrations in RDB files. */
  get #migrations(): ValkeyMigrations | null {
    const { slotMigrations } = this.#context;
    return slotMigrations?.family === 'valkey' ? slotMigrations : null;
  }

  get #rdbVersion(): number {
    return releaseOf(this.#context.version).rdbVersion;
  }
}

/** Which access metadata an RDB file stores under this policy (rdbSaveKeyValuePair in rdb.c). */
function useKeptUnder(policy: string): 'idle' | 'frequency' | undefined {
  if (policy.endsWith('-lru')) return 'idle';
  return policy.endsWith('-lfu') ? 'frequency' : undefined;
}
