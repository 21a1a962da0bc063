/** The replication ids, offset and backlog of a node, shared by its master and replica sides. */
import type { ByteString } from '../resp/byte-string.js';
import { ReplicationBacklog } from './backlog.js';
import type { ReplicationHost } from './replication-host.js';

const ID_LENGTH = 40;
const NO_ID = '0'.repeat(ID_LENGTH);
const NO_OFFSET = -1;

export class ReplicationHistory {
  readonly #host: ReplicationHost;
  /** master_replid */
  replicationId: string;
  /** master_replid2: an earlier replication id, valid up to secondOffset - 1. */
  secondId = NO_ID;
  secondOffset = NO_OFFSET;
  /** master_repl_offset: the offset of the stream's last byte. */
  offset = 0;
  /**
   * A replica at this offset has every write. What follows in the stream, such as PING or a Sentinel's hello, changes
   * no data.
   */
  lastWriteOffset = 0;
  backlog: ReplicationBacklog | null = null;
  /** The backlog keeps all data from this offset on. */
  neededFrom: () => number = () => Number.POSITIVE_INFINITY;

  constructor(host: ReplicationHost) {
    this.#host = host;
    this.replicationId = host.random.hex(ID_LENGTH);
  }

  /** Generates a new replication id and clears the second one. */
  restart(): void {
    this.replicationId = this.#host.random.hex(ID_LENGTH);
    this.clearSecondId();
  }

  /**
   * Moves the replication id to the second id and generates a new one (shiftReplicationId), so that PSYNC with the old id
   * still works.
   */
  branch(): void {
    this.secondId = this.replicationId;
    // Add 1, because PSYNC names the first byte that the replica does not have.
    this.secondOffset = this.offset + 1;
    this.replicationId = this.#host.random.hex(ID_LENGTH);
    this.#host.log(
      'notice',
      `Setting secondary replication ID to ${this.secondId}, valid up to offset: ${this.secondOffset}. New replication ID is ${this.replicationId}`,
    );
  }

  /** The master changed its id; `oldId` stays valid for what came before. */
  followNewId(oldId: string, newId: string): void {
    this.secondId = oldId;
    this.secondOffset = this.offset + 1;
    this.replicationId = newId;
  }

  /** Adopts the master's replication id and offset, after a full sync or from a loaded RDB file. */
  adopt(replicationId: string, offset: number): void {
    this.replicationId = replicationId;
    this.offset = offset;
    this.lastWriteOffset = offset;
    this.clearSecondId();
  }

  /** A master loaded data saved at this position, so its replicas can resync partially. */
  continueFrom(oldId: string, offset: number): void {
    this.secondId = oldId;
    this.secondOffset = offset + 1;
    this.offset += offset;
    this.lastWriteOffset = this.offset;
    this.createBacklog();
  }

  clearSecondId(): void {
    this.secondId = NO_ID;
    this.secondOffset = NO_OFFSET;
  }

  createBacklog(): void {
    this.backlog ??= new ReplicationBacklog(
      () => this.#host.config['repl-backlog-size'],
      this.offset + 1,
      () => this.neededFrom(),
    );
  }

  dropBacklog(): void {
    this.backlog = null;
  }

  /** Appends to the stream. Does nothing without a backlog, because then there are no replicas. */
  append(bytes: ByteString | Uint8Array): void {
    if (this.backlog === null) return;
    this.backlog.append(bytes);
    this.offset += bytes.length;
  }

  /** Appends writes of these lengths, whose bytes are produced when they are needed. @returns their size. */
  reserve(lengths: readonly number[], produce: () => Uint8Array): number {
    if (this.backlog === null) return 0;
    const bytes = lengths.reduce((sum, length) => sum + length, 0);
    this.backlog.reserve(lengths, produce);
    this.offset += bytes;
    this.lastWriteOffset = this.offset;
    return bytes;
  }

  /** Appends the same text several times, for skipped heartbeats. */
  appendRepeated(text: ByteString, times: number): void {
    if (this.backlog === null) return;
    this.backlog.appendRepeated(text, times);
    this.offset += text.length * times;
  }
}
