/** Serves PSYNC and SYNC: from the backlog if possible, otherwise with a snapshot (syncCommand in replication.c). */
import { DEFAULT_VERSION } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import * as errors from '../resp/errors/index.js';
import { secondsSince } from '../time/seconds.js';
import type { ReplicationHistory } from './history.js';
import type { PrimarySide } from './primary-side.js';
import type { ConnectedReplica } from './replica.js';
import type { ReplicationHost } from './replication-host.js';
import { SnapshotTransfer } from './snapshot-transfer.js';

const EOF_MARK_LENGTH = 40;
const VALKEY_9 = 0x90000;
const hasOwnFiles = since({ valkey: '9.0.0' });

export class Resynchronization {
  readonly #host: ReplicationHost;
  readonly #history: ReplicationHistory;
  readonly #primary: PrimarySide;
  /** The database selected in the stream, whether it is ours or our master's. */
  readonly #streamDbIndex: () => number;
  /** The latest transfer. It is active while replicas wait for it. */
  #transfer: SnapshotTransfer | null = null;

  constructor(
    host: ReplicationHost,
    history: ReplicationHistory,
    primary: PrimarySide,
    streamDbIndex: () => number,
  ) {
    this.#host = host;
    this.#history = history;
    this.#primary = primary;
    this.#streamDbIndex = streamDbIndex;
  }

  shiftTime(byMs: number): void {
    this.#transfer?.shiftTime(byMs);
  }

