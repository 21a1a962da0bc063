/** The clients of the nodes in child processes and worker threads. Their timers are real, whether or not they are unref()ed. */
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { bytesTransferred } from './external-service-hints.js';

/**
 * The smallest gap between virtual and real time that gets a hint. The start of a child takes about as long,
 * so a smaller one rarely explains a failure.
 */
const NOTABLE_GAP_MS = 250;

export class RemoteClients {
  /** How far the test's date is ahead of the real one. */
  readGapMs = (): number => 0;
  readonly #started = new Set<EventEmitter>();
  /** The nodes' ends of the connections that are not in memory, with their traffic before this test. */
  readonly #accepted = new Map<Socket, number>();
  /** The largest gap between virtual and real time in this test while a child or a worker used the nodes. */
  #gapMs = 0;

  /**
   * Whether a child or a worker may be connected. A socket does not tell who opened it, so any real
   * connection counts while one of them is running.
   */
  get areConnected(): boolean {
    return this.#started.size > 0 && this.#accepted.size > 0;
  }

  /** @param started a ChildProcess or a Worker. */
  onStarted(started: EventEmitter): void {
    const forget = (): void => {
      this.#noteGap();
      this.#started.delete(started);
    };
    // A child that cannot be spawned emits only 'close'.
    this.#started.add(started.once('exit', forget).once('close', forget));
  }

  onAccepted(socket: Socket): void {
    const forget = (): void => {
      this.#noteGap();
      this.#accepted.delete(socket);
    };
    this.#accepted.set(socket.once('close', forget), 0);
  }

  beginTest(): void {
    this.#gapMs = 0;
    for (const socket of this.#accepted.keys()) this.#accepted.set(socket, bytesTransferred(socket));
  }

  #noteGap(): void {
    const isUsed = [...this.#accepted].some(([socket, before]) => bytesTransferred(socket) > before);
    if (this.areConnected && isUsed) this.#gapMs = Math.max(this.#gapMs, this.readGapMs());
  }

  noteOnFailure(): string | null {
    this.#noteGap();
    if (this.#gapMs < NOTABLE_GAP_MS) return null;
    return `A child process or a worker thread was connected to the nodes. Its Date is real, and so ${Math.round(this.#gapMs)} ms behind that of the test and the nodes. If the test depends on that, use redis-test-cluster run, whose clock covers every Node.js process, or set outsidePeers: 'always-real-time'.`;
  }
}
