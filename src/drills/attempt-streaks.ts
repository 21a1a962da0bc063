/**
 * Finds a storm among attempts to connect. Dozens of clients that each pause leave no gap between their attempts, and a
 * socket does not tell whose it is. So an attempt belongs to the client whose earlier attempt has led to it.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { type EventEmitter, errorMonitor } from 'node:events';
import { RetryStreak, type Storm } from './retry-storm.js';

/** An attempt passes its client's streak on to the next one. */
interface Attempt {
  /** Null once it is taken. Code that opens many clients at once would otherwise count as one client. */
  streak: RetryStreak | null;
  /** When it failed, or else when it began. The time until then is no pause of the client. */
  endMs: number;
}

export class AttemptStreaks implements Disposable {
  /** All attempts, whatever their client. */
  readonly #all = new RetryStreak();
  /** The attempts to which no earlier one has led, such as those of a setInterval(). */
  readonly #unrelated = new RetryStreak();
  /** It slows down every promise, so it is only used while the attempts have no pause. */
  readonly #previous = new AsyncLocalStorage<Attempt>();
  readonly #now: () => number;
  #isTracing = false;

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Call it in the context of the code that connects the socket.
   * @returns the storm that this attempt completes.
   */
  add(socket: EventEmitter): Storm | null {
    const atMs = this.#now();
    if (this.#all.hasEndedAt(atMs)) this[Symbol.dispose]();
    this.#all.add(atMs, null);
    this.#isTracing ||= this.#all.mayBeStorm;
    if (!this.#isTracing) return null;
    const previous = this.#previous.getStore() ?? { streak: null, endMs: atMs };
    const { streak } = previous;
    previous.streak = null;
    const attempt = { streak: streak ?? new RetryStreak(), endMs: atMs };
    // A client goes on from an await after connect(), or from an event of the socket.
    const enter = (): void => {
      attempt.endMs = this.#now();
      if (this.#isTracing) this.#previous.enterWith(attempt);
    };
    enter();
    socket.prependOnceListener(errorMonitor, enter).prependOnceListener('close', enter);
    return streak === null ? this.#unrelated.add(atMs, null) : streak.add(atMs, null, atMs - previous.endMs);
  }

  [Symbol.dispose](): void {
    this.#isTracing = false;
    this.#previous.disable();
  }
}
