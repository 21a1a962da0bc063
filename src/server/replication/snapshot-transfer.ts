/**
 * One snapshot being sent to replicas, from disk or diskless, while their stream is held back (updateSlavesWaitingBgsave and
 * rdbPipeReadHandler in replication.c).
 */

import { secondsSince } from '../time/seconds.js';
import type { ReplicationHistory } from './history.js';
import type { PrimarySide } from './primary-side.js';
import type { ConnectedReplica } from './replica.js';
import type { ReplicationHost, SnapshotOutcome } from './replication-host.js';

/** The capacity of the pipe from the child, which can exit only when at most this is left to send. */
const PIPE_BYTES = 64 * 1024;

export interface Snapshot {
  readonly rdb: Uint8Array;
  /** The EOF mark of a diskless transfer; null for one from disk, whose length is sent first. */
  readonly mark: string | null;
}

export class SnapshotTransfer {
  readonly #host: ReplicationHost;
  readonly #primary: PrimarySide;
  readonly #snapshot: Snapshot;
  readonly #replicationId: string;
  readonly #offset: number;
  readonly #replicas: ConnectedReplica[] = [];
  /** For each slow replica: its unread bytes, and since when that number has not changed. */
  readonly #slow = new Map<ConnectedReplica, { readonly bytes: number; sinceMs: number }>();
  #sentBytes = 0;
  #isAbandoned = false;

  constructor(
    host: ReplicationHost,
    history: ReplicationHistory,
    primary: PrimarySide,
    snapshot: Snapshot,
    replicas: readonly ConnectedReplica[],
  ) {
    this.#host = host;
    this.#primary = primary;
    this.#snapshot = snapshot;
    this.#replicationId = history.replicationId;
    this.#offset = history.offset;
    for (const replica of replicas) {
      this.#announceTo(replica);
      replica.isStreamedTo = snapshot.mark !== null;
      if (snapshot.mark !== null) replica.session.sendRaw(`$EOF:${snapshot.mark}\r\n`);
    }
  }

  /**
   * Adds a replica to a running disk-based transfer. @returns false if it cannot join, as when its capabilities or
   * filters do not match.
   */
  join(replica: ConnectedReplica): boolean {
    if (this.#snapshot.mark !== null) return false;
    const other = this.#waiting.find((waiting) => !waiting.snapshotOnly || replica.snapshotOnly);
    if (other === undefined || !replica.hasRequirementsOf(other) || !replica.hasCapabilitiesOf(other))
      return false;
    this.#announceTo(replica);
    replica.heldFrom = other.heldFrom;
    replica.session.heldBytes = other.session.heldBytes;
    return true;
  }

  /** Sends the next part of a diskless snapshot, or abandons the child if no replica waits. `part` is from 0 to 1. */
  onProgress(part: number): void {
    if (this.#isAbandoned) return;
    if (this.#waiting.length === 0) {
      this.#isAbandoned = true;
      if (this.#snapshot.mark !== null) {
        this.#log('warning', 'Diskless rdb transfer, last replica dropped, killing fork child.');
      }
      this.#host.saver?.abandon();
    } else if (this.#snapshot.mark !== null) {
      this.#sendUpTo(Math.floor(this.#snapshot.rdb.length * part));
    }
  }

  shiftTime(byMs: number): void {
    for (const slow of this.#slow.values()) slow.sinceMs += byMs;
  }

  isHeldUp(): boolean {
    for (const replica of this.#waiting) {
      const bytes = replica.session.untakenBytes ?? 0;
      if (bytes <= PIPE_BYTES) this.#slow.delete(replica);
      else if (this.#slow.get(replica)?.bytes !== bytes)
        this.#slow.set(replica, { bytes, sinceMs: this.#host.clock.nowMs() });
    }
    this.#disconnectStuck();
    return this.#slow.size > 0;
  }

  #disconnectStuck(): void {
    const { clock, config } = this.#host;
    for (const [replica, { sinceMs }] of this.#slow) {
      const isStuck = secondsSince(sinceMs, clock) > config['repl-timeout'];
      if (isStuck && !replica.isGone) {
        this.#log('warning', `Disconnecting timedout replica (full sync): ${replica.name}`);
        this.#primary.disconnect(replica, 'replica timeout');
      }
      if (isStuck || replica.isGone) this.#slow.delete(replica);
    }
  }

  /** The child has exited. */
  onEnd({ signal, failed }: SnapshotOutcome): void {
    const { mark, rdb } = this.#snapshot;
    const hasWorked = signal === 0 && !failed;
    if (mark !== null) {
      if (hasWorked) {
        this.#sendUpTo(rdb.length);
        for (const { session } of this.#waiting) session.sendRaw(mark, false);
        const { length } = this.#waiting;
        this.#log('notice', `Diskless rdb transfer, done reading from pipe, ${length} replicas still up.`);
        this.#log('notice', 'Background RDB transfer terminated with success');
      } else if (signal === 0) {
        this.#log('warning', 'Background transfer error');
      } else {
        this.#log('warning', `Background transfer terminated by signal ${signal}`);
      }
    }
    for (const replica of this.#waiting) {
      if (hasWorked) this.#finish(replica);
      else this.#giveUp(replica);
    }
  }

  /** The replicas that are still connected and waiting. */
  get #waiting(): ConnectedReplica[] {
    return this.#replicas.filter((replica) => replica.state === 'snapshot-under-way' && !replica.isGone);
  }

  #announceTo(replica: ConnectedReplica): void {
    this.#replicas.push(replica);
    replica.state = 'snapshot-under-way';
    replica.heldFrom = replica.snapshotOnly ? null : this.#offset + 1;
    if (replica.usesSync) return;
    replica.session.sendRaw(`+FULLRESYNC ${this.#replicationId} ${this.#offset}\r\n`);
  }

  #sendUpTo(end: number): void {
    if (end <= this.#sentBytes) return;
    const piece = this.#snapshot.rdb.subarray(this.#sentBytes, end);
    this.#sentBytes = end;
    for (const { session } of this.#waiting) {
      session.sendRaw(piece, false);
      session.flush?.();
    }
  }

  #finish(replica: ConnectedReplica): void {
    const { session } = replica;
    const { mark, rdb } = this.#snapshot;
    if (mark === null) {
      session.sendRaw(`$${rdb.length}\r\n`);
      session.sendRaw(rdb, false);
    }
    if (replica.snapshotOnly) {
      replica.state = 'snapshot-only';
      session.closeAfterReply = true;
      this.#log(
        'notice',
        `RDB transfer completed, rdb only replica (${replica.name}) should be disconnected asap`,
      );
      return;
    }
    if (mark !== null) {
      this.#log(
        'notice',
        `Streamed RDB transfer with replica ${replica.name} succeeded (socket). Waiting for REPLCONF ACK from replica to enable streaming`,
      );
    }
    this.#primary.putOnline(replica, 'full');
    this.#log('notice', `Synchronization with replica ${replica.name} succeeded`);
    // After an EOF mark the stream waits for the replica's first acknowledgement, so that the mark is the last thing it
    // reads.
    if (mark === null) this.#primary.startStream(replica);
  }

  #giveUp(replica: ConnectedReplica): void {
    this.#log('warning', 'SYNC failed. BGSAVE child returned an error');
    this.#primary.disconnect(replica, 'no snapshot');
  }

  #log(level: 'notice' | 'warning', text: string): void {
    this.#host.log(level, text);
  }
}
