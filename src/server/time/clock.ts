/**
 * The Clock interface, the source of time for the layers below io/. Values are Unix times, in milliseconds unless
 * a name says otherwise.
 */

/** A callback that is waiting for its due time. */
export interface Timer {
  readonly dueAtMs: number;
  /** Does nothing if the callback has already run or was cancelled. */
  cancel(): void;
}

export interface Clock {
  /**
   * The millisecond (0 to 999) at which a new second begins, for timeouts that Redis counts in whole seconds;
   * see seconds.ts.
   */
  readonly secondPhaseMs: number;
  /** True if a node may skip the cron ticks in which it would do nothing. */
  readonly cronsSleep: boolean;
  /** If true, as during advance(), keys expire at their deadline, not on the next cron tick. */
  readonly expiresOnTime: boolean;
  /**
   * True if the clock reached this millisecond while clients were sending commands. False if a test slept or
   * advanced the clock.
   */
  readonly isRunning: boolean;
  /** True while the clock moves with real time. False if only a test or fake timers move it. */
  readonly isFlowing: boolean;
  /** Current time in whole milliseconds since the Unix epoch. */
  nowMs(): number;
  /** Current time in whole microseconds since the Unix epoch. */
  nowUs(): number;
  /** Monotonic milliseconds for measuring durations, unaffected by setting the clock. */
  steadyMs(): number;
  /**
   * Runs `run` once when the clock reaches `dueAtMs`, or is set to a later time. Timers with the same due
   * time run in the order of their scheduling, unless they have a rank.
   */
  schedule(dueAtMs: number, run: () => void): Timer;
  /**
   * Like schedule(), for periodic work: the timer is postponed when idle time is skipped.
   * @param rank timers with a rank run first in their millisecond, lowest rank first, no matter when they
   * were scheduled.
   */
  scheduleHeartbeat(dueAtMs: number, run: () => void, rank?: number): Timer;
  /** Runs `run` once after that time, however the clock is set meanwhile. */
  scheduleAfter(durationMs: number, run: () => void): Timer;
}
