/** The listening side of json-lines.ts. It is a separate file so that a client does not load the listeners of nodes. */

import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { JsonLinesConnection } from './json-lines.js';
import { onListening } from './listening.js';

/** Accepts JSON-lines connections, without keeping the process alive. */
export class JsonLinesServer {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(onConnection: (lines: JsonLinesConnection) => void) {
    this.#server = createServer((socket) => {
      this.#sockets.add(socket);
      socket.unref();
      socket.once('close', () => this.#sockets.delete(socket));
      onConnection(new JsonLinesConnection(socket));
    });
    this.#server.unref();
  }

  /** @param port 0 for a free port. @throws the system's error. */
  static async listen(
    host: string,
    port: number,
    onConnection: (lines: JsonLinesConnection) => void,
  ): Promise<JsonLinesServer> {
    const server = new JsonLinesServer(onConnection);
    await onListening(server.#server, { host, port });
    return server;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }
}
