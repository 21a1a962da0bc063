/**
 * A node's replication: the master side, the replica side and their shared state (replication.c).
 *
 * A replica connects to its master, introduces itself with REPLCONF, and sends PSYNC with its replication id and
 * offset. If the master knows that id and its backlog still covers the offset, it sends only the missing bytes.
 * Otherwise it sends an RDB snapshot, and then the writes since the snapshot began; see "Full synchronization" in
 * src/DESIGN.md. From then on it streams each write without waiting for the replica, so a failover can lose writes. The
 * replica acknowledges its offset every second, which WAIT and repl-timeout rely on.
 */

import type { ReplicationPoint } from '../rdb/rdb-file.js';
import { DEFAULT_VERSION } from '../releases/releases.js';
import type { ByteString } from '../resp/byte-string.js';
import { asCString } from '../resp/byte-string.js';
import * as errors from '../resp/errors/index.js';
import { parseInteger } from '../resp/integer.js';
import { type ErrorReply, NO_REPLY, type Reply } from '../resp/reply.js';
import { Acknowledgements } from './acknowledgements.js';
import { CoordinatedFailover } from './coordinated-failover.js';
import { describeReplication, describeRole, type ReplicationView } from './describe.js';
import { ReplicationHistory } from './history.js';
import { PrimarySide, type SkippedPings } from './primary-side.js';
import type { ConnectedReplica } from './replica.js';
import { applyReplconf } from './replica-options.js';
import { type LinkState, ReplicaSide } from './replica-side.js';
import type { MasterAddress, ReplicaSession, ReplicationHost } from './replication-host.js';
import { Resynchronization } from './resynchronization.js';

/**
 * Implements ReplicationApi (cluster/cluster-host.ts) for the cluster state machine, and the rest of replication for the
 * node.
 */
export class Replication {
  readonly #host: ReplicationHost;
  readonly #history: ReplicationHistory;
  readonly #primary: PrimarySide;
  readonly #link: ReplicaSide;
  readonly #resynchronization: Resynchronization;
  /** WAIT and WAITAOF. */
  readonly acknowledgements: Acknowledgements;
  /** FAILOVER. */
  readonly failover: CoordinatedFailover;

