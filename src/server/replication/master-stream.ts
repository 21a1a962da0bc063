/**
 * Executes the master's replication stream, tracks the offset, and forwards the same bytes to sub-replicas (commandProcessed
 * in networking.c).
 */
import type { ByteString } from '../resp/byte-string.js';
import { RequestDecoder } from '../resp/request-decoder.js';

export interface MasterStreamHandlers {
  apply(argv: readonly ByteString[]): void;
  /** True if the command must wait. The stream then pauses until resume(). */
  isHeldBack(argv: readonly ByteString[]): boolean;
  /** Called with the bytes of executed commands, after the offset has moved past them. */
  onApplied(bytes: Uint8Array): void;
  /** The stream is malformed. */
  onProtocolError(text: string): void;
}

export class MasterStream {
  readonly #handlers: MasterStreamHandlers;
  readonly #decoder = new RequestDecoder();
  /** Bytes received and not passed on yet. */
  readonly #received: Uint8Array[] = [];
  #firstOffset: number;
  /** Offset of the last byte whose command was executed. */
  #offset: number;
  #receivedBytes = 0;
  #isInTransaction = false;
  #isClosed = false;
  /** The command that is waiting for resume(). */
  #heldBack: readonly ByteString[] | null = null;

  /** @param offset offset of the last byte before the stream. */
  constructor(offset: number, handlers: MasterStreamHandlers) {
    this.#firstOffset = offset;
    this.#offset = offset;
    this.#handlers = handlers;
    this.#decoder.fromMaster = true;
  }

  get offset(): number {
    return this.#offset;
  }

  /** Offset of the last byte received. */
  get receivedOffset(): number {
    return this.#firstOffset + this.#receivedBytes;
  }

  /** Advances the offsets past skipped heartbeats. Call only between commands. */
  skip(bytes: number): void {
    this.#firstOffset += bytes;
    this.#offset += bytes;
  }

  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#receivedBytes += chunk.length;
    this.#received.push(chunk);
    this.#decoder.push(chunk);
    if (this.#heldBack === null) this.#execute(this.#decoder.next());
  }

  /** Executes the command that was held back, and those after it. */
  resume(): void {
    const argv = this.#heldBack;
    if (argv === null || this.#isClosed) return;
    this.#heldBack = null;
    this.#execute(argv);
  }

  /** Executes `first`, then the buffered commands, until one is held back. */
  #execute(first: readonly ByteString[] | null): void {
    for (let argv = first; argv !== null; argv = this.#decoder.next()) {
      if (this.#handlers.isHeldBack(argv)) {
        this.#heldBack = argv;
        return;
      }
      this.#handlers.apply(argv);
      // The command may have ended the link.
      if (this.#isClosed) return;
      this.#followTransaction(argv);
      if (!this.#isInTransaction) this.#advance(this.#firstOffset + this.#decoder.consumedBytes);
    }
    const { protocolError } = this.#decoder;
    if (protocolError !== null) this.#handlers.onProtocolError(protocolError.text);
  }

  close(): void {
    this.#isClosed = true;
  }

  /** The offset does not move between MULTI and EXEC, so that a reconnect resends the whole transaction. */
  #followTransaction(argv: readonly ByteString[]): void {
    const name = argv[0]!;
    if (name.length > 7) return;
    const command = name.toLowerCase();
    if (command === 'multi') this.#isInTransaction = true;
    else if (command === 'exec' || command === 'discard') this.#isInTransaction = false;
  }

  #advance(offset: number): void {
    let count = offset - this.#offset;
    this.#offset = offset;
    while (count > 0) {
      const first = this.#received[0]!;
      if (first.length <= count) {
        this.#received.shift();
        count -= first.length;
        this.#handlers.onApplied(first);
      } else {
        this.#received[0] = first.subarray(count);
        this.#handlers.onApplied(first.subarray(0, count));
        count = 0;
      }
    }
  }
}
