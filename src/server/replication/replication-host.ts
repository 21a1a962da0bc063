/**
 * The interfaces through which replication uses its node. Replication has no socket, timer, dataset or randomness of
 * its own.
 */
import type { RedisVersion } from '../releases/releases.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Clock } from '../time/clock.js';
import type { Random } from '../time/random.js';
import type { ReplicationEvent } from './events.js';

/** The current values of the directives that replication reads, with the names and units of redis.conf. */
export interface ReplicationConfig {
  readonly 'repl-backlog-size': number;
  readonly 'repl-backlog-ttl': number;
  readonly 'repl-timeout': number;
  readonly 'repl-ping-replica-period': number;
  readonly 'repl-diskless-sync': boolean;
  readonly 'repl-diskless-sync-delay': number;
  readonly 'repl-diskless-sync-max-replicas': number;
  readonly 'repl-diskless-load': 'disabled' | 'on-empty-db' | 'swapdb' | 'flush-before-load' | 'flushdb';
  readonly 'min-replicas-to-write': number;
  readonly 'min-replicas-max-lag': number;
  /** The password for the master; '' if there is none. */
  readonly masterauth: string;
  readonly masteruser: string;
  readonly 'replica-announce-ip': string;
  readonly 'replica-announce-port': number;
  readonly 'replica-priority': number;
  readonly 'replica-read-only': boolean;
  readonly 'replica-announced': boolean;
  readonly appendonly: boolean;
}

/** Counters of INFO stats that replication raises. */
export interface ReplicationStats {
  syncFull: number;
  syncPartialOk: number;
  syncPartialError: number;
}

/** A connection to another node's client port, which may still be connecting. */
export interface ByteStream {
  /** The IP address of this end, once it is known. */
  readonly localIp?: string | undefined;
  /** The peer's IP address, if the connection is a real socket. */
  readonly remoteIp?: string | undefined;
  /** Bytes written that the peer has not read yet. */
  readonly pendingBytes?: number;
  write(bytes: ByteString | Uint8Array): void;
  /** While false, incoming data backs up at the sender. In-memory links do not implement it. */
  setReading?(isReading: boolean): void;
  /** Closes without a call of onClose. */
  close(): void;
}

export interface ByteStreamHandlers {
  /**
   * Makes an in-memory connection open without time passing, so that a command can wait for it while the clock stands
   * still.
   */
  readonly connectsAtOnce?: boolean;
  /** The connection carries a module's queries or an atomic slot migration, and no replication stream. */
  readonly isBetweenShards?: boolean;
  onConnected(): void;
  onData(chunk: Uint8Array): void;
  /** The other end closed, the connection broke, or it could not be opened. */
  onClose(reason?: string): void;
}

/** What replication uses of a client's session (see commands/session.ts). */
export interface ReplicaSession {
  readonly id: number;
  /** `ip:port` of the other end. */
  readonly address: string;
  readonly lastInteractionMs: number;
  isReplica: boolean;
  /** MONITOR was sent. */
  readonly isMonitor?: boolean;
  /** Bytes of replies that the client has not read yet. */
  readonly pendingBytes: number;
  /** As `pendingBytes`, including bytes that do not count against the output buffer limits. */
  readonly untakenBytes?: number;
  closeAfterReply: boolean;
  /** Stream bytes that the backlog holds for this replica during its sync. They count as pending output. */
  heldBytes: number;
  /**
   * Sends bytes. `isBuffered` is false for snapshot data and keep-alive newlines, which do not count against the output
   * buffer limits.
   */
  sendRaw(bytes: ByteString | Uint8Array, isBuffered?: boolean): void;
  /** Writes the buffered output to the connection now. */
  flush?(): void;
  close(reason: string): void;
}

/** What a snapshot for replicas has to contain. */
export interface SnapshotRequest {
  /** The database that the replication stream has selected at this moment (AUX field repl-stream-db). */
  readonly streamDbIndex: number;
  readonly replicationId: string;
  readonly replicationOffset: number;
  /** REPLCONF rdb-filter-only left the keys out. */
  readonly excludeData: boolean;
  /** REPLCONF rdb-filter-only left the functions out. */
  readonly excludeFunctions: boolean;
  /** The replica has not announced a version that can read Valkey 9's RDB format, which this node uses. */
  readonly isForOlder: boolean;
}

export type SnapshotTarget = 'disk' | 'sockets';

export interface SnapshotOutcome {
  /** The signal that ended the child; 0 if none did. */
  readonly signal: number;
  readonly failed: boolean;
}

/** Observes the child process that creates a snapshot. */
export interface SnapshotWatcher {
  /** Reports the child's progress, from 0 to 1. */
  onProgress(part: number): void;
  /** True while replicas have not read what the child has written. */
  isHeldUp(): boolean;
  onEnd(outcome: SnapshotOutcome): void;
}

