/** Reads the commands of an AOF, and accepts the same input as Redis (loadSingleAppendOnlyFile of aof.c). */
import { asBuffer, type ByteString, type SliceableBuffer } from '../resp/byte-string.js';
import { argvOf, type Bulk, bytesToBulk } from '../resp/long-bytes.js';
import { LONGEST_STRING } from '../resp/longest-string.js';

/** The longest line that Redis's fgets() reads. The rest of a longer one counts as the next line. */
const LINE_LIMIT = 1023;
const LINE_FEED = 10;

export type AofReadResult =
  | { readonly kind: 'command'; readonly argv: readonly ByteString[] }
  /** The file ends where a command might begin. */
  | { readonly kind: 'end' }
  /** The file ends in the middle of a command. */
  | { readonly kind: 'truncated' }
  | { readonly kind: 'malformed' };

const END: AofReadResult = { kind: 'end' };
const TRUNCATED: AofReadResult = { kind: 'truncated' };
const MALFORMED: AofReadResult = { kind: 'malformed' };

export class AofReader {
  readonly #buffer: SliceableBuffer;
  #position: number;

  constructor(bytes: Uint8Array, start = 0) {
    this.#buffer = asBuffer(bytes);
    this.#position = start;
  }

  /** The offset after the bytes read so far. */
  get position(): number {
    return this.#position;
  }

  next(): AofReadResult {
    let line = this.#line();
    // Skip annotations, such as those of aof-timestamp-enabled.
    while (line?.startsWith('#') === true) line = this.#line();
    if (line === null) return END;
    if (!line.startsWith('*')) return MALFORMED;
    // A `*` without even a line ending means that the file ends there.
    if (line.length === 1) return TRUNCATED;
    const count = leadingInteger(line);
    if (count < 1) return MALFORMED;
    const bulks: Bulk[] = [];
    for (let index = 0; index < count; index++) {
      const header = this.#line();
      if (header === null) return TRUNCATED;
      if (!header.startsWith('$')) return MALFORMED;
      const length = leadingInteger(header);
      if (length < 0) return MALFORMED;
      const end = this.#position + length;
      // Like Redis, skip the two bytes of CRLF without checking them.
      if (end + 2 > this.#buffer.length) return TRUNCATED;
      const start = this.#position;
      bulks.push(
        length > LONGEST_STRING
          ? bytesToBulk(this.#buffer.subarray(start, end))
          : this.#buffer.latin1Slice(start, end),
      );
      this.#position = end + 2;
    }
    return { kind: 'command', argv: argvOf(bulks) };
  }

  /** Reads the next line, with its line ending; null at the end of the file. */
  #line(): ByteString | null {
    const start = this.#position;
    if (start >= this.#buffer.length) return null;
    // Avoid indexOf(), whose result overflows beyond 2 GB.
    const stop = Math.min(this.#buffer.length, start + LINE_LIMIT);
    let end = start + 1;
    while (end < stop && this.#buffer[end - 1] !== LINE_FEED) end++;
    this.#position = end;
    return this.#buffer.latin1Slice(start, end);
  }
}

/** Parses the number after a line's first character, leniently like atoi(). */
function leadingInteger(line: ByteString): number {
  return Number.parseInt(line.slice(1), 10) || 0;
}
