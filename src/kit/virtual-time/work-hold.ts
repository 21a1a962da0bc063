/** Decides for how long real work stops the clock. Pieces of work with only a few callbacks between them share one `maxHold`. */
import { realNowMs } from '../../runtime/natives.js';
import type { Work } from '../waiting/real-work.js';

/** A hold ends after this many busy rounds without work. Otherwise an endless loop around setImmediate() would join unrelated work. */
const GAP_ROUNDS = 20;
/** Once `maxHold` is used up, a gap also ends after this real time. Those rounds can span many synchronous tests. */
const OVERDUE_GAP_MS = 500;
/** Most file operations end within this real time, and the shortest sleep would take several times as long as they do. */
const BRIEF_MS = 1;
const NONE: readonly Work[] = [];

export class Hold {
  /** The latest work, once `maxHold` is used up. It stays set during a gap. */
  overdueWork = NONE;
  /** In real time. */
  #sinceMs: number | null = null;
  #gapRounds = 0;
  /** In real time. */
  #lastWorkMs = 0;
  /** In real time: since when this hold has delayed bytes or a timer. */
  #stallsSinceMs: number | null = null;
  #stalledMs = 0;

  /** Whether the last round had work. */
  get hasWork(): boolean {
    return this.#sinceMs !== null && this.#gapRounds === 0;
  }

  /** The work has only just begun. */
  get isBrief(): boolean {
    return this.#sinceMs !== null && realNowMs() - this.#sinceMs < BRIEF_MS;
  }

  /** @returns whether the clock stands still. */
  onRound(work: readonly Work[], isQuiet: boolean, maxHoldMs: number, now = realNowMs): boolean {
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

  /**
   * Call it after onRound() if bytes are on their way or a timer is due soon. A loop that polls for their effect goes on until `maxHold` is used up.
   * @returns at such an end, the real time for which all such holds have delayed them; otherwise 0.
   */
  onDelay(work: readonly Work[], realMs = realNowMs()): number {
    if (this.overdueWork === NONE) {
      if (work.some(({ isSelfContained }) => isSelfContained)) this.#stallsSinceMs ??= realMs;
      else this.#stallsSinceMs = null;
    } else if (this.#stallsSinceMs !== null) {
      this.#stalledMs += realMs - this.#stallsSinceMs;
      this.#stallsSinceMs = null;
      return this.#stalledMs;
    }
    return 0;
  }

  end(): void {
    this.#stallsSinceMs = null;
    this.#sinceMs = null;
    this.overdueWork = NONE;
  }
}
