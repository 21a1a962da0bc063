/**
 * Explains a failure after the clock has jumped despite a socket that a fixture's set-up has left open. The
 * other program may have been about to send a message, and its own clock has not jumped.
 */
import type { Socket } from 'node:net';
import { NOTABLE_SKIP_MS } from './recent-contacts.js';

export class OvertakenSockets {
  /** By socket, the address of the other program. */
  readonly #open = new Map<Socket, string>();
  /** The addresses whose sockets were open during a jump in the present test. */
  readonly #overtaken = new Set<string>();
  readonly #canPreventJumps: (socket: Socket) => boolean;
  #skippedMs = 0;
  #needsAlwaysRealTime = false;

  /** @param canPreventJumps tells whether a socket would prevent jumps with `outsidePeers: 'real-time'`. */
  constructor(canPreventJumps: (socket: Socket) => boolean) {
    this.#canPreventJumps = canPreventJumps;
  }

  add(socket: Socket, address: string): void {
    this.#open.set(socket, address);
  }

  beginTest(): void {
    this.#forgetClosed();
    this.#overtaken.clear();
    this.#skippedMs = 0;
    this.#needsAlwaysRealTime = false;
  }

  onJumped(durationMs: number): void {
    this.#forgetClosed();
    if (this.#open.size === 0) return;
    this.#skippedMs += durationMs;
    for (const address of this.#open.values()) this.#overtaken.add(address);
    this.#needsAlwaysRealTime ||= ![...this.#open.keys()].some(this.#canPreventJumps);
  }

  noteOnFailure(): string | null {
    if (this.#skippedMs < NOTABLE_SKIP_MS) return null;
    const addresses = [...this.#overtaken].join(' and to ');
    const rule = this.#needsAlwaysRealTime ? 'always-real-time' : 'real-time';
    return `The clock skipped ${this.#skippedMs} ms beside an idle connection to ${addresses}, where time does not jump. If the test waits for a message from there, or for data there to age, set virtualTime: { outsidePeers: '${rule}' }.`;
  }

  #forgetClosed(): void {
    for (const socket of this.#open.keys()) if (socket.destroyed) this.#open.delete(socket);
  }
}
