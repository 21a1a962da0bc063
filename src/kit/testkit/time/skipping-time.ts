/**
 * `clock: 'skipping'`: time is paused while clients work. When every pending command waits on a timer (a blocking command with a
 * timeout, a delayed reply, CLIENT PAUSE), the clock jumps to the next deadline.
 */
import { holdProcessFor, startRealTimer } from '../../../runtime/natives.js';
import type { Core } from '../core.js';
import type { TimeControl } from './time-control.js';

/** Real time without traffic after which the clients count as waiting. */
const QUIET_MS = 5;

export class SkippingTime {
  readonly #kit: Core;
  readonly #control: TimeControl;
  #isOn = true;
  #isBusy = false;

  constructor(kit: Core, control: TimeControl) {
    this.#control = control;
    this.#kit = kit;
  }

  stop(): void {
    this.#isOn = false;
  }

  start(): void {
    this.#isOn = true;
    this.look();
  }

  /** Something came in, or time went on. */
  look(): void {
    if (!this.#isOn || this.#isBusy || this.#nextDeadlineMs === null) return;
    this.#isBusy = true;
    const end = (): void => {
      this.#isBusy = false;
    };
    this.#run().then(end, end);
  }

  async #run(): Promise<void> {
    const { pump } = this.#kit;
    for (;;) {
      const { traffic } = pump;
      await holdProcessFor(new Promise<void>((resolve) => void startRealTimer(QUIET_MS, resolve)));
      await this.#control.settle();
      const deadlineMs = this.#nextDeadlineMs;
      if (deadlineMs === null || !this.#isOn) return;
      if (pump.traffic !== traffic) continue;
      await this.#control.approach(deadlineMs, () => this.#isOn && pump.traffic === traffic);
    }
  }

  /** Unix ms: the next time that a client waits for; null: none does. */
  get #nextDeadlineMs(): number | null {
    const { members: nodes, network, pump } = this.#kit;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const dueAtMs of network.heldUntil.values()) nextMs = Math.min(nextMs, dueAtMs);
    for (const { nextArrivalMs } of network.disturbedClients) nextMs = Math.min(nextMs, nextArrivalMs);
    for (const lane of network.waitingLanes) {
      const [first] = lane.waiting;
      if (first?.frame.traffic === 'clients' && first.dueAtMs !== null)
        nextMs = Math.min(nextMs, first.dueAtMs);
    }
    for (const { state, process } of nodes) {
      if (state !== 'running') continue;
      // Timeouts are on the node's own clock, which jumpClock() may have set.
      const skewMs = process.clock.nowMs() - pump.clock.nowMs();
      for (const { blocked } of process.node.sessions.values()) {
        if (blocked === null) continue;
        if (blocked.timeoutAtMs > 0) nextMs = Math.min(nextMs, blocked.timeoutAtMs - skewMs);
        else if (blocked.kind === 'pause') nextMs = Math.min(nextMs, pump.clock.nextEventMs);
      }
    }
    return nextMs === Number.POSITIVE_INFINITY ? null : nextMs;
  }
}
