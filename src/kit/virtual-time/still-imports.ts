/** With `strict: 'latest'`, the imports of a file take no time, so that their real duration does not enter the run. */
import { isVitestImporting } from '../../runners/vitest-worker.js';
import type { Application } from './application.js';

/**
 * The fewest idle rounds of the clock driver's loop after which a timer from the imports counts as a
 * top-level sleep, and not as a background timer. It takes one round per millisecond of its delay, between
 * MIN_ROUNDS and MAX_ROUNDS. Each round sleeps for 1 ms, and a stall of the process counts as only one.
 */
const MIN_ROUNDS = 100;
const MAX_ROUNDS = 1000;

export class StillImports {
  readonly #application: Application;
  #rounds = 0;
  #shortestMs = Number.POSITIVE_INFINITY;

  constructor(application: Application) {
    this.#application = application;
    application.clock.ignoresRealTime = true;
  }

  /**
   * Restarts the clock if the imports turn out to sleep. Call it in each round in which the clock would have
   * moved.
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
