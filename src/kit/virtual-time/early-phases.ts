/**
 * Real timers and replies run before the check phase of the event loop, so their setImmediate() runs before any further timer. Virtual
 * ones run in the check phase itself, after which overdue timers would come first. This tells those timers when to wait.
 * A socket's 'close' event waits too, because real handles close after the check phase.
 */

export class EarlyPhases {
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
    // Schedule the callback in any case, because end(), which postpones it, is not called while the clock
    // driver sleeps or after it has stopped.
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

  /** Whether the timers and replies of the latest turn have left callbacks waiting. */
  takeHasImmediates(): boolean {
    const hasImmediates = this.#hasImmediates;
    this.#hasImmediates = false;
    return hasImmediates;
  }
}
