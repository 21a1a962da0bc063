/** Sums of real time, for delays that are each too short for a warning. */
import { realMonotonicMs } from '../../../runtime/natives.js';
import { type SlowCause, topicOf } from './causes.js';

/** A loop counts as restless if fewer than one in this many of its rounds exchange bytes with the nodes. Otherwise it is a busy client. */
const ROUNDS_PER_EXCHANGE = 10;

/** Adds up the real time of short holds. */
export class HeldTime {
  #totalMs = 0;
  #lagMs = 0;
  #seenMs: number | null = null;

  get totalMs(): number {
    return this.#totalMs;
  }

  /** The part of the sum that later moves of the clock have not made up for. */
  get lagMs(): number {
    return this.#lagMs;
  }

  onAdvanced(durationMs: number): void {
    this.#lagMs = Math.max(0, this.#lagMs - durationMs);
  }

  /** Call it in each round. @returns the sum; 0 while nothing holds. */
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

/** Adds up the holds that delay bytes or a timer until `maxHold` is used up, as a loop does that polls for their effect. */
export class Stalls {
  /** In real time. */
  #sinceMs: number | null = null;
  #totalMs = 0;

  /** Call it in each round in which work delays them. @returns the sum at the end of such a hold; otherwise 0. */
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

  /** The hold has ended in time. */
  end(): void {
    this.#sinceMs = null;
  }
}

/** @returns the new total for its topic. */
function addTo(totals: Map<string, number>, cause: SlowCause, tookMs: number): number {
  const topic = topicOf(cause);
  const totalMs = (totals.get(topic) ?? 0) + tookMs;
  totals.set(topic, totalMs);
  return totalMs;
}

/** Time at real speed on the way to a timer. */
interface Stretch {
  readonly cause: SlowCause;
  readonly dueAtMs: number;
  tookMs: number;
}

/**
 * Adds up short stretches at real speed, by their cause. A stretch counts once the timer that it was heading for is due. If that
 * timer is cleared, as the timeout of a query is, a jump would have saved nothing.
 */
export class SlowSleeps {
  readonly #report: (cause: SlowCause, totalMs: number) => void;
  readonly #totals = new Map<string, number>();
  /** The last one is due first. */
  readonly #stretches: Stretch[] = [];
  #running: Stretch | undefined;
  #seenMs = 0;

  constructor(report: (cause: SlowCause, totalMs: number) => void) {
    this.#report = report;
  }

  get isEmpty(): boolean {
    return this.#stretches.length === 0;
  }

  /** Call it before timers fire. @param cause why the clock runs at real speed from now on, if it does. */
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

/** Adds up the stretches at real speed after which a timer of the nodes has woken a client, as the timeout of BLPOP or an expiry does. */
export class SlowReplies {
  readonly #report: (cause: SlowCause, totalMs: number) => void;
  readonly #totals = new Map<string, number>();
  #cause: SlowCause | undefined;
  #tookMs = 0;

  constructor(report: (cause: SlowCause, totalMs: number) => void) {
    this.#report = report;
  }

  /** @param cause why the clock runs at real speed from now on, if it does. */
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

/** A stretch in which the application is never quiet, so that the clock creeps by the count of rounds. */
export class Restlessness {
  readonly #startMs = realMonotonicMs();
  #rounds = 0;
  #exchanges = 0;

  onRound(hasExchanged: boolean): void {
    this.#rounds++;
    if (hasExchanged) this.#exchanges++;
  }

  /** 0 for a busy client. */
  get realMs(): number {
    return this.#exchanges * ROUNDS_PER_EXCHANGE < this.#rounds ? realMonotonicMs() - this.#startMs : 0;
  }
}
