/**
 * Moves past a value in RDB data without building it, and tells how large it is. It checks only the framing.
 */
import { skipModuleFields, typeNameOfModuleId } from './codecs/module-codec.js';
import { UNKNOWN_COUNT } from './listpack.js';
import { RdbFormatError } from './rdb-format-error.js';
import type { RdbReader, SkippedString } from './rdb-reader.js';
import { RDB_TYPE } from './value-codec.js';

const ID_BYTES = 16;
const TIME_BYTES = 8;
const DOUBLE_BYTES = 8;
/** In a score stored as text, a length byte from this value up means NaN or infinity, and no text follows. */
const FIRST_SPECIAL_SCORE = 253;
const PLAIN_LIST_NODE = 1;
/** The tags of array elements that are an integer or a double. */
const NUMERIC_TAGS = [1, 2];
/** The offset of the element count in the header of each compact encoding. */
const COUNT_AT = { listpack: 4, ziplist: 8 } as const;

export interface ValueSize {
  /** The name of the module type; null for a type of Redis itself. */
  readonly moduleType: string | null;
  /**
   * The number of strings and numbers, or an upper bound for some compact encodings. It is 0 only for an empty
   * collection other than a stream.
   */
  readonly elements: number;
  /** The number of a stream's groups, consumers, pending entries, idempotent producers and their ids. */
  readonly records: number;
  /** The length of all strings and compact encodings, without compression. */
  readonly bytes: number;
  /** The part of `bytes` that is stored compressed. */
  readonly decompressedBytes: number;
}

/** @throws RdbFormatError if the value is truncated or its type is unknown. */
export function skipValue(type: number, reader: RdbReader): ValueSize {
  const skipper = new Skipper(reader);
  skipper.value(type);
  return skipper;
}

class Skipper implements ValueSize {
  moduleType: string | null = null;
  elements = 0;
  records = 0;
  bytes = 0;
  decompressedBytes = 0;
  readonly #reader: RdbReader;

  constructor(reader: RdbReader) {
    this.#reader = reader;
  }

  value(type: number): void {
    const reader = this.#reader;
    switch (type) {
      case RDB_TYPE.string:
        this.#element();
        break;
      case RDB_TYPE.list:
      case RDB_TYPE.set:
        this.#each(() => this.#element());
        break;
      case RDB_TYPE.zset:
      case RDB_TYPE.zset2:
        this.#each(() => this.#scoredMember(type));
        break;
      case RDB_TYPE.hash:
      case RDB_TYPE.hash2:
      case RDB_TYPE.hashMetadata:
        if (type === RDB_TYPE.hashMetadata) reader.skip(TIME_BYTES);
        this.#each(() => this.#field(type));
        break;
      case RDB_TYPE.hashListpack:
      case RDB_TYPE.zsetListpack:
      case RDB_TYPE.setListpack:
      case RDB_TYPE.hashListpackEx:
        if (type === RDB_TYPE.hashListpackEx) reader.skip(TIME_BYTES);
        this.#compact('listpack');
        break;
      case RDB_TYPE.listZiplist:
      case RDB_TYPE.zsetZiplist:
      case RDB_TYPE.hashZiplist:
        this.#compact('ziplist');
        break;
      case RDB_TYPE.hashZipmap:
        this.elements += this.#string().length / 2;
        break;
      case RDB_TYPE.setIntset: {
        const intset = this.#string();
        // The first byte is the width of each member.
        this.elements += intset.length / Math.max(2, reader.headOf(intset, 1)[0] ?? 0);
        break;
      }
      case RDB_TYPE.listQuicklist:
        this.#each(() => this.#compact('ziplist'));
        break;
      case RDB_TYPE.listQuicklist2:
        this.#each(() => (reader.len() === PLAIN_LIST_NODE ? this.#element() : this.#compact('listpack')));
        break;
      case RDB_TYPE.streamListpacks:
      case RDB_TYPE.streamListpacks2:
      case RDB_TYPE.streamListpacks3:
      case RDB_TYPE.streamListpacks5:
      case RDB_TYPE.streamReleased:
        this.#stream(type);
        break;
      case RDB_TYPE.array:
        this.#array();
        break;
      case RDB_TYPE.module2:
        this.elements++;
        this.moduleType = typeNameOfModuleId(reader.length64());
        skipModuleFields(reader, () => this.#element());
        break;
      default:
        throw new RdbFormatError(`Unknown RDB encoding type ${type}`);
    }
  }

  /** Reads a count, and skips that many items. @returns the count. */
  #each(skipItem: () => void): number {
    const count = this.#reader.count(1);
    for (let left = count; left > 0; left--) skipItem();
    return count;
  }

