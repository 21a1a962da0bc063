/**
 * Reads the primitives of the RDB format. Lengths are checked against the remaining input, so a forged one causes no
 * huge allocation or hang.
 */
import { asBuffer, type ByteString, type SliceableBuffer } from '../resp/byte-string.js';
import { type Bulk, bytesToBulk } from '../resp/long-bytes.js';
import { LONGEST_STRING } from '../resp/longest-string.js';
import { lzfDecompress, lzfHead } from './lzf.js';
import { RdbFormatError } from './rdb-format-error.js';
import { ENCODED_STRING_MASK, INT8, INT16, INT32, LENGTH_32, LENGTH_64, LZF } from './string-encoding.js';

export interface SkippedString {
  /** The length without compression. */
  readonly length: number;
  readonly start: number;
  readonly isCompressed: boolean;
}

export class RdbReader {
  readonly #buffer: SliceableBuffer;
  readonly #end: number;
  #position: number;
  /** Receives the full length of a string that is about to be decompressed, before memory is allocated for it. */
  onDecompress: ((bytes: number) => void) | undefined;

  /** Reads bytes[start..end). */
  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length) {
    this.#buffer = asBuffer(bytes);
    this.#position = start;
    this.#end = end;
  }

  get position(): number {
    return this.#position;
  }

  get remaining(): number {
    return this.#end - this.#position;
  }

  byte(): number {
    return this.#buffer[this.#advance(1)]!;
  }

  /** A view on the next `count` bytes. */
  bytes(count: number): Uint8Array {
    const start = this.#advance(count);
    return this.#buffer.subarray(start, start + count);
  }

  /** The next `count` bytes, without decoding. */
  rawString(count: number): ByteString {
    const start = this.#advance(count);
    return this.#buffer.latin1Slice(start, start + count);
  }

  int32LE(): number {
    return this.#buffer.readInt32LE(this.#advance(4));
  }

  doubleLE(): number {
    return this.#buffer.readDoubleLE(this.#advance(8));
  }

  /** A signed 64-bit integer; a bigint where a number would not be exact. */
  int64LE(): bigint | number {
    const start = this.#advance(8);
    const value = this.#buffer.readInt32LE(start + 4) * 0x1_0000_0000 + this.#buffer.readUInt32LE(start);
    return Number.isSafeInteger(value) ? value : this.#buffer.readBigInt64LE(start);
  }

  /** Reads a length, which is rounded if it exceeds 2^53. */
  len(): number {
    const first = this.byte();
    if (first >= ENCODED_STRING_MASK)
      throw new RdbFormatError(`Unknown length encoding ${first & 63} in rdbLoadLen()`);
    return this.#lenAfter(first);
  }

  /** Reads a length with full 64-bit precision. */
  length64(): bigint {
    if (this.#end - this.#position > 8 && this.#buffer[this.#position] === LENGTH_64) {
      return this.#buffer.readBigUInt64BE(this.#advance(9) + 1);
    }
    return BigInt(this.len());
  }

  /** Reads an item count. Throws before anything is built if that many items of `minBytesEach` exceed the remaining input. */
  count(minBytesEach: number): number {
    const count = this.len();
    if (count * minBytesEach > this.remaining) throw shortRead();
    return count;
  }

  /** A string in any of its encodings. */
  string(): ByteString {
    const bulk = this.bulk();
    if (typeof bulk === 'string') return bulk;
    throw new RdbFormatError(
      `A key or an element has ${bulk.length} bytes; redis-test-cluster takes ${LONGEST_STRING}`,
    );
  }

  /** Like string(), but without a length limit. */
  bulk(): Bulk {
    const first = this.byte();
    if (first < ENCODED_STRING_MASK) {
      const length = this.#lenAfter(first);
      return length > LONGEST_STRING ? bytesToBulk(this.bytes(length)) : this.rawString(length);
    }
    const encoding = first & 63;
    if (encoding === LZF) return bytesToBulk(this.#lzf());
    return String(this.#integer(encoding));
  }

  /** Reads a string as bytes, such as a listpack. The result is a view, unless it had to be decoded. */
  blob(): Uint8Array {
    const first = this.byte();
    if (first < ENCODED_STRING_MASK) return this.bytes(this.#lenAfter(first));
    const encoding = first & 63;
    if (encoding === LZF) return this.#lzf();
    return Buffer.from(String(this.#integer(encoding)), 'latin1');
  }

  /** Moves past a string without decoding it. @returns its length and the place of its bytes. */
  skipString(): SkippedString {
    const first = this.byte();
    const isCompressed = first === (ENCODED_STRING_MASK | LZF);
    if (first >= ENCODED_STRING_MASK && !isCompressed) {
      const { length } = String(this.#integer(first & 63));
      return { length, start: this.#position, isCompressed };
    }
    const stored = isCompressed ? this.len() : this.#lenAfter(first);
    const length = isCompressed ? this.len() : stored;
    return { length, start: this.#advance(stored), isCompressed };
  }

  /** The first `count` bytes of the string that was just skipped, or all its bytes if it is not compressed. */
  headOf({ start, isCompressed }: SkippedString, count: number): ArrayLike<number> {
    const stored = this.#buffer.subarray(start, this.#position);
    return isCompressed ? lzfHead(stored, count) : stored;
  }

  skip(count: number): void {
    this.#advance(count);
  }

  #lzf(): Uint8Array {
    const compressedLength = this.len();
    const length = this.len();
    const compressed = this.bytes(compressedLength);
    this.onDecompress?.(length);
    return lzfDecompress(compressed, length);
  }

  #integer(encoding: number): number {
    if (encoding === INT8) return this.#buffer.readInt8(this.#advance(1));
    if (encoding === INT16) return this.#buffer.readInt16LE(this.#advance(2));
    if (encoding === INT32) return this.int32LE();
    throw new RdbFormatError(`Unknown RDB string encoding type ${encoding}`);
  }

  #lenAfter(first: number): number {
    if (first < 64) return first;
    if (first < LENGTH_32) return ((first & 63) << 8) | this.byte();
    if (first === LENGTH_32) return this.#buffer.readUInt32BE(this.#advance(4));
    if (first === LENGTH_64) {
      const start = this.#advance(8);
      return this.#buffer.readUInt32BE(start) * 0x1_0000_0000 + this.#buffer.readUInt32BE(start + 4);
    }
    throw new RdbFormatError(`Unknown length encoding ${first} in rdbLoadLen()`);
  }

  /** Consumes `count` bytes. @returns their position. */
  #advance(count: number): number {
    const start = this.#position;
    if (count > this.#end - start) throw shortRead();
    this.#position = start + count;
    return start;
  }
}

export function shortRead(): RdbFormatError {
  return new RdbFormatError('Unexpected EOF reading RDB file');
}
