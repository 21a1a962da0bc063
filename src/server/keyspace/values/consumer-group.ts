/**
 * A consumer group of a stream, with its consumers and pending entries.
 * https://redis.io/docs/latest/develop/data-types/streams/#consumer-groups
 */
import type { ByteString } from '../../resp/byte-string.js';
import type { Int64 } from '../../structures/int64.js';
import { type RankedEntry, RankedTree } from '../../structures/ranked-tree.js';
import type { StreamId } from '../../structures/stream-id.js';
import { StreamIdMap } from '../../structures/stream-id-map.js';

/** The group does not know how many entries were read (SCG_INVALID_ENTRIES_READ). */
export const UNKNOWN_ENTRIES_READ = -1n;

/** The `activeAtMs` of a consumer that has not been active. */
export const NEVER_ACTIVE = -1;

/** An entry that was delivered and not acknowledged; its group and its consumer share the object. */
export interface PendingEntry {
  /** The consumer that owns the entry; null after XNACK, and until a new entry is assigned. */
  consumer: Consumer | null;
  /** While the entry is pending, only its group may change this. */
  deliveredAtMs: number;
  deliveries: Int64;
  /** Orders the entries of a group that were delivered in the same millisecond. */
  sequence?: number;
}

export interface Consumer {
  readonly name: ByteString;
  /** Last attempt to read or claim, successful or not; in 7.0 the last successful one. Unix ms. */
  seenAtMs: number;
  /** The last successful claim, or read without NOACK, in Unix ms; NEVER_ACTIVE if there was none. */
  activeAtMs: number;
  readonly pending: StreamIdMap<PendingEntry>;
}

/** A pending entry's place in the order of delivery. */
interface Delivery extends RankedEntry {
  readonly id: StreamId;
  readonly entry: PendingEntry;
}

/** Enough digits for any sequence number, so that their texts sort as numbers. */
const SEQUENCE_DIGITS = 16;

export class ConsumerGroup {
  readonly name: ByteString;
  lastId: StreamId;
  /** The number of entries ever added up to `lastId`, or UNKNOWN_ENTRIES_READ. */
  entriesRead: bigint;
  readonly pending = new StreamIdMap<PendingEntry>();
  /** The pending entries without a consumer and their IDs, in the order in which XNACK released them. */
  readonly released = new Map<PendingEntry, StreamId>();
  readonly consumers = new Map<ByteString, Consumer>();

  #assignments = 0;
  /** Created by the first XREADGROUP with CLAIM. */
  #byDelivery: RankedTree<Delivery> | null = null;

  constructor(name: ByteString, lastId: StreamId, entriesRead: bigint) {
    this.name = name;
    this.lastId = lastId;
    this.entriesRead = entriesRead;
  }

  addConsumer(name: ByteString, nowMs: number): Consumer {
    const consumer: Consumer = {
      name,
      seenAtMs: nowMs,
      activeAtMs: NEVER_ACTIVE,
      pending: new StreamIdMap(),
    };
    this.consumers.set(name, consumer);
    return consumer;
  }

  /** Deletes a consumer and its pending entries. */
  deleteConsumer(consumer: Consumer): void {
    for (const [id, entry] of consumer.pending.from(0n)) {
      this.#unlist(id, entry);
      this.pending.delete(id);
    }
    this.consumers.delete(consumer.name);
  }

  /** The consumers sorted by name, as Redis keeps them. */
  sortedConsumers(): Consumer[] {
    return sortedByName(this.consumers.values());
  }

  /** Makes an entry pending for this consumer, and removes it from its previous one. */
  assign(id: StreamId, entry: PendingEntry, consumer: Consumer, deliveredAtMs = entry.deliveredAtMs): void {
    this.#unlist(id, entry);
    if (entry.consumer !== consumer) entry.consumer?.pending.delete(id);
    entry.consumer = consumer;
    entry.deliveredAtMs = deliveredAtMs;
    consumer.pending.set(id, entry);
    this.#add(id, entry);
  }

  /** Records that the owner of a pending entry has read it again. */
  redeliver(id: StreamId, entry: PendingEntry, nowMs: number): void {
    this.#unlist(id, entry);
    entry.deliveredAtMs = nowMs;
    this.#byDelivery?.insert(deliveryOf(id, entry));
  }

  /** Makes an entry pending without a consumer. */
  release(id: StreamId, deliveries: Int64): void {
    this.acknowledge(id);
    const entry = { consumer: null, deliveredAtMs: 0, deliveries };
    this.released.set(entry, id);
    this.#add(id, entry);
  }

  /** @returns false when the ID was not pending. */
  acknowledge(id: StreamId): boolean {
    const entry = this.pending.get(id);
    if (entry === undefined) return false;
    this.#unlist(id, entry);
    entry.consumer?.pending.delete(id);
    return this.pending.delete(id);
  }

  /** The pending entries, longest idle first, and so beginning with the released ones. The group must not change meanwhile. */
  byIdleTime(): Iterable<{ readonly id: StreamId; readonly entry: PendingEntry }> {
    if (this.#byDelivery === null) {
      this.#byDelivery = new RankedTree();
      for (const [id, entry] of this.pending.from(0n)) this.#byDelivery.insert(deliveryOf(id, entry));
    }
    return this.#byDelivery.entries();
  }

  copy(): ConsumerGroup {
    const group = new ConsumerGroup(this.name, this.lastId, this.entriesRead);
    for (const { name, seenAtMs, activeAtMs, pending } of this.consumers.values()) {
      const consumer = group.addConsumer(name, seenAtMs);
      consumer.activeAtMs = activeAtMs;
      for (const [id, entry] of pending.from(0n)) group.assign(id, { ...entry, consumer: null }, consumer);
    }
    for (const [{ deliveries }, id] of this.released) group.release(id, deliveries);
    return group;
  }

  #add(id: StreamId, entry: PendingEntry): void {
    entry.sequence = ++this.#assignments;
    this.pending.set(id, entry);
    this.#byDelivery?.insert(deliveryOf(id, entry));
  }

  /** Removes an entry from the lists that depend on its last delivery. */
  #unlist(id: StreamId, entry: PendingEntry): void {
    if (entry.consumer === null) this.released.delete(entry);
    if (this.#byDelivery === null) return;
    const { score, member } = deliveryOf(id, entry);
    this.#byDelivery.remove(score, member);
  }
}

function deliveryOf(id: StreamId, entry: PendingEntry): Delivery {
  const { consumer, deliveredAtMs, sequence = 0 } = entry;
  const member = String(sequence).padStart(SEQUENCE_DIGITS, '0');
  return { score: consumer === null ? Number.NEGATIVE_INFINITY : deliveredAtMs, member, id, entry };
}

export function sortedByName<T extends { readonly name: ByteString }>(items: Iterable<T>): T[] {
  return [...items].sort((a, b) => (a.name < b.name ? -1 : 1));
}
