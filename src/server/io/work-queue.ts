/** Runs the steps that open and close a listener one after the other. */
export class WorkQueue {
  #last: Promise<void> = Promise.resolve();

  /** Resolves when all steps so far have ended, whether they have failed or not. */
  get settled(): Promise<void> {
    return this.#last;
  }

  add(step: () => Promise<void>): Promise<void> {
    const done = this.#last.then(step);
    this.#last = done.catch(() => undefined);
    return done;
  }
}
