/**
 * Explains a failure after the clock has jumped despite a socket that a fixture's set-up has left open. The
 * other program may have been about to send a message, and its own clock has not jumped. A socket counts only
 * if the test or its hooks have used it.
 */
import type { Socket } from 'node:net';
import { bytesTransferred, MIN_HINTED_SKIP_MS } from './external-service-hints.js';

interface Idle {
  /** The address of the other program. */
  readonly address: string;
  /** The bytes that had passed before the present test. */
  readonly earlierBytes: number;
  /** The time that the present test has skipped while the socket was open. */
  skippedMs: number;
  needsAlwaysRealTime: boolean;
}

export class IgnoredSocketHints {
  readonly #sockets = new Map<Socket, Idle>();
  readonly #canPreventJumps: (socket: Socket) => boolean;
  readonly #isBystander: (socket: Socket) => boolean;

  /**
   * @param canPreventJumps tells whether a socket would prevent jumps with `outsidePeers: 'real-time'`.
   * @param isBystander tells whether a socket leads to a database whose clock cannot have affected the test.
   */
  constructor(canPreventJumps: (socket: Socket) => boolean, isBystander: (socket: Socket) => boolean) {
    this.#canPreventJumps = canPreventJumps;
    this.#isBystander = isBystander;
  }

  add(socket: Socket, address: string): void {
    if (!this.#sockets.has(socket)) this.#watch(socket, address, 0);
  }

  beginTest(): void {
    for (const [socket, { address }] of this.#sockets) {
      if (socket.destroyed) this.#sockets.delete(socket);
      else this.#watch(socket, address, bytesTransferred(socket));
    }
  }

  onJumped(durationMs: number): void {
    if (this.#sockets.size === 0) return;
    const open = [...this.#sockets].filter(([socket]) => !socket.destroyed);
    const isPreventable = open.some(([socket]) => this.#canPreventJumps(socket));
    for (const [, idle] of open) {
      idle.skippedMs += durationMs;
      idle.needsAlwaysRealTime ||= !isPreventable;
    }
  }

  noteOnFailure(): string | null {
    const overtaken = [...this.#sockets].flatMap(([socket, idle]) =>
      idle.skippedMs >= MIN_HINTED_SKIP_MS &&
      bytesTransferred(socket) > idle.earlierBytes &&
      !this.#isBystander(socket)
        ? [idle]
        : [],
    );
    if (overtaken.length === 0) return null;
    const skippedMs = Math.max(...overtaken.map((idle) => idle.skippedMs));
    const addresses = [...new Set(overtaken.map(({ address }) => address))].join(' and to ');
    const rule = overtaken.some((idle) => idle.needsAlwaysRealTime) ? 'always-real-time' : 'real-time';
    return `The clock skipped ${skippedMs} ms beside an idle connection to ${addresses}, where time does not jump. If the test waits for a message from there, or for data there to age, set virtualTime: { outsidePeers: '${rule}' }.`;
  }

  #watch(socket: Socket, address: string, earlierBytes: number): void {
    this.#sockets.set(socket, { address, earlierBytes, skippedMs: 0, needsAlwaysRealTime: false });
  }
}
