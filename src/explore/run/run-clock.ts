/** The clock that the clients of a run see, and how long faults last on it. */

import { runInApplication } from '../../interception/virtual-time/context.js';
import type { VirtualTimeScope } from '../../interception/virtual-time/scope.js';
import { currentNowMs, type RealTimer, startClientTimer, startGlobalTimer } from '../../runtime/natives.js';
import type { ResolvedExploreOptions } from '../explore-options.js';
import type { FaultActions } from './fault-actions.js';

/**
 * The default fault durations in real time. They are short, but cover several reconnects and timeouts of
 * about a second.
 */
const IN_REAL_TIME = { outageMs: 2000, delayMs: 2000, reconnectMs: 3000 };
/**
 * The default fault durations in virtual or fake time. They exceed the usual timeouts, and the 20 retries of
 * ioredis 5.
 */
const IN_SHARED_TIME = { outageMs: 20_000, delayMs: 12_000, reconnectMs: 10_000 };
/** The smallest clock drift that is corrected. Less than this comes from rounding or a busy machine. */
const MIN_DRIFT_MS = 50;

export interface RunClock {
  /** Whether the nodes and the clients share a virtual or fake clock. */
  readonly isShared: boolean;
  readonly outageMs: number;
  readonly delayMs: number;
  /** How long clients get to reconnect after a fault, before the scenario continues. */
  readonly reconnectMs: number;
  /**
   * Resolves when the clients have reacted to everything so far. Null outside virtual time, where callers
   * wait a few turns of the event loop instead.
   */
  readonly settle: (() => Promise<void>) | null;
  /** Runs a change of the nodes, without advancing the clients' clock. */
  freeze(change: () => unknown): unknown;
  /**
   * Gives the nodes and the clients the same date again, after a fault has advanced only the nodes' clock.
   */
  catchUp(): void;
  /** Gives the clients the date of the nodes, which only virtual time can do. */
  followDate(): void;
  nowMs(): number;
  after(delayMs: number, run: () => void): RealTimer;
}

/**
 * Creates the clock of a run.
 * @param scope null if the run is not in virtual time.
 */
export function createRunClock(
  plan: ResolvedExploreOptions,
  actions: FaultActions,
  scope: VirtualTimeScope | null,
): RunClock {
  const kit = actions.handle.kit;
  // A run that is repeated in virtual time keeps the durations that it had in real time.
  const defaults = plan.virtualTime || plan.timers !== null ? IN_SHARED_TIME : IN_REAL_TIME;
  const durations = {
    isShared: defaults === IN_SHARED_TIME,
    outageMs: plan.outageForMs ?? defaults.outageMs,
    delayMs: plan.delayForMs ?? defaults.delayMs,
    reconnectMs: defaults.reconnectMs,
  };
  if (scope === null) {
    const aheadMs = (): number => actions.handle.now() - currentNowMs();
    let driftMs = 0;
    return {
      ...durations,
      settle: null,
      freeze: async (change) => {
        const beforeMs = aheadMs();
        await change();
        driftMs += aheadMs() - beforeMs;
      },
      // The clients' real date cannot be moved forward, so set the nodes' date back to match it. Nodes with a
      // manual clock never followed the real date, and are left alone.
      catchUp: () => {
        const hasDate = kit.clockController.mode !== 'manual' || plan.timers !== null;
        // `driftMs` needs no reset here. catchUp() is called inside freeze(), which sees that the date went
        // back and reduces `driftMs` by that amount.
        if (hasDate && driftMs >= MIN_DRIFT_MS) actions.setDateBack(driftMs);
      },
      followDate: () => undefined,
      nowMs: currentNowMs,
      after: startGlobalTimer,
    };
  }
  const { application } = scope;
  return {
    ...durations,
    settle: () => kit.time.settle(),
    freeze: (change) => scope.freeze(change),
    catchUp: () => application.clock.catchUp(),
    followDate: () => application.clock.catchUp(),
    nowMs: () => application.clock.monotonicMs,
    after: (delayMs, run) => runInApplication(application, () => startClientTimer(delayMs, run)),
  };
}
