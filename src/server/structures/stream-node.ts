/**
 * One node of a stream: the entries that Redis packs into one listpack (t_stream.c). Deleted entries stay until the
 * whole node is deleted. The size in bytes is tracked, because it decides when a node is full.
 */
import { LISTPACK_FRAME_BYTES, listpackEntryBytes } from './listpack-size.js';
import { millisecondsOf, type StreamId, sequenceOf } from './stream-id.js';

export interface StreamEntry {
  readonly id: StreamId;
  /** The field names. If they equal the node's `masterFields`, this is that same array, which saves space. */
  readonly fields: readonly string[];
  readonly values: readonly string[];
  isDeleted: boolean;
}

/** The flags of an entry: it has the node's master fields, or it is deleted. */
export const SAME_FIELDS = 2;
export const DELETED = 1;

export class StreamNode {
  /** ID of the first entry that was added; the others are stored as differences to it. */
  readonly masterId: StreamId;
  readonly masterFields: readonly string[];
  readonly entries: StreamEntry[] = [];
  #live: number;
  #deleted: number;
  #bytes: number;

  constructor(masterId: StreamId, masterFields: readonly string[], live = 0, deleted = 0) {
    this.masterId = masterId;
    this.masterFields = masterFields;
    this.#live = live;
    this.#deleted = deleted;
    // Redis starts a new node with a count of 1, which takes as many bytes as the 0 here.
    this.#bytes =
      LISTPACK_FRAME_BYTES +
      integerBytes(live) +
      integerBytes(deleted) +
      integerBytes(masterFields.length) +
      2;
    for (const field of masterFields) this.#bytes += listpackEntryBytes(field);
  }

  /** The number of entries that are not deleted. */
  get live(): number {
    return this.#live;
  }

  get deleted(): number {
    return this.#deleted;
  }

  /** Size of the listpack. */
  get bytes(): number {
    return this.#bytes;
  }

  append(id: StreamId, fields: readonly string[], values: readonly string[]): void {
    this.addStored({ id, fields: this.sharedFields(fields), values, isDeleted: false });
    this.#bytes += integerBytes(this.#live + 1) - integerBytes(this.#live);
    this.#live++;
  }

  /** Adds a loaded entry that the node's counters already include. */
  addStored(entry: StreamEntry): void {
    this.entries.push(entry);
    this.#bytes += this.#entryBytes(entry);
  }

  /** Returns `masterFields` if `fields` has the same names, and otherwise `fields`. */
  sharedFields(fields: readonly string[]): readonly string[] {
    const { masterFields } = this;
    if (fields.length !== masterFields.length) return fields;
    return fields.every((field, index) => field === masterFields[index]) ? masterFields : fields;
  }

  markDeleted(entry: StreamEntry): void {
    entry.isDeleted = true;
    this.#bytes += integerBytes(this.#live - 1) - integerBytes(this.#live);
    this.#bytes += integerBytes(this.#deleted + 1) - integerBytes(this.#deleted);
    this.#live--;
    this.#deleted++;
  }

  /** The index of the first entry whose ID is at least `id`. */
  indexFrom(id: StreamId): number {
    let low = 0;
    let high = this.entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.entries[middle] as StreamEntry).id < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  copy(): StreamNode {
    const node = new StreamNode(this.masterId, this.masterFields, this.#live, this.#deleted);
    for (const entry of this.entries) node.entries.push({ ...entry });
    node.#bytes = this.#bytes;
    return node;
  }

  #entryBytes({ id, fields, values }: StreamEntry): number {
    const isShared = fields === this.masterFields;
    // The flags always take two bytes.
    let bytes = 2 + differenceBytes(millisecondsOf(id), millisecondsOf(this.masterId));
    bytes += differenceBytes(sequenceOf(id), sequenceOf(this.masterId));
    for (const value of values) bytes += listpackEntryBytes(value);
    bytes += integerBytes(listpackElementCount(values.length, isShared));
    if (isShared) return bytes;
    bytes += integerBytes(fields.length);
    for (const field of fields) bytes += listpackEntryBytes(field);
    return bytes;
  }
}

/** The number of listpack elements in an entry, not counting the last one, which stores this number. */
export function listpackElementCount(fieldCount: number, isShared: boolean): number {
  return isShared ? fieldCount + 3 : 2 * fieldCount + 4;
}

/** The stored difference between ID parts, which wraps around as a signed 64-bit integer. */
export function idDeltaText(part: bigint, masterPart: bigint): string {
  return String(BigInt.asIntN(64, part - masterPart));
}

function differenceBytes(part: bigint, masterPart: bigint): number {
  const difference = part - masterPart;
  return difference >= 0n && difference <= 127n ? 2 : listpackEntryBytes(idDeltaText(part, masterPart));
}

function integerBytes(value: number): number {
  return value <= 127 ? 2 : listpackEntryBytes(String(value));
}
