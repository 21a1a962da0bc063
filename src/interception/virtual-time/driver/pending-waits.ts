/**
 * Tracks the pending calls of advance(), waitFor() and the like in virtual time. There these calls do not
 * move the clock themselves. Each records when it is due, and the clock driver resolves it then.
 */
import { SUSPEND_MARGIN_MS } from '../../../api/advance-options.js';
import { unlessCancelled } from '../../../api/calls/cancellation.js';
import type { ClockOwner } from '../../../kit/components/time/time-control.js';
import type { ClockController } from '../../../server/io/clock-controller.js';

/**
 * How the clock moves during a wait: it skips idle time, runs every heartbeat, or also stops after each event
 * so that a condition can be checked.
 */
type Pace = 'skipping' | 'heartbeat' | 'instant';

interface Wait {
  readonly durationMs: number;
  /** When the wait ends, in the nodes' monotonic time. */
  dueAtMs: number;
  /** The start of a wait of 0 ms, which only lets the sockets settle. Null for any other wait. */
  readonly settlesSinceMs: number | null;
  readonly pace: Pace;
  /** The nodes' traffic count at the start of the wait, which ends early when that count changes. */
  readonly traffic?: number;
  /** The application is suspended, and only the nodes run, until the wait ends. */
  readonly suspends?: true;
  readonly end: () => void;
}

export class PendingWaits implements ClockOwner {
  /** The total virtual time that the test has requested with calls such as advance(). */
  askedMs = 0;
  readonly #clockController: ClockController;
  readonly #waits = new Set<Wait>();

  constructor(clockController: ClockController) {
    this.#clockController = clockController;
  }

  get count(): number {
    return this.#waits.size;
  }

  get msToNext(): number {
    let dueAtMs = Number.POSITIVE_INFINITY;
    for (const wait of this.#waits) dueAtMs = Math.min(dueAtMs, wait.dueAtMs);
    return Math.max(0, dueAtMs - this.#clockController.clock.steadyMs());
  }

  /** Whether a wait asks for time to pass, and does not only let the sockets settle. */
  get isAsking(): boolean {
    for (const wait of this.#waits) if (wait.settlesSinceMs === null) return true;
    return false;
  }

  get pace(): Pace {
    let pace: Pace = 'skipping';
    for (const wait of this.#waits) if (wait.pace !== 'skipping' && pace !== 'instant') pace = wait.pace;
    return pace;
  }

  get isSuspending(): boolean {
    for (const wait of this.#waits) if (wait.suspends) return true;
    return false;
  }

  get couldSuspend(): boolean {
    return [...this.#waits].some(
      ({ durationMs, suspends }) => durationMs > 2 * SUSPEND_MARGIN_MS && !suspends,
    );
  }

  sleep(durationMs: number, skipsIdle: boolean, endsAtTraffic = false): Promise<void> {
    this.askedMs += durationMs;
    return this.#wait(
      durationMs,
      skipsIdle ? 'skipping' : 'heartbeat',
      endsAtTraffic ? { traffic: this.#clockController.traffic } : {},
    );
  }

  suspend(durationMs: number, skipsIdle: boolean): Promise<void> {
    this.askedMs += durationMs;
    return this.#wait(durationMs, skipsIdle ? 'skipping' : 'heartbeat', { suspends: true });
  }

  nextInstant(limitMs: number): Promise<void> {
    return this.#wait(limitMs, 'instant');
  }

  onInstant(): void {
    for (const wait of this.#waits) {
      if (wait.pace === 'instant') wait.dueAtMs = this.#clockController.clock.steadyMs();
      if (wait.traffic === undefined || wait.traffic === this.#clockController.traffic) continue;
      this.#waits.delete(wait);
      this.askedMs -= Math.max(0, wait.dueAtMs - this.#clockController.clock.steadyMs());
      wait.end();
    }
  }

  /**
   * Extends each wait of 0 ms, whose purpose is to let bytes in flight arrive.
   * @param durationMs the time until the next bytes arrive.
   * @param limitMs the longest total duration of such a wait.
   */
  prolongSettling(durationMs: number, limitMs: number): void {
    for (const wait of this.#waits)
      if (wait.settlesSinceMs !== null)
        wait.dueAtMs = Math.min(
          this.#clockController.clock.steadyMs() + durationMs,
          wait.settlesSinceMs + limitMs,
        );
  }

  /** Ends the waits that are due, or with `all` every wait. Returns whether there were any. */
  endDue(all = false): boolean {
    const { size } = this.#waits;
    for (const wait of this.#waits) {
      if (wait.dueAtMs > this.#clockController.clock.steadyMs() && !all && !this.#clockController.isStopped)
        continue;
      this.#waits.delete(wait);
      wait.end();
    }
    return this.#waits.size < size;
  }

  #wait(durationMs: number, pace: Pace, extras?: Pick<Wait, 'traffic' | 'suspends'>): Promise<void> {
    const dueAtMs = this.#clockController.clock.steadyMs() + Math.floor(durationMs);
    const settlesSinceMs = durationMs === 0 && pace !== 'instant' ? dueAtMs : null;
    const wait: Wait = { durationMs, dueAtMs, settlesSinceMs, pace, end: () => undefined, ...extras };
    const ended = new Promise<void>((end) => this.#waits.add(Object.assign(wait, { end })));
    // A wait of 0 ms cannot be cancelled, so that a cleanup can still let the sockets settle.
    return durationMs === 0 ? ended : unlessCancelled(ended, () => this.#waits.delete(wait));
  }
}
