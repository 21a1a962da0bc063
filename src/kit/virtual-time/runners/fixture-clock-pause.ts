/**
 * Stops the nodes' clock before and after a fixture's test, until some code turns out to wait for time to
 * pass.
 */
import { createHook, type HookCallbacks } from 'node:async_hooks';
import { runnerTimerKindOf } from '../../../runners/runners.js';
import { captureCallSites } from '../../../runtime/call-sites.js';
import { isOwnTimer, type RealTimer, realMonotonicMs, startRealTimer } from '../../../runtime/natives.js';
import type { ClockController } from '../../../server/io/clock-controller.js';

/**
 * The stopped clock restarts after this many checks without traffic, because the code may be waiting in a
 * blocking command. Checks are counted instead of timed, so that a long computation or a stall counts only
 * once.
 */
const IDLE_POLLS = 20;
/**
 * The clock restarts after this many polls in any case, because code that keeps sending commands may be
 * waiting for a key to expire.
 */
const MAX_POLLS = 200;
const POLL_INTERVAL_MS = 5;
/** Enough stack frames to recognise a timer of the runner. */
const FRAMES = 16;

export class FixtureClockPause {
  readonly #clockController: ClockController;
  readonly #onEnd: () => void;
  /** By async id, the timers and child processes that were started since watch(). */
  readonly #waits = new Map<number, { readonly resource: object; readonly startMs: number }>();
  readonly #hook;
  #pollTimer: RealTimer | undefined;

  /**
   * Stops the nodes' clock.
   * @param includesSetUp whether hooks or fixtures run in real time meanwhile. Waiting for a child process
   * then restarts the clock, as a sleep does.
   */
  constructor(clockController: ClockController, includesSetUp: boolean, onEnd: () => void) {
    this.#clockController = clockController;
    this.#onEnd = onEnd;
    const init = (id: number, type: string, _trigger: number, resource: object): void => {
      const isSleep = type === 'Timeout' && runnerTimerKindOf(captureCallSites(init, FRAMES)) === null;
      if (isSleep || (type === 'PROCESSWRAP' && includesSetUp))
        this.#waits.set(id, { resource, startMs: realMonotonicMs() });
    };
    const before = (id: number): void => {
      const wait = this.#waits.get(id);
      if (wait !== undefined && !isOwnTimer(wait.resource)) this.end(realMonotonicMs() - wait.startMs);
    };
    this.#hook = createHook({ trackPromises: false, init, before } as HookCallbacks);
    clockController.hold();
  }

  /** Begins to watch for code that waits for time, which restarts the clock. */
  watch(): void {
    this.unwatch();
    const startMs = realMonotonicMs();
    let [polls, idlePolls, traffic] = [0, 0, -1];
    const poll = (): void => {
      idlePolls = traffic === this.#clockController.traffic ? idlePolls + 1 : 0;
      traffic = this.#clockController.traffic;
      if (idlePolls === IDLE_POLLS || polls++ === MAX_POLLS) this.end(realMonotonicMs() - startMs);
      else this.#pollTimer = startRealTimer(POLL_INTERVAL_MS, poll);
    };
    poll();
    this.#hook.enable();
  }

  /** Stops watching for waits, because virtual time is about to move the clock. */
  unwatch(): void {
    this.#pollTimer?.cancel();
    this.#hook.disable();
    this.#waits.clear();
  }

  /** Restarts the clock, and adds `waitedMs` of real time to it. */
  end(waitedMs = 0): void {
    this.unwatch();
    this.#clockController.release(waitedMs);
    this.#onEnd();
  }
}
