/** Keeps a wait at real speed while a master is down and a request of the test is pending, whose client retries in real time. */

import { type CallingTest, findCallingTests } from '../../../runners/calling-tests.js';
import { areTimersFaked, realMonotonicMs } from '../../../runtime/natives.js';
import { warn } from '../../../runtime/warning.js';
import type { DeploymentState } from '../deployment-state.js';
import type { QueuedRequests } from './queued-requests.js';
import { hasSeparateClock } from './separate-clocks.js';

/** The real time after which a hold without our hooks says why, because most runners cannot tell us of a timeout. */
const EXPLAIN_AFTER_MS = 5000;

export class OutageHold {
  readonly #kit: DeploymentState;
  readonly #requests: QueuedRequests;
  readonly #isMasterDown: () => boolean;
  /** The request that holds a wait at present. */
  #request: QueuedRequests['own'];
  /** Set during a hold for tests without our hooks, whose errors get no note. They get one warning instead. */
  #unhooked: { readonly tests: readonly CallingTest[]; readonly sinceMs: number } | null = null;
  #hasWarned = false;

  constructor(kit: DeploymentState, requests: QueuedRequests, isMasterDown: () => boolean) {
    this.#kit = kit;
    this.#requests = requests;
    this.#isMasterDown = isMasterDown;
  }

  /** False if real time moves either the nodes or the clients' timers no further. */
  get isPossible(): boolean {
    return this.#kit.clockController.mode === 'flowing' && hasSeparateClock(this.#kit) && !areTimersFaked();
  }

  /** What to tell a test that has timed out. It is empty unless a wait is being held. */
  get notes(): string[] {
    if (this.#request === undefined) return [];
    return [
      `The outage passes at real speed, because the test has a pending request whose client retries in real time: ${this.#request.describe()}. To skip the outage for the client too, use the option virtualTime, or a drill().`,
    ];
  }

  /** Decides whether the next step of a wait runs at real speed. */
  check(): boolean {
    const request = this.#requests.own;
    const holds = request !== undefined && this.isPossible && this.#isMasterDown();
    if (!holds) {
      this.end();
      return false;
    }
    const { owners } = this.#kit.calls;
    this.#request = request;
    if (owners.size === 0)
      this.#unhooked ??= { tests: findCallingTests(owners).tests, sinceMs: realMonotonicMs() };
    this.#explain();
    return true;
  }

  end(): void {
    this.#explain();
    this.#request = undefined;
    this.#unhooked = null;
  }

  #explain(): void {
    if (this.#unhooked === null || this.#hasWarned) return;
    const { tests, sinceMs } = this.#unhooked;
    this.#hasWarned =
      realMonotonicMs() - sinceMs > EXPLAIN_AFTER_MS || tests.some((test) => test.hasFailed());
    if (this.#hasWarned) for (const note of this.notes) warn(note);
  }
}
