/** Lets a request to a server in virtual time take a round trip, as a Redis command does. */
import type { RoundTripDelay } from './round-trip-delay.js';

export interface RequestClock {
  /** The option `roundTrip`; 0 while bytes take no virtual time. */
  readonly roundTripMs: () => number;
  /** Moves the clock now, but not past a timer. */
  readonly pass: (durationMs: number) => void;
}

export class OwnRequestDelay {
  readonly #delay: RoundTripDelay;
  readonly #clock: RequestClock;
  /** When the latest request was sent; null once a server has responded. Requests that are sent together share a round trip. */
  #sentUs: number | null = null;

  constructor(delay: RoundTripDelay, clock: RequestClock) {
    this.#delay = delay;
    this.#clock = clock;
  }

  onRequest(): void {
    this.#sentUs = this.#delay.nowUs;
  }

  /** The clock moves within the server's write, because the driver's turns depend on the speed of the sockets. */
  onResponse(): void {
    if (this.#sentUs === null) return;
    const arrivalUs = this.#sentUs + Math.round(this.#clock.roundTripMs() * 1000);
    this.#sentUs = null;
    const durationMs = Math.floor(arrivalUs / 1000) - Math.floor(this.#delay.nowUs / 1000);
    if (durationMs > 0) this.#clock.pass(durationMs);
    this.#delay.reach(arrivalUs);
  }
}
