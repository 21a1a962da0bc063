/** Waits of tests for what clients do: in real time, looked at again after everything that comes in, and now and then. */

import { isPromise } from '../../base/at-once.js';
import { holdProcessFor, type RealTimer, startRealTimer } from '../../io/natives.js';

/** A condition may be about a client too, which goes on when the nodes have done their part. */
const RECHECK_MS = 10;
/** What the runtime's timers can wait; it takes more for nothing at all. */
const LONGEST_MS = 2 ** 31 - 1;

/** May take its time; it is not asked again before it has answered. */
export type WaitCondition = () => boolean | Promise<boolean>;

interface Wait {
  /** Asks the condition, unless it is still busy with the last question. */
  check(): void;
  settle(error?: unknown): void;
}

export class RealTimeWaits {
  readonly #waits = new Set<Wait>();
  #recheck: RealTimer | null = null;

  get isEmpty(): boolean {
    return this.#waits.size === 0;
  }

  /**
   * Keeps the process alive until it is over.
   * @param onTimeout makes the error, where the caller is on the stack.
   */
  async wait(condition: WaitCondition, onTimeout: () => Error, timeoutMs: number): Promise<void> {
    const isHeld = await holdProcessFor(
      new Promise<boolean>((resolve, reject) => {
        const end = (): void => {
          this.#waits.delete(wait);
          timer.cancel();
          this.#checkAgain();
        };
        const settle = (error?: unknown): void => {
          end();
          if (error === undefined) resolve(true);
          else reject(error);
        };
        const timer = startRealTimer(Math.min(timeoutMs, LONGEST_MS), () => {
          end();
          resolve(false);
        });
        const wait: Wait = { settle, check: checkOf(condition, settle) };
        this.#waits.add(wait);
        wait.check();
        this.#checkAgain();
      }),
    );
    if (!isHeld) throw onTimeout();
  }

  /** Something happened. */
  check(): void {
    for (const wait of [...this.#waits]) wait.check();
  }

  /** The cluster ends. */
  failAll(error: Error): void {
    for (const wait of [...this.#waits]) wait.settle(error);
  }

  #checkAgain(): void {
    if (this.#waits.size === 0) {
      this.#recheck?.cancel();
      this.#recheck = null;
    } else {
      this.#recheck ??= startRealTimer(RECHECK_MS, () => {
        this.#recheck = null;
        this.check();
        this.#checkAgain();
      });
    }
  }
}

/** @param onEnd it holds, or it threw that error. */
function checkOf(condition: WaitCondition, onEnd: (error?: unknown) => void): () => void {
  // A condition that asks the cluster for something is work of the nodes, after which conditions are tried.
  let isBusy = false;
  const end = (answer: unknown): void => {
    isBusy = false;
    if (answer) onEnd();
  };
  return () => {
    if (isBusy) return;
    isBusy = true;
    try {
      const answer: unknown = condition();
      if (isPromise(answer)) answer.then(end, onEnd);
      else end(answer);
    } catch (error) {
      onEnd(error);
    }
  };
}