  /** PSYNC: continues from the backlog if it can. @returns false when a full resynchronization is needed. */
  tryPartial(replica: ConnectedReplica, replicationId: ByteString, offset: number): boolean {
    if (!this.#sharesHistory(replica, replicationId, offset)) return false;
    const { backlog } = this.#history;
    if (backlog === null || !backlog.covers(offset)) {
      this.#log(
        'notice',
        `Unable to partial resync with replica ${replica.name} for lack of backlog (Replica request was: ${offset}).`,
      );
      if (offset > this.#history.offset) {
        this.#log(
          'warning',
          `Warning: replica ${replica.name} tried to PSYNC with an offset that is greater than the master replication offset.`,
        );
      }
      return false;
    }
    const { session } = replica;
    const pieces = backlog.readFrom(offset);
    this.#primary.attach(replica);
    session.sendRaw(
      replica.understandsPsync2 ? `+CONTINUE ${this.#history.replicationId}\r\n` : '+CONTINUE\r\n',
    );
    let sent = 0;
    for (const piece of pieces) {
      session.sendRaw(piece);
      sent += piece.length;
    }
    this.#log(
      'notice',
      `Partial resynchronization request from ${replica.name} accepted. Sending ${sent} bytes of backlog starting from offset ${offset}.`,
    );
    this.#primary.putOnline(replica, 'partial');
    return true;
  }

  /**
   * Joins a running full sync or starts one: now, after repl-diskless-sync-delay, or when the running child has ended.
   */
  startFull(replica: ConnectedReplica): void {
    replica.state = 'waiting-for-snapshot';
    this.#primary.attach(replica);
    if (this.#primary.replicas.length === 1 && this.#history.backlog === null) {
      // Earlier writes were not recorded under this id, so the stream needs a new id.
      this.#history.restart();
      this.#history.createBacklog();
      this.#log(
        'notice',
        `Replication backlog created, my new replication IDs are '${this.#history.replicationId}' and '${this.#history.secondId}'`,
      );
    }
    const { config, saver } = this.#host;
    const running = saver?.running ?? null;
    if (running === 'disk') {
      if (this.#transfer?.join(replica) === true) this.#log('notice', 'Waiting for end of BGSAVE for SYNC');
      else
        this.#log(
          'notice',
          "Can't attach the replica to the current BGSAVE. Waiting for next BGSAVE for SYNC",
        );
    } else if (running === 'sockets') {
      this.#log('notice', 'Current BGSAVE has socket target. Waiting for next BGSAVE for SYNC');
    } else if (
      config['repl-diskless-sync'] &&
      replica.understandsEof &&
      config['repl-diskless-sync-delay'] > 0
    ) {
      this.#log('notice', 'Delay next BGSAVE for diskless SYNC');
    } else if (running !== null) {
      this.#log(
        'notice',
        'No BGSAVE in progress, but another BG operation is active. BGSAVE for replication delayed',
      );
    } else {
      this.#sendSnapshot(this.#waitingLike(replica));
    }
  }

  /** Starts the snapshot for replicas that have waited long enough. Runs in the cron, and when a child ends. */
  startWaiting(): void {
    const { config, clock, saver } = this.#host;
    if ((saver?.running ?? null) !== null) return;
    const first = this.#primary.replicas.find((replica) => replica.state === 'waiting-for-snapshot');
    if (first === undefined) return;
    const waiting = this.#waitingLike(first);
    const nowMs = clock.nowMs();
    const longest = Math.max(
      ...waiting.map(({ session }) => secondsSince(session.lastInteractionMs, clock, nowMs)),
    );
    const maxReplicas = config['repl-diskless-sync-max-replicas'];
    if (
      !config['repl-diskless-sync'] ||
      (maxReplicas > 0 && waiting.length >= maxReplicas) ||
      longest >= config['repl-diskless-sync-delay']
    ) {
      this.#sendSnapshot(waiting);
    }
  }

  /** Starts the snapshot for the waiting replicas immediately. */
  serveWaiting(): void {
    const first = this.#primary.replicas.find((replica) => replica.state === 'waiting-for-snapshot');
    if (first !== undefined) this.#sendSnapshot(this.#waitingLike(first));
  }

  #sharesHistory(replica: ConnectedReplica, replicationId: ByteString, offset: number): boolean {
    const wanted = replicationId.toLowerCase();
    const { replicationId: firstId, secondId, secondOffset } = this.#history;
    if (wanted === firstId || (wanted === secondId && offset <= secondOffset)) return true;
    if (wanted.startsWith('?')) {
      this.#log('notice', `Full resync requested by replica ${replica.name}`);
    } else if (wanted === secondId) {
      this.#log(
        'notice',
        `Partial resynchronization not accepted: Requested offset for second ID was ${offset}, but I can reply up to ${secondOffset}`,
      );
    } else {
      this.#log(
        'notice',
        `Partial resynchronization not accepted: Replication ID mismatch (Replica asked for '${replicationId}', my replication IDs are '${firstId}' and '${secondId}')`,
      );
    }
    return false;
  }

  /** The waiting replicas that can share a snapshot with this one. */
  #waitingLike(replica: ConnectedReplica): ConnectedReplica[] {
    return this.#primary.replicas.filter(
      (other) =>
        other.state === 'waiting-for-snapshot' &&
        other.hasRequirementsOf(replica) &&
        this.#isOlder(other) === this.#isOlder(replica),
    );
  }

  /** Valkey 9 has a new RDB format, but sends the old one to older replicas so that clusters can be upgraded. */
  #isOlder(replica: ConnectedReplica): boolean {
    return hasOwnFiles(this.#host.version ?? DEFAULT_VERSION) && replica.version < VALKEY_9;
  }

  #sendSnapshot(replicas: readonly ConnectedReplica[]): void {
    const [first] = replicas;
    if (first === undefined) return;
    const { config } = this.#host;
    const withEofMark =
      (config['repl-diskless-sync'] || first.isFiltered) &&
      replicas.every((replica) => replica.understandsEof);
    this.#log('notice', `Starting BGSAVE for SYNC with target: ${withEofMark ? 'replicas sockets' : 'disk'}`);
    const rdb = this.#host.createSnapshot({
      streamDbIndex: this.#streamDbIndex(),
      replicationId: this.#history.replicationId,
      replicationOffset: this.#history.offset,
      excludeData: first.excludeData,
      excludeFunctions: first.excludeFunctions,
      isForOlder: this.#isOlder(first),
    });
    if (rdb === null) {
      this.#refuse(replicas);
      return;
    }
    // The stream after the snapshot must start with SELECT, because the replica may be in another database.
    this.#primary.forgetSelectedDb();
    const mark = withEofMark ? this.#host.random.hex(EOF_MARK_LENGTH) : null;
    const transfer = new SnapshotTransfer(this.#host, this.#history, this.#primary, { rdb, mark }, replicas);
    this.#transfer = transfer;
    const { saver } = this.#host;
    if (saver === undefined) transfer.onEnd({ signal: 0, failed: false });
    else saver.start(rdb, withEofMark ? 'sockets' : 'disk', transfer);
  }

  #refuse(replicas: readonly ConnectedReplica[]): void {
    this.#log('warning', 'BGSAVE for replication failed');
    for (const { session } of replicas) {
      this.#primary.remove(session);
      session.isReplica = false;
      session.sendRaw(`-${errors.SNAPSHOT_FAILED.text}\r\n`);
      session.closeAfterReply = true;
    }
  }

  #log(level: 'notice' | 'warning', text: string): void {
    this.#host.log(level, text);
  }
}
