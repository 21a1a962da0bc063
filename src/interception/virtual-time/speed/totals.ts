/** Sums of real time, for delays that are each too short for a warning. */
import { realMonotonicMs } from '../../../runtime/natives.js';
import { causeGroupOf, type SlowCause } from './causes.js';

/**
 * Busy code counts as a busy loop if it has Redis traffic in fewer than one in this many rounds of the clock
 * driver's loop. Otherwise it counts as a busy client.
 */
const ROUNDS_PER_EXCHANGE = 10;

/** Adds up the real time for which the clock was stopped, over many short stops. */
export class HeldTimeTotal {
  #totalMs = 0;
  #lagMs = 0;
  #seenMs: number | null = null;

  get totalMs(): number {
    return this.#totalMs;
  }

  /**
   * How far the clock has fallen behind real time by being stopped. Later advances reduce this value, down to
   * 0.
   */
  get lagMs(): number {
    return this.#lagMs;
  }

  onAdvanced(durationMs: number): void {
    this.#lagMs = Math.max(0, this.#lagMs - durationMs);
  }

  /**
   * Adds the real time since the last call to the total, if the clock was stopped then.
   * @returns the total; 0 while the clock is not stopped.
   */
  count(isHeld: boolean): number {
    const heldMs = this.#seenMs === null ? 0 : realMonotonicMs() - this.#seenMs;
    this.#totalMs += heldMs;
    this.#lagMs += heldMs;
    this.#seenMs = isHeld ? realMonotonicMs() : null;
    return isHeld ? this.#totalMs : 0;
  }

  clear(): void {
    this.#totalMs = 0;
    this.#lagMs = 0;
    this.#seenMs = null;
  }
}

/**
 * Adds up the real time lost when I/O stops the clock for a whole `maxHold` while a command or a timer is
 * waiting. That happens when a loop of file reads polls for the effect of that command or timer.
 */
export class StallTotal {
  /** The real time at which the current stop of the clock began to delay something. */
  #sinceMs: number | null = null;
  #totalMs = 0;

  /**
   * Records that real work, such as file I/O, is delaying a command or a timer.
   * @returns the total delay in real milliseconds once the work has exceeded `maxHold`; otherwise 0.
   */
  onDelay(
    work: readonly { readonly isSelfContained: boolean }[],
    isHeld: boolean,
    realMs = realMonotonicMs(),
  ): number {
    if (isHeld)
      this.#sinceMs = work.some(({ isSelfContained }) => isSelfContained) ? (this.#sinceMs ?? realMs) : null;
    if (isHeld || this.#sinceMs === null) return 0;
    this.#totalMs += realMs - this.#sinceMs;
    this.#sinceMs = null;
    return this.#totalMs;
  }

  /** Discards the current delay, because the real work that stopped the clock has ended within `maxHold`. */
  end(): void {
    this.#sinceMs = null;
  }
}

/** Adds time to the total of a cause, and returns the new total. */
function addTo(totals: Map<string, number>, cause: SlowCause, tookMs: number): number {
  const topic = causeGroupOf(cause);
  const totalMs = (totals.get(topic) ?? 0) + tookMs;
  totals.set(topic, totalMs);
  return totalMs;
}

/** A period at real speed during which a timer was pending. */
interface Stretch {
  readonly cause: SlowCause;
  readonly dueAtMs: number;
  tookMs: number;
}

/**
 * Adds up, by cause, the time spent waiting for timers at real speed instead of jumping. A wait counts only
 * once its timer is due. If the timer is cleared, as a query's timeout is, a jump would have saved nothing.
 */
export class SlowSleepTotals {
  readonly #report: (cause: SlowCause, totalMs: number) => void;
  readonly #totals = new Map<string, number>();
  /** The periods at real speed whose timers are still pending. The last one is due first. */
  readonly #stretches: Stretch[] = [];
  #running: Stretch | undefined;
  #seenMs = 0;

  constructor(report: (cause: SlowCause, totalMs: number) => void) {
    this.#report = report;
  }

  get isEmpty(): boolean {
    return this.#stretches.length === 0;
  }

  /**
   * Updates the totals. Call it before timers fire.
   * @param cause why the clock runs at real speed from now on, if it does.
   */
  onRound(cause: SlowCause | undefined, nowMs: number, msToNext: number): void {
    if (this.#running !== undefined) this.#running.tookMs += nowMs - this.#seenMs;
    this.#running = undefined;
    this.#seenMs = nowMs;
    const stretches = this.#stretches;
    const dueAtMs = nowMs + Math.max(1, msToNext);
    const ended = stretches.splice(stretches.findLastIndex((one) => one.dueAtMs >= dueAtMs) + 1);
    if (msToNext <= 0) {
      for (const stretch of ended) this.#count(stretch);
    } else if (cause !== undefined && Number.isFinite(msToNext)) {
      const last = stretches.at(-1);
      if (last?.cause.what !== cause.what || last.dueAtMs !== dueAtMs)
        stretches.push({ cause, dueAtMs, tookMs: 0 });
      this.#running = stretches.at(-1);
    }
  }

  #count({ cause, tookMs }: Stretch): void {
    this.#report(cause, addTo(this.#totals, cause, tookMs));
  }
}

/**
 * Adds up the time that clients spend waiting at real speed for a timer of the nodes, such as the timeout of
 * BLPOP or a key's expiry.
 */
export class SlowReplyTotal {
  readonly #report: (cause: SlowCause, totalMs: number) => void;
  readonly #totals = new Map<string, number>();
  #cause: SlowCause | undefined;
  #tookMs = 0;

  constructor(report: (cause: SlowCause, totalMs: number) => void) {
    this.#report = report;
  }

  /** Records why the clock runs at real speed from now on. `cause` is undefined if it does not. */
  onRound(cause: SlowCause | undefined): void {
    if (cause?.what !== this.#cause?.what) this.#tookMs = 0;
    this.#cause = cause;
  }

  onAdvanced(durationMs: number, hasWokenClient: boolean): void {
    if (this.#cause === undefined) return;
    this.#tookMs += durationMs;
    if (!hasWokenClient) return;
    this.#report(this.#cause, addTo(this.#totals, this.#cause, this.#tookMs));
    this.#tookMs = 0;
  }
}

/**
 * Measures a period in which the application is never idle, so that the clock cannot jump and advances only
 * in small steps.
 */
export class BusyPeriod {
  readonly #startMs = realMonotonicMs();
  #rounds = 0;
  #exchanges = 0;

  onRound(hasExchanged: boolean): void {
    this.#rounds++;
    if (hasExchanged) this.#exchanges++;
  }

  /**
   * The real time for which the application has been busy without a pause; 0 if it has sent Redis commands
   * often enough to count as a busy client.
   */
  get realMs(): number {
    return this.#exchanges * ROUNDS_PER_EXCHANGE < this.#rounds ? realMonotonicMs() - this.#startMs : 0;
  }
}
