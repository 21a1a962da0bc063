/** The time that bytes take between clients and nodes. Clocks show whole milliseconds, so the fractions are added up here. */
import { areTimeoutsFaked } from '../../../server/io/fake-timers.js';
import type { ApplicationClock } from '../application-clock.js';

/** Into how many parts a microsecond is divided, to order the replies that arrive in it. */
const ORDERS = 256;
/**
 * The time that a client needs to set up a connection. Without it, a cluster client would reconnect and read its slot map
 * between two requests, and lose none of those that it loses on real servers.
 */
const OPENING_US = 300;
/** The last microsecond of a millisecond. */
const LAST_US = 999;

export class RoundTripDelay {
  roundTripMs = 0;
  readonly #clock: ApplicationClock;
  readonly #drawBelow: (limit: number) => number;
  /** When bytes last arrived at a client or a node, in microseconds of the monotonic clock. */
  #arrivedUs = 0;
  /** When the nodes last wrote to a client, and the extra delay of all that they wrote then. */
  #latestStep = { atUs: Number.NaN, delayUs: 0 };
  /** When bytes last let the timers go first. */
  #yieldedUs = Number.NaN;

  /** @param drawBelow draws a random whole number below the limit. */
  constructor(clock: ApplicationClock, drawBelow: (limit: number) => number) {
    this.#drawBelow = drawBelow;
    this.#clock = clock;
  }

  /** The current monotonic time, in microseconds. */
  get nowUs(): number {
    const wholeUs = this.#clock.monotonicMs * 1000;
    return this.#arrivedUs > wholeUs && this.#arrivedUs < wholeUs + 1000 ? this.#arrivedUs : wholeUs;
  }

  /**
   * Whether the clock keeps real time, as beside another clock. Bytes then arrive without the delay of `roundTrip`, as
   * on a loopback interface.
   */
  get isLikeLoopback(): boolean {
    return this.#clock.keepsRealTime;
  }

  /**
   * Drops the fraction of a millisecond that earlier round trips have left, so that a test has
   * the same timing when it runs alone.
   */
  restart(): void {
    this.#arrivedUs = 0;
    this.#latestStep.atUs = Number.NaN;
    this.#yieldedUs = Number.NaN;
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
   * the commands of one process in the order in which they were sent. What the nodes write in one step, such as a
   * message and the reply to its PUBLISH, arrives together. A fraction of a microsecond decides the order.
   */
  nextReplyUs(): number {
    const { nowUs } = this;
    // Fake timers can fire in each turn of the event loop, so a longer delay would let several overtake a reply.
    if (this.roundTripMs === 0 || areTimeoutsFaked()) return nowUs;
    if (this.#latestStep.atUs !== nowUs) this.#latestStep = { atUs: nowUs, delayUs: this.#drawDelayUs() };
    return nowUs + this.#latestStep.delayUs + this.#drawBelow(ORDERS) / ORDERS;
  }

  /** When a connection attempt that begins now leaves the client. */
  get nextAttemptUs(): number {
    return this.nowUs + (this.roundTripMs === 0 || areTimeoutsFaked() ? 0 : OPENING_US);
  }

  #drawDelayUs(): number {
    const delayUs = this.#drawBelow(Math.ceil(this.roundTripMs * 1000));
    if (this.#arrivedUs >= this.nowUs) return delayUs;
    // No command has arrived in this millisecond, so a node's timer has fired, as for BLPOP. Redis notices a deadline only
    // once its millisecond is over. The reply arrives at the end of it, so that the client's next command comes after it.
    return Math.max(delayUs, LAST_US - this.#arrivalUs(0));
  }

  /** Whole milliseconds until the arrival of what was sent at `sentUs`. */
  msToArrival(sentUs: number): number {
    if (this.roundTripMs === 0) return 0;
    return Math.max(0, Math.floor(this.#arrivalUs(sentUs) / 1000) - this.#clock.monotonicMs);
  }

  /**
   * Whether bytes that are due have to wait one round, because they arrive at the very end of the millisecond, and so after
   * its timers. The timeout of a blocking command therefore never beats a client's timer of the same length.
   */
  yieldsToTimers(sentUs: number): boolean {
    const endUs = this.#clock.monotonicMs * 1000 + LAST_US;
    if (this.roundTripMs === 0 || this.#arrivalUs(sentUs) !== endUs || this.#yieldedUs === endUs)
      return false;
    this.#yieldedUs = endUs;
    return true;
  }

  onArrival(sentUs: number): void {
    this.#arrivedUs = Math.max(this.nowUs, this.#arrivalUs(sentUs));
  }

  /** Passes the fraction of the present millisecond up to that time. */
  reach(timeUs: number): void {
    this.#arrivedUs = Math.max(this.nowUs, Math.min(timeUs, this.#clock.monotonicMs * 1000 + LAST_US));
  }

  #arrivalUs(sentUs: number): number {
    return Math.floor(sentUs) + Math.round(this.roundTripMs * 500);
  }
}
