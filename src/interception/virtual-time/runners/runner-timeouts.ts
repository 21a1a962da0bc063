/** The timeouts that the test runner has started. They count real time, and are compared here with the virtual time of a file. */
import { exitOnNodeTestTimeout, fileTimeoutOfNodeTest } from '../../../runners/node-test.js';
import { type DurationCheck, type Stopwatch, stopwatches } from '../../../runners/stopwatches.js';
import { waitedTime } from '../../../runners/waited-time.js';
import type { RunningTimeout } from '../../../runtime/internals/timers.js';
import { realSetImmediate } from '../../../runtime/natives.js';

/** The virtual time that a test or a hook has taken, beside its timeout. */
interface TestTiming {
  readonly timeoutMs: number;
  readonly tookMs: number;
  /** The part of `tookMs` in which commands and replies were on their way. */
  readonly transitMs: number;
}

/** A test or a hook has taken at least as much virtual time as its timeout. */
export interface TimeoutOverrun extends TestTiming {
  /**
   * Returns the name for the warning, such as "The test file", or null if the test or hook has failed anyway.
   * By default, the warning names the hook or test that has just ended.
   */
  readonly subject?: (() => string | null) | undefined;
}

type Timeout = Pick<RunningTimeout, 'delayMs' | 'isPending' | 'fire'> & { ref?(): void };

interface Deadline {
  readonly timeout: Timeout;
  subject?: TimeoutOverrun['subject'];
  readonly startMs: number;
  /** The latest virtual time at which the timeout was still pending. */
  seenMs: number;
  transitMs: number;
}

/** Round trips below this share of a timeout are not named as its cause, since nearly every test has a few. */
const NOTABLE_TRANSIT_SHARE = 0.1;

/**
 * A hint if round trips, which are quicker on a local server, can be why the timeout was reached; otherwise
 * null.
 */
export function roundTripHint({ timeoutMs, tookMs, transitMs }: TestTiming): string | null {
  if (tookMs - transitMs > timeoutMs || transitMs < timeoutMs * NOTABLE_TRANSIT_SHARE) return null;
  return `Round trips to the nodes took ${transitMs} ms of virtual time. A local server answers sooner. To match it, lower the option roundTrip, for example to 0.1 (milliseconds).`;
}

export class RunnerTimeouts implements Stopwatch {
  /** Called when a test or a hook is made to fail because of its virtual time. */
  onEnforced: ((timing: TestTiming) => void) | undefined;
  #transitMs = 0;
  #pending: Deadline[] = [];
  readonly #overruns: TimeoutOverrun[] = [];
  readonly #obsoleteChecks = new WeakMap<Timeout, () => boolean>();
  readonly #readMs: () => number;
  readonly #areFired: boolean;

  /** @param areFired the timeouts also end their tests in virtual time. */
  constructor(readMs: () => number, areFired: boolean) {
    this.#readMs = readMs;
    this.#areFired = areFired;
  }

  beginTests(): void {
    if (stopwatches.has(this)) return;
    stopwatches.add(this);
    const delayMs = fileTimeoutOfNodeTest();
    if (delayMs === null) return;
    const isRunning = (): boolean => stopwatches.has(this);
    const timeout = {
      delayMs,
      get isPending() {
        return isRunning();
      },
      fire: () => exitOnNodeTestTimeout(delayMs),
    };
    this.#pending.push({ timeout, subject: () => 'The test file', startMs: 0, seenMs: 0, transitMs: 0 });
  }

  endTests(): void {
    stopwatches.delete(this);
  }

