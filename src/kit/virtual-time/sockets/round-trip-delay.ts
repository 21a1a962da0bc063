/** The time that bytes take between clients and nodes. Clocks show whole milliseconds, so the fractions are added up here. */
import type { ApplicationClock } from '../application-clock.js';

export class RoundTripDelay {
  roundTripMs = 0;
  /** Draws a random extra delay, in whole microseconds below the limit. Null: round trips do not vary. */
  drawDelay: ((limitUs: number) => number) | null = null;
  readonly #clock: ApplicationClock;
  /** When bytes last arrived at a client or a node, in microseconds of the monotonic clock. */
  #arrivedUs = 0;

  constructor(clock: ApplicationClock) {
    this.#clock = clock;
  }

  /** The current monotonic time, in microseconds. */
  get nowUs(): number {
    const wholeUs = this.#clock.monotonicMs * 1000;
    return this.#arrivedUs > wholeUs && this.#arrivedUs < wholeUs + 1000 ? this.#arrivedUs : wholeUs;
  }

  /**
   * Whether `outsidePeers: 'always-real-time'` is set. Bytes then arrive without the delay of `roundTrip`, as
   * on a loopback interface.
   */
  get isLikeLoopback(): boolean {
    return this.#clock.keepsRealTime;
  }

  /**
   * With `strict`, drops the fraction of a millisecond that earlier round trips have left, so that a test has
   * the same timing when it runs alone.
   */
  restart(): void {
    if (this.#clock.isStrict) this.#arrivedUs = 0;
  }

  /**
   * Updates the clock if it runs at real speed, so that bytes sent after a long computation get the current
   * time as their send time.
   */
  beforeSend(): void {
    this.#clock.syncWithRealTime();
  }

  /**
   * When a reply or message that a node writes now leaves it. Only this direction varies, because a local server also gets
   * the commands of one process in the order in which they were sent.
   */
  nextReplyUs(): number {
    if (this.drawDelay === null || this.roundTripMs === 0) return this.nowUs;
    return this.nowUs + this.drawDelay(Math.ceil(this.roundTripMs * 1000));
  }

  /** Whole milliseconds until the arrival of what was sent at `sentUs`. */
  msToArrival(sentUs: number): number {
    if (this.roundTripMs === 0) return 0;
    return Math.max(0, Math.floor(this.#arrivalUs(sentUs) / 1000) - this.#clock.monotonicMs);
  }

  onArrival(sentUs: number): void {
    this.#arrivedUs = Math.max(this.nowUs, this.#arrivalUs(sentUs));
  }

  #arrivalUs(sentUs: number): number {
    return sentUs + Math.round(this.roundTripMs * 500);
  }
}
