/**
 * The clock shared by nodes that were started together. It stands still until real time or a test advances
 * it, like tokio's paused clock.
 */
import type { Clock, Timer } from './clock.js';
import { TimerQueue } from './timer-queue.js';

/**
 * When the clock moves to a new millisecond, its microsecond counter is kept if it is at most this value.
 * That leaves nowUs() at least 500 distinct readings.
 */
const MAX_CARRIED_US = 499;

export class VirtualClock implements Clock {
  secondPhaseMs = 0;
  cronsSleep = true;
  expiresOnTime = false;
  isRunning = false;
  isFlowing = false;
  /** The start of the run, which is the period that a seed makes repeatable. */
  #runStartMs = 0;
  /** nowMs() minus steadyMs(). */
  #steadyOriginMs: number;
  readonly #queue = new TimerQueue();
  #nowMs: number;
  /** Microseconds past #nowMs already returned by nowUs(), which must not go back. */
  #microseconds = 0;
  #onEarlierTimer: (dueAtMs: number) => void = () => undefined;

  /** @param startMs Unix milliseconds. */
  constructor(startMs: number) {
    this.#nowMs = Math.floor(startMs);
    this.#steadyOriginMs = this.#nowMs;
  }

  /** Starts the period that a seed makes repeatable. Whole seconds and `runMs` count from now. */
  beginRun(): void {
    this.#setRunStart(this.#nowMs);
  }

  /** Virtual time since the run began. */
  get runMs(): number {
    return this.#nowMs - this.#runStartMs;
  }

  /** Changes the date, in either direction, without any time passing: every timer keeps its remaining delay. */
  shift(byMs: number): void {
    this.#nowMs += byMs;
    this.#microseconds = 0;
    this.#steadyOriginMs += byMs;
    this.#setRunStart(this.#runStartMs + byMs);
    this.#queue.shift(byMs);
  }

  #setRunStart(timeMs: number): void {
    this.#runStartMs = timeMs;
    this.secondPhaseMs = ((timeMs % 1000) + 1000) % 1000;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  /** The time in microseconds. It grows with each call within a millisecond, until it reaches the last microsecond. */
  nowUs(): number {
    if (this.#microseconds < 999) this.#microseconds++;
    return this.#nowMs * 1000 + this.#microseconds;
  }

  steadyMs(): number {
    return this.#nowMs - this.#steadyOriginMs;
  }

  schedule(dueAtMs: number, run: () => void): Timer {
    return this.#schedule(dueAtMs, run, false);
  }

  scheduleHeartbeat(dueAtMs: number, run: () => void, rank?: number): Timer {
    return this.#schedule(dueAtMs, run, true, rank);
  }

  scheduleAfter(durationMs: number, run: () => void): Timer {
    return this.#schedule(this.#nowMs + durationMs, run, false);
  }

  #schedule(dueAtMs: number, run: () => void, isHeartbeat: boolean, rank?: number): Timer {
    const earliest = this.#queue.peek();
    const timer =
      dueAtMs <= this.#nowMs && rank === undefined
        ? this.#queue.addDue(this.#nowMs, run, isHeartbeat)
        : this.#queue.add(Math.max(Math.ceil(dueAtMs), this.#nowMs), run, isHeartbeat, rank);
    if (earliest === null || timer.dueAtMs < earliest.dueAtMs) this.#onEarlierTimer(timer.dueAtMs);
    return timer;
  }

  /** Due time of the earliest timer, or null when none waits. */
  nextDueAtMs(): number | null {
    return this.#queue.peek()?.dueAtMs ?? null;
  }

  /** The due time of the earliest timer that is not a periodic heartbeat; infinity if there is none. */
  get nextEventMs(): number {
    return this.#queue.nextEventMs;
  }

  /** Skips idle time, and postpones heartbeats by as much. The skip must end before `nextEventMs`. */
  skip(durationMs: number): void {
    this.#queue.delayHeartbeats(durationMs);
    this.moveTo(this.#nowMs + durationMs);
  }

  /** Moves to the earliest timer's due time and runs that one timer. @returns false when none waits at or before `limitMs`. */
  runNext(limitMs: number = Number.POSITIVE_INFINITY): boolean {
    const timer = this.#queue.peek();
    if (timer === null || timer.dueAtMs > limitMs) return false;
    this.#queue.pop();
    this.moveTo(timer.dueAtMs);
    timer.run?.();
    return true;
  }

  /** Runs the timers that are due now, including those that they schedule for now. */
  runDue(): void {
    while (this.runNext(this.#nowMs)) {
      // Each call of runNext() runs one timer.
    }
  }

  /**
   * Runs every timer up to `targetMs` in order and leaves the clock there. A target in the past does not set the clock
   * back.
   */
  advanceTo(targetMs: number): void {
    while (this.runNext(targetMs)) {
      // Each call of runNext() runs one timer.
    }
    this.moveTo(targetMs);
  }

  /** Sets the time without running timers; it never goes back. */
  moveTo(timeMs: number): void {
    if (timeMs <= this.#nowMs) return;
    this.#nowMs = Math.floor(timeMs);
    // Restarting the microseconds at 0 each time would make a sleep look a few microseconds too short in TIME.
    if (this.#microseconds > MAX_CARRIED_US) this.#microseconds = 0;
  }

  /** The listener is called when a new timer becomes the earliest, so that the clock's driver can wake sooner. */
  onEarlierTimer(listener: (dueAtMs: number) => void): void {
    this.#onEarlierTimer = listener;
  }

  clear(): void {
    this.#queue.clear();
  }
}
