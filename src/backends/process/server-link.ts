/** One connection to a real server, on behalf of a client or of the test kit. */
import type { Socket } from 'node:net';
import { ReplySplitter } from '../proxy/reply-splitter.js';
import { dial, type Place } from './place.js';

export interface ServerLinkHandlers {
  /** A whole reply. */
  onReply(bytes: Buffer, isPush: boolean): void;
  onClosed(): void;
}

export class ServerLink {
  #socket: Socket | null = null;
  /** What was sent before the server served. */
  readonly #early: (string | Uint8Array)[] = [];
  #isClosed = false;
  /** What the system said when the connection failed. */
  problem: string | null = null;
  readonly #splitter = new ReplySplitter();
  /** Gets whatever comes in place of the handlers: the stream of a replication. */
  onRaw: ((bytes: Buffer) => void) | null = null;

  /** @param serving resolves when the server takes connections. */
  constructor(place: Place, handlers: ServerLinkHandlers, serving?: Promise<void>) {
    if (serving === undefined) this.#open(place, handlers);
    else
      serving.then(
        () => this.#open(place, handlers),
        () => handlers.onClosed(),
      );
  }

  #open(place: Place, handlers: ServerLinkHandlers): void {
    if (this.#isClosed) return;
    const socket = dial(place);
    this.#socket = socket;
    socket.on('data', (chunk) => {
      if (this.onRaw !== null) this.onRaw(chunk);
      else for (const { bytes, isPush } of this.#splitter.push(chunk)) handlers.onReply(bytes, isPush);
    });
    socket.on('error', (error) => {
      this.problem = error.message;
    });
    socket.on('close', () => handlers.onClosed());
    for (const request of this.#early.splice(0)) this.send(request);
  }

  /** What is sent at once leaves in one piece. */
  send(request: string | Uint8Array): void {
    const socket = this.#socket;
    if (socket === null) {
      this.#early.push(request);
      return;
    }
    if (socket.writableCorked === 0) {
      socket.cork();
      queueMicrotask(() => socket.uncork());
    }
    if (typeof request === 'string') socket.write(request, 'latin1');
    else socket.write(request);
  }

  close(): void {
    this.#isClosed = true;
    this.#socket?.destroy();
  }
}
