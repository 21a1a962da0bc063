/**
 * Waits for a condition without a fast-forward, with a timeout on the clients' clock. Conditions are checked
 * whenever the nodes have handled something, and periodically.
 */

import { boundToCall, unlessCancelled } from '../../../api/calls/cancellation.js';
import { isPromise } from '../../../base/sync-callback.js';
import { keepProcessAliveUntil, startClientTimer } from '../../../runtime/natives.js';

/**
 * The poll interval of conditions. A condition may depend on a client, which reacts after the nodes have done
 * their part.
 */
const RECHECK_MS = 10;
/** The longest delay of setTimeout(), which fires at once for a longer one. */
const LONGEST_MS = 2 ** 31 - 1;

export class RealTimeWaits {
  readonly #waits = new Set<{ check(): void; fail(error: unknown): void }>();

  /**
   * Waits until the condition holds or the timeout passes, and keeps the process alive meanwhile.
   * @returns whether the condition held in time.
   */
  wait(condition: () => boolean | Promise<boolean>, timeoutMs: number): Promise<boolean> {
    let abandon = (): void => undefined;
    const outcome = new Promise<boolean>((resolve, reject) => {
      const end = (settle: () => void): void => {
        this.#waits.delete(wait);
        timeout.cancel();
        recheck.cancel();
        settle();
      };
      const fail = (error: unknown): void => end(() => reject(error));
      const wait = { fail, check: checkOf(boundToCall(condition), () => end(() => resolve(true)), fail) };
      const poll = (): void => {
        recheck = startClientTimer(RECHECK_MS, poll);
        wait.check();
      };
      const timeout = startClientTimer(Math.min(timeoutMs, LONGEST_MS), () => end(() => resolve(false)));
      let recheck = startClientTimer(RECHECK_MS, poll);
      abandon = () => end(() => resolve(false));
      this.#waits.add(wait);
      wait.check();
    });
    return keepProcessAliveUntil(unlessCancelled(outcome, abandon));
  }

  check(): void {
    if (this.#waits.size > 0) for (const wait of [...this.#waits]) wait.check();
  }

  failAll(error: Error): void {
    for (const wait of this.#waits) wait.fail(error);
  }
}

/**
 * Returns a function that checks the condition, unless an earlier check is still pending. A condition may
 * send a command, which would trigger the next check.
 */
function checkOf(
  condition: () => unknown,
  onHeld: () => void,
  onError: (error: unknown) => void,
): () => void {
  let isBusy = false;
  const onAnswer = (answer: unknown): void => {
    isBusy = false;
    if (answer) onHeld();
  };
  return () => {
    if (isBusy) return;
    isBusy = true;
    try {
      const answer = condition();
      if (isPromise(answer)) answer.then(onAnswer, onError);
      else onAnswer(answer);
    } catch (error) {
      onError(error);
    }
  };
}
