/** The replica's side of replication: connecting, handshake, full sync, stream and reconnecting (replication.c, "SLAVE"). */

import { DEFAULT_VERSION } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { encodeRequest } from '../resp/request-encoder.js';
import { secondsSince, shiftTimestamp } from '../time/seconds.js';
import { FullSync } from './full-sync.js';
import type { PsyncAnswer } from './handshake.js';
import type { ReplicationHistory } from './history.js';
import { MasterStream } from './master-stream.js';
import type { PrimarySide } from './primary-side.js';
import { ReplicaHandshake, type StreamPosition } from './replica-handshake.js';
import type { ByteStream, LoadedSnapshot, MasterAddress, ReplicationHost } from './replication-host.js';

/** The link states that ROLE reports. */
export type LinkState = 'none' | 'connect' | 'connecting' | 'handshake' | 'sync' | 'connected';

/**
 * A replica retries forever. After this long, only a successful attempt emits an event, so that failed ones can be
 * skipped as idle time.
 */
const REPORTED_RETRIES_MS = 30_000;
/**
 * These releases download the RDB to disk in a thread, and retry a failed download only in the cron. Others reconnect
 * at once, over and over if the master refuses them.
 */
const downloadsInThread = since({ valkey: '9.0' });
const HEARTBEAT = /^(?:ping|replconf)$/i;

interface LiveMaster {
  replicationId: string;
  readonly stream: MasterStream;
  lastInteractionMs: number;
  /** The master does not support PSYNC, so no acknowledgements are sent. */
  readonly knowsNoPsync: boolean;
}

/** Reports the result of PSYNC FAILOVER to the FAILOVER command. */
export interface PlannedFailover {
  readonly isInProgress: boolean;
  onPsyncAccepted(): void;
  onPsyncRefused(): void;
}

export class ReplicaSide {
  /** The database that the stream had selected when the loaded RDB file was saved (repl-stream-db). */
  savedDbIndex = 0;
  readonly #host: ReplicationHost;
  readonly #history: ReplicationHistory;
  readonly #primary: PrimarySide;
  readonly #plannedFailover: PlannedFailover;
  #master: MasterAddress | null = null;
  #state: LinkState = 'none';
  #connection: ByteStream | null = null;
  #handshake: ReplicaHandshake | null = null;
  #fullSync: FullSync | null = null;
  /** From FULLRESYNC: where the stream begins after the snapshot. */
  #announced: StreamPosition = { replicationId: '', offset: -1 };
  #live: LiveMaster | null = null;
  #cached: StreamPosition | null = null;
  /** When the connect, the handshake or the sync last made progress, for repl-timeout. */
  #lastTransferMs = 0;
  #downSinceMs = 0;
  /** The number of connection attempts to this master, for INFO. */
  #attempts = 0;
  /** On the steady clock: when the link was lost or the master was set. */
  #tryingSinceMs = 0;
  #isAttemptReported = false;
  #upSinceMs = 0;
  #downSeconds = 0;
  #refusal: ByteString | null = null;
  /** The node is still starting, and knows its master only from the configuration. */
  #isStarting = false;

  constructor(
    host: ReplicationHost,
    history: ReplicationHistory,
    primary: PrimarySide,
    plannedFailover: PlannedFailover,
  ) {
    this.#host = host;
    this.#history = history;
    this.#primary = primary;
    this.#plannedFailover = plannedFailover;
  }

  get master(): MasterAddress | null {
    return this.#master;
  }

  get state(): LinkState {
    return this.#state;
  }

  /**
   * The error with which this master last refused our credentials or permissions; null if there was none since the link
   * was last up.
   */
  get refusal(): ByteString | null {
    return this.#refusal;
  }

  /** When the link went down, in Unix ms; 0 if it is up or never was. */
  get downSinceMs(): number {
    return this.#downSinceMs;
  }

  get attempts(): number {
    return this.#attempts;
  }

  get upSinceMs(): number {
    return this.#upSinceMs;
  }

  /** The total length of the link's past outages, since the master was set. */
  get downSeconds(): number {
    return this.#downSeconds;
  }

  /** When the master last sent data, in Unix ms; null while the link is down. */
  get lastInteractionMs(): number | null {
    return this.#live?.lastInteractionMs ?? null;
  }

