/** Decides whether the calls have recovered, from those that start once the nodes are ok again. */

import { escapeControlCharacters } from '../base/arguments.js';
import { redactText } from '../base/secrets.js';
import { countWithNoun, formatDuration } from '../base/words.js';
import type { DrillCall, DrillCalls } from './calls.js';
import { isRateLimit, StatusError } from './status.js';

/** How many calls in a row must succeed. */
const GOOD_CALLS = 5;
/** A call is slow if it takes longer than twice the usual time and this margin. */
const MARGIN_MS = 500;
/** The most characters of an error that a verdict quotes. The whole error is its cause. */
const QUOTED_CHARS = 300;

/** What the calls do instead of recovering. */
export interface Symptom {
  readonly description: string;
  readonly cause?: unknown;
}

type Failure = NonNullable<DrillCall['failure']>;

interface Limits {
  /** When the nodes were ok again. */
  readonly okAtMs: number;
  readonly withinMs: number;
  readonly everyMs: number;
  /** How long the slowest call took before the outage. */
  readonly usualMs: number;
}

export class RecoveryCheck {
  readonly #calls: DrillCalls;
  readonly #limits: Limits;
  /** The index of the first call after the nodes were ok. */
  readonly #firstAfterOk: number;
  /** The index of the first call that has neither ended nor become slow. */
  #undecided: number;
  /** The index at which the latest row of good calls begins. It ends before #undecided. */
  #rowStart: number;
  /** The time until the start of the first row that was long enough; null until there is one. */
  #recoveryMs: number | null = null;

  /** Create it at the moment when the nodes are ok again. */
  constructor(calls: DrillCalls, limits: Limits) {
    this.#calls = calls;
    this.#limits = limits;
    this.#firstAfterOk = calls.all.length;
    this.#undecided = this.#firstAfterOk;
    this.#rowStart = this.#firstAfterOk;
  }

  /**
   * @returns the time that the recovery took, if the latest calls are good; a symptom if it is too late for that;
   * null if that is still open.
   */
  verdictAt(nowMs: number): number | Symptom | null {
    this.#judgeCalls();
    const { okAtMs, withinMs, everyMs } = this.#limits;
    // After a recovery, a single bad call just before the end is no relapse.
    const deadlineMs = okAtMs + withinMs + (this.#recoveryMs === null ? 0 : GOOD_CALLS * everyMs);
    const rowStartMs = this.#calls.all[this.#rowStart]?.startMs ?? nowMs;
    if (rowStartMs > deadlineMs) return this.#symptomOfBadCalls();
    const [oldest] = this.#calls.pending;
    const earlier = oldest !== undefined && oldest.startMs < rowStartMs ? oldest : null;
    const isLate = nowMs >= deadlineMs;
    if (earlier === null) {
      if (this.#undecided - this.#rowStart < GOOD_CALLS) return null;
      this.#recoveryMs ??= rowStartMs - okAtMs;
      return this.#recoveryMs;
    }
    if (!isLate || !this.#isSlow(earlier)) return null;
    if (this.#undecided === this.#rowStart) return this.#symptomOfBadCalls();
    return { description: `New calls succeed, but earlier ones hang: ${this.describePending()}.` };
  }

  /** Null if the latest call that has ended has succeeded. */
  get latestFailure(): Symptom | null {
    const failure = this.#calls.all.findLast(({ endMs }) => endMs !== null)?.failure;
    return failure ? symptomOfFailure(failure) : null;
  }

  describePending(): string {
    const { pending } = this.#calls;
    const [oldest] = pending;
    const longest = oldest === undefined ? 0 : this.#calls.durationOf(oldest);
    return `${countWithNoun(pending.size, 'call')} got no answer for up to ${formatDuration(longest)}`;
  }

  #judgeCalls(): void {
    const { all } = this.#calls;
    for (let call = all[this.#undecided]; call !== undefined; call = all[this.#undecided]) {
      const isBad = this.#isBad(call);
      if (!isBad && call.endMs === null) return;
      this.#undecided++;
      if (isBad) this.#rowStart = this.#undecided;
    }
  }

  #isBad(call: DrillCall): boolean {
    return (call.failure !== null && !isRateLimit(call.failure.error)) || this.#isSlow(call);
  }

  #isSlow(call: DrillCall): boolean {
    return this.#calls.durationOf(call) > 2 * this.#limits.usualMs + MARGIN_MS;
  }

  /** The latest bad call may still be retrying, so the latest that has ended shows what becomes of it. */
  #symptomOfBadCalls(): Symptom {
    const judged = this.#calls.all.slice(this.#firstAfterOk, this.#rowStart);
    const ended = judged.findLast((call) => call.endMs !== null && this.#isBad(call));
    if (ended === undefined || this.#outlasts(judged, ended))
      return { description: `Calls hang: ${this.describePending()}.` };
    if (ended.failure !== null) return symptomOfFailure(ended.failure);
    const tookMs = this.#calls.durationOf(ended);
    return {
      description: `Calls are slow: one took ${formatDuration(tookMs)}, instead of ${formatDuration(this.#limits.usualMs)}. If this machine has become busy meanwhile, repeat the drill.`,
    };
  }

  /** Whether a pending call has already taken much longer than the one that has ended. */
  #outlasts(calls: readonly DrillCall[], ended: DrillCall): boolean {
    const limitMs = 2 * this.#calls.durationOf(ended) + MARGIN_MS;
    return calls.some((call) => call.endMs === null && this.#calls.durationOf(call) > limitMs);
  }
}

function symptomOfFailure(failure: Failure): Symptom {
  return { description: `Calls fail with: ${formatFailure(failure)}`, cause: failure.error };
}

export function formatFailure({ message, error }: Failure): string {
  const body = error instanceof StatusError ? error.body.trim() : '';
  return formatErrorMessage(body === '' ? message : `${message} Its body: ${body}`);
}

/** An error's message in one line, without passwords. */
export function formatErrorMessage(message: string): string {
  const text = redactText(message);
  return escapeControlCharacters(text.length > QUOTED_CHARS ? `${text.slice(0, QUOTED_CHARS)}...` : text);
}
