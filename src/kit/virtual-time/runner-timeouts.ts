/** The timeouts that the test runner has started. They count real time, and are compared here with the virtual time of a file. */
import type { RunningTimeout } from '../../runtime/internals/timers.js';
import { nextTurn } from '../../server/io/natives.js';

/** A test or a hook has taken more virtual time than its timeout. */
export interface Overrun {
  readonly timeoutMs: number;
  readonly tookMs: number;
}

interface Deadline {
  readonly timeout: RunningTimeout;
  readonly startMs: number;
  /** The latest time at which it was still pending. */
  seenMs: number;
}

export class RunnerTimeouts {
  #pending: Deadline[] = [];
  readonly #overruns: Overrun[] = [];

  add(timeout: RunningTimeout, nowMs: number): void {
    this.#sweep();
    const deadline = { timeout, startMs: nowMs, seenMs: nowMs };
    this.#pending.push(deadline);
    // The runner reports this one itself.
    timeout.beforeFiring(() => this.#drop(deadline));
  }

  /** Infinite if none is pending. */
  get nextDueAtMs(): number {
    const next = this.#next;
    return next === undefined ? Number.POSITIVE_INFINITY : dueAtMsOf(next);
  }

  /** Fires the earliest one in the next turn of the event loop. @returns false if none is pending. */
  fireNext(): boolean {
    const next = this.#next;
    if (next === undefined) return false;
    this.#drop(next);
    nextTurn(() => next.timeout.fire());
    return true;
  }

  onAdvanced(nowMs: number): void {
    for (const deadline of this.#pending) if (deadline.timeout.isPending) deadline.seenMs = nowMs;
  }

  /** Those of the tests and hooks that have ended since the last call. */
  takeOverruns(): Overrun[] {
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
      const { timeout, startMs, seenMs } = deadline;
      if (timeout.isPending) continue;
      this.#drop(deadline);
      if (seenMs > dueAtMsOf(deadline))
        this.#overruns.push({ timeoutMs: timeout.delayMs, tookMs: seenMs - startMs });
    }
  }

  #drop(deadline: Deadline): void {
    this.#pending = this.#pending.filter((one) => one !== deadline);
  }
}

function dueAtMsOf({ startMs, timeout }: Deadline): number {
  return startMs + timeout.delayMs;
}
