/**
 * Counts the unanswered commands that were issued to client libraries in this thread since an outage began.
 */

import { promiseHooks } from 'node:v8';
import { isCreatingCommandPromise } from '../../../runtime/command-promises.js';

/**
 * The most promises that are inspected per outage. Each costs a stack trace, which adds up to a few
 * milliseconds.
 */
const MAX_PROMISES = 1000;

type Stop = () => void;

export class QueuedRequests {
  readonly #pending = new Set<object>();
  #promisesLeft = MAX_PROMISES;
  #stopCollecting: Stop | null = null;
  #stopFollowing: Stop | null = null;

  get count(): number {
    return this.#pending.size;
  }

  collect(): void {
    if (this.#stopCollecting !== null || this.#promisesLeft === 0) return;
    const init = (promise: object, parent: object | undefined): void => {
      if (parent !== undefined) return;
      if (isCreatingCommandPromise(init)) this.#add(promise);
      if (--this.#promisesLeft === 0) this.stopCollecting();
    };
    try {
      this.#stopCollecting = promiseHooks.onInit(init) as Stop;
    } catch {
      // Only Node.js has promise hooks.
    }
  }

  stopCollecting(): void {
    this.#stopCollecting?.();
    this.#stopCollecting = null;
  }

  clear(): void {
    this.stopCollecting();
    this.#stopFollowing?.();
    this.#stopFollowing = null;
    this.#pending.clear();
    this.#promisesLeft = MAX_PROMISES;
  }

  #add(command: object): void {
    this.#pending.add(command);
    this.#stopFollowing ??= promiseHooks.onSettled((promise) => void this.#pending.delete(promise)) as Stop;
  }
}
