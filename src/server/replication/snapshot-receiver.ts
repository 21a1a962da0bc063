/** Collects the snapshot that follows FULLRESYNC, with a length or an EOF mark (readSyncBulkPayload in replication.c). */
import { asBuffer } from '../resp/byte-string.js';
import { LineBuffer } from './line-buffer.js';

const MARK_LENGTH = 40;
const MAX_HEADER_LENGTH = 1023;

export type SnapshotProgress =
  | { readonly kind: 'more' }
  /** An empty line: the master is busy making the snapshot. */
  | { readonly kind: 'keep-alive' }
  | { readonly kind: 'refused'; readonly text: string }
  /** The header has arrived. */
  | { readonly kind: 'started' }
  | { readonly kind: 'complete' };

const MORE: SnapshotProgress = { kind: 'more' };

export class SnapshotReceiver {
  readonly #header = new LineBuffer(MAX_HEADER_LENGTH);
  #chunks: Uint8Array[] = [];
  #rest: Uint8Array = new Uint8Array(0);
  /** The EOF mark, if the header has no length. */
  #mark: Buffer | null = null;
  /** The snapshot's size; -1 before the header, and 0 if it ends with an EOF mark. */
  totalBytes = -1;
  receivedBytes = 0;

  get hasMark(): boolean {
    return this.#mark !== null;
  }

  push(chunk: Uint8Array): void {
    if (this.totalBytes < 0) this.#header.push(chunk);
    else this.#add(chunk);
  }

  /** Call until it returns `more`, `refused` or `complete`. */
  next(): SnapshotProgress {
    if (this.totalBytes < 0) {
      const line = this.#header.next();
      return line === null ? MORE : this.#onHeader(line);
    }
    if (this.#mark === null) {
      if (this.receivedBytes < this.totalBytes) return MORE;
      this.#split(this.totalBytes);
      return { kind: 'complete' };
    }
    const end = this.#findMark(this.#mark);
    if (end < 0) return MORE;
    this.#split(end);
    this.#rest = this.#rest.subarray(MARK_LENGTH);
    return { kind: 'complete' };
  }

  /** The bytes of the snapshot received so far. */
  beginning(): Uint8Array {
    return Buffer.concat(this.#chunks);
  }

  /** The snapshot, once complete. */
  takeSnapshot(): Uint8Array {
    const [snapshot = new Uint8Array(0)] = this.#chunks;
    this.#chunks = [];
    return snapshot;
  }

  /** The bytes received after the snapshot. */
  takeRest(): Uint8Array {
    return this.#rest;
  }

  #onHeader(line: string): SnapshotProgress {
    if (line.startsWith('-')) {
      return { kind: 'refused', text: `MASTER aborted replication with an error: ${line.slice(1)}` };
    }
    if (line === '') return { kind: 'keep-alive' };
    if (!line.startsWith('$')) {
      return {
        kind: 'refused',
        text: `Bad protocol from MASTER, the first byte is not '$' (we received '${line}'), are you sure the host and port are right?`,
      };
    }
    if (line.startsWith('$EOF:') && line.length >= '$EOF:'.length + MARK_LENGTH) {
      this.#mark = Buffer.from(line.slice('$EOF:'.length, '$EOF:'.length + MARK_LENGTH), 'latin1');
      this.totalBytes = 0;
    } else {
      // As with C's strtol, a non-number counts as 0.
      this.totalBytes = Math.max(0, Number.parseInt(line.slice(1), 10) || 0);
    }
    this.#add(this.#header.takeRest());
    return { kind: 'started' };
  }

  #add(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#chunks.push(chunk);
    this.receivedBytes += chunk.length;
  }

  /**
   * The position of the EOF mark, or -1. It searches only the last chunk, and the bytes before it in which a mark could
   * begin.
   */
  #findMark(mark: Buffer): number {
    const last = this.#chunks.at(-1);
    if (last === undefined) return -1;
    const tail = this.#joinTail(last.length + MARK_LENGTH - 1);
    const index = tail.indexOf(mark);
    return index < 0 ? -1 : this.receivedBytes - tail.length + index;
  }

  /** The last `count` bytes received, or all if there are fewer. */
  #joinTail(count: number): Buffer {
    const pieces: Uint8Array[] = [];
    let length = 0;
    for (let index = this.#chunks.length - 1; index >= 0 && length < count; index--) {
      const chunk = this.#chunks[index]!;
      pieces.unshift(chunk);
      length += chunk.length;
    }
    const joined = pieces.length === 1 ? asBuffer(pieces[0]!) : Buffer.concat(pieces);
    return joined.subarray(Math.max(0, joined.length - count));
  }

  #split(end: number): void {
    const all = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    this.#chunks = [all.subarray(0, end)];
    this.#rest = all.subarray(end);
  }
}
