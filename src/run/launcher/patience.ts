/** Notices a run that hangs or idles in a watch mode, whose timers would otherwise be skipped for ever at full speed. */

/** Skipped time without a Redis command or any progress, if a timer keeps a process alive or a client is blocked. */
const AWAITED_LIMIT_MS = 24 * 3_600_000;
/** The same if only unref()ed timers are left, which may be housekeeping. */
const UNAWAITED_LIMIT_MS = 60_000;
/** After this many jumps without progress, they are slowed down. A worker that polls Redis never reaches the limits above. */
const FAST_JUMPS = 10_000;
/** A timer that has been awaited for this many jumps is a long sleep or a timeout, so the run is going somewhere. */
const LASTING_JUMPS = 1000;
/** The due times that a member reports for one timer differ by rounding. */
const SAME_MS = 2;

export interface Prospect {
  readonly gapMs: number;
  readonly isAwaited: boolean;
  /** When the last timer that is awaited and does not repeat is due; null if there is none. */
  readonly goalMs: number | null;
}

export class Patience {
  #skippedMs = 0;
  #jumps = 0;
  #goal: { readonly dueMs: number; jumps: number } | null = null;

  /** A process has started or ended, or has printed something. */
  onProgress(): void {
    this.#jumps = 0;
    this.#skippedMs = 0;
  }

  onTraffic(): void {
    this.#skippedMs = 0;
  }

  onJump(byMs: number): void {
    this.#skippedMs += byMs;
    this.#jumps++;
    if (this.#goal !== null && ++this.#goal.jumps >= LASTING_JUMPS) this.#jumps = 0;
  }

  /** @returns how the next jump is made: at once, after a rest, or not at all. */
  judge({ gapMs, isAwaited, goalMs }: Prospect): 'jump' | 'rest' | 'stop' {
    if (goalMs === null) this.#goal = null;
    else if (Math.abs(goalMs - (this.#goal?.dueMs ?? 0)) > SAME_MS) this.#goal = { dueMs: goalMs, jumps: 0 };
    const isOver = isAwaited
      ? this.#skippedMs > AWAITED_LIMIT_MS
      : this.#skippedMs + gapMs > UNAWAITED_LIMIT_MS;
    // A sleep of a week began before the limit was reached. A timer that starts itself again did not.
    if (isOver && (this.#goal === null || this.#goal.jumps === 0)) return 'stop';
    return this.#jumps > FAST_JUMPS ? 'rest' : 'jump';
  }
}
