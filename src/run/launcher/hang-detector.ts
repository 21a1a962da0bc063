/** Notices a run that hangs or idles in a watch mode, whose timers would otherwise be skipped for ever at full speed. */

/**
 * How much time may be skipped without a Redis command or other progress before the run counts as hung. It
 * applies while a timer keeps a process alive or a client is blocked.
 */
const AWAITED_LIMIT_MS = 24 * 3_600_000;
/** How much time may be skipped without progress if only unref()ed timers, such as housekeeping, are left. */
const UNAWAITED_LIMIT_MS = 60_000;
/**
 * The number of jumps without progress after which jumps are slowed down. It catches a worker that polls
 * Redis forever, and so never reaches the limits on skipped time.
 */
const FAST_JUMPS = 10_000;
/**
 * A timer that stays pending for this many jumps is a long sleep or timeout, so nearing it counts as
 * progress.
 */
const LASTING_JUMPS = 1000;
/** The tolerance for comparing two reports of a timer's due time, which differ by rounding. */
const SAME_MS = 2;

export interface PlannedJump {
  readonly gapMs: number;
  readonly isAwaited: boolean;
  /**
   * The due time of the latest one-shot timer that keeps a process alive, or of a call such as advance(). It is
   * null if there is none.
   */
  readonly goalMs: number | null;
}

export class HangDetector {
  #skippedMs = 0;
  #jumps = 0;
  #goal: { readonly dueMs: number; jumps: number } | null = null;

  /** Resets the hang detection, because a process has started, ended or printed something. */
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

  /**
   * Decides whether the next jump is made at once (`jump`), after a pause (`rest`), or not at all (`stop`).
   */
  judge({ gapMs, isAwaited, goalMs }: PlannedJump): 'jump' | 'rest' | 'stop' {
    if (goalMs === null) this.#goal = null;
    else if (Math.abs(goalMs - (this.#goal?.dueMs ?? 0)) > SAME_MS) this.#goal = { dueMs: goalMs, jumps: 0 };
    const isOver = isAwaited
      ? this.#skippedMs > AWAITED_LIMIT_MS
      : this.#skippedMs + gapMs > UNAWAITED_LIMIT_MS;
    // Stop skipping time once too much was skipped without progress. The exception is one long timer, such as
    // a week's sleep, that was already pending at an earlier jump. A timer that is set anew after each jump
    // suggests a hang.
    if (isOver && (this.#goal === null || this.#goal.jumps === 0)) return 'stop';
    return this.#jumps > FAST_JUMPS ? 'rest' : 'jump';
  }
}
