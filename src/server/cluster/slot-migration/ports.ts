/** What atomic slot migrations need of the node around them. */
import type { ByteString } from '../../resp/byte-string.js';
import type { ClusterState } from '../cluster-state.js';
import type { SlotRange } from './slot-ranges.js';

export type Argv = readonly ByteString[];

/** A connection that this node opened to the client port of another. */
export interface MigrationStream {
  /** Written, and more than the other end and the way there have taken so far. */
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

/** The connection of another node to this one, as far as a migration uses it. */
export interface MigrationSession {
  readonly kind: string;
  /** What comes in over it, from now on; null = commands as from any client. */
  migration: MigrationInput | null;
  sendRaw(bytes: ByteString): void;
  close(reason: string): void;
}

/** Takes the commands of a connection instead of the node. */
export interface MigrationInput {
  /** What CLIENT LIST marks the connection with. */
  readonly clientFlag?: string;
  receive(argv: Argv): void;
  onClosed(): void;
}

/** Runs a command of the source, and replicates it. */
export type Importer = (argv: Argv) => 'done' | 'out-of-memory' | 'failed';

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
  /** The state machine's; it exists when the first migration begins. */
  readonly state: ClusterState;
  readonly config: MigrationConfig;
  nowMs(): number;
  /** @returns null when it failed on the spot. */
  connect(host: string, port: number, handlers: MigrationStreamHandlers): MigrationStream | null;
  /** AUTH with the password of masters; null: none is set. */
  authCommand(): Argv | null;
  /** A child process saves: a snapshot has to wait. */
  isChildRunning(): boolean;
  /** How long a child takes to write that many keys (rdb-key-save-delay). */
  saveTimeMs(keys: number): number;
  /** Commands that make the keys of the slots as they are now, with SELECT before those of each database. */
  snapshot(ranges: readonly SlotRange[]): Iterable<Argv>;
  countKeys(ranges: readonly SlotRange[]): number;
  /** Deletes the keys of slots that have moved away, here and on the replicas. */
  trim(ranges: readonly SlotRange[]): void;
  /** For the commands of one source. @param keepsMaxmemory false: they run however full the node is. */
  createImporter(keepsMaxmemory: boolean): Importer;
  /** Clients see no keys of these slots, and all others. */
  hide(ranges: readonly SlotRange[]): void;
  /** Nothing may change the dataset now: writes are held back, or a script is in the middle of its run. */
  readonly isDatasetHeld: boolean;
  /** An RDB file or the AOF is being read. */
  readonly isLoading: boolean;
  /** Sends a command to the replicas and the AOF, of no database. */
  propagate(argv: Argv): void;
  /** Holds back the writes of clients. */
  pauseWrites(untilMs: number): void;
  endPause(): void;
  readonly isPaused: boolean;
  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void;
}
