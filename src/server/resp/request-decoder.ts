/**
 * Decodes a connection's requests incrementally: readQueryFromClient, processInlineBuffer and processMultibulkBuffer of
 * networking.c with their limits and protocol errors.
 * https://redis.io/docs/latest/develop/reference/protocol-spec/#sending-commands-to-a-redis-server
 */
import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import { allOf, inValkey, since, until } from '../releases/since.js';
import { asBuffer, type ByteString, releaseBytes, type SliceableBuffer } from './byte-string.js';
import {
  expectedDollar,
  INVALID_BULK_LENGTH,
  INVALID_LINE_END,
  INVALID_MULTIBULK_LENGTH,
  MASTER_SENT_INLINE,
  TOO_BIG_BULK_COUNT,
  TOO_BIG_INLINE_REQUEST,
  TOO_BIG_MULTIBULK_COUNT,
  UNAUTHENTICATED_BULK_LENGTH,
  UNAUTHENTICATED_MULTIBULK_LENGTH,
  UNBALANCED_QUOTES,
} from './errors/protocol.js';
import { parseInteger } from './integer.js';
import { argvOf, type Bulk, bytesToBulk } from './long-bytes.js';
import { LONGEST_STRING } from './longest-string.js';
import type { ErrorReply } from './reply.js';
import { splitRequestLine } from './split-arguments.js';

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
const DOLLAR = 36;
const ASTERISK = 42;
const ZERO = 48;

/** The maximum length of an inline request or a length line. */
const MAX_LINE_LENGTH = 64 * 1024;
const MAX_MULTIBULK_COUNT = 0x7fffffff;
const UNAUTHENTICATED_MULTIBULK_COUNT = 10;
const UNAUTHENTICATED_BULK_BYTES = 16384;

/** Our hard limit for a bulk string, whatever proto-max-bulk-len allows: twice its default. */
const LONGEST_BULK = 1024 * 1024 * 1024;

const DEFAULT_MAX_BULK_LENGTH = 512 * 1024 * 1024;
const DEFAULT_QUERY_BUFFER_LIMIT = 1024 * 1024 * 1024;

/** How many digits `#readLength` parses without checking for overflow. */
const FAST_DIGITS = 9;

/** Returned by `#readLength` for an incomplete line or a protocol error. */
const NO_LENGTH = -2;
/** Stands for any negative length, which only a multibulk count may have. */
const NEGATIVE_LENGTH = -1;

/** V8 copies slices shorter than 13 chars; longer ones would keep the whole window alive. */
const MAX_COPIED_SLICE = 12;
const WINDOW_BYTES = 16 * 1024;

/** The growth factor for a long bulk: few copies, and little memory for one that never arrives. */
const BULK_GROWTH = 16;

/** From this size on, a buffer is freed explicitly. */
const LARGE_BUFFER = 8 * 1024 * 1024;

/** These releases check for CRLF. Others skip the bytes that end a line or an argument unchecked. */
const checksLineEnds = since({ valkey: '9.1.0' });
/** These releases search for the line end with strchr, so a NUL before it makes the line look incomplete. */
const nulHidesCount = until({ valkey: '8.1.0' });
const nulHidesLength = until({ redis: '8.6.0', valkey: '8.1.0' });
/** These releases do not report an error in a request that arrived in several reads, and stop replying. */
const isSilencedByParts = since({ redis: '8.6.0' });
/** After a line of only blanks, the next request is parsed as inline, even if it begins with `*`. */
const staysInline = allOf(inValkey, until({ valkey: '9.0.0' }));

const NO_BYTES = asBuffer(new Uint8Array(0));

export class RequestDecoder {
  /** While false, a multibulk request is limited to the size that AUTH and HELLO need. */
  authenticated = true;
  /**
   * True for the stream of a master or a slot migration, where the configured size limits do not apply and
   * inline commands are refused.
   */
  fromMaster = false;
  /** The directive proto-max-bulk-len. */
  maxBulkLength = DEFAULT_MAX_BULK_LENGTH;
  /** The directive client-query-buffer-limit. */
  queryBufferLimit = DEFAULT_QUERY_BUFFER_LIMIT;

