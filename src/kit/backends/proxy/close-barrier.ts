/**
 * Makes a server see a client's disconnect ahead of later commands of other clients. The relay forwards both
 * within microseconds, and a server that reads them together still gives a job or a message to the closed
 * connection. So the commands wait until the server has closed it.
 */
import { startRealTimer } from '../../../runtime/natives.js';

/** Real time after which a server that is busy or unreachable no longer holds up the relay. */
const LONGEST_WAIT_MS = 250;

interface Step {
  readonly isClose: boolean;
  readonly run: () => void;
}

export class CloseBarrier {
  #waiting: Step[] = [];
  /** Closes that the server has not confirmed. */
  #pending = 0;

  /** Runs `send` now, or when the server has confirmed all earlier closes. */
  send(send: () => void): void {
    if (this.#pending === 0 && this.#waiting.length === 0) send();
    else this.#waiting.push({ isClose: false, run: send });
  }

  /** Runs `close` after all earlier sends. @param confirmed resolves when the server has closed its end. */
  close(close: () => void, confirmed: Promise<void>): void {
    const run = (): void => {
      close();
      this.#pending++;
      void this.#releaseAfter(confirmed);
    };
    if (this.#waiting.length === 0) run();
    else this.#waiting.push({ isClose: true, run });
  }

  async #releaseAfter(confirmed: Promise<void>): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = startRealTimer(LONGEST_WAIT_MS, resolve);
      void confirmed.then(() => timer.cancel()).then(resolve);
    });
    this.#pending--;
    let released = 0;
    for (const { isClose, run } of this.#waiting) {
      if (this.#pending > 0 && !isClose) break;
      released++;
      run();
    }
    if (released > 0) this.#waiting = this.#waiting.slice(released);
  }
}
