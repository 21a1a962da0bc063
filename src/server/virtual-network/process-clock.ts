/**
 * The clock of one process. It follows the cluster's clock, but its timers wait during a pause and end with the
 * process. It can also be set, which affects wall-clock time (mstime() in Redis) but not monotonic time (ae.c).
 */
import type { Clock, Timer } from '../time/clock.js';

export class ProcessClock implements Clock {
  readonly #clock: Clock;
  readonly #deliver: (run: () => void) => void;
  /** How far this clock is ahead of the cluster's. */
  #aheadMs: number;
  /** Maps each timer that is set for a wall-clock time to its due time. */
  readonly #byTimeOfDay = new Map<ProcessTimer, number>();
  /** The latest time that the clock has shown before a jump; 0 if it has not jumped. */
  #latestMs = 0;
  #wasSet = false;
  /** Orders the cron ticks of processes within one millisecond. */
  readonly #rank: number;

  /** @param deliver runs a due timer in the process, now or when it wakes. */
  constructor(clock: Clock, aheadMs: number, rank: number, deliver: (run: () => void) => void) {
    this.#rank = rank;
    this.#clock = clock;
    this.#aheadMs = aheadMs;
    this.#deliver = deliver;
  }

  /** The clock was set while the process was running. */
  get wasSet(): boolean {
    return this.#wasSet;
  }

  /** The clock was set back and has not caught up, so stored timestamps may lie in the future. */
  get isRepeating(): boolean {
    return this.nowMs() < this.#latestMs;
  }

  /** Sets the clock forward, or back if `byMs` is negative, and reschedules the wall-clock timers. */
  jump(byMs: number): void {
    this.#latestMs = Math.max(this.#latestMs, this.nowMs());
    this.#aheadMs += byMs;
    this.#wasSet = true;
    for (const [timer, dueAtMs] of this.#byTimeOfDay)
      timer.waitFor(this.#clock.schedule(dueAtMs - this.#aheadMs, timer.onDue));
  }

  /** Changes the time without rescheduling any timer. Call onShifted() too. */
  slew(byMs: number): void {
    this.#aheadMs += byMs;
  }

  /** The cluster's clock was shifted, together with its timers. */
  onShifted(byMs: number): void {
    if (this.#latestMs !== 0) this.#latestMs += byMs;
    for (const [timer, dueAtMs] of this.#byTimeOfDay) this.#byTimeOfDay.set(timer, dueAtMs + byMs);
  }

  get secondPhaseMs(): number {
    return this.#clock.secondPhaseMs;
  }

  get cronsSleep(): boolean {
    return this.#clock.cronsSleep;
  }

  get expiresOnTime(): boolean {
    return this.#clock.expiresOnTime;
  }

  get isRunning(): boolean {
    return this.#clock.isRunning;
  }

  get isFlowing(): boolean {
    return this.#clock.isFlowing;
  }

  nowMs(): number {
    return this.#clock.nowMs() + this.#aheadMs;
  }

  nowUs(): number {
    return this.#clock.nowUs() + this.#aheadMs * 1000;
  }

  steadyMs(): number {
    return this.#clock.steadyMs();
  }

  schedule(dueAtMs: number, run: () => void): Timer {
    const timer = new ProcessTimer(run, this.#deliver, this.#byTimeOfDay);
    this.#byTimeOfDay.set(timer, dueAtMs);
    return timer.waitFor(this.#clock.schedule(dueAtMs - this.#aheadMs, timer.onDue));
  }

  scheduleHeartbeat(dueAtMs: number, run: () => void): Timer {
    const timer = new ProcessTimer(run, this.#deliver, null);
    return timer.waitFor(this.#clock.scheduleHeartbeat(dueAtMs - this.#aheadMs, timer.onDue, this.#rank));
  }

  scheduleAfter(durationMs: number, run: () => void): Timer {
    const timer = new ProcessTimer(run, this.#deliver, null);
    return timer.waitFor(this.#clock.scheduleAfter(durationMs, timer.onDue));
  }
}

/** A timer that can be cancelled until it runs, even if it is already due in a paused process. */
class ProcessTimer implements Timer {
  readonly #deliver: (run: () => void) => void;
  /** The map that lists this timer until it is due; null if this is not a wall-clock timer. */
  readonly #list: Map<ProcessTimer, number> | null;
  #timer: Timer | null = null;
  /** The callback; null once the timer is cancelled. */
  #run: (() => void) | null;

  constructor(run: () => void, deliver: (run: () => void) => void, list: Map<ProcessTimer, number> | null) {
    this.#run = run;
    this.#deliver = deliver;
    this.#list = list;
  }

  readonly onDue = (): void => {
    this.#list?.delete(this);
    this.#deliver(() => this.#run?.());
  };

  get dueAtMs(): number {
    return this.#timer?.dueAtMs ?? 0;
  }

  /** Waits for the given timer of the cluster's clock, and cancels the timer that was given before. */
  waitFor(timer: Timer): this {
    this.#timer?.cancel();
    this.#timer = timer;
    return this;
  }

  cancel(): void {
    this.#run = null;
    this.#timer?.cancel();
    this.#list?.delete(this);
  }
}