  #protocolError: ErrorReply | null = null;
  #consumedBytes = 0;
  #receivedBytes = 0;
  #emptyLines = 0;

  // The bytes to parse are #buffer[#position .. #end]. The buffer is a received chunk or, if #isOwnBuffer, our own copy
  // of several chunks, with spare room after #end.
  #buffer: SliceableBuffer = NO_BYTES;
  #position = 0;
  #end = 0;
  #isOwnBuffer = false;
  /** The bytes from #position to this offset contain no line break. */
  #scannedTo = 0;

  // A part of #buffer as a string. Slicing short arguments from it is faster than decoding each one.
  #window: ByteString = '';
  #windowStart = 0;

  // The current request: its arguments so far, how many are missing, and the next one's length if known.
  #argv: Bulk[] = [];
  #missing = 0;
  #bulkLength = -1;
  #isOverLimit = false;
  /** Whether the current request began in an earlier chunk. */
  #isContinued = false;
  #isSilenced = false;
  #isInline = false;

  /** The last request was an inline command. */
  wasInline = false;

  readonly #scratch: ByteString[] = ['', '', '', '', '', '', '', '', ''];
  readonly #version: RedisVersion;
  readonly #checksLineEnds: boolean;

  constructor(version: RedisVersion = DEFAULT_VERSION) {
    this.#version = version;
    this.#checksLineEnds = checksLineEnds(version);
  }

  /** The error that stopped the parsing. The caller replies with it, then closes. */
  get protocolError(): ErrorReply | null {
    return this.#protocolError;
  }

  /** Bytes of the requests that `next` returned, with the empty lines and requests before each of them. */
  get consumedBytes(): number {
    return this.#consumedBytes;
  }

  /** Bytes received and not in `consumedBytes`: those of an incomplete request count until it is complete. */
  get bufferedBytes(): number {
    return this.#receivedBytes - this.#consumedBytes;
  }

  /** Bytes not parsed yet, without the arguments already cut out of an incomplete request (`qbuf` of CLIENT LIST). */
  get queryBufferBytes(): number {
    return this.#end - this.#position;
  }

