/**
 * Tracks the sockets to other programs that a fixture's set-up has finished with, such as a database
 * connection after a query in `beforeEach`. Such a socket lets the clock jump until it is used again.
 */
import type { Socket } from 'node:net';
import { socketIoStateOf } from '../../../runtime/internals/sockets.js';
import { detectSubscription, hasSubscribed } from './subscriptions.js';

export class DormantSockets {
  /** By socket, its bytesRead at the latest request. */
  readonly #requests = new WeakMap<Socket, number>();
  /**
   * The sockets on which this test's hooks or fixtures have used a database's clock, as by comparing with
   * now(). They still prevent jumps, because the database's clock would not follow.
   */
  #usingClock = new WeakSet<Socket>();
  /**
   * Each socket's byte count when it was marked as unused. A different count shows that it has been used
   * since.
   */
  readonly #dormantAt = new WeakMap<Socket, number>();

  onWrite(socket: Socket, write: readonly unknown[]): void {
    const state = socketIoStateOf(socket);
    if (state === null) return;
    if (detectSubscription(socket, write)) this.#usingClock.add(socket);
    this.#requests.set(socket, state.bytesRead);
  }

  beginTest(): void {
    this.#usingClock = new WeakSet();
  }

  /**
   * Lets the clock jump despite an open connection, if its last request was answered.
   * @param layers a socket, and its TLS socket.
   */
  addIfAnswered(layers: readonly Socket[]): void {
    const used = layers.filter((socket) => this.#requests.has(socket));
    if (used.length === 0 || !used.every((socket) => this.#isAnswered(socket))) return;
    for (const socket of layers) this.#dormantAt.set(socket, trafficOf(socket));
  }

  has(socket: Socket): boolean {
    return this.#dormantAt.get(socket) === trafficOf(socket) && !socket.writableEnded;
  }

  wake(socket: Socket): void {
    this.#dormantAt.delete(socket);
  }

  #isAnswered(socket: Socket): boolean {
    if (hasSubscribed(socket) || this.#usingClock.has(socket)) return false;
    return this.#requests.get(socket) !== socketIoStateOf(socket)?.bytesRead;
  }
}

function trafficOf(socket: Socket): number {
  const state = socketIoStateOf(socket);
  return state === null ? 0 : state.bytesRead + state.bytesWritten;
}
