/**
 * A stream: entries by ID, counters of additions and deletions, and its consumer groups.
 * https://redis.io/docs/latest/develop/data-types/streams/
 */

import type { ByteString } from '../../resp/byte-string.js';
import { StreamEntries, type StreamLimits, type TrimTarget } from '../../structures/stream-entries.js';
import { MAX_STREAM_ID, MIN_STREAM_ID, type StreamId } from '../../structures/stream-id.js';
import type { StreamEntry } from '../../structures/stream-node.js';
import { ConsumerGroup, sortedByName, UNKNOWN_ENTRIES_READ } from './consumer-group.js';
import { StreamProducers } from './stream-producers.js';

/** How a release computes a group's entries-read and lag. */
export interface LagRules {
  /** Deletions since the last read invalidate the counter, not only those ahead of the group. */
  readonly looksBack: boolean;
  /** A group positioned before the first entry recomputes its entries-read counter. */
  readonly startsAtFirst: boolean;
  /** Deleted entries affect entries-read and lag even if all remaining entries are newer. */
  readonly remembersDeleted: boolean;
  /** If the whole stream is unread, the lag is its length. */
  readonly goesByLength: boolean;
}

export const DEFAULT_LAG_RULES: LagRules = {
  looksBack: false,
  startsAtFirst: false,
  remembersDeleted: false,
  goesByLength: false,
};

/**
 * What deleting an entry does to groups that have not acknowledged it: KEEPREF keeps their references, DELREF removes them,
 * and ACKED keeps the entry.
 */
export type ReferencePolicy = 'keepref' | 'delref' | 'acked';

export interface StreamCounters {
  lastId: StreamId;
  /** The ID of the first remaining entry; 0-0 if there is none. */
  firstId: StreamId;
  /** The greatest ID that was deleted, as by XDEL but not by trimming; 0-0 if none. XSETID can set it. */
  maxDeletedId: StreamId;
  /** How many entries were ever added (unsigned 64 bits). */
  entriesAdded: bigint;
}

export class StreamValue implements StreamCounters {
  readonly type = 'stream';
  readonly encoding = 'stream';
  lastId: StreamId;
  firstId: StreamId;
  maxDeletedId: StreamId;
  entriesAdded: bigint;
  readonly entries: StreamEntries;
  readonly groups = new Map<ByteString, ConsumerGroup>();
  readonly producers: StreamProducers;

  constructor(
    entries: StreamEntries = new StreamEntries(),
    counters: StreamCounters = NOTHING_ADDED,
    producers: StreamProducers = new StreamProducers(),
  ) {
    this.entries = entries;
    this.producers = producers;
    this.lastId = counters.lastId;
    this.firstId = counters.firstId;
    this.maxDeletedId = counters.maxDeletedId;
    this.entriesAdded = counters.entriesAdded;
  }

  get length(): number {
    return this.entries.length;
  }

  /** @param id has to be greater than `lastId`. */
  append(
    id: StreamId,
    fields: readonly ByteString[],
    values: readonly ByteString[],
    limits: StreamLimits,
  ): void {
    this.entries.append(id, fields, values, limits);
    this.entriesAdded = BigInt.asUintN(64, this.entriesAdded + 1n);
    this.lastId = id;
    if (this.length === 1) this.firstId = id;
  }

  /** XDEL. @returns how many of the IDs had an entry. */
  delete(ids: readonly StreamId[]): number {
    let deleted = 0;
    for (const id of ids) {
      if (!this.entries.delete(id)) continue;
      if (id > this.maxDeletedId) this.maxDeletedId = id;
      deleted++;
    }
    if (deleted > 0) this.#findFirstId();
    return deleted;
  }

  /** Whether some group has yet to read or acknowledge the ID. */
  isReferenced(id: StreamId): boolean {
    for (const group of this.groups.values()) if (id > group.lastId || group.pending.has(id)) return true;
    return false;
  }

  /** Removes the ID from the pending entries of all groups. */
  dropReferences(id: StreamId): void {
    for (const group of this.groups.values()) group.acknowledge(id);
  }

  trim(
    target: TrimTarget,
    isApproximate: boolean,
    limit: bigint | number,
    policy: ReferencePolicy = 'keepref',
  ): number {
    const trimmed =
      policy === 'keepref'
        ? this.entries.trim(target, isApproximate, limit)
        : this.entries.trimChosen(target, limit, (id) => {
            if (policy === 'acked') return !this.isReferenced(id);
            this.dropReferences(id);
            return true;
          });
    if (trimmed > 0 || this.length === 0) this.#findFirstId();
    return trimmed;
  }

  range(start: StreamId, end: StreamId, isReverse = false): IterableIterator<StreamEntry> {
    return isReverse ? this.entries.reverseRange(start, end) : this.entries.range(start, end);
  }