  /** The larger of `queryBufferBytes` and the size needed to complete the current argument. */
  get expectedBytes(): number {
    return Math.max(this.queryBufferBytes, this.#bulkLength + 2);
  }

  /** Up to `count` of the first unparsed bytes. */
  startOfBuffer(count: number): ByteString {
    return this.#buffer.latin1Slice(this.#position, Math.min(this.#end, this.#position + count));
  }

  /** Empty lines seen so far; a replica sends them to its master as a sign of life. */
  get emptyLines(): number {
    return this.#emptyLines;
  }

  /**
   * Whether to close the client without a reply. Check it after `next` returns null, or while requests are not being
   * read.
   */
  get exceedsQueryBufferLimit(): boolean {
    return !this.fromMaster && (this.#isOverLimit || this.#end - this.#position > this.queryBufferLimit);
  }

  /** Takes over `chunk`: it must not change until `next` returned null. */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0 || this.#protocolError !== null) return;
    this.#receivedBytes += chunk.length;
    if (this.#isSilenced) {
      this.#consumedBytes = this.#receivedBytes;
      return;
    }
    if (this.#missing > 0) this.#isContinued = true;
    if (this.#position === this.#end) {
      this.#setBuffer(asBuffer(chunk), chunk.length, false);
    } else {
      this.#append(chunk);
    }
  }

  /** The next complete request; null if more bytes are needed or the input is refused. */
  next(): ByteString[] | null {
    if (this.#protocolError !== null || this.#isSilenced) return null;
    while (this.#position < this.#end) {
      if (this.#missing === 0 && (this.#isInline || this.#buffer[this.#position] !== ASTERISK)) {
        const argv = this.#readInline();
        if (argv === null) return null;
        this.wasInline = true;
        if (argv.length > 0) return this.#consumed(argv);
        continue;
      }
      this.wasInline = false;
      if (this.#missing === 0) {
        const argv = this.#readUsual();
        if (argv !== null) return this.#consumed(argv);
        if (!this.#readMultibulkCount()) return null;
      }
      if (this.#missing > 0) {
        if (!this.#readBulks()) return null;
        const argv = argvOf(this.#argv);
        this.#argv = [];
        return this.#consumed(argv);
      }
    }
    if (this.#end > 0) this.#setBuffer(NO_BYTES, 0, false);
    return null;
  }

  /**
   * The fast path, for a complete request with fewer than ten arguments of under a thousand bytes. Null leaves the state
   * unchanged for the general parser.
   */
  #readUsual(): ByteString[] | null {
    const buffer = this.#buffer;
    const start = this.#position;
    const count = buffer[start + 1]! - ZERO;
    if (!(count >= 1 && count <= 9) || buffer[start + 2] !== CARRIAGE_RETURN || !this.authenticated)
      return null;
    const checksLineEnds = this.#checksLineEnds;
    if (checksLineEnds && buffer[start + 3] !== LINE_FEED) return null;
    const longest = Math.min(this.maxBulkLength, this.queryBufferLimit - 2);
    const scratch = this.#scratch;
    let index = start + 4;
    for (let argument = 0; argument < count; argument++) {
      if (buffer[index] !== DOLLAR) return null;
      let length = buffer[index + 1]! - ZERO;
      if (!(length >= 0 && length <= 9)) return null;
      index += 2;
      // Leading zeros and long lengths are left to the general parser.
      for (let digits = 1; buffer[index] !== CARRIAGE_RETURN; digits++) {
        const digit = buffer[index]! - ZERO;
        if (!(digit >= 0 && digit <= 9) || length === 0 || digits === 3) return null;
        length = length * 10 + digit;
        index++;
      }
      index += 2;
      const end = index + length;
      if (end + 2 > this.#end || length > longest) return null;
      if (checksLineEnds && !(buffer[index - 1] === LINE_FEED && this.#isLineEnd(end))) return null;
      if (argument > 0 || !this.#isAt(index, length, scratch[0]!)) scratch[argument] = this.#cut(index, end);
      index = end + 2;
    }
    this.#position = index;
    // Build arrays of the exact size, because a growing array reserves 17 slots.
    switch (count) {
      case 1:
        return [scratch[0]!];
      case 2:
        return [scratch[0]!, scratch[1]!];
      case 3:
        return [scratch[0]!, scratch[1]!, scratch[2]!];
      case 4:
        return [scratch[0]!, scratch[1]!, scratch[2]!, scratch[3]!];
      default:
        return scratch.slice(0, count);
    }
  }

  #isLineEnd(index: number): boolean {
    return this.#buffer[index] === CARRIAGE_RETURN && this.#buffer[index + 1] === LINE_FEED;
  }

  /** Whether the buffer has `text` at `start`. This lets a repeated command name reuse its string. */
  #isAt(start: number, length: number, text: ByteString): boolean {
    if (text.length !== length) return false;
    const buffer = this.#buffer;
    for (let index = 0; index < length; index++) {
      if (buffer[start + index] !== text.charCodeAt(index)) return false;
    }
    return true;
  }

  #consumed(argv: ByteString[]): ByteString[] {
    this.#consumedBytes = this.#receivedBytes - (this.#end - this.#position);
    this.#isContinued = false;
    return argv;
  }

  /** Records a protocol error, or silences the client where isSilencedByParts applies. Returns null. */
  #fail(error: ErrorReply): null {
    if (this.#isContinued && isSilencedByParts(this.#version)) this.#isSilenced = true;
    else this.#protocolError = error;
    return null;
  }

  #setBuffer(buffer: SliceableBuffer, length: number, isOwn: boolean): void {
    const old = this.#buffer;
    if (this.#isOwnBuffer && old !== buffer && old.length >= LARGE_BUFFER) releaseBytes(old);
    this.#buffer = buffer;
    this.#position = 0;
    this.#end = length;
    this.#isOwnBuffer = isOwn;
    this.#scannedTo = 0;
    this.#window = '';
    this.#windowStart = 0;
  }

  /** Joins what is left with `chunk`. Each byte is copied a few times at most, however many chunks there are. */
  #append(chunk: Uint8Array): void {
    if (!this.#isOwnBuffer || this.#buffer.length - this.#end < chunk.length) {
      const unread = this.#end - this.#position;
      const scanned = Math.max(0, this.#scannedTo - this.#position);
      const joined = this.#roomFor(unread + chunk.length);
      this.#buffer.copy(joined, 0, this.#position, this.#end);
      this.#setBuffer(joined, unread, true);
      this.#scannedTo = scanned;
    }
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  #roomFor(needed: number): SliceableBuffer {
    const isOwn = this.#isOwnBuffer;
    if (isOwn && needed * 2 <= this.#buffer.length) return this.#buffer; // reuse the buffer, which is mostly read
    const bulkBytes = this.#bulkLength + 2;
    const isWithinBulk = this.#bulkLength >= 0 && needed <= bulkBytes;
    const size = isWithinBulk ? stepTowards(bulkBytes, needed) : isOwn ? needed * 2 : needed;
    return asBuffer(Buffer.allocUnsafeSlow(size));
  }

  /** False if more bytes are needed or the count is wrong. */
  #readMultibulkCount(): boolean {
    const count = this.#readLength(ASTERISK, MAX_MULTIBULK_COUNT);
    if (count === NO_LENGTH) return false;
    if (count > UNAUTHENTICATED_MULTIBULK_COUNT && !this.authenticated) {
      this.#fail(UNAUTHENTICATED_MULTIBULK_LENGTH);
      return false;
    }
    this.#missing = Math.max(0, count);
    return true;
  }

  /** False if more bytes are needed or a bulk is wrong. */
  #readBulks(): boolean {
    while (this.#missing > 0) {
      if (this.#bulkLength < 0 && !this.#readBulkLength()) return false;
      const start = this.#position;
      const end = start + this.#bulkLength;
      if (this.#end < end + 2) return false;
      if (this.#bulkLength + 2 > this.queryBufferLimit && !this.fromMaster) {
        this.#isOverLimit = true; // Redis would have to buffer the whole bulk string
        return false;
      }
      if (this.#checksLineEnds && !this.#isLineEnd(end)) {
        this.#fail(INVALID_LINE_END);
        return false;
      }
      const isLong = this.#bulkLength > LONGEST_STRING;
      this.#argv.push(isLong ? bytesToBulk(this.#buffer.subarray(start, end)) : this.#cut(start, end));
      this.#position = end + 2;
      this.#bulkLength = -1;
      this.#missing--;
    }
    return true;
  }

  #readBulkLength(): boolean {
    const length = this.#readLength(DOLLAR, this.#bulkLimit());
    if (length === NO_LENGTH) return false;
    if (length > UNAUTHENTICATED_BULK_BYTES && !this.authenticated) {
      this.#fail(UNAUTHENTICATED_BULK_LENGTH);
      return false;
    }
    this.#bulkLength = length;
    return true;
  }

  #bulkLimit(): number {
    return this.fromMaster || this.maxBulkLength > LONGEST_BULK ? LONGEST_BULK : this.maxBulkLength;
  }

  /** Reads a length line and moves past it. Returns NO_LENGTH if it is incomplete or invalid. */
  #readLength(marker: number, max: number): number {
    const buffer = this.#buffer;
    const start = this.#position;
    if (buffer[start] === marker) {
      const stop = Math.min(this.#end - 1, start + FAST_DIGITS + 2);
      let value = 0;
      for (let index = start + 1; index < stop; index++) {
        const digit = buffer[index]! - ZERO;
        if (digit >= 0 && digit <= 9) {
          value = value * 10 + digit;
          continue;
        }
        const isCanonical = index === start + 2 || (index > start + 2 && buffer[start + 1] !== ZERO);
        if (digit + ZERO !== CARRIAGE_RETURN || !isCanonical || value > max) break;
        if (this.#checksLineEnds && buffer[index + 1] !== LINE_FEED) break;
        this.#position = index + 2;
        return value;
      }
    }
    return this.#readUnusualLength(marker, max);
  }

  /** The slow path for incomplete, long, negative or invalid lengths. */
  #readUnusualLength(marker: number, max: number): number {
    const isCount = marker === ASTERISK;
    const start = this.#position;
    const lineEnd = this.#findLineEnd(
      CARRIAGE_RETURN,
      isCount ? TOO_BIG_MULTIBULK_COUNT : TOO_BIG_BULK_COUNT,
      (isCount ? nulHidesCount : nulHidesLength)(this.#version),
    );
    if (lineEnd < 0 || lineEnd + 1 === this.#end) return NO_LENGTH; // the byte after CR has to arrive too
    if (this.#buffer[start] !== marker) {
      this.#fail(expectedDollar(this.#buffer.latin1Slice(start, start + 1)));
      return NO_LENGTH;
    }
    if (this.#checksLineEnds && !this.#isLineEnd(lineEnd)) {
      this.#fail(INVALID_LINE_END);
      return NO_LENGTH;
    }
    const value = parseInteger(this.#buffer.latin1Slice(start + 1, lineEnd));
    if (value === null || value > max || (value < 0 && !isCount)) {
      this.#fail(isCount ? INVALID_MULTIBULK_LENGTH : INVALID_BULK_LENGTH);
      return NO_LENGTH;
    }
    this.#position = lineEnd + 2;
    return value < 0 ? NEGATIVE_LENGTH : Number(value);
  }

  /** Reads an inline command. Returns [] for a blank line, and null if it is incomplete or invalid. */
  #readInline(): ByteString[] | null {
    const start = this.#position;
    const lineFeed = this.#findLineEnd(LINE_FEED, TOO_BIG_INLINE_REQUEST, true);
    if (lineFeed < 0) return null;
    const hasReturn = lineFeed > start && this.#buffer[lineFeed - 1] === CARRIAGE_RETURN;
    const line = this.#buffer.latin1Slice(start, hasReturn ? lineFeed - 1 : lineFeed);
    const argv = splitRequestLine(line, this.#version);
    if (argv === null) return this.#fail(UNBALANCED_QUOTES);
    if (line.length === 0) this.#emptyLines++;
    else if (this.fromMaster) return this.#fail(MASTER_SENT_INLINE);
    this.#position = lineFeed + 1;
    this.#isInline = argv.length === 0 && line.length > 0 && staysInline(this.#version);
    return argv;
  }

  /**
   * The index of `lineBreak`, or -1. In Redis, the length limit depends on the sizes of reads. Here it applies as if
   * each byte were read separately.
   */
  #findLineEnd(lineBreak: number, tooLong: ErrorReply, nulHides: boolean): number {
    const buffer = this.#buffer;
    const start = this.#position;
    const stop = Math.min(this.#end, start + MAX_LINE_LENGTH + 1);
    let index = Math.max(start, this.#scannedTo);
    for (; index < stop; index++) {
      const byte = buffer[index];
      if (byte === lineBreak) return index;
      if (byte === 0 && nulHides) break;
    }
    this.#scannedTo = index;
    if (this.#end - start > MAX_LINE_LENGTH) this.#fail(tooLong);
    return -1;
  }

  /** The bytes from `start` to `end` as a string of its own. */
  #cut(start: number, end: number): ByteString {
    if (end - start > MAX_COPIED_SLICE) return this.#buffer.latin1Slice(start, end);
    if (start < this.#windowStart || end > this.#windowStart + this.#window.length) {
      this.#window = this.#buffer.latin1Slice(start, Math.min(this.#end, start + WINDOW_BYTES));
      this.#windowStart = start;
    }
    return this.#window.slice(start - this.#windowStart, end - this.#windowStart);
  }
}

/**
 * The next buffer size for a long bulk. Sizes are divided down from the total, so the last growth copies only a small
 * part.
 */
function stepTowards(bulkBytes: number, needed: number): number {
  let size = bulkBytes;
  while (size > BULK_GROWTH && size >= needed * BULK_GROWTH) size = Math.ceil(size / BULK_GROWTH);
  return size;
}
