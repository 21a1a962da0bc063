/** Decides for how long real work stops the clock. Pieces of work with only a few callbacks between them share one `maxHold`. */
import { realNowMs } from '../../runtime/natives.js';
import type { Work } from '../waiting/real-work.js';
import type { SlowKind } from './speed/causes.js';

/** A hold ends after this many busy rounds without work. Otherwise an endless loop around setImmediate() would join unrelated work. */
const GAP_ROUNDS = 20;
/** Once `maxHold` is used up, a gap also ends after this real time. Those rounds can span many synchronous tests. */
const OVERDUE_GAP_MS = 500;
/** Most file operations end within this real time, and the shortest sleep would take several times as long as they do. */
const BRIEF_MS = 1;
const NONE: readonly Work<SlowKind>[] = [];

export class WorkHold {
  /** The latest work, once `maxHold` is used up. It stays set during a gap. */
  overdueWork = NONE;
  /** In real time. */
  #sinceMs: number | null = null;
  #gapRounds = 0;
  /** In real time. */
  #lastWorkMs = 0;

  /** False between two holds, and true in a gap within one. */
  get isOpen(): boolean {
    return this.#sinceMs !== null;
  }

  /** Whether the last round had work. */
  get hasWork(): boolean {
    return this.#sinceMs !== null && this.#gapRounds === 0;
  }

  /** The work has only just begun. */
  get isBrief(): boolean {
    return this.#sinceMs !== null && realNowMs() - this.#sinceMs < BRIEF_MS;
  }

  /** @returns whether the clock stands still. */
  onRound(work: readonly Work<SlowKind>[], isQuiet: boolean, maxHoldMs: number, now = realNowMs): boolean {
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
