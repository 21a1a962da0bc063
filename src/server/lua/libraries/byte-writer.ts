/** A growing buffer in which a library builds the bytes of a Lua string. */
import type { ByteString } from '../../resp/byte-string.js';
import { LuaError } from '../engine.js';

const START_CAPACITY = 1024;
/** Longer output would not fit in the interpreter's memory beside other data. */
const MAX_BYTES = 2 ** 29;

export class ByteWriter {
  length = 0;
  #bytes = new Uint8Array(START_CAPACITY);

  /** The written bytes; valid until the next write. */
  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.length);
  }

  clear(): void {
    this.length = 0;
  }

  /** Makes room for `count` bytes. @returns the buffer, which the caller may fill from `length` on. */
  reserve(count: number): Uint8Array {
    if (this.length + count > this.#bytes.length) {
      if (this.length + count > MAX_BYTES) throw new LuaError('not enough memory');
      const larger = new Uint8Array(Math.max(2 * this.#bytes.length, this.length + count));
      larger.set(this.written);
      this.#bytes = larger;
    }
    return this.#bytes;
  }

  byte(value: number): void {
    if (this.length === this.#bytes.length) this.reserve(1);
    this.#bytes[this.length++] = value;
  }

  fill(value: number, count: number): void {
    this.reserve(count).fill(value, this.length, this.length + count);
    this.length += count;
  }

  bytes(from: Uint8Array, start: number, end: number): void {
    const target = this.reserve(end - start);
    if (end - start > LONG) {
      target.set(from.subarray(start, end), this.length);
      this.length += end - start;
      return;
    }
    let at = this.length;
    for (let index = start; index < end; index++) target[at++] = from[index]!;
    this.length = at;
  }

  text(text: ByteString): void {
    const target = this.reserve(text.length);
    for (let index = 0; index < text.length; index++) target[this.length++] = text.charCodeAt(index);
  }
}

/** Above about this many bytes, Uint8Array.set() is faster than a loop. */
const LONG = 48;