  /** Everything received has been executed, or the link is down and only retrying. */
  get isIdle(): boolean {
    if (this.#live === null) return this.#fullSync === null;
    return this.#live.stream.offset === this.#live.stream.receivedOffset;
  }

  /** Updates the link as if the master's skipped pings had arrived. `bytes` is their size. */
  skipHeartbeats(lastAgoMs: number, bytes: number): void {
    if (this.#live === null) return;
    this.#live.lastInteractionMs = Math.max(
      this.#live.lastInteractionMs,
      this.#host.clock.nowMs() - lastAgoMs,
    );
    this.#live.stream.skip(bytes);
  }

  shiftTime(byMs: number): void {
    if (this.#live !== null) this.#live.lastInteractionMs += byMs;
    this.#lastTransferMs = shiftTimestamp(this.#lastTransferMs, byMs);
    this.#downSinceMs = shiftTimestamp(this.#downSinceMs, byMs);
    this.#upSinceMs = shiftTimestamp(this.#upSinceMs, byMs);
    this.#handshake?.shiftTime(byMs);
  }

  /** The offset of the last executed byte; null without a link or a cached master. */
  get processedOffset(): number | null {
    return this.#live?.stream.offset ?? this.#cached?.offset ?? null;
  }

  /** Offset of the last byte that was received. */
  get receivedOffset(): number | null {
    return this.#live?.stream.receivedOffset ?? this.#cached?.offset ?? null;
  }

  /** The offset that ROLE reports; -1 while the link is down. */
  get liveOffset(): number {
    return this.#live?.stream.offset ?? -1;
  }

  /** The snapshot under way, for INFO. */
  get transfer(): {
    readonly totalBytes: number;
    readonly readBytes: number;
    readonly lastIoMs: number;
  } | null {
    if (this.#fullSync === null) return null;
    const { totalBytes, receivedBytes } = this.#fullSync;
    return { totalBytes, readBytes: receivedBytes, lastIoMs: this.#lastTransferMs };
  }

  /** Sets the master without connecting, so that INFO shows it while the node loads its data. follow() connects. */
  nameMaster(master: MasterAddress): void {
    this.#master = master;
    this.#state = 'connect';
    this.#isStarting = true;
  }

  /** Starts replicating from this master. @param knowsStream false if the dataset cannot be continued by a partial resync. */
  follow(master: MasterAddress, knowsStream = true): void {
    const hasOwnPosition = this.#master === null || this.#isStarting;
    this.#isStarting = false;
    this.#master = null;
    if (this.#live !== null) this.#loseMaster('keep position');
    this.#host.disconnectBlockedClients(master);
    this.#master = master;
    // Sub-replicas stay connected, because a partial resync may keep their history valid.
    this.#cancelHandshake();
    if (!knowsStream) this.#discardCached();
    else if (hasOwnPosition) this.#cacheOwnPosition();
    this.#state = 'connect';
    this.#host.log('notice', `Connecting to MASTER ${master.host}:${master.port}`);
    this.#refusal = null;
    this.#attempts = 0;
    this.#tryingSinceMs = this.#host.clock.steadyMs();
    this.#downSeconds = 0;
    this.#connect();
  }

  /** Promotes this node to master. Its current replication id becomes the second id. */
  stop(): void {
    if (this.#master === null) return;
    this.#master = null;
    if (this.#live !== null) this.#loseMaster('keep position');
    this.#discardCached();
    this.#cancelHandshake();
    this.#history.branch();
    this.#primary.disconnectAll('replication id changed');
    this.#state = 'none';
    // Replicas may continue by PSYNC without a snapshot, so the stream must start with SELECT.
    this.#primary.forgetSelectedDb();
    this.#primary.restartIdleTime();
    this.#downSinceMs = 0;
    this.#host.onPromoted?.();
  }

  sendAck(): void {
    if (this.#live === null || this.#connection === null) return;
    const offset = String(this.#live.stream.offset);
    const ack = ['REPLCONF', 'ACK', offset];
    const fsynced = this.#host.fsyncedOffset?.() ?? null;
    if (fsynced !== null) ack.push('FACK', String(fsynced));
    this.#connection.write(encodeRequest(ack));
  }

  /** The periodic acknowledgement, which a master without PSYNC does not get. */
  acknowledge(): void {
    if (this.#live?.knowsNoPsync === false) this.sendAck();
  }

  /** The replica's part of the replication cron: checks the timeouts, reconnects, and sends REPLCONF ACK. */
  cron(): void {
    if (this.#master === null) return;
    const nowMs = this.#host.clock.nowMs();
    const timeout = this.#host.config['repl-timeout'];
    const isSilent = secondsSince(this.#lastTransferMs, this.#host.clock, nowMs) > timeout;
    if (this.#state === 'connecting' || this.#state === 'handshake') {
      if (isSilent) {
        this.#host.log('warning', 'Timeout connecting to the MASTER...');
        this.#reconnect();
      } else if (this.#handshake?.isStuck === true) {
        this.#failHandshake('Master did not respond to command during SYNC handshake');
      }
    }
    if (this.#fullSync?.isLoading === true) this.#connection?.write('\n');
    if (this.#state === 'sync' && isSilent && this.#fullSync?.isComplete !== true) {
      this.#host.log(
        'warning',
        "Timeout receiving bulk data from MASTER... If the problem persists try to set the 'repl-timeout' parameter in redis.conf to a larger value.",
      );
      this.#reconnect();
    }
    if (
      this.#live !== null &&
      secondsSince(this.#live.lastInteractionMs, this.#host.clock, nowMs) > timeout
    ) {
      this.#host.log('warning', 'MASTER timeout: no data nor PING received...');
      this.#loseMaster('keep position');
    }
    if (this.#state === 'connect') {
      this.#host.log('notice', `Connecting to MASTER ${this.#master.host}:${this.#master.port}`);
      this.#connect();
    }
    this.acknowledge();
  }

  #connect(): void {
    const master = this.#master;
    if (master === null) return;
    this.#attempts++;
    let connection: ByteStream | null = null;
    // An abandoned connection may still call back.
    const whileCurrent = (react: () => void): void => {
      if (connection !== null && connection === this.#connection) react();
    };
    connection = this.#host.connect(master.host, master.port, {
      onConnected: () => whileCurrent(() => this.#onConnected()),
      onData: (chunk) => whileCurrent(() => this.#onData(chunk)),
      onClose: (reason) => whileCurrent(() => this.#onClose(reason ?? 'Connection reset by peer')),
    });
    if (connection === null) {
      this.#host.log('warning', 'Unable to connect to MASTER: Connection refused');
      return;
    }
    this.#connection = connection;
    this.#lastTransferMs = this.#host.clock.nowMs();
    this.#state = 'connecting';
    this.#host.log('notice', 'MASTER <-> REPLICA sync started');
    this.#isAttemptReported = false;
    if (this.#host.clock.steadyMs() - this.#tryingSinceMs < REPORTED_RETRIES_MS) this.#reportAttempt();
  }

  #reportAttempt(): void {
    if (this.#isAttemptReported || this.#master === null) return;
    this.#isAttemptReported = true;
    this.#host.emit({ kind: 'sync-started', ...this.#master });
  }

  #onConnected(): void {
    if (this.#state !== 'connecting') return;
    this.#host.log('notice', 'Non blocking connect for SYNC fired the event.');
    this.#state = 'handshake';
    this.#announced = { replicationId: '', offset: -1 };
    this.#handshake = new ReplicaHandshake(this.#host, {
      onLine: () => {
        this.#lastTransferMs = this.#host.clock.nowMs();
      },
      write: (bytes) => this.#connection?.write(bytes),
      onRefused: (answer) => {
        this.#refusal = answer;
      },
      onFailure: (why) => this.#failHandshake(why),
      onPsyncAnswer: (answer) => this.#onPsyncAnswer(answer),
      positionToContinue: () => this.#cached,
      isFailover: () => this.#plannedFailover.isInProgress,
    });
    this.#handshake.start();
  }

  #onData(chunk: Uint8Array): void {
    if (this.#handshake !== null) {
      this.#handshake.push(chunk);
    } else if (this.#fullSync !== null) {
      this.#lastTransferMs = this.#host.clock.nowMs();
      this.#fullSync.push(chunk);
    } else if (this.#live !== null) {
      this.#live.lastInteractionMs = this.#host.clock.nowMs();
      this.#live.stream.push(chunk);
    }
  }

  #onClose(reason: string): void {
    const handshake = this.#endHandshake();
    this.#connection = null;
    switch (this.#state) {
      case 'connecting':
        this.#host.log('warning', `Error condition on socket for SYNC: ${reason}`);
        this.#state = 'connect';
        break;
      case 'handshake':
        this.#host.log('warning', `Failed to read response from the server: ${reason}`);
        this.#state = 'connect';
        if (handshake?.awaitsPsyncAnswer === true) this.#onPsyncUnanswered();
        else this.#host.log('warning', 'Master did not respond to command during SYNC handshake');
        break;
      case 'sync':
        // If the snapshot is already loading, the loss is handled afterwards.
        if (this.#fullSync?.isComplete !== true) this.#fullSync?.onConnectionLost(reason);
        break;
      default:
        if (this.#live !== null) this.#loseMaster('keep position');
    }
  }

  // The reply to PSYNC

  #onPsyncAnswer(answer: PsyncAnswer): void {
    const accepted = answer.kind === 'full' || answer.kind === 'continue';
    if (this.#plannedFailover.isInProgress) {
      if (!accepted) {
        this.#plannedFailover.onPsyncRefused();
        return;
      }
      this.#plannedFailover.onPsyncAccepted();
    }
    if (answer.kind === 'try-later') {
      this.#closeConnection();
      this.#state = 'connect';
      return;
    }
    if (accepted) this.#reportAttempt();
    if (answer.kind === 'continue') {
      this.#continueStream(answer.replicationId);
      return;
    }
    if (answer.kind === 'full') {
      this.#announced = { replicationId: answer.replicationId, offset: answer.offset };
      this.#host.emit({ kind: 'full-resync', replicationId: answer.replicationId, offset: answer.offset });
    } else {
      this.#host.log('notice', 'Retrying with SYNC...');
      this.#connection?.write('SYNC\r\n');
    }
    this.#startTransfer();
  }

  #onPsyncUnanswered(): void {
    this.#host.log('warning', 'Master did not reply to PSYNC, will try later');
    if (this.#plannedFailover.isInProgress) this.#plannedFailover.onPsyncRefused();
  }

  /** Handles +CONTINUE: a partial resync. */
  #continueStream(newId: string | null): void {
    const position = this.#cached;
    if (position === null) {
      // Without a cached master the request was `PSYNC ? -1`, to which +CONTINUE is no valid reply.
      this.#failHandshake('Unexpected reply to PSYNC from master: +CONTINUE');
      return;
    }
    this.#cached = null;
    let { replicationId } = position;
    if (newId !== null && newId !== replicationId) {
      this.#host.log('notice', `Master replication ID changed to ${newId}`);
      this.#history.followNewId(replicationId, newId);
      replicationId = newId;
      this.#primary.disconnectAll('replication id changed');
    }
    this.#history.createBacklog();
    this.#host.log('notice', 'MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.');
    this.#host.emit({ kind: 'partial-resync', replicationId, offset: position.offset });
    const handshake = this.#endHandshake();
    this.#goLive({ replicationId, offset: position.offset });
    this.#onRest(handshake?.takeRest());
  }

  // The full sync

  #startTransfer(): void {
    this.#state = 'sync';
    const sharesHistory = this.#announced.replicationId === this.#history.replicationId;
    this.#fullSync = new FullSync(this.#host, sharesHistory, {
      onAttach: () => this.#attachToNewMaster(),
      onDone: (loaded, snapshot, rest) => this.#onSynchronized(loaded, snapshot, rest),
      onFailure: () => this.#onSyncFailure(),
      onBusy: (isBusy) => {
        this.#lastTransferMs = this.#host.clock.nowMs();
        this.#connection?.setReading?.(!isBusy);
      },
    });
    this.#lastTransferMs = this.#host.clock.nowMs();
    this.#onRest(this.#endHandshake()?.takeRest());
  }

  #onSyncFailure(): void {
    const { version = DEFAULT_VERSION, config } = this.#host;
    const wasDownloading =
      this.#fullSync?.isComplete === false && config['repl-diskless-load'] === 'disabled';
    if (wasDownloading && downloadsInThread(version)) this.#cancelHandshake();
    else this.#reconnect();
  }

  /** The data now belongs to the new master, so neither we nor our replicas can resync from the old position. */
  #attachToNewMaster(): void {
    this.#discardCached();
    this.#primary.disconnectAll('full resynchronization with the master');
    this.#history.dropBacklog();
  }

  #onSynchronized(loaded: LoadedSnapshot, snapshot: Uint8Array, rest: Uint8Array): void {
    const hadMark = this.#fullSync?.hasMark === true;
    this.#fullSync = null;
    const { replicationId, offset } = this.#announced;
    this.#host.resetMasterSession(loaded.streamDbIndex ?? 0);
    this.#history.adopt(replicationId, offset);
    this.#history.createBacklog();
    this.#host.log('notice', 'MASTER <-> REPLICA sync: Finished with success');
    this.#goLive(this.#announced);
    this.#host.onInSync?.(snapshot);
    if (hadMark) this.sendAck();
    this.#onRest(rest);
    // The master disconnected during the load.
    if (this.#connection === null) this.#loseMaster('keep position');
  }

  /** Handles bytes that arrived in the same chunk as the end of the previous phase. */
  #onRest(rest: Uint8Array | undefined): void {
    if (rest !== undefined && rest.length > 0) this.#onData(rest);
  }

  // The command stream

  #goLive({ replicationId, offset }: StreamPosition): void {
    let lastCommand = '';
    const stream = new MasterStream(offset, {
      apply: (argv) => {
        lastCommand = argv[0] ?? '';
        this.#host.applyFromMaster(argv);
      },
      isHeldBack: (argv) => this.#host.isHeldBack?.(argv) === true,
      onApplied: (bytes) => {
        this.#primary.feed(bytes);
        if (!HEARTBEAT.test(lastCommand)) this.#history.lastWriteOffset = this.#history.offset;
      },
      onProtocolError: (text) => {
        this.#host.log(
          'warning',
          `Protocol error (${text}) from client: the master. Closing the connection.`,
        );
        this.#loseMaster('forget position');
      },
    });
    this.#live = {
      replicationId,
      stream,
      lastInteractionMs: this.#host.clock.nowMs(),
      knowsNoPsync: offset === -1,
    };
    this.#state = 'connected';
    this.#refusal = null;
    const nowMs = this.#host.clock.nowMs();
    if (this.#downSinceMs > 0) this.#downSeconds += secondsSince(this.#downSinceMs, this.#host.clock, nowMs);
    this.#upSinceMs = nowMs;
    this.#downSinceMs = 0;
    this.#host.emit({ kind: 'in-sync', offset });
  }

  /** The pause that held the stream back is over. */
  resumeStream(): void {
    this.#live?.stream.resume();
  }

  /** If the link to the master is up, closes it and reconnects. */
  disconnect(): void {
    this.#loseMaster('keep position');
  }

  /** Drops the link and, unless the master was unset, reconnects before the master's backlog moves past our offset. */
  #loseMaster(position: 'keep position' | 'forget position'): void {
    const live = this.#live;
    if (live === null) return;
    this.#host.log('notice', 'Connection with master lost.');
    this.#closeConnection();
    live.stream.close();
    this.#live = null;
    if (position === 'keep position') {
      this.#host.log('notice', 'Caching the disconnected master state.');
      this.#cached = { replicationId: live.replicationId, offset: live.stream.offset };
    }
    this.#host.resetMasterSession(null);
    this.#state = 'connect';
    this.#downSinceMs = this.#host.clock.nowMs();
    this.#tryingSinceMs = this.#host.clock.steadyMs();
    const master = this.#master;
    if (master === null) return;
    this.#host.emit({ kind: 'link-down', ...master, offset: live.stream.offset });
    this.#host.log('notice', `Reconnecting to MASTER ${master.host}:${master.port}`);
    this.#connect();
  }

  /**
   * A demoted master or a starting replica uses its own id and offset as the cached master, so that it can resync
   * partially.
   */
  #cacheOwnPosition(): void {
    this.#discardCached();
    this.#host.log(
      'notice',
      'Before turning into a replica, using my own master parameters to synthesize a cached master: I may be able to synchronize with the new master with just a partial transfer.',
    );
    this.#cached = { replicationId: this.#history.replicationId, offset: this.#history.offset };
    this.#host.resetMasterSession(this.savedDbIndex);
    this.savedDbIndex = 0;
  }

