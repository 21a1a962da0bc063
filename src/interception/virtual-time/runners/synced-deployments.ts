/**
 * Keeps deployments that a test file starts itself, as with startServer(), in step with the file's virtual
 * time. Their clocks run in real time, and jump whenever the file's clock does.
 */

import type { Kit } from '../../../kit/components/kit.js';
import { TestStartDates } from '../../../kit/components/repeat/run-dates.js';
import { realNowMs } from '../../../runtime/natives.js';

export class SyncedDeployments {
  readonly #kits = new Set<Kit>();

  /**
   * Adds a deployment, and moves it to the file's date.
   * @param dateMs the file's date, from which its clients compute the deadlines of EXPIREAT.
   * @param isReplayed that date is the one of an earlier run.
   */
  add(kit: Kit, dateMs: number, isReplayed: boolean): void {
    const { clockController, startContext } = kit;
    const { leadMs } = clockController;
    const aheadMs = Math.floor(dateMs - realNowMs());
    this.#kits.add(kit);
    if ((aheadMs <= 0 && !isReplayed) || typeof startContext.startTimeMs === 'number') return;
    clockController.shift(aheadMs);
    clockController.creditRealTime(aheadMs, leadMs);
  }

  delete(kit: Kit): void {
    this.#kits.delete(kit);
  }

  /** Takes back the real time for which the thread has just been blocked, with the file's clock stopped. */
  onStopped(durationMs: number): void {
    for (const { clockController } of this.#kits)
      clockController.creditRealTime(-durationMs, clockController.leadMs);
  }

  /** Follows the file's date when that is set back. Timers and TTLs keep their remaining time. */
  setBack(byMs: number): void {
    for (const kit of this.#kits) {
      const { clockController, startContext } = kit;
      if (typeof startContext.startTimeMs === 'number') continue;
      const { leadMs } = clockController;
      TestStartDates.of(kit).followOtherClock(-byMs);
      clockController.creditRealTime(-byMs, leadMs);
    }
  }

  skip(durationMs: number): void {
    for (const kit of this.#kits) {
      const { clockController, calls } = kit;
      if (kit.isStopped) this.#kits.delete(kit);
      // Do not move a deployment during one of its own calls, such as waitFor(). The file's clock also jumps
      // while the test awaits that call, although the test has not asked for time to pass.
      if (kit.isStopped || clockController.mode !== 'flowing' || calls.count > 0) continue;
      const { leadMs, clock } = clockController;
      const targetMs = clock.nowMs() + durationMs;
      clockController.jump(() => {
        while (clock.nowMs() < targetMs) clockController.advanceSync(targetMs);
      });
      clockController.creditRealTime(durationMs, leadMs);
    }
  }
}
