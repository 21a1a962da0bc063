/**
 * The sending side of a client's socket. This is a class because an object literal with a getter gets a hidden class of its
 * own in V8, which slows every access once there are several connections.
 */
import type { Socket } from 'node:net';
import { realSetImmediate } from '../../runtime/natives.js';
import type { ByteString } from '../resp/byte-string.js';
import type { ClientTransport } from '../virtual-network/client-link.js';
import type { FindSocket } from '../virtual-network/client-tcp.js';
import type { ChunkedOutput } from './chunked-output.js';
import type { ClockController } from './clock-controller.js';

/**
 * TLS takes a turn of the event loop for each write. A reset waits up to this many turns for earlier replies
 * to be written. The limit keeps a client that does not read from delaying the reset forever.
 */
const TURNS_TO_ENCRYPT = 8;

interface SocketFacts {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly tls: boolean;
  readonly certificateNames: readonly ByteString[] | undefined;
  /** The underlying TCP socket, even with TLS. A Unix socket has none, and cannot be reset. */
  readonly wire: Socket | undefined;
  readonly findSocket: FindSocket | undefined;
}

export class SocketTransport implements ClientTransport {
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly tls: boolean;
  readonly certificateNames: readonly ByteString[] | undefined;
  readonly findSocket: FindSocket | undefined;
  readonly #wire: Socket | undefined;
  readonly #socket: Socket;
  readonly #output: ChunkedOutput;
  readonly #clockController: ClockController;

  constructor(socket: Socket, output: ChunkedOutput, clockController: ClockController, facts: SocketFacts) {
    this.remoteAddress = facts.remoteAddress;
    this.localAddress = facts.localAddress;
    this.tls = facts.tls;
    this.certificateNames = facts.certificateNames;
    this.findSocket = facts.findSocket;
    this.#wire = facts.wire;
    this.#socket = socket;
    this.#output = output;
    this.#clockController = clockController;
  }

  get pendingBytes(): number {
    return this.#output.pendingBytes;
  }

  write(bytes: ByteString | Uint8Array): void {
    this.#clockController.traffic++;
    this.#output.write(bytes);
  }

  /**
   * Closes both directions, as the close() system call does. A client that keeps sending then notices that
   * the connection is closed.
   */
  end(): void {
    this.#clockController.traffic++;
    this.#output.end();
  }

  destroy(): void {
    this.#clockController.traffic++;
    this.#socket.destroy();
  }

  reset(): void {
    this.#resetWithin(this.tls ? TURNS_TO_ENCRYPT : 0);
  }

  #resetWithin(turns: number): void {
    this.#clockController.traffic++;
    const wire = this.#wire;
    if (wire === undefined || wire.destroyed) this.#socket.destroy();
    else if (turns > 0 && this.#socket.writableLength > 0)
      realSetImmediate(() => this.#resetWithin(turns - 1));
    else wire.resetAndDestroy();
  }
}
