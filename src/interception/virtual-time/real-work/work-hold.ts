/** Decides for how long real work stops the clock. Pieces of work with only a few callbacks between them share one `maxHold`. */
import { realNowMs } from '../../../runtime/natives.js';
import type { PendingWork } from '../../waiting/real-work.js';
import type { SlowCauseKind } from '../speed/causes.js';

/**
 * A series of I/O operations counts as ended after this many rounds of the clock's loop without I/O. Otherwise,
 * beside an endless loop of setImmediate(), unrelated operations would count against the same `maxHold`.
 */
const GAP_ROUNDS = 20;
/**
 * After I/O has exceeded `maxHold`, a gap of this much real time gives later I/O a fresh `maxHold`.
 * GAP_ROUNDS alone is not enough, because it can span many synchronous tests.
 */
const OVERDUE_GAP_MS = 500;
/**
 * For this much real time the driver polls for work to end instead of sleeping. Most file operations end
 * within it, and the shortest sleep would take several times as long.
 */
const BRIEF_MS = 1;
const NONE: readonly PendingWork<SlowCauseKind>[] = [];

export class RealWorkHold {
  /**
   * The pending real work, such as file I/O, once it has stopped the clock for longer than `maxHold`. It
   * stays set in the short gaps between two operations.
   */
  overdueWork = NONE;
  /** The real time at which work began to stop the clock; null if no such stop is in progress. */
  #sinceMs: number | null = null;
  #gapRounds = 0;
  /** The real time at which real work, such as file I/O, was last seen pending. */
  #lastWorkMs = 0;

  /** Whether a stop of the clock is in progress, including the short gaps between its pieces of work. */
  get isOpen(): boolean {
    return this.#sinceMs !== null;
  }

  /** Whether real work, such as file I/O, was pending at the clock driver's last check. */
  get hasWork(): boolean {
    return this.#sinceMs !== null && this.#gapRounds === 0;
  }

  /** Whether real work has stopped the clock for less than BRIEF_MS so far. */
  get isBrief(): boolean {
    return this.#sinceMs !== null && realNowMs() - this.#sinceMs < BRIEF_MS;
  }

  /**
   * Records the pending real work, such as file I/O, and returns whether the clock must stand still for it.
   */
  onRound(
    work: readonly PendingWork<SlowCauseKind>[],
    isQuiet: boolean,
    maxHoldMs: number,
    now = realNowMs,
  ): boolean {
    if (work.length === 0) {
      const isStale = this.overdueWork !== NONE && now() - this.#lastWorkMs > OVERDUE_GAP_MS;
      if (isQuiet || isStale || ++this.#gapRounds > GAP_ROUNDS) this.end();
      return false;
    }
    this.#gapRounds = 0;
    this.#lastWorkMs = now();
    this.#sinceMs ??= this.#lastWorkMs;
    const isHeld = this.#lastWorkMs - this.#sinceMs < maxHoldMs;
    this.overdueWork = isHeld ? NONE : work;
    return isHeld;
  }

  end(): void {
    this.#sinceMs = null;
    this.overdueWork = NONE;
  }
}
