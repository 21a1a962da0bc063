/** The master's side of replication: tracks the replicas, feeds them the stream, and times them out (replication.c, "MASTER"). */

import { DEFAULT_VERSION } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { piecesToBytes } from '../resp/pieces.js';
import { encodeRequest, requestPieces } from '../resp/request-encoder.js';
import { secondsSince, shiftTimestamp } from '../time/seconds.js';
import type { ReplicationHistory } from './history.js';
import { ConnectedReplica } from './replica.js';
import type { ReplicaSession, ReplicationHost } from './replication-host.js';

/** Without a backlog, each command for the AOF adds one to the offset, because WAITAOF needs it to grow. */
const countsWithoutReplicas = since('7.2');

/** No database is selected in the stream: the next command is preceded by SELECT. */
const NOTHING_SELECTED = -1;
const PING = encodeRequest(['PING']);
const GETACK = encodeRequest(['REPLCONF', 'GETACK', '*']);

export const HELLO_CHANNEL = '__sentinel__:hello';

export interface SkippedPings {
  readonly count: number;
  /** How long ago the last ping would have been sent. */
  readonly lastAgoMs: number;
}

export class PrimarySide {
  readonly #host: ReplicationHost;
  readonly #history: ReplicationHistory;
  /** The open sessions that sent REPLCONF, PSYNC or SYNC. */
  readonly #known = new Map<ReplicaSession, ConnectedReplica>();
  /** The replicas that have sent PSYNC or SYNC, oldest first. */
  readonly #attached: ConnectedReplica[] = [];
  /** Database that the stream has selected (slaveseldb). */
  #selectedDb = NOTHING_SELECTED;
  #noReplicasSinceMs: number;
  #goodReplicas = 0;
  #cronRuns = 0;
  /**
   * The offset after which the stream has only pings and Sentinels' hellos; null if no hello has followed the last
   * other command.
   */
  #hellosFrom: number | null = null;
  /** When the test kit skips idle time, the cron is credited in whole seconds. This is the remainder. */
  #skippedPartMs = 0;
  /** When the cron last ran, on the steady clock; null before its first run. */
  #lastCronMs: number | null = null;

  constructor(host: ReplicationHost, history: ReplicationHistory) {
    this.#host = host;
    this.#history = history;
    this.#noReplicasSinceMs = host.clock.nowMs();
    history.neededFrom = () => this.#firstHeldOffset;
  }

  get replicas(): readonly ConnectedReplica[] {
    return this.#attached;
  }

  get goodReplicas(): number {
    return this.#goodReplicas;
  }

