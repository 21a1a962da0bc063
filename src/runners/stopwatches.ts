/**
 * Measures tests and hooks in virtual time, for timeouts that a runner enforces without a timer in this
 * process.
 */

/** The virtual time that a test or a hook has taken, beside its timeout. */
export interface TestTiming {
  readonly timeoutMs: number;
  readonly tookMs: number;
  /** The part of `tookMs` in which commands and replies were on their way. */
  readonly transitMs: number;
}

export interface Stopwatch {
  readonly nowMs: number;
  /** The part of `nowMs` in which commands and replies were on their way. */
  readonly transitMs: number;
  /**
   * Reports a test or hook that passed, but took more virtual time than its timeout.
   * @returns true if it has to fail.
   */
  onOverrun(timing: TestTiming, hookTitle?: string): boolean;
  /** Drops the warning that the timeout's timer has recorded for the test or hook that has just ended. */
  forgetOverrun(timeoutMs: number): void;
}

/** The stopwatches of the files and suites whose tests are running in virtual time. The last one is used. */
export const stopwatches = new Set<Stopwatch>();
