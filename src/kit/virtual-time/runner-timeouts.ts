/** The timeouts that the test runner has started. They count real time, and are compared here with the virtual time of a file. */
import { endFileOfNodeTest, fileTimeoutOfNodeTest } from '../../runners/node-test.js';
import { type Stopwatch, stopwatches } from '../../runners/stopwatches.js';
import type { RunningTimeout } from '../../runtime/internals/timers.js';
import { nextTurn } from '../../server/io/natives.js';

/** A test or a hook has taken more virtual time than its timeout. */
export interface Overrun {
  readonly timeoutMs: number;
  readonly tookMs: number;
  /** Set if it is not the hook or test that has just ended. @returns the start of a sentence; null if it has failed anyway. */
  readonly subject?: (() => string | null) | undefined;
}

type Timeout = Pick<RunningTimeout, 'delayMs' | 'isPending' | 'fire'>;

interface Deadline {
  readonly timeout: Timeout;
  subject?: Overrun['subject'];
  readonly startMs: number;
  /** The latest time at which it was still pending. */
  seenMs: number;
}

export class RunnerTimeouts implements Stopwatch {
  #pending: Deadline[] = [];
  readonly #overruns: Overrun[] = [];
  readonly #readMs: () => number;
  readonly #areFired: boolean;

  /** @param areFired the timeouts also end their tests in virtual time. */
  constructor(readMs: () => number, areFired: boolean) {
    this.#readMs = readMs;
    this.#areFired = areFired;
  }

  get nowMs(): number {
    return this.#readMs();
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
      fire: () => endFileOfNodeTest(delayMs),
    };
    this.#pending.push({ timeout, subject: () => 'The test file', startMs: 0, seenMs: 0 });
  }

  endTests(): void {
    stopwatches.delete(this);
  }

  onOverrun(timeoutMs: number, tookMs: number, hookTitle?: string): boolean {
    this.#sweep();
    // The hook's own timer has shown the same overrun, without a name.
    const last = this.#overruns.at(-1);
    if (hookTitle !== undefined && last?.timeoutMs === timeoutMs && !last.subject) this.#overruns.pop();
    const subject = hookTitle === undefined ? undefined : () => `The ${hookTitle}`;
    if (!this.#areFired) this.#overruns.push({ timeoutMs, tookMs, subject });
    return this.#areFired;
  }

  add(timeout: RunningTimeout): void {
    this.#sweep();
    const { nowMs } = this;
    const deadline = { timeout, startMs: nowMs, seenMs: nowMs };
    this.#pending.push(deadline);
    // The runner reports this one itself.
    timeout.beforeFiring(() => this.#drop(deadline));
  }

  /** Says whose the timeout is that has just been added. */
  nameLatest(subject: Overrun['subject']): void {
    const latest = this.#pending.at(-1);
    if (latest !== undefined) latest.subject ??= subject;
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
      const { timeout, subject, startMs, seenMs } = deadline;
      if (timeout.isPending) continue;
      this.#drop(deadline);
      if (seenMs > dueAtMsOf(deadline))
        this.#overruns.push({ timeoutMs: timeout.delayMs, tookMs: seenMs - startMs, subject });
    }
  }

  #drop(deadline: Deadline): void {
    this.#pending = this.#pending.filter((one) => one !== deadline);
  }
}

function dueAtMsOf({ startMs, timeout }: Deadline): number {
  return startMs + timeout.delayMs;
}