  constructor(host: ReplicationHost) {
    this.#host = host;
    this.#history = new ReplicationHistory(host);
    this.#primary = new PrimarySide(host, this.#history);
    this.failover = new CoordinatedFailover(host, this.#history, this.#primary, {
      follow: (master) => this.#link.follow(master),
      stop: () => this.#link.stop(),
    });
    this.#link = new ReplicaSide(host, this.#history, this.#primary, this.failover);
    this.#resynchronization = new Resynchronization(host, this.#history, this.#primary, () =>
      this.isReplica ? host.masterSessionDbIndex() : this.#primary.selectedDb,
    );
    this.acknowledgements = new Acknowledgements(host, this.#primary);
  }

  // For the cluster state machine

  /** Offset to announce: a master's master_repl_offset, a replica's processed offset (0 when it has neither link nor cached master). */
  offset(): number {
    if (!this.isReplica) return this.#history.offset;
    return Math.max(0, this.#link.processedOffset ?? 0);
  }

  masterAddress(): MasterAddress | null {
    return this.#link.master;
  }

  isMasterLinkUp(): boolean {
    return this.#link.state === 'connected';
  }

  /** The authentication error (NOPERM, WRONGPASS...) with which our master rejected us, or null. */
  get refusal(): ByteString | null {
    return this.#link.refusal;
  }

  /** Unix ms of the last byte from the master; 0 while the link is down. */
  lastMasterInteractionMs(): number {
    return this.#link.lastInteractionMs ?? 0;
  }

  /** When the link to the master went down, in Unix ms; 0 if it is up, never was, or this node is a master. */
  masterLinkDownSinceMs(): number {
    return this.#link.downSinceMs;
  }

  /** Starts replicating from this address. @param knowsStream false if the dataset cannot be continued by a partial resync. */
  replicateFrom(host: string, port: number, knowsStream = true): void {
    this.#link.follow({ host, port }, knowsStream);
  }

  /** Makes a node that is still loading a replica of this master, without connecting. */
  nameMaster(master: MasterAddress): void {
    this.#link.nameMaster(master);
  }

  /** CLIENT KILL of the master link, which then reconnects and tries a partial resync. */
  disconnectMaster(): void {
    this.#link.disconnect();
  }

  /** Continues the master's stream after a client pause. */
  resumeStream(): void {
    this.#link.resumeStream();
  }

  /** Stops being a replica: the replication id changes, the old one is kept as second id. */
  stopReplicating(): void {
    this.#link.stop();
  }

  // Skipping idle time

  /**
   * Until when only heartbeats happen (Unix ms, possibly infinite), or null if replication is busy. Idle means that all
   * replicas have acknowledged everything but Sentinels' hellos, and that a replica is up to date or cannot reach its
   * master.
   */
  idleUntil(): number | null {
    if (this.failover.state !== 'no-failover' || (this.isReplica && !this.#link.isIdle)) return null;
    return this.#primary.idleUntil(!this.isReplica);
  }

  /** The pings that this node would have sent to its replicas in the time that was just skipped. */
  heartbeatsWithin(durationMs: number): SkippedPings | null {
    return this.isReplica ? null : this.#primary.heartbeatsWithin(durationMs);
  }

  /** Updates offsets and timestamps as if heartbeats had been exchanged for this long. @param pings the skipped pings. */
  skipHeartbeats(durationMs: number, pings: SkippedPings | undefined): void {
    const isCut = this.isReplica && !this.isMasterLinkUp();
    const bytes = this.#primary.skipHeartbeats(durationMs, isCut ? 0 : (pings?.count ?? 0));
    if (pings !== undefined) this.#link.skipHeartbeats(pings.lastAgoMs, bytes);
  }

  /** Updates the stream as if the master had got a Sentinel's hello `count` times in the time that was just skipped. */
  skipHellos(command: ByteString, count: number): void {
    if (this.isReplica && !this.isMasterLinkUp()) return;
    this.#link.skipHeartbeats(0, this.#primary.skipCommands(command, count));
  }

  /** True when an online replica has not acknowledged the whole stream. */
  get awaitsAcknowledgement(): boolean {
    return this.replicas.some(
      ({ state, ackOffset }) => state === 'online' && ackOffset !== this.streamOffset,
    );
  }

  /** Sends the master the acknowledgement that the cron sends once a second. */
  acknowledge(): void {
    this.#link.acknowledge();
  }

  /**
   * Resets the timestamps as if both ends of every link had just heard from each other. The next cron run sends a ping.
   */
  restartTiming(): void {
    this.#primary.restartTiming();
    this.#link.skipHeartbeats(0, 0);
  }

  /** Moves timestamps after a shift of the clock. */
  shiftTime(byMs: number): void {
    this.#primary.shiftTime(byMs);
    this.#resynchronization.shiftTime(byMs);
    this.#link.shiftTime(byMs);
    this.failover.shiftTime(byMs);
  }

  // Replication state

  get isReplica(): boolean {
    return this.#link.master !== null;
  }

  get linkState(): LinkState {
    return this.#link.state;
  }

  /** master_repl_offset: what a session's lastWriteOffset becomes after a write. */
  get streamOffset(): number {
    return this.#history.offset;
  }

  /** The offset at which a replica has every write, although pings may follow. */
  get lastWriteOffset(): number {
    return this.#history.lastWriteOffset;
  }

  /** master_replid and master_replid2. */
  get replicationId(): string {
    return this.#history.replicationId;
  }

  get secondReplicationId(): string {
    return this.#history.secondId;
  }

  /** second_repl_offset: the second id is valid below it. */
  get secondReplicationOffset(): number {
    return this.#history.secondOffset;
  }

  get replicas(): readonly ConnectedReplica[] {
    return this.#primary.replicas;
  }

  /** Finds a replica by its announced port, and its announced IP or else that of its connection. */
  findReplica(host: string, port: number): ConnectedReplica | undefined {
    return this.#primary.find(host, port);
  }

  /** The number of replicas that had acknowledged within min-replicas-max-lag when they were last counted. */
  get goodReplicas(): number {
    return this.#primary.goodReplicas;
  }

  /** Recounts the good replicas, after min-replicas-to-write or min-replicas-max-lag has changed. */
  refreshGoodReplicas(): void {
    this.#primary.refreshGoodReplicas();
  }

  /**
   * Whether there are enough good replicas for min-replicas-to-write; always true on a replica and when a directive
   * switches it off.
   */
  hasEnoughGoodReplicas(): boolean {
    const needed = this.#host.config['min-replicas-to-write'];
    if (this.isReplica || needed === 0 || this.#host.config['min-replicas-max-lag'] === 0) return true;
    return this.#primary.goodReplicas >= needed;
  }

  /** The lines of INFO replication, after its header. */
  describeReplication(): (readonly [name: string, value: string])[] {
    return describeReplication(this.#described());
  }

  /** The reply of ROLE. */
  role(): Reply {
    return describeRole(this.#described());
  }

  // Input from the node

  /**
   * The dataset's position in the stream, for an RDB file; null for a master without a backlog, and for a replica with
   * neither a link nor a cached master.
   */
  get point(): ReplicationPoint | null {
    const isInStream = this.isReplica ? this.#link.processedOffset !== null : this.#history.backlog !== null;
    if (!isInStream) return null;
    return {
      streamDbIndex: this.isReplica ? this.#host.masterSessionDbIndex() : this.#primary.selectedDb,
      replicationId: this.#history.replicationId,
      replicationOffset: this.#history.offset,
    };
  }

  /** Adopts the position saved in a loaded RDB file. A master keeps it as its second replication id. */
  adoptSavedPoint(point: ReplicationPoint, isReplica: boolean): void {
    const { replicationId, replicationOffset, streamDbIndex } = point;
    if (isReplica) this.#link.savedDbIndex = streamDbIndex;
    if (isReplica) this.#history.adopt(replicationId, replicationOffset);
    else this.#history.continueFrom(replicationId, replicationOffset);
  }

  /** Asks all replicas for their offset, unless writes are paused. SHUTDOWN waits for them. */
  requestAcks(): void {
    if (!this.#host.isStreamPaused()) this.#primary.requestAcks();
  }

  /** Runs the replication cron. Call it every second. */
  cron(): void {
    // During a FAILOVER, fastCron() runs the cron instead, ten times as often, as in Redis.
    if (this.failover.state === 'no-failover') this.#cron();
  }

  /** Runs the replication cron during a FAILOVER. Call it every 100 ms. */
  fastCron(): void {
    if (this.failover.takesTick()) this.#cron();
  }

  /** Starts the waiting replicas' full sync now, without repl-diskless-sync-delay. */
  serveWaitingReplicas(): void {
    this.#resynchronization.serveWaiting();
  }

  /** A child process ended, so waiting replicas can get their snapshot. */
  onChildEnded(): void {
    this.#resynchronization.startWaiting();
  }

  /** Call this after each input, before the node's output is flushed. */
  beforeSleep(): void {
    this.acknowledgements.beforeSleep();
    this.failover.check();
    this.#history.backlog?.trim();
  }

  /**
   * Adds a command to the stream; the caller adds MULTI and EXEC. Does nothing on a replica.
   * @param dbIndex -1 if the command needs no database.
   */
  propagate(dbIndex: number, argv: readonly ByteString[]): void {
    if (!this.isReplica) this.#primary.propagate(dbIndex, argv);
  }

  /** Selects a database in a master's stream, for skipWrites(). */
  select(dbIndex: number): void {
    this.#primary.select(dbIndex);
  }

  /**
   * Adds writes to the stream without sending them. Call it on a master and on all its replicas, at one offset.
   * @param lengths the size of each command in bytes.
   * @param commands is called only if a partial resync needs them.
   */
  skipWrites(lengths: readonly number[], commands: () => ByteString[][]): void {
    this.#link.skipHeartbeats(0, this.#primary.skipWrites(lengths, commands));
  }

  /** DEBUG CHANGE-REPL-ID: a new id, and no second one. */
  changeReplicationId(): void {
    this.#history.restart();
  }

  /** Bytes that the backlog holds. */
  get backlogBytes(): number {
    return this.#history.backlog?.length ?? 0;
  }

  /**
   * Empties the backlog for reset(), because it counts towards maxmemory. A replica that is in sync can still continue
   * from its offset.
   */
  emptyBacklog(): void {
    if (this.#history.backlog === null) return;
    this.#history.dropBacklog();
    this.#history.createBacklog();
  }

  /** Applies a new repl-backlog-size. */
  resizeBacklog(): void {
    this.#history.backlog?.trim();
  }

  /** Forgets a session that has ended. Sessions that are not replicas are ignored. */
  removeSession(session: ReplicaSession): void {
    this.#primary.remove(session);
  }

  /** A replica sent a newline as a keep-alive while loading. */
  onReplicaNewline(session: ReplicaSession): void {
    const replica = this.#primary.attachedBy(session);
    if (replica !== undefined) replica.ackAtMs = this.#host.clock.nowMs();
  }

  /** REPLCONF. @param argv the whole command. */
  onReplconf(session: ReplicaSession, argv: readonly ByteString[]): Reply {
    const replica = this.#primary.replicaOf(session);
    const actions = {
      onAck: (offset: number, aofOffset: number | null) => this.#primary.onAck(replica, offset, aofOffset),
      onGetAck: () => this.#link.sendAck(),
    };
    return applyReplconf(replica, argv, actions, this.#host.version ?? DEFAULT_VERSION);
  }

  /** PSYNC and SYNC. @param argv the whole command. */
  onSync(session: ReplicaSession, argv: readonly ByteString[]): Reply {
    if (session.isMonitor || this.#primary.attachedBy(session) !== undefined) return NO_REPLY;
    const isPsync = argv[0]!.toLowerCase() === 'psync';
    if (isPsync && asCString(argv[3] ?? '').toLowerCase() === 'failover') {
      const error = this.#takeOver(session, argv[1]!);
      if (error !== null) return error;
    }
    if (this.failover.state !== 'no-failover') return errors.SYNC_WHILE_FAILING_OVER;
    if (this.isReplica && !this.isMasterLinkUp()) return errors.MASTER_LINK_DOWN;
    if (session.pendingBytes > 0) return errors.SYNC_WITH_PENDING_OUTPUT;
    const replica = this.#primary.replicaOf(session);
    if (replica.isFiltered && !replica.understandsEof) return errors.FILTER_NEEDS_EOF;
    this.#host.log('notice', `Replica ${replica.name} asks for synchronization`);
    replica.usesSync = !isPsync;
    if (isPsync) {
      const offset = parseInteger(argv[2]!);
      if (offset === null) {
        this.#host.log('warning', `Replica ${replica.name} asks for synchronization but with a wrong offset`);
        return errors.NOT_AN_INTEGER;
      }
      if (this.#resynchronization.tryPartial(replica, argv[1]!, Number(offset))) {
        this.#host.stats.syncPartialOk++;
        return NO_REPLY;
      }
      if (!argv[1]!.startsWith('?')) this.#host.stats.syncPartialError++;
    }
    this.#host.stats.syncFull++;
    this.#resynchronization.startFull(replica);
    return NO_REPLY;
  }

  /** PSYNC ... FAILOVER: our master hands its role to us. */
  #takeOver(session: ReplicaSession, replicationId: ByteString): ErrorReply | null {
    this.#host.log('notice', `Failover request received for replid ${replicationId}.`);
    if (!this.isReplica) return errors.PSYNC_FAILOVER_TO_MASTER;
    if (replicationId.toLowerCase() !== this.#history.replicationId) return errors.PSYNC_FAILOVER_WRONG_ID;
    this.#link.stop();
    this.#host.log(
      'notice',
      `MASTER MODE enabled (failover request from 'id=${session.id} addr=${session.address}')`,
    );
    return null;
  }

  /** Runs the periodic steps, in the order of Redis's replicationCron. */
  #cron(): void {
    this.failover.check();
    this.#link.cron();
    const isFailoverPause =
      (this.failover.hasTimeLimit || this.#host.isManualFailoverInProgress()) && this.#host.isStreamPaused();
    this.#primary.cron(!this.isReplica, isFailoverPause);
    this.#resynchronization.startWaiting();
    this.#primary.refreshGoodReplicas();
  }

  #described(): ReplicationView {
    return {
      host: this.#host,
      history: this.#history,
      primary: this.#primary,
      link: this.#link,
      failoverState: this.failover.state,
    };
  }
}
