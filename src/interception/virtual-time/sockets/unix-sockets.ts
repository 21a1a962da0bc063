/** Finds the two ends of a connection over a Unix socket or a named pipe, which have no ports to match them by. */
import type { Server, Socket } from 'node:net';

export class UnixSockets {
  /** The clients that no server in virtual time has accepted, with their paths, oldest first. */
  readonly #waiting = new Map<Socket, string>();

  onConnect(client: Socket, path: string): void {
    for (const socket of this.#waiting.keys()) if (socket.destroyed) this.#waiting.delete(socket);
    this.#waiting.set(client, path);
  }

  /**
   * Finds the client of an accepted socket. A server accepts connections in the order in which they were
   * made. If an external client gets in between, one accepted socket is left without a client, and so keeps
   * the clock at real speed.
   */
  takeClientOf(accepted: Socket & { server?: Server | null }): Socket | undefined {
    for (const [client, path] of this.#waiting) {
      if (client.destroyed || path !== accepted.server?.address()) continue;
      this.#waiting.delete(client);
      return client;
    }
    return undefined;
  }
}
