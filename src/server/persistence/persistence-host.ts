/** The interfaces through which persistence uses its node. Persistence has no file, timer or dataset of its own. */

import type { SavePoint } from '../config/list-directives.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { RdbInfo } from '../rdb/read-rdb.js';
import type { RedisVersion } from '../releases/releases.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Clock } from '../time/clock.js';
import type { Storage } from './storage.js';

/** The current values of the directives that persistence reads, by their redis.conf names. */
export interface PersistenceConfig {
  readonly save: readonly SavePoint[];
  readonly dbfilename: ByteString;
  readonly 'rdb-del-sync-files': boolean;
  readonly 'repl-diskless-load': 'disabled' | 'on-empty-db' | 'swapdb' | 'flush-before-load' | 'flushdb';
  readonly 'rdb-key-save-delay': number;
  readonly 'key-load-delay': number;
  readonly 'stop-writes-on-bgsave-error': boolean;
  readonly appendonly: boolean;
  readonly appendfilename: ByteString;
  readonly appenddirname: ByteString;
  readonly appendfsync: 'always' | 'everysec' | 'no';
  readonly 'no-appendfsync-on-rewrite': boolean;
  readonly 'auto-aof-rewrite-percentage': number;
  readonly 'auto-aof-rewrite-min-size': number;
  readonly 'aof-load-corrupt-tail-max-size': number;
  readonly 'aof-load-truncated': boolean;
  readonly 'aof-use-rdb-preamble': boolean;
  readonly 'aof-timestamp-enabled': boolean;
  readonly 'aof-disable-auto-gc': boolean;
}

export interface RdbWriteRequest {
  /** The file is the base of an AOF. */
  readonly isAofBase: boolean;
}

export interface ExpiredKey {
  readonly dbIndex: number;
  readonly key: ByteString;
  /** Only this field of the hash had expired. */
  readonly field?: ByteString;
}

/** The result of loading an RDB file. */
export interface LoadedRdb extends RdbInfo {
  readonly expiredFields?: readonly ExpiredKey[];
  /** Keys that had expired, which a master leaves out, and its replicas delete. */
  readonly expired: readonly ExpiredKey[];
}

export interface LoadRdbOptions {
  /** The base of an AOF keeps expired keys, because the commands after it rely on them. */
  readonly isAofBase: boolean;
  /** Existing keys are replaced instead of causing an error (DEBUG RELOAD NOFLUSH MERGE). */
  readonly mayReplace?: boolean;
}

/** A placeholder process for a background save. */
export interface ChildProcess {
  readonly pid: number;
  end(): void;
}

export interface PersistenceHost {
  readonly version: RedisVersion;
  readonly clock: Clock;
  readonly config: PersistenceConfig;
  readonly storage: Storage;
  readonly keyspace: Keyspace;
  /** The node's own pid. */
  readonly processId: number;
  readonly isReplica: boolean;
  /** Inside EXEC, background saves are scheduled instead of started. */
  readonly isInTransaction: boolean;
  /** The INFO field master_repl_offset. */
  readonly streamOffset: number;
  writeRdb(what: RdbWriteRequest): Uint8Array;
  /** Adds what the file holds to the dataset. Throws RdbFormatError. */
  loadRdb(file: Uint8Array, options: LoadRdbOptions): LoadedRdb;
  /** Removes every key and every function library. */
  emptyDataset(): void;
  /** Code of the function libraries. */
  functions(): Iterable<ByteString>;
  /** Commands that recreate what modules keep outside of keys. */
  moduleCommands(): Iterable<readonly ByteString[]>;
  /**
   * Runs a command of the AOF, without checks, replies, statistics or propagation. @returns false if it is unknown, has the
   * wrong arity, or has an argument that is too long.
   */
  replay(argv: readonly ByteString[]): boolean;
  /** Adopts the snapshot's replication id and offset, for a partial resync. */
  adoptReplicationPoint(info: LoadedRdb): void;
  /**
   * For the `server` command: starts a real process that stands in for a forked child, so that it can be seen and killed.
   * Null if none is started.
   */
  spawnChild?(onKilled: (signal: number) => void): ChildProcess | null;
  /** Exits the process after a fatal persistence error. */
  exit(code: number): void;
  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void;
}
