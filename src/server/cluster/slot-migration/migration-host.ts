/** The interfaces through which atomic slot migrations use their node. */
import type { ByteString } from '../../resp/byte-string.js';
import type { ClusterState } from '../cluster-state.js';
import type { SlotRange } from './slot-ranges.js';

export type Argv = readonly ByteString[];

/** A connection that this node opened to the client port of another. */
export interface MigrationStream {
  /** The written bytes that the network and the peer have not accepted yet. */
  readonly pendingBytes?: number;
  write(bytes: ByteString): void;
  /** Closes without a call of onClose. */
  close(): void;
}

export interface MigrationStreamHandlers {
  onConnected(): void;
  onData(chunk: Uint8Array): void;
  onClose(reason?: string): void;
}

/** An incoming connection from another node, as a migration uses it. */
export interface MigrationSession {
  readonly kind: string;
  /** The migration that receives this connection's commands; null if the node runs them as usual. */
  migration: MigrationCommandReceiver | null;
  sendRaw(bytes: ByteString): void;
  close(reason: string): void;
}

/** Receives a connection's commands in place of the node. */
export interface MigrationCommandReceiver {
  /** The connection's flag in CLIENT LIST. */
  readonly clientFlag?: string;
  receive(argv: Argv): void;
  onClosed(): void;
}

/** Runs a command of the source, and replicates it. */
export type ImportCommandRunner = (argv: Argv) => 'done' | 'out-of-memory' | 'failed';

export interface MigrationConfig {
  readonly 'client-output-buffer-limit': {
    readonly replica: Readonly<Record<'hard' | 'soft' | 'softSeconds', number>>;
  };
  readonly 'repl-timeout': number;
  readonly 'tls-replication': boolean;
  readonly 'cluster-manual-failover-timeout'?: number;
  readonly 'cluster-slot-migration-log-max-len'?: number;
  readonly 'slot-migration-max-failover-repl-bytes'?: number;
  readonly 'cluster-slot-migration-handoff-max-lag-bytes'?: number;
  readonly 'cluster-slot-migration-write-pause-timeout'?: number;
  readonly 'cluster-slot-migration-max-archived-tasks'?: number;
}

export interface MigrationHost {
  /** The node's cluster state, which exists before the first migration begins. */
  readonly state: ClusterState;
  readonly config: MigrationConfig;
  nowMs(): number;
  /** Connects to another node's client port. @returns null if that fails immediately. */
  connect(host: string, port: number, handlers: MigrationStreamHandlers): MigrationStream | null;
  /** The AUTH command for masteruser and masterauth; null if masterauth is not set. */
  authCommand(): Argv | null;
  /** Whether a child process is saving, so that a snapshot has to wait. */
  isChildRunning(): boolean;
  /** How long a child takes to write that many keys (rdb-key-save-delay). */
  saveTimeMs(keys: number): number;
  /**
   * Commands that recreate the current keys of the slots, with SELECT before those of each database. In Redis, those
   * for functions and modules come first.
   */
  snapshot(ranges: readonly SlotRange[]): Iterable<Argv>;
  countKeys(ranges: readonly SlotRange[]): number;
  /** Deletes the keys of slots that have moved away, here and on the replicas. */
  trim(ranges: readonly SlotRange[]): void;
  /** Creates the importer for one source. @param keepsMaxmemory false ignores maxmemory. */
  createImporter(keepsMaxmemory: boolean): ImportCommandRunner;
  /** Hides the keys of exactly these slots from clients. */
  hide(ranges: readonly SlotRange[]): void;
  /** Whether the dataset must not change now, because writes are paused or a script is running. */
  readonly isDatasetHeld: boolean;
  /** An RDB file or the AOF is being read. */
  readonly isLoading: boolean;
  /** Sends a command to the replicas and the AOF, without selecting a database. */
  propagate(argv: Argv): void;
  pauseWrites(untilMs: number): void;
  endPause(): void;
  readonly isPaused: boolean;
  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void;
}
