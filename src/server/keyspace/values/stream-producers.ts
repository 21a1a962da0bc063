/**
 * The recent idempotent ids of a stream's producers, so that a repeated XADD adds no second entry.
 * https://redis.io/docs/latest/develop/data-types/streams/idempotency/
 */
import type { ByteString } from '../../resp/byte-string.js';
import { millisecondsOf, type StreamId } from '../../structures/stream-id.js';

export class StreamProducers {
  /** How many seconds an idempotent id is kept, and how many ids per producer. */
  durationS = 100;
  maxSize = 100;
  /** Lifetime counters of ids added and of duplicates detected. */
  added = 0;
  duplicates = 0;
  /** The entry IDs by producer, then by idempotent id, oldest first. */
  readonly #entries = new Map<ByteString, Map<ByteString, StreamId>>();

  get producerCount(): number {
    return this.#entries.size;
  }

  get entryCount(): number {
    let count = 0;
    for (const entries of this.#entries.values()) count += entries.size;
    return count;
  }

  /** The entry that the producer added under that id, if the id is still kept. */
  find(producer: ByteString, name: ByteString): StreamId | undefined {
    return this.#entries.get(producer)?.get(name);
  }

  remember(producer: ByteString, name: ByteString, id: StreamId): void {
    this.restore(producer, name, id);
    this.added++;
    const entries = this.#entries.get(producer) as Map<ByteString, StreamId>;
    for (const oldest of entries.keys()) {
      if (entries.size <= this.maxSize) break;
      entries.delete(oldest);
    }
  }

  /** As `remember`, when loading a file whose counters already include the id. */
  restore(producer: ByteString, name: ByteString, id: StreamId): void {
    const entries = this.#entries.get(producer);
    if (entries === undefined) this.#entries.set(producer, new Map([[name, id]]));
    else entries.set(name, id);
  }

  /** Forgets the ids that are older than `durationS`. */
  forgetOld(nowMs: number): void {
    const before = BigInt(Math.max(0, nowMs - this.durationS * 1000));
    for (const [producer, entries] of this.#entries) {
      for (const [name, id] of entries) {
        if (millisecondsOf(id) > before) break;
        entries.delete(name);
      }
      if (entries.size === 0) this.#entries.delete(producer);
    }
  }

  /** Sets the limits. Changing one clears all ids. @returns whether one changed. */
  configure(durationS: number, maxSize: number): boolean {
    if (durationS === this.durationS && maxSize === this.maxSize) return false;
    this.durationS = durationS;
    this.maxSize = maxSize;
    this.#entries.clear();
    return true;
  }

  entries(): IterableIterator<[ByteString, ReadonlyMap<ByteString, StreamId>]> {
    return this.#entries.entries();
  }

  copy(): StreamProducers {
    const copy = new StreamProducers();
    copy.durationS = this.durationS;
    copy.maxSize = this.maxSize;
    copy.added = this.added;
    copy.duplicates = this.duplicates;
    for (const [producer, entries] of this.#entries) copy.#entries.set(producer, new Map(entries));
    return copy;
  }
}
