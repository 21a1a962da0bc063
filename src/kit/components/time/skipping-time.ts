/**
 * `clock: 'skipping'`: time is paused while clients work. When every pending command waits on a timer (a blocking command with a
 * timeout, a delayed reply, CLIENT PAUSE), the clock jumps to the next deadline.
 */
import { keepProcessAliveUntil, startRealTimer } from '../../../runtime/natives.js';
import type { DeploymentState } from '../deployment-state.js';
import { clientDeadlines } from './client-deadlines.js';
import type { TimeControl } from './time-control.js';

/** Real time without traffic after which the clients count as waiting. */
const QUIET_MS = 5;

export class SkippingClock {
  readonly #kit: DeploymentState;
  readonly #control: TimeControl;
  #isOn = true;
  #isBusy = false;

  constructor(kit: DeploymentState, control: TimeControl) {
    this.#control = control;
    this.#kit = kit;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  stop(): void {
    this.#isOn = false;
  }

  start(): void {
    this.#isOn = true;
    this.check();
  }

  /**
   * Starts to skip time if a client waits for a deadline. It is called whenever the nodes have done some
   * work.
   */
  check(): void {
    if (!this.#isOn || this.#isBusy || this.#nextDeadlineMs === null) return;
    this.#isBusy = true;
    const end = (): void => {
      this.#isBusy = false;
    };
    this.#run().then(end, end);
  }

  async #run(): Promise<void> {
    const { clockController } = this.#kit;
    for (;;) {
      const { traffic } = clockController;
      await keepProcessAliveUntil(new Promise<void>((resolve) => void startRealTimer(QUIET_MS, resolve)));
      await this.#control.settle();
      const deadlineMs = this.#nextDeadlineMs;
      if (deadlineMs === null || !this.#isOn) return;
      if (clockController.traffic !== traffic) continue;
      await this.#control.approach(deadlineMs, () => this.#isOn && clockController.traffic === traffic);
    }
  }

  /** The earliest deadline that a client waits for, in Unix milliseconds; null if there is none. */
  get #nextDeadlineMs(): number | null {
    const nextMs = clientDeadlines(this.#kit).reduce(
      (one, other) => Math.min(one, other),
      Number.POSITIVE_INFINITY,
    );
    return nextMs === Number.POSITIVE_INFINITY ? null : nextMs;
  }
}
