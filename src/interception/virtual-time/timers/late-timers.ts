/**
 * Keeps a busy loop from delaying timers for too long. While the application is never idle, the clock
 * advances by a small step per iteration of the driver's loop, so that the run repeats. With slow iterations,
 * as when React renders, the test would time out. So for a whole file in virtual time, once waiting has cost
 * MAX_SLOW_MS, a timer fires as soon as it would have in real time.
 */
import type { Application } from '../application.js';
import type { DriverState } from '../driver/driver-state.js';

/**
 * The real time of waiting after which late timers fire as they would in real time. With half this value,
 * fewer runs repeat on a busy machine. With double, the default timeout of Jest and vitest comes first.
 */
const MAX_SLOW_MS = 2500;
/**
 * The application counts as being in a busy loop after this many rounds of the clock driver's loop without
 * idling or sending a command.
 */
const SPINNING_ROUNDS = 4;

export class TimerStarvationGuard {
  readonly #application: Application;
  readonly #driver: DriverState;
  readonly #turnsPerRound: number;
  /**
   * For how many rounds of the clock driver's loop in a row the application has been busy without any Redis
   * traffic.
   */
  #spinningRounds = 0;

  /**
   * @param turnsPerRound how many turns of the event loop one iteration of the clock driver takes while the
   * application is in a busy loop.
   */
  constructor(application: Application, driver: DriverState, turnsPerRound: number) {
    this.#application = application;
    this.#driver = driver;
    this.#turnsPerRound = turnsPerRound;
  }

  get isSpinning(): boolean {
    return this.#spinningRounds >= SPINNING_ROUNDS;
  }

  /**
   * Measures the real time that the application spends waiting while the clock does not jump, as at real
   * speed or in a busy loop.
   * @returns true if a busy loop has delayed the next timer for too long, so that it must fire now.
   */
  onRound(hasFired: boolean, isSpinning: boolean): boolean {
    const { clock, slowClock } = this.#application;
    const driver = this.#driver;
    const wasRead = clock.takeWasRead();
    if (hasFired && this.isSpinning && driver.isNeverIdle && !slowClock.hasWaitedTooLong) {
      slowClock.onFiredInLoop();
      slowClock.hasWaitedTooLong = slowClock.lateMs >= MAX_SLOW_MS;
    }
    this.#spinningRounds = isSpinning ? this.#spinningRounds + 1 : 0;
    const isLoopWaiting = this.isSpinning && (wasRead || driver.isTimeAwaited);
    const isLate = slowClock.isLate(clock.monotonicMs, driver.msToNextWakeUp);
    if (isLoopWaiting || (driver.isFlowing ? hasFired : isLate)) this.onWait();
    return isLoopWaiting && isLate && slowClock.hasWaitedTooLong;
  }

  /** Records that the application is waiting for time to pass. */
  onWait(): void {
    const { slowClock } = this.#application;
    slowClock.onWait(this.#driver.steadyMs, this.isSpinning ? this.#turnsPerRound : 1);
    slowClock.hasWaitedTooLong ||= slowClock.slowMs >= MAX_SLOW_MS;
  }
}
