/** Splits the byte stream of a bus link into packets as Redis does, by the length in the first eight bytes of each. */
import { asBuffer, type SliceableBuffer } from '../../resp/byte-string.js';
import {
  BUS_SIGNATURE,
  HEADER_LENGTH,
  HeaderOffset,
  LIGHT_HEADER_BIT,
  LIGHT_HEADER_LENGTH,
  PACKET_PREFIX_LENGTH,
} from './packet-layout.js';

const NOTHING = asBuffer(new Uint8Array(0));

export class PacketReader {
  /** The pending bytes are #buffer[#start .. #end]. */
  #buffer: SliceableBuffer = NOTHING;
  #start = 0;
  #end = 0;
  /** False while #buffer is the caller's chunk, which must not be written to. */
  #owned = false;
  #broken = false;
  readonly #takesLight: boolean;

  /** @param takesLight whether to accept Valkey's light header. */
  constructor(takesLight = false) {
    this.#takesLight = takesLight;
  }

  /** True after an invalid signature or length. Nothing more is read, and the link must be freed. */
  get broken(): boolean {
    return this.#broken;
  }

  /** Bytes that wait for the rest of their packet. */
  get pendingBytes(): number {
    return this.#end - this.#start;
  }

  /** Adds what was received. The chunk must not be changed afterwards: packets may be views on it. */
  push(chunk: Uint8Array): void {
    if (this.#broken || chunk.length === 0) return;
    if (this.pendingBytes === 0) {
      this.#take(asBuffer(chunk), chunk.length, false);
      return;
    }
    if (!this.#owned || this.#end + chunk.length > this.#buffer.length) {
      this.#take(this.#withRoomFor(chunk.length), this.pendingBytes, true);
    }
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /** The next whole packet, or null when more has to be received first (or the stream is broken). */
  next(): Uint8Array | null {
    if (this.pendingBytes < this.#prefixLength) return null;
    const length = this.#claimedLength();
    const signature = this.#buffer.latin1Slice(this.#start, this.#start + BUS_SIGNATURE.length);
    if (signature !== BUS_SIGNATURE || length < this.#shortestPacket()) {
      this.#broken = true;
      this.#take(NOTHING, 0, false);
      return null;
    }
    if (length > this.pendingBytes) return null;
    const packet = this.#buffer.subarray(this.#start, this.#start + length);
    this.#start += length;
    if (this.#start === this.#end) this.#take(NOTHING, 0, false);
    return packet;
  }

  /** The bytes needed to validate a packet's length. Valkey also needs the type for that. */
  get #prefixLength(): number {
    return this.#takesLight ? LIGHT_HEADER_LENGTH : PACKET_PREFIX_LENGTH;
  }

  #shortestPacket(): number {
    if (!this.#takesLight) return HEADER_LENGTH;
    const type = this.#buffer.readUInt16BE(this.#start + HeaderOffset.TYPE);
    return (type & LIGHT_HEADER_BIT) === 0 ? HEADER_LENGTH : LIGHT_HEADER_LENGTH;
  }

  #claimedLength(): number {
    return this.#buffer.readUInt32BE(this.#start + HeaderOffset.TOTAL_LENGTH);
  }

  /**
   * Copies the pending bytes into a buffer with room for `extra` more. It allocates up to twice the needed size, to
   * make small chunks cheap, but no spare room beyond the packet's declared length. So a huge declared length is not
   * allocated in advance.
   */
  #withRoomFor(extra: number): SliceableBuffer {
    const needed = this.pendingBytes + extra;
    const claimed = this.pendingBytes < PACKET_PREFIX_LENGTH ? HEADER_LENGTH : this.#claimedLength();
    // Avoid Buffer's shared pool, because packets are views of this buffer.
    const copy = asBuffer(Buffer.allocUnsafeSlow(Math.max(needed, Math.min(claimed, needed * 2))));
    this.#buffer.copy(copy, 0, this.#start, this.#end);
    return copy;
  }

  #take(buffer: SliceableBuffer, length: number, owned: boolean): void {
    this.#buffer = buffer;
    this.#start = 0;
    this.#end = length;
    this.#owned = owned;
  }
}