  start(): DurationCheck {
    const [startMs, earlierTransitMs] = [this.#readMs(), this.#transitMs];
    return (timeoutMs, hasPassed, hookTitle) => {
      const tookMs = this.#readMs() - startMs;
      if (timeoutMs <= 0 || tookMs <= timeoutMs) return false;
      // Drop the warning that was recorded when virtual time passed the runner's timer. For a slow hook, it
      // would wrongly name the test. That hook has either failed, or gets its own warning below.
      this.#sweep();
      const last = this.#overruns.at(-1);
      if (last?.timeoutMs === timeoutMs && !last.subject) this.#overruns.pop();
      if (!hasPassed) return false;
      const timing = { timeoutMs, tookMs, transitMs: this.#transitMs - earlierTransitMs };
      const subject = hookTitle === undefined ? undefined : () => `The ${hookTitle}`;
      if (this.#areFired) this.onEnforced?.(timing);
      else this.#overruns.push({ ...timing, subject });
      return this.#areFired;
    };
  }

  add(timeout: RunningTimeout): void {
    this.#sweep();
    const nowMs = this.#readMs();
    const deadline = { timeout, startMs: nowMs, seenMs: nowMs, transitMs: 0 };
    this.#pending.push(deadline);
    // A timeout that really fires is reported by the runner itself.
    timeout.beforeFiring(() => this.#drop(deadline));
  }

  /** Names the test or hook whose timeout has just been added. */
  nameLatest(subject: TimeoutOverrun['subject'], isObsolete?: () => boolean): void {
    const latest = this.#pending.at(-1);
    if (latest === undefined || latest.subject !== undefined) return;
    latest.subject = subject;
    if (isObsolete !== undefined) this.#obsoleteChecks.set(latest.timeout, isObsolete);
  }

  /**
   * Whether a pending timeout no longer applies. node:test leaves the timer of a test running during the
   * hooks after it, but ignores it there.
   */
  isObsolete(timeout: Timeout): boolean {
    return this.#obsoleteChecks.get(timeout)?.() === true;
  }

  #applies({ timeout }: Deadline): boolean {
    return timeout.isPending && !this.isObsolete(timeout);
  }

  /** The virtual time at which the earliest timeout is due; infinite if none is pending. */
  get nextDueAtMs(): number {
    const next = this.#next;
    return next === undefined ? Number.POSITIVE_INFINITY : dueAtMsOf(next);
  }

  /**
   * Fires the earliest timeout in the next turn of the event loop.
   * @returns false if none is pending.
   */
  fireNext(): boolean {
    const next = this.#next;
    if (next === undefined) return false;
    this.#drop(next);
    this.onEnforced?.(timingOf(next));
    waitedTime.firedTimeouts++;
    realSetImmediate(() => next.timeout.fire());
    return true;
  }

  beforeTransit(durationMs: number): void {
    this.#transitMs += durationMs;
    for (const deadline of this.#pending) if (this.#applies(deadline)) deadline.transitMs += durationMs;
  }

  /** The timeouts that are due after `nowMs` and within `durationMs`, each with the time until then. */
  dueWithin(nowMs: number, durationMs: number): { readonly timeout: object; readonly inMs: number }[] {
    return this.#pending
      .filter((one) => dueAtMsOf(one) > nowMs && dueAtMsOf(one) <= nowMs + durationMs && this.#applies(one))
      .map((one) => ({ timeout: one.timeout, inMs: dueAtMsOf(one) - nowMs }));
  }

  onAdvanced(nowMs: number): void {
    for (const deadline of this.#pending) {
      if (!this.#applies(deadline)) continue;
      deadline.seenMs = nowMs;
      // Keep the process alive for a timeout that would have fired by now in real time. If the process ran
      // out of work first, node:test would cancel all later tests.
      if (nowMs >= dueAtMsOf(deadline)) deadline.timeout.ref?.();
    }
  }

  /** The exceeded timeouts of the tests and hooks that have ended since the last call. */
  takeOverruns(): TimeoutOverrun[] {
    this.#sweep();
    return this.#overruns.splice(0);
  }

  get #next(): Deadline | undefined {
    this.#sweep();
    let next: Deadline | undefined;
    for (const one of this.#pending) if (next === undefined || dueAtMsOf(one) < dueAtMsOf(next)) next = one;
    return next;
  }

  #sweep(): void {
    for (const deadline of this.#pending) {
      const { subject, seenMs } = deadline;
      if (this.#applies(deadline)) continue;
      this.#drop(deadline);
      // In real time the runner's timer wins a tie, because it was started first.
      if (seenMs >= dueAtMsOf(deadline)) this.#overruns.push({ ...timingOf(deadline), subject });
    }
  }

  #drop(deadline: Deadline): void {
    this.#pending = this.#pending.filter((one) => one !== deadline);
  }
}

function timingOf({ timeout, startMs, seenMs, transitMs }: Deadline): TestTiming {
  return { timeoutMs: timeout.delayMs, tookMs: seenMs - startMs, transitMs };
}

function dueAtMsOf({ startMs, timeout }: Deadline): number {
  return startMs + timeout.delayMs;
}
