/**
 * Holds back what our proxy forwards, in order, until an earlier step has taken effect on the real server. That step is a
 * signal to a server in a container, or a close: if client A disconnects and client B then sends a command, a server that
 * reads both together may still give a job or a message to A.
 */
import { startRealTimer } from '../../../runtime/natives.js';

/**
 * The longest real time for which commands wait for the server to close a client's connection. A busy or
 * unreachable server would otherwise hold them up indefinitely.
 */
const LONGEST_WAIT_MS = 250;

interface Step {
  readonly isHold: boolean;
  readonly run: () => void;
}

export class SendBarrier {
  #waiting: Step[] = [];
  /** Closes that the server has not confirmed, and holds that have not ended. */
  #pending = 0;

  /** Runs `send` now, or when all earlier closes are confirmed and all earlier holds have ended. */
  send(send: () => void): void {
    if (this.#pending === 0 && this.#waiting.length === 0) send();
    else this.#waiting.push({ isHold: false, run: send });
  }

  /** Runs `close` after all earlier sends. @param confirmed resolves when the server has closed its end. */
  close(close: () => void, confirmed: Promise<void>): void {
    this.hold(() => {
      close();
      return new Promise<void>((resolve) => {
        const timer = startRealTimer(LONGEST_WAIT_MS, resolve);
        void confirmed.then(() => timer.cancel()).then(resolve);
      });
    });
  }

  /** Runs `begin` after all earlier sends. Later sends wait for its promise, which must not reject. */
  hold(begin: () => Promise<void>): void {
    const run = (): void => void this.#holdUntil(begin());
    if (this.#waiting.length === 0) run();
    else this.#waiting.push({ isHold: true, run });
  }

  async #holdUntil(end: Promise<void>): Promise<void> {
    this.#pending++;
    await end;
    this.#pending--;
    let released = 0;
    for (const { isHold, run } of this.#waiting) {
      if (this.#pending > 0 && !isHold) break;
      released++;
      run();
    }
    if (released > 0) this.#waiting = this.#waiting.slice(released);
  }
}