/** The child processes of the node, one at a time. */
export interface SnapshotSaver {
  /** What the running child writes: an RDB file, a snapshot to sockets, or something else. Null if none runs. */
  readonly running: SnapshotTarget | 'other' | null;
  /**
   * Starts a child, which ends immediately unless a delay is configured or slow replicas hold it up.
   * @param target `disk` writes the node's RDB file.
   */
  start(rdb: Uint8Array, target: SnapshotTarget, watcher: SnapshotWatcher): void;
  /** No replica is waiting any more. Kills the child, unless it writes the RDB file of a node with save points. */
  abandon(): void;
}

export interface LoadedSnapshot {
  /** AUX field repl-stream-db: the database selected in the stream after the snapshot; null if absent. */
  readonly streamDbIndex: number | null;
  readonly keys: number;
}

/** The LOADING state, in which the node serves no data, or its old data. */
export interface LoadingState {
  /** The virtual time that loading one key takes. */
  readonly keyDelayMs: number;
  /** Enters the loading state. With `isAsync`, the old data is served meanwhile. `totalBytes` is 0 if unknown. */
  begin(isAsync: boolean, totalBytes: number): void;
  end(): void;
  /** loading-process-events-interval-bytes */
  readonly intervalBytes: number;
  /** Counts the complete keys in a prefix of a snapshot. */
  countFirstKeys(beginning: Uint8Array): number;
  readClients(when: ClientReadMode): void;
}

/** Whether clients are served during a load. `once` serves only what they have sent so far. */
export type ClientReadMode = 'not' | 'once' | 'always';

export interface ReplicationHost {
  /** The release the node behaves as; 7.2 by default. */
  readonly version?: RedisVersion;
  /** This node's cluster id; null or absent outside cluster mode. */
  clusterNodeId?(): string | null;
  readonly clock: Clock;
  readonly random: Random;
  readonly config: ReplicationConfig;
  readonly stats: ReplicationStats;
  /**
   * Opens a connection to a master's client port; the handlers are called later, never before this returns.
   * @returns null if it fails immediately.
   */
  connect(host: string, port: number, handlers: ByteStreamHandlers): ByteStream | null;
  /** Creates an RDB file of the current dataset; null if that fails. */
  createSnapshot(request: SnapshotRequest): Uint8Array | null;
  /** Runs the child processes for snapshots. Without it, they take no time. */
  readonly saver?: SnapshotSaver;
  isDatasetEmpty(): boolean;
  /** Called before the dataset is replaced, to stop any save of the old one. */
  beforeLoad?(): void;
  /** The node's loading state. Without it, loading takes no time. */
  readonly loading?: LoadingState;
  /** Counts the keys in a snapshot. Throws RdbFormatError if it is malformed. */
  countKeys(rdb: Uint8Array): number;
  /** Replaces the whole dataset. Throws RdbFormatError when the file is malformed; the dataset is then empty. */
  loadSnapshot(rdb: Uint8Array): LoadedSnapshot;
  /** The snapshot is loaded and the link is up: AOF and RDB restart from it. */
  onInSync?(rdb: Uint8Array): void;
  /** Called when the node has stopped being a replica. */
  onPromoted?(): void;
  /**
   * Resets the master link's session, discarding an open MULTI.
   * @param dbIndex the selected database; null keeps the current one (a partial resync).
   */
  resetMasterSession(dbIndex: number | null): void;
  /** Executes a command of the master's stream as the master link's session; no reply is written. */
  applyFromMaster(argv: readonly ByteString[]): void;
  /** True if a client pause holds this command back until `resumeStream()`. Default: false. */
  isHeldBack?(argv: readonly ByteString[]): boolean;
  /** The database that the master link's session has selected. */
  masterSessionDbIndex(): number;
  /** The replication offset up to which the AOF is fsynced; null without an AOF, and before 7.2. */
  fsyncedOffset?(): number | null;
  /** Whether two different ports of a made-up IP address are one client port, as 6379 and a node's own port are. */
  isSamePort?(ip: string, one: number, other: number): boolean;
  /** The port that clients of this node connect to, as it is announced to a master when replica-announce-port is 0. */
  localListeningPort(): number;
  /** Writes are paused, so the node itself must not write to the stream. */
  isStreamPaused(): boolean;
  /** This node takes part in a CLUSTER FAILOVER (mf_end is set). */
  isManualFailoverInProgress(): boolean;
  /** FAILOVER: holds back the writes of clients until endFailoverPause(). */
  pauseWritesForFailover(untilMs: number): void;
  endFailoverPause(): void;
  /**
   * The node gets a new master: clients blocked in BLPOP, WAIT and the like get UNBLOCKED and are closed. Since Valkey
   * 9, some are redirected or stay blocked instead.
   */
  disconnectBlockedClients(master: MasterAddress): void;
  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void;
  emit(event: ReplicationEvent): void;
}

export interface MasterAddress {
  readonly host: string;
  readonly port: number;
}
