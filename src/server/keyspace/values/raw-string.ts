/**
 * A string value that was changed in place, as by APPEND or SETBIT, or is very long: Redis's raw encoding,
 * a buffer with room to grow.
 */
import { asBuffer, type ByteString, type SliceableBuffer } from '../../resp/byte-string.js';
import { type Bulk, LongBytes } from '../../resp/long-bytes.js';
import { LONGEST_STRING } from '../../resp/longest-string.js';

const SMALLEST_CAPACITY = 64;

/** Room for a value that grew to `length`, so that many small changes cost few copies. */
function capacityFor(length: number, lengthBefore: number): number {
  return Math.max(length, 2 * lengthBefore, SMALLEST_CAPACITY);
}

export class RawString {
  readonly type = 'string';
  readonly encoding = 'raw';
  #bytes: SliceableBuffer;
  #length: number;
  /** The value as a byte string, kept until the next change. */
  #text: ByteString | null;
  /** The terminator byte after the end, which is 0 in Redis except in some corrupt HyperLogLogs. */
  #byteBehind = 0;
  /** Whether a LongBytes may share the buffer, which must then be copied before a write. */
  #isShared = false;

  /** @param length the length that the value is about to grow to, so that the text is copied only once. */
  constructor(text: ByteString, length = text.length) {
    const grows = length > text.length;
    this.#bytes = asBuffer(
      grows ? Buffer.alloc(capacityFor(length, text.length)) : Buffer.allocUnsafeSlow(text.length),
    );
    this.#bytes.write(text, 0, 'latin1');
    this.#length = text.length;
    this.#text = text;
  }

  static of({ bytes }: LongBytes): RawString {
    const raw = new RawString('');
    raw.setBytes(bytes);
    raw.#isShared = true;
    return raw;
  }

  /** The length in bytes, without spare capacity. */
  get length(): number {
    return this.#length;
  }

  toString(): ByteString {
    this.#text ??= this.#bytes.latin1Slice(0, this.#length);
    return this.#text;
  }

  copy(): RawString {
    const bulk = this.toBulk();
    return typeof bulk === 'string' ? new RawString(bulk) : RawString.of(bulk);
  }

  /** Like `toString`, but also for values too long for a JavaScript string. */
  toBulk(): Bulk {
    return this.#length > LONGEST_STRING ? this.slice(0, this.#length) : this.toString();
  }

  /** The bytes from `start` up to, not including, `end`, without making the whole a string. */
  slice(start: number, end: number): Bulk {
    const stop = Math.min(end, this.#length);
    if (stop - start <= LONGEST_STRING)
      return this.#text?.slice(start, stop) ?? this.#bytes.latin1Slice(start, stop);
    this.#isShared = true;
    return new LongBytes(this.#bytes.subarray(start, stop));
  }

  /** One byte; 0 past the end. */
  byteAt(index: number): number {
    return index < this.#length ? (this.#bytes[index] as number) : 0;
  }

  /** Pads with zero bytes if `index` is past the end. */
  setByte(index: number, byte: number): void {
    this.grow(index + 1);
    if (this.#isShared) this.#moveTo(this.#length);
    this.#bytes[index] = byte;
    this.#text = null;
  }

  append(text: Bulk): void {
    this.write(this.#length, text);
  }

  /** Overwrites from `offset` on, padding with zero bytes if that is past the end. */
  write(offset: number, text: Bulk): void {
    this.grow(offset + text.length);
    if (this.#isShared) this.#moveTo(this.#length);
    if (typeof text === 'string') this.#bytes.write(text, offset, text.length, 'latin1');
    else this.#bytes.set(text.bytes, offset);
    this.#text = null;
  }

  /** Makes the value at least that long, with zero bytes at the end. */
  grow(length: number): void {
    if (length <= this.#length) return;
    if (length > this.#bytes.length) this.#moveTo(capacityFor(length, this.#length));
    this.#length = length;
    this.#byteBehind = 0;
    this.#text = null;
  }

  #moveTo(capacity: number): void {
    const own = Buffer.alloc(capacity);
    this.#bytes.copy(own, 0, 0, this.#length);
    this.#bytes = asBuffer(own);
    this.#isShared = false;
  }

  get byteBehind(): number {
    return this.#byteBehind;
  }

  /** Takes ownership of these bytes, which may be the current buffer, changed in place. */
  setBytes(bytes: Uint8Array, byteBehind = 0): void {
    this.#byteBehind = byteBehind;
    this.#bytes = asBuffer(bytes);
    this.#length = bytes.length;
    this.#text = null;
  }

  /** The bytes themselves, for bit operations; valid until the next change. */
  bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }
}
