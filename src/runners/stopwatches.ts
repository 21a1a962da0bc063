/** For the timeouts that a runner enforces without a timer in this process, and that a file's clock therefore cannot see. */

export interface Stopwatch {
  readonly nowMs: number;
  /** A test or a hook has passed after more than its timeout. @returns true if it has to fail. */
  onOverrun(timeoutMs: number, tookMs: number, hookTitle?: string): boolean;
}

/** Those of the files and suites whose tests are running in virtual time. The last one counts. */
export const stopwatches = new Set<Stopwatch>();
