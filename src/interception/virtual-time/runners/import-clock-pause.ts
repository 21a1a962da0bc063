/**
 * Stops the virtual clock while a test file's imports load, so that their real
 * duration cannot affect a seeded run.
 */
import { isVitestImporting } from '../../../runners/vitest-worker.js';
import type { Application } from '../application.js';

/**
 * The clock is stopped during a file's imports, so a top-level sleep would never end. The clock therefore
 * restarts once the code has been idle for the next timer's delay, clamped between MIN_ROUNDS and MAX_ROUNDS.
 * The unit is 1 ms sleeps of the clock driver, so that a stall of the process counts only once.
 */
const MIN_ROUNDS = 100;
const MAX_ROUNDS = 1000;

export class ImportClockPause {
  readonly #application: Application;
  #rounds = 0;
  #shortestMs = Number.POSITIVE_INFINITY;

  constructor(application: Application) {
    this.#application = application;
    application.clock.ignoresRealTime = true;
  }

  /**
   * Restarts the clock if the file's imports seem to be waiting for a timer. Call it whenever the application
   * is idle and the clock would otherwise have moved.
   */
  onIdleRound(): void {
    const { clock, timers } = this.#application;
    if (!clock.ignoresRealTime || isVitestImporting()) return;
    const { msToNext } = timers;
    if (msToNext < this.#shortestMs) [this.#shortestMs, this.#rounds] = [msToNext, 0];
    if (++this.#rounds < Math.min(MAX_ROUNDS, Math.max(MIN_ROUNDS, msToNext))) return;
    this.end();
    clock.waitUntil(clock.monotonicMs + Math.min(this.#rounds, msToNext));
  }

  end(): void {
    this.#application.clock.ignoresRealTime = false;
  }
}
