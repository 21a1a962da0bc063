/** Writes a node's output to a socket, converting long strings to bytes one piece at a time. */
import type { Socket } from 'node:net';
import type { ByteString } from '../resp/byte-string.js';

const PIECE_BYTES = 512 * 1024;

export class ChunkedOutput {
  readonly #socket: Socket;
  readonly #whenSending: (goOn: () => void) => void;
  /** Output not yet written to the socket. The first item is written up to #offset. */
  readonly #waiting: (ByteString | Uint8Array)[] = [];
  #waitingBytes = 0;
  #offset = 0;
  #isEnding = false;

  /** @param whenSending calls `goOn` as soon as the node can send the next piece. */
  constructor(socket: Socket, whenSending: (goOn: () => void) => void) {
    this.#socket = socket;
    this.#whenSending = whenSending;
  }

  get pendingBytes(): number {
    return this.#socket.writableLength + this.#waitingBytes;
  }

  write(bytes: ByteString | Uint8Array): void {
    if (this.#isEnding || this.#socket.destroyed || this.#socket.writableEnded) return;
    if (this.#waitingBytes === 0 && bytes.length <= PIECE_BYTES) {
      if (typeof bytes === 'string') this.#socket.write(bytes, 'latin1');
      else this.#socket.write(bytes);
      return;
    }
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (this.#waiting.length === 1) this.#writePiece();
  }

  /** Closes both directions after flushing. */
  end(): void {
    this.#isEnding = true;
    if (this.#waitingBytes === 0) this.#socket.destroySoon();
  }

  /** After the client's FIN, drops output that is not yet written, as a real server does. */
  endAsIs(): void {
    this.#drop();
    this.#socket.end();
  }

  #writePiece(): void {
    const first = this.#waiting[0]!;
    const end = Math.min(this.#offset + PIECE_BYTES, first.length);
    const goOn = (error?: Error | null): void => {
      if (error == null) this.#onWritten(end);
      else this.#drop();
    };
    if (typeof first === 'string') this.#socket.write(first.slice(this.#offset, end), 'latin1', goOn);
    else this.#socket.write(first.subarray(this.#offset, end), goOn);
    this.#waitingBytes -= end - this.#offset;
  }

  /** @param end how much of the first item has been written. */
  #onWritten(end: number): void {
    this.#offset = end;
    if (end === this.#waiting[0]?.length) {
      this.#waiting.shift();
      this.#offset = 0;
    }
    if (this.#waiting.length > 0) this.#whenSending(() => this.#waiting.length > 0 && this.#writePiece());
    else if (this.#isEnding) this.#socket.destroySoon();
  }

  #drop(): void {
    this.#waiting.length = 0;
    this.#waitingBytes = 0;
  }
}