  /** The database that the stream has selected, for the RDB field repl-stream-db. */
  get selectedDb(): number {
    return Math.max(0, this.#selectedDb);
  }

  /** The replica state of a session, created on first use. */
  replicaOf(session: ReplicaSession): ConnectedReplica {
    let replica = this.#known.get(session);
    if (replica === undefined) {
      replica = new ConnectedReplica(session);
      this.#known.set(session, replica);
    }
    return replica;
  }

  /** The session's replica, if it has sent PSYNC or SYNC. */
  attachedBy(session: ReplicaSession): ConnectedReplica | undefined {
    const replica = this.#known.get(session);
    return replica === undefined || replica.state === null ? undefined : replica;
  }

  find(host: string, port: number): ConnectedReplica | undefined {
    const wanted = host.toLowerCase();
    return this.#attached.find(
      (replica) =>
        replica.ip.toLowerCase() === wanted &&
        (replica.listeningPort === port ||
          this.#host.isSamePort?.(wanted, replica.listeningPort, port) === true),
    );
  }

  attach(replica: ConnectedReplica): void {
    replica.session.isReplica = true;
    this.#attached.push(replica);
  }

  /** Marks the replica online. After a diskless sync, its stream still waits for its first acknowledgement. */
  putOnline(replica: ConnectedReplica, resync: 'full' | 'partial'): void {
    replica.state = 'online';
    // Reset the time of the last ACK, or the replica might time out at once.
    replica.ackAtMs = this.#host.clock.nowMs();
    this.refreshGoodReplicas();
    this.#host.emit({ kind: 'replica-online', replica: replica.name, resync, offset: this.#history.offset });
  }

  /** Forgets the replica of a session that has ended. */
  remove(session: ReplicaSession): void {
    const replica = this.#known.get(session);
    if (replica === undefined) return;
    this.#known.delete(session);
    replica.isGone = true;
    const index = this.#attached.indexOf(replica);
    if (index < 0) return;
    this.#attached.splice(index, 1);
    this.#host.log('notice', `Connection with replica ${replica.name} lost.`);
    if (this.#attached.length === 0) this.#noReplicasSinceMs = this.#host.clock.nowMs();
    this.refreshGoodReplicas();
    this.#host.emit({ kind: 'replica-gone', replica: replica.name });
  }

  /** Disconnects all replicas, so that they learn the new replication id. */
  disconnectAll(reason: string): void {
    for (const replica of [...this.#attached]) this.disconnect(replica, reason);
  }

  /** Adds a command to the stream. `dbIndex` is -1 if the command needs no database. */
  propagate(dbIndex: number, argv: readonly ByteString[]): void {
    if (this.#history.backlog === null) {
      // Without a backlog, a command is propagated only for the AOF, so only then is it counted.
      if (this.#host.config.appendonly) this.#countWithoutReplicas();
      return;
    }
    if (dbIndex >= 0) this.select(dbIndex);
    const isHello = argv[1] === HELLO_CHANNEL && argv[0] === 'PUBLISH';
    this.#hellosFrom = isHello ? (this.#hellosFrom ?? this.#history.offset) : null;
    for (const piece of requestPieces(argv)) this.feed(piece);
    if (!isHello) this.#history.lastWriteOffset = this.#history.offset;
  }

  /** Adds SELECT to the stream, unless that database is selected already. */
  select(dbIndex: number): void {
    if (this.#selectedDb === dbIndex || this.#history.backlog === null) return;
    this.feed(encodeRequest(['SELECT', String(dbIndex)]));
    this.#selectedDb = dbIndex;
  }

  /** Adds writes to the stream without sending them; see Replication.skipWrites(). @returns their size in bytes. */
  skipWrites(lengths: readonly number[], commands: () => ByteString[][]): number {
    this.#hellosFrom = null;
    return this.#history.reserve(lengths, () =>
      piecesToBytes(commands().flatMap((argv) => requestPieces(argv))),
    );
  }

  /** The next command that concerns a database is preceded by SELECT. */
  forgetSelectedDb(): void {
    this.#selectedDb = NOTHING_SELECTED;
    this.#hellosFrom = null;
  }

  /** Adds bytes to the stream: commands of our own, or what our master sent. */
  feed(bytes: ByteString | Uint8Array): void {
    this.#history.append(bytes);
    for (const replica of this.#attached) replica.feed(bytes);
  }

  /** Asks all replicas for their offset. */
  requestAcks(): void {
    if (this.#history.backlog === null) this.#countWithoutReplicas();
    else this.feed(GETACK);
    this.#hellosFrom = null;
  }

  /** Sends a replica the part of the stream that was held back during its full sync. */
  startStream(replica: ConnectedReplica): void {
    if (replica.heldFrom === null) return;
    replica.startStream(this.#history.backlog?.readFrom(replica.heldFrom) ?? []);
  }

  onAck(replica: ConnectedReplica, offset: number, aofOffset: number | null): void {
    replica.ackOffset = Math.max(replica.ackOffset, offset);
    if (aofOffset !== null) replica.aofAckOffset = Math.max(replica.aofAckOffset, aofOffset);
    replica.ackAtMs = this.#host.clock.nowMs();
    if (replica.heldFrom !== null && replica.state === 'online') this.startStream(replica);
  }

  /** Counts the online replicas that have acknowledged the stream up to that offset. */
  countAcks(offset: number): number {
    return this.#countOnline((replica) => replica.ackOffset >= offset);
  }

  /** Counts the online replicas that have fsynced the stream up to that offset. */
  countAofAcks(offset: number): number {
    return this.#countOnline((replica) => replica.aofAckOffset >= offset);
  }

  /** Counts the replicas that acknowledged something within min-replicas-max-lag. */
  refreshGoodReplicas(): void {
    const { config, clock } = this.#host;
    const maxLag = config['min-replicas-max-lag'];
    if (config['min-replicas-to-write'] === 0 || maxLag === 0) return;
    const nowMs = clock.nowMs();
    this.#goodReplicas = this.#countOnline(
      (replica) => secondsSince(replica.ackAtMs, this.#host.clock, nowMs) <= maxLag,
    );
  }

  /** Until when only heartbeats go to the replicas, or null if they are busy; see Replication.idleUntil(). */
  idleUntil(isMaster: boolean): number | null {
    const { offset, backlog } = this.#history;
    // Sentinels' hellos need no acknowledgement here, because they can arrive faster than replicas acknowledge them.
    const neededOffset = (isMaster ? this.#hellosFrom : null) ?? offset;
    const isIdle = ({ state, ackOffset, heldFrom }: ConnectedReplica): boolean =>
      state === 'online' && ackOffset >= neededOffset && ackOffset <= offset && heldFrom === null;
    if (!this.#attached.every(isIdle)) return null;
    const ttl = this.#host.config['repl-backlog-ttl'];
    if (!isMaster || this.#attached.length > 0 || backlog === null || ttl === 0)
      return Number.POSITIVE_INFINITY;
    // An unused backlog is freed after repl-backlog-ttl.
    return this.#noReplicasSinceMs + ttl * 1000;
  }

  /** The pings that the cron would have sent in the time that was just skipped; null when there are none. */
  heartbeatsWithin(durationMs: number): SkippedPings | null {
    const period = this.#host.config['repl-ping-replica-period'];
    const runs = this.#cronRuns + Math.floor((this.#skippedPartMs + durationMs) / 1000);
    const count = Math.ceil(runs / period) - Math.ceil(this.#cronRuns / period);
    if (this.#attached.length === 0 || count === 0) return null;
    if (this.#lastCronMs === null) return { count, lastAgoMs: 0 };
    const sinceCronMs = this.#host.clock.steadyMs() - durationMs - this.#lastCronMs;
    return { count, lastAgoMs: sinceCronMs + ((runs - 1) % period) * 1000 };
  }

  restartTiming(): void {
    this.#cronRuns = 0;
    this.#skippedPartMs = 0;
    for (const replica of this.#attached) replica.ackAtMs = this.#host.clock.nowMs();
  }

  shiftTime(byMs: number): void {
    this.#noReplicasSinceMs += byMs;
    for (const replica of this.#attached) replica.ackAtMs = shiftTimestamp(replica.ackAtMs, byMs);
  }

  /**
   * Accounts for skipped idle time.
   * @param pings the number of pings in it, ours or our master's.
   * @returns their size in bytes.
   */
  skipHeartbeats(durationMs: number, pings: number): number {
    const skippedMs = this.#skippedPartMs + durationMs;
    this.#cronRuns += Math.floor(skippedMs / 1000);
    this.#skippedPartMs = skippedMs % 1000;
    if (this.#lastCronMs !== null) this.#lastCronMs += durationMs;
    for (const replica of this.#attached) replica.ackAtMs += durationMs;
    return this.skipCommands(PING, pings);
  }

  /** Adds a command to the stream several times, as if the replicas had acknowledged it. @returns the size in bytes. */
  skipCommands(command: ByteString, count: number): number {
    const bytes = command.length * count;
    if (count > 0) this.#history.appendRepeated(command, count);
    for (const replica of this.#attached) replica.ackOffset += bytes;
    return bytes;
  }

  /** Restarts the countdown of repl-backlog-ttl. */
  restartIdleTime(): void {
    this.#noReplicasSinceMs = this.#host.clock.nowMs();
  }

  /**
   * The master's part of the replication cron. @param isMaster false on a replica, which only forwards its master's
   * stream.
   */
  cron(isMaster: boolean, isFailoverPause: boolean): void {
    const { config } = this.#host;
    if (this.#cronRuns % config['repl-ping-replica-period'] === 0 && this.#attached.length > 0) {
      // A PING would move the offset that the replica has to reach during a manual failover.
      if (isMaster && !isFailoverPause) this.feed(PING);
    }
    this.#cronRuns++;
    this.#lastCronMs = this.#host.clock.steadyMs();
    for (const replica of this.#attached) {
      if (replica.awaitsSnapshotFile) replica.session.sendRaw('\n', false);
    }
    this.#disconnectTimedOut();
    if (isMaster) this.#dropIdleBacklog();
  }

  #countWithoutReplicas(): void {
    if (countsWithoutReplicas(this.#host.version ?? DEFAULT_VERSION)) this.#history.offset++;
  }

  #disconnectTimedOut(): void {
    const nowMs = this.#host.clock.nowMs();
    for (const replica of [...this.#attached]) {
      if (replica.state !== 'online' || replica.usesSync) continue;
      if (secondsSince(replica.ackAtMs, this.#host.clock, nowMs) <= this.#host.config['repl-timeout'])
        continue;
      this.#host.log('warning', `Disconnecting timedout replica (streaming sync): ${replica.name}`);
      this.disconnect(replica, 'replica timeout');
    }
  }

  /**
   * Without a backlog, the offset no longer counts the stream's bytes, so freeing it also changes the replication id.
   */
  #dropIdleBacklog(): void {
    const { clock, config, log } = this.#host;
    const ttl = config['repl-backlog-ttl'];
    if (this.#attached.length > 0 || ttl === 0 || this.#history.backlog === null) return;
    if (secondsSince(this.#noReplicasSinceMs, clock) <= ttl) return;
    this.#history.restart();
    this.#history.dropBacklog();
    log('notice', `Replication backlog freed after ${ttl} seconds without connected replicas.`);
  }

  disconnect(replica: ConnectedReplica, reason: string): void {
    this.remove(replica.session);
    replica.session.close(reason);
  }

  get #firstHeldOffset(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { heldFrom } of this.#attached) {
      if (heldFrom !== null && heldFrom < first) first = heldFrom;
    }
    return first;
  }

  #countOnline(wanted: (replica: ConnectedReplica) => boolean): number {
    let count = 0;
    for (const replica of this.#attached) {
      if (replica.state === 'online' && wanted(replica)) count++;
    }
    return count;
  }
}
