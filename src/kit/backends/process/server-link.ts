/** One connection to a real server, on behalf of a client or of the test kit. */
import type { Socket } from 'node:net';
import { formatClientAddress } from '../../../server/io/client-listener.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { connectToServer, type ServerEndpoint } from './server-endpoint.js';

export interface ServerLinkHandlers {
  onConnected?(): void;
  onData(chunk: Buffer): void;
  onClosed(): void;
}

export class ServerLink {
  /** The system's error message if the connection failed. */
  problem: string | null = null;
  #socket: Socket | null = null;
  /** What was sent before the server accepted connections. */
  readonly #early: ByteString[] = [];
  #state: 'open' | 'ended' | 'closed' = 'open';

  /** @param serving resolves when the server accepts connections. */
  constructor(endpoint: ServerEndpoint, handlers: ServerLinkHandlers, serving?: Promise<void>) {
    if (serving === undefined) this.#open(endpoint, handlers);
    else
      serving.then(
        () => this.#open(endpoint, handlers),
        () => handlers.onClosed(),
      );
  }

  /** This end of the connection, as CLIENT LIST prints it. */
  get localAddress(): string {
    return formatClientAddress(this.#socket?.localAddress, this.#socket?.localPort);
  }

  get remoteAddress(): string {
    return formatClientAddress(this.#socket?.remoteAddress, this.#socket?.remotePort);
  }

  #open(endpoint: ServerEndpoint, handlers: ServerLinkHandlers): void {
    if (this.#state === 'closed') return;
    const socket = connectToServer(endpoint);
    this.#socket = socket;
    socket.on('connect', () => handlers.onConnected?.());
    socket.on('data', (chunk) => handlers.onData(chunk));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // Fall back to the error code, because the error for a hostname with several addresses has no message.
      this.problem = error.message || (error.code ?? null);
    });
    socket.on('close', () => handlers.onClosed());
    for (const request of this.#early.splice(0)) this.send(request);
    if (this.#state === 'ended') socket.end();
  }

  /** Sends a request. Requests that are sent in the same tick leave in one write. */
  send(request: ByteString): void {
    const socket = this.#socket;
    if (socket === null) {
      this.#early.push(request);
      return;
    }
    if (!socket.writable) return;
    if (socket.writableCorked === 0) {
      socket.cork();
      void Promise.resolve().then(() => socket.uncork());
    }
    socket.write(request, 'latin1');
  }

  /**
   * Pauses or resumes reading. While the link does not read, output piles up in the server, whose limits then
   * apply.
   */
  setReading(isReading: boolean): void {
    if (isReading) this.#socket?.resume();
    else this.#socket?.pause();
  }

  /** Closes the sending side. The server still runs and answers what it was sent. */
  end(): void {
    if (this.#state !== 'open') return;
    this.#state = 'ended';
    this.#socket?.end();
  }

  close(): void {
    this.#state = 'closed';
    this.#socket?.destroy();
  }
}
