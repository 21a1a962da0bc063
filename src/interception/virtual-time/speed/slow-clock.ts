/**
 * Measures the real time that a test spends waiting for the clock. It needs no known cause, so it finds what
 * the other checks miss.
 */
import { realMonotonicMs } from '../../../runtime/natives.js';
import { CROWDED_TIMERS_CAUSE, type SlowCause } from './causes.js';
import { SpeedWarnings } from './warnings.js';

/**
 * The most real time that one iteration of a waiting loop adds to the slow-clock total. Anything longer is a
 * computation, such as an import, which a real server would not speed up.
 */
const MAX_PASS_MS = 250;
/** A clock that is this many times faster than real time does not count as slow. */
const ENOUGH_SPEED = 2;

export class SlowClockMeter {
  readonly warnings = new SpeedWarnings();
  /** The real time of the waits since the clock was last fast. */
  slowMs = 0;
  /** The real time of the loops in this test that have waited by reading the clock. */
  busyWaitsMs = 0;
  /** The real time that calls of Atomics.wait() have slept since the driver last reported them. */
  blockingSleepsMs = 0;
  /** How much longer than in real time all tests of the file have waited for timers during busy loops. */
  lateMs = 0;
  /** Whether a cause of the slow clock has already been reported in this test. */
  isExplained = false;
  /** Whether this test has waited so long that late timers fire even during a busy loop. */
  hasWaitedTooLong = false;
  #start: { readonly realMs: number; readonly steadyMs: number } | null = null;
  /** The real time of the last call of onWait(). */
  #lastWaitMs = 0;
  #round: { readonly cause: SlowCause; readonly realMs: number } | null = null;
  /**
   * The next timer's due time on the virtual clock, and the real time at which it would fire at real speed.
   */
  #next: { readonly dueAtMs: number; readonly realMs: number } | null = null;
  readonly #msByCause = new Map<string, { readonly cause: SlowCause; ms: number }>();

  /** The cause that has taken the largest part of `slowMs`. */
  get cause(): SlowCause {
    return (
      [...this.#msByCause.values()].sort((one, other) => other.ms - one.ms)[0]?.cause ?? CROWDED_TIMERS_CAUSE
    );
  }

  /** Blames `cause` for the real time until the next call, for the slow-clock warning. */
  onRound(cause: SlowCause, realMs = realMonotonicMs()): void {
    const last = this.#round;
    if (this.#start === null) return;
    if (last !== null) {
      const total = this.#msByCause.get(last.cause.what) ?? { cause: last.cause, ms: 0 };
      total.ms += realMs - last.realMs;
      this.#msByCause.set(last.cause.what, total);
    }
    this.#round = { cause, realMs };
  }

  /**
   * Whether the next timer would have fired by now at real speed. Call it in each iteration of the clock
   * driver's loop.
   */
  isLate(nowMs: number, msToNext: number, realMs = realMonotonicMs()): boolean {
    const dueAtMs = nowMs + msToNext;
    if (this.#next?.dueAtMs !== dueAtMs) this.#next = { dueAtMs, realMs: realMs + msToNext };
    return realMs > this.#next.realMs;
  }

  /** Records how late the timer of the last isLate() call has fired during a busy loop. */
  onFiredInLoop(): void {
    this.lateMs += Math.max(0, realMonotonicMs() - (this.#next?.realMs ?? Number.POSITIVE_INFINITY));
  }

  /**
   * Records that the application is waiting for time to pass.
   * @param passes the iterations of its loop since the last call.
   */
  onWait(steadyMs: number, passes: number, realMs = realMonotonicMs()): void {
    const start = this.#start;
    if (start === null || steadyMs - start.steadyMs > ENOUGH_SPEED * (realMs - start.realMs)) {
      this.#restart();
      this.#start = { realMs, steadyMs };
    } else this.slowMs += Math.min(realMs - this.#lastWaitMs, passes * MAX_PASS_MS);
    this.#lastWaitMs = realMs;
  }

  clear(): void {
    this.#restart();
    this.#next = null;
    this.isExplained = false;
    this.hasWaitedTooLong = false;
    this.busyWaitsMs = 0;
  }

  #restart(): void {
    this.slowMs = 0;
    this.#start = null;
    this.#round = null;
    this.#msByCause.clear();
  }
}
