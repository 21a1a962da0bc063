/** The clients of the nodes in child processes and worker threads. Their timers are real, whether or not they are unref()ed. */
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

export class RemoteClients {
  readonly #started = new Set<EventEmitter>();
  /** The nodes' ends of the connections that are not in memory. */
  readonly #accepted = new Set<Socket>();

  /**
   * Whether a child or a worker may be connected. A socket does not tell who opened it, so any real
   * connection counts while one of them is running.
   */
  get areConnected(): boolean {
    return this.#started.size > 0 && this.#accepted.size > 0;
  }

  /** @param started a ChildProcess or a Worker. */
  onStarted(started: EventEmitter): void {
    const forget = (): boolean => this.#started.delete(started);
    // A child that cannot be spawned emits only 'close'.
    this.#started.add(started.once('exit', forget).once('close', forget));
  }

  onAccepted(socket: Socket): void {
    this.#accepted.add(socket.once('close', () => this.#accepted.delete(socket)));
  }
}
