/** A session's output that is not yet written. Short strings are joined; long ones and bytes stay separate. */
import type { RedisVersion } from '../../releases/releases.js';
import type { ByteString } from '../../resp/byte-string.js';
import { LongBytes } from '../../resp/long-bytes.js';
import { LONGEST_STRING } from '../../resp/longest-string.js';
import { addPiece, lengthOfPieces } from '../../resp/pieces.js';
import type { Reply } from '../../resp/reply.js';
import { encodeReply, type RespVersion, replyPieces } from '../../resp/reply-encoder.js';

/** From this size on, a separate write is cheaper than a copy. */
export const LONG_VALUE = 512 * 1024;

interface Chunk {
  readonly bytes: ByteString | Uint8Array;
  /** A mark that fault rules can match, passed on to the connection. */
  readonly mark?: object | undefined;
}

interface Outlet {
  write(bytes: ByteString | Uint8Array, mark?: object): void;
}

export class OutputQueue {
  #chunks: Chunk[] = [];
  #chunkBytes = 0;
  /** Joined short strings, which are sent after the chunks. */
  #text = '';

  get length(): number {
    return this.#chunkBytes + this.#text.length;
  }

  add(bytes: ByteString | Uint8Array): void {
    if (typeof bytes !== 'string' || bytes.length >= LONG_VALUE) {
      this.addApart(bytes);
      return;
    }
    if (this.#text.length + bytes.length > LONGEST_STRING) this.seal();
    this.#text += bytes;
  }

  addApart(bytes: ByteString | Uint8Array, mark?: object): void {
    this.seal();
    this.#chunks.push({ bytes, mark });
    this.#chunkBytes += bytes.length;
  }

  addReply(reply: Reply, protocol: RespVersion, version: RedisVersion): void {
    const whole = inOnePiece(reply, protocol, version);
    if (whole !== null) this.add(whole);
    else for (const piece of replyPieces(reply, protocol, version)) this.add(piece);
  }

  /** Ends the current chunk. @returns the position, for `takeFrom`. */
  seal(): number {
    if (this.#text !== '') {
      this.#chunks.push({ bytes: this.#text });
      this.#chunkBytes += this.#text.length;
      this.#text = '';
    }
    return this.#chunks.length;
  }

  /** Removes and returns the output added since `seal()` returned this position. */
  takeFrom(place: number): ByteString[] {
    this.seal();
    const pieces: ByteString[] = [];
    for (const { bytes } of this.#chunks.splice(place))
      addPiece(pieces, typeof bytes === 'string' ? bytes : new LongBytes(bytes));
    this.#chunkBytes -= lengthOfPieces(pieces);
    return pieces;
  }

  /** Writes everything, in one call if it consists of short strings. */
  moveTo(outlet: Outlet | null): void {
    if (this.#chunks.length > 0) {
      for (const { bytes, mark } of this.#chunks) outlet?.write(bytes, mark);
      this.#chunks = [];
      this.#chunkBytes = 0;
    }
    const text = this.#text;
    this.#text = '';
    if (text !== '') outlet?.write(text);
  }

  clear(): void {
    this.moveTo(null);
  }
}

/** Encodes a reply as one string; null if it is too long for that, or a bulk of LONG_VALUE bytes or more. */
function inOnePiece(reply: Reply, protocol: RespVersion, version: RedisVersion): ByteString | null {
  if (typeof reply === 'string' && reply.length >= LONG_VALUE) return null;
  try {
    return encodeReply(reply, protocol, version);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}
