/** Lets tests observe and pause the atomic slot migrations of both Redis and Valkey. */
export interface MigrationStatus {
  /** The state of a slot's latest migration; '' if it has had none. */
  readonly state: string;
  readonly isFinished: boolean;
  readonly hasMoved: boolean;
  readonly reason: string;
}

export const NO_MIGRATION: MigrationStatus = { state: '', isFinished: true, hasMoved: false, reason: '' };

/** Lets a test pause migrations in a given state until it releases them. */

export class MigrationPausePoints {
  /** The names of the states in which migrations pause. */
  readonly #states = new Set<string>();
  #heldState = '';
  readonly #held = new Map<object, (() => void)[]>();

  get isEmpty(): boolean {
    return this.#states.size === 0 && this.#held.size === 0;
  }

  /** Pauses migrations when they reach this state. */
  hold(state: string): void {
    this.#states.add(state);
  }

  /** The state in which a migration is paused; null if none is. */
  get heldState(): string | null {
    return this.#held.size > 0 ? this.#heldState : null;
  }

  /** Releases all held migrations. */
  release(): void {
    this.#states.clear();
    const held = [...this.#held.values()];
    this.#held.clear();
    for (const steps of held) for (const step of steps) step();
  }

  /** Called when a migration enters a state. */
  onState(job: object, state: string): void {
    if (!this.#states.has(state) || this.#held.has(job)) return;
    this.#held.set(job, []);
    this.#heldState = state;
  }

  /** Runs a migration's next step now, or on release if it is paused. */
  step(job: object, run: () => void): void {
    const waiting = this.#held.get(job);
    if (waiting === undefined) run();
    else waiting.push(run);
  }

  forget(job: object): void {
    this.#held.delete(job);
  }
}