  /** The greatest ID that has an entry; 0-0 when there is none. */
  get topId(): StreamId {
    for (const entry of this.range(MIN_STREAM_ID, MAX_STREAM_ID, true)) return entry.id;
    return MIN_STREAM_ID;
  }

  /** The first stored ID, including deleted entries; the maximum ID if there is none. */
  get firstStoredId(): StreamId {
    const { nodes } = this.entries;
    for (let index = 0; index < nodes.length; index++) {
      const first = nodes.at(index).entries[0];
      if (first !== undefined) return first.id;
    }
    return MAX_STREAM_ID;
  }

  /** Whether XDEL may have deleted an entry at or after `start` (streamRangeHasTombstones). */
  hasDeletedFrom(start: StreamId, counting: LagRules): boolean {
    if (this.length === 0 || this.maxDeletedId === MIN_STREAM_ID) return false;
    return (counting.remembersDeleted || this.firstId <= this.maxDeletedId) && start <= this.maxDeletedId;
  }

  /** How many entries were added up to that ID, or UNKNOWN_ENTRIES_READ (streamEstimateDistanceFromFirstEverEntry). */
  entriesUpTo(id: StreamId, counting: LagRules = DEFAULT_LAG_RULES): bigint {
    if (this.entriesAdded === 0n) return 0n;
    if (this.length === 0 && id <= this.lastId) return this.entriesAdded;
    if (counting.remembersDeleted && id !== MIN_STREAM_ID && id < this.maxDeletedId)
      return UNKNOWN_ENTRIES_READ;
    if (id === this.lastId) return this.entriesAdded;
    if (id > this.lastId) return UNKNOWN_ENTRIES_READ;
    if (this.maxDeletedId === MIN_STREAM_ID || this.maxDeletedId < this.firstId) {
      const before = this.entriesAdded - BigInt(this.length);
      if (id < this.firstId) return before;
      if (id === this.firstId) return before + 1n;
    }
    return UNKNOWN_ENTRIES_READ;
  }

  /** The number of entries that the group has not read; null if unknown (streamReplyWithCGLag). */
  lagOf(group: ConsumerGroup, counting: LagRules): bigint | null {
    if (this.entriesAdded === 0n) return 0n;
    if (counting.goesByLength && this.#isAllAhead(group.lastId)) return BigInt(this.length);
    const isExact =
      group.entriesRead !== UNKNOWN_ENTRIES_READ && !this.hasDeletedFrom(group.lastId, counting);
    const read = isExact ? group.entriesRead : this.entriesUpTo(group.lastId, counting);
    return read === UNKNOWN_ENTRIES_READ ? null : BigInt.asIntN(64, this.entriesAdded - read);
  }

  /** Records that this entry was delivered to the group. */
  advance(group: ConsumerGroup, id: StreamId, counting: LagRules): void {
    const from = counting.looksBack ? group.lastId : id;
    const isOnItsWay = !counting.startsAtFirst || group.lastId >= this.firstId;
    if (group.entriesRead !== UNKNOWN_ENTRIES_READ && isOnItsWay && !this.hasDeletedFrom(from, counting))
      group.entriesRead = BigInt.asIntN(64, group.entriesRead + 1n);
    else if (this.entriesAdded !== 0n) group.entriesRead = BigInt.asIntN(64, this.entriesUpTo(id, counting));
    group.lastId = id;
  }

  /** Creates a group. Returns null if the name is taken. */
  addGroup(name: ByteString, lastId: StreamId, entriesRead: bigint): ConsumerGroup | null {
    if (this.groups.has(name)) return null;
    const group = new ConsumerGroup(name, lastId, entriesRead);
    this.groups.set(name, group);
    return group;
  }

  /** The groups sorted by name, as Redis keeps them. */
  sortedGroups(): ConsumerGroup[] {
    return sortedByName(this.groups.values());
  }

  copy(): StreamValue {
    const stream = new StreamValue(this.entries.copy(), this, this.producers.copy());
    for (const group of this.groups.values()) stream.groups.set(group.name, group.copy());
    return stream;
  }

  /** A group at this ID has the whole stream ahead of it, with no deletions in between. */
  #isAllAhead(id: StreamId): boolean {
    return this.length === 0 || (id < this.firstId && this.maxDeletedId < this.firstId);
  }

  #findFirstId(): void {
    this.firstId = MIN_STREAM_ID;
    for (const entry of this.range(MIN_STREAM_ID, MAX_STREAM_ID)) {
      this.firstId = entry.id;
      return;
    }
  }
}

const NOTHING_ADDED: StreamCounters = {
  lastId: MIN_STREAM_ID,
  firstId: MIN_STREAM_ID,
  maxDeletedId: MIN_STREAM_ID,
  entriesAdded: 0n,
};