  #lengths(count: number): void {
    for (let left = count; left > 0; left--) this.#reader.len();
  }

  #string(): SkippedString {
    const skipped = this.#reader.skipString();
    this.bytes += skipped.length;
    if (skipped.isCompressed) this.decompressedBytes += skipped.length;
    return skipped;
  }

  #element(): void {
    this.#string();
    this.elements++;
  }

  #compact(encoding: keyof typeof COUNT_AT): void {
    const skipped = this.#string();
    const at = COUNT_AT[encoding];
    const head = this.#reader.headOf(skipped, at + 2);
    const count = (head[at] ?? 0) | ((head[at + 1] ?? 0) << 8);
    // An element takes two bytes at least.
    const most = skipped.length / 2;
    this.elements += count === UNKNOWN_COUNT ? most : Math.min(count, most);
  }

  #scoredMember(type: number): void {
    this.#element();
    this.elements++;
    const length = type === RDB_TYPE.zset2 ? DOUBLE_BYTES : this.#reader.byte();
    if (length < FIRST_SPECIAL_SCORE) this.#reader.skip(length);
  }

  #field(type: number): void {
    if (type === RDB_TYPE.hashMetadata) this.#reader.len();
    this.#element();
    this.#element();
    if (type === RDB_TYPE.hash2) this.#reader.skip(TIME_BYTES);
    if (type !== RDB_TYPE.hash) this.elements++;
  }

  #stream(type: number): void {
    this.elements++;
    this.#each(() => {
      this.#string();
      this.#compact('listpack');
    });
    // Skip the stream's length and last id. Later types add the first id, the highest deleted id and a
    // counter.
    this.#lengths(type === RDB_TYPE.streamListpacks ? 3 : 8);
    this.#records(() => this.#group(type));
    if (type < RDB_TYPE.streamListpacks5) return;
    // Skip two limits, then the idempotent producers, then two counters.
    this.#lengths(2);
    this.#records(() => {
      this.#string();
      this.#records(() => {
        this.#string();
        this.#lengths(2);
      });
    });
    this.#lengths(2);
  }

  #group(type: number): void {
    const reader = this.#reader;
    const skipIds = (): void => reader.skip(ID_BYTES * reader.len());
    this.#string();
    // Skip the group's last delivered id and, in later types, the number of entries read.
    this.#lengths(type === RDB_TYPE.streamListpacks ? 2 : 3);
    // The pending entries.
    this.#records(() => {
      reader.skip(ID_BYTES + TIME_BYTES);
      reader.len();
    });
    // The consumers.
    this.#records(() => {
      this.#string();
      reader.skip(type >= RDB_TYPE.streamListpacks3 ? 2 * TIME_BYTES : TIME_BYTES);
      skipIds();
    });
    if (type === RDB_TYPE.streamReleased) skipIds();
  }

  #records(skipRecord: () => void): void {
    const count = this.#each(skipRecord);
    this.records += count;
  }

  #array(): void {
    const reader = this.#reader;
    const count = reader.count(3);
    // A flag tells whether the array's insert cursor follows.
    if (reader.len() === 1) reader.len();
    for (let left = count; left > 0; left--) {
      reader.len();
      if (NUMERIC_TAGS.includes(reader.len())) reader.skip(DOUBLE_BYTES);
      else this.#string();
    }
    this.elements += 2 * count;
  }
}
