/**
 * Keeps the callback order of Node.js for virtual timers and replies. If a real timer or reply handler calls
 * setImmediate(), that callback runs before any further timer. Virtual timers and replies run in the check
 * phase of the event loop, so overdue timers would come first. This class tells the overdue timers when to
 * wait. A socket's 'close' event waits too, because real sockets close after the check phase.
 */

export class CallbackOrder {
  #state: 'none' | 'running' | 'has immediates' = 'none';
  #hasImmediates = false;
  readonly #postponements: (() => void)[] = [];

  /** Called when a timer fires, or a client gets bytes. */
  begin(): void {
    if (this.#state === 'none') this.#state = 'running';
  }

  /** The application has called setImmediate(). */
  onImmediate(): void {
    if (this.#state === 'running') this.#state = 'has immediates';
  }

  /** Runs a callback in the next turn, after the immediates that the timers and replies of this turn set. */
  afterImmediates(schedule: (run: () => void) => void, run: () => void): void {
    let isTaken = false;
    const take = (use: () => void) => (): void => {
      if (isTaken) return;
      isTaken = true;
      use();
    };
    // Schedule the callback now, although end() may postpone it. Leaving the scheduling to end() could lose
    // the callback: end() is not called while the clock driver sleeps, or after it has stopped.
    schedule(take(run));
    if (this.#state !== 'none') this.#postponements.push(take(() => schedule(run)));
  }

  /** Called when all virtual timers and replies of this turn of the event loop have run. */
  end(): void {
    this.#hasImmediates = this.#state === 'has immediates';
    this.#state = 'none';
    if (this.#hasImmediates) for (const postpone of this.#postponements) postpone();
    this.#postponements.length = 0;
  }

  /**
   * Returns and clears the flag that a timer or reply handler has called setImmediate() in the latest turn of
   * the event loop.
   */
  takeHasImmediates(): boolean {
    const hasImmediates = this.#hasImmediates;
    this.#hasImmediates = false;
    return hasImmediates;
  }
}
