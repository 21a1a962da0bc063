/**
 * Keeps deployments that a test file starts itself, as with startServer(), in step with the file's virtual
 * time. Their clocks run in real time, and jump whenever the file's clock does.
 */
import { realNowMs } from '../../../runtime/natives.js';
import type { Kit } from '../../testkit/kit.js';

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
