/**
 * Measures tests and hooks in virtual time, for timeouts that a runner enforces without a timer in this
 * process.
 */

/**
 * Call it at the end of a test or a hook. It reports one that has passed after more virtual time than its timeout.
 * @returns true if it has to fail.
 */
export type DurationCheck = (timeoutMs: number, hasPassed: boolean, hookTitle?: string) => boolean;

export interface Stopwatch {
  start(): DurationCheck;
}

/** The stopwatches of the files and suites whose tests are running in virtual time. The last one is used. */
export const stopwatches = new Set<Stopwatch>();

/** Call it when a test or a hook begins. @returns undefined outside virtual time. */
export function startStopwatch(): DurationCheck | undefined {
  return [...stopwatches].at(-1)?.start();
}