  #discardCached(): void {
    if (this.#cached === null) return;
    this.#host.log('notice', 'Discarding previously cached master state.');
    this.#cached = null;
  }

  /** Aborts a connect, handshake or full sync. @returns false if none was running. */
  #cancelHandshake(): boolean {
    if (this.#state !== 'connecting' && this.#state !== 'handshake' && this.#state !== 'sync') return false;
    this.#closeConnection();
    this.#fullSync?.cancel();
    this.#fullSync = null;
    this.#state = 'connect';
    return true;
  }

  #reconnect(): void {
    if (!this.#cancelHandshake() || this.#master === null) return;
    this.#host.log(
      'notice',
      `Reconnecting to MASTER ${this.#master.host}:${this.#master.port} after failure`,
    );
    this.#connect();
  }

  /** Logs the failure and closes the connection. The cron makes the next attempt. */
  #failHandshake(why: string): void {
    this.#host.log('warning', why);
    this.#closeConnection();
    this.#state = 'connect';
  }

  #endHandshake(): ReplicaHandshake | null {
    const handshake = this.#handshake;
    this.#handshake = null;
    return handshake;
  }

  #closeConnection(): void {
    this.#handshake = null;
    const connection = this.#connection;
    this.#connection = null;
    connection?.close();
  }
}
