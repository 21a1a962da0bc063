/**
 * When a Sentinel's timer fires, and when its periodic commands are due.
 *
 * A real Sentinel draws a frequency for each tick, so that Sentinels rarely ask for votes at the same moment. Here the ticks of one
 * second are drawn once and then repeat. That makes the heartbeats of any stretch of time calculable, which idle.ts relies on.
 */
import type { Clock } from '../time/clock.js';
import type { Random } from '../time/random.js';

const CYCLE_MS = 1000;
/** The lowest tick frequency. Each tick's frequency is drawn between this and twice this. */
const MIN_HZ = 10;
export const MAX_TICK_INTERVAL_MS = CYCLE_MS / MIN_HZ;

export class TickSchedule {
  readonly #clock: Clock;
  /** The start of one of the one-second cycles, on the steady clock. */
  #originMs = 0;
  /** The times of the ticks from the start of a cycle, in ascending order. */
  #offsetsMs = [0];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  draw(random: Random): void {
    this.#originMs = this.#clock.steadyMs() - random.below(CYCLE_MS);
    this.#offsetsMs = [0];
    for (let offsetMs = 0; CYCLE_MS - offsetMs > MAX_TICK_INTERVAL_MS; ) {
      const gapMs = Math.floor(CYCLE_MS / (MIN_HZ + random.below(MIN_HZ)));
      offsetMs = Math.min(offsetMs + gapMs, CYCLE_MS - MAX_TICK_INTERVAL_MS / 2);
      this.#offsetsMs.push(offsetMs);
    }
  }

  /** The first tick at or after that time. */
  from(timeMs: number): number {
    const phaseMs = this.#phaseOf(timeMs);
    for (const offsetMs of this.#offsetsMs) if (offsetMs >= phaseMs) return timeMs - phaseMs + offsetMs;
    return timeMs - phaseMs + CYCLE_MS;
  }

  /** When a command that was last sent at `lastMs` is due again. Periods of less than a second start again with each cycle. */
  dueMs(lastMs: number, periodMs: number): number {
    return lastMs + (periodMs < CYCLE_MS ? Math.min(periodMs, CYCLE_MS - this.#phaseOf(lastMs)) : periodMs);
  }

  /**
   * How often a periodic command is sent after `fromMs` and until `toMs`, and when it is last sent (`lastMs` if never).
   */
  repeat(lastMs: number, periodMs: number, fromMs: number, toMs: number): { count: number; lastMs: number } {
    const repeatsAfterMs = Math.ceil(periodMs / CYCLE_MS) * CYCLE_MS;
    const sent = { count: 0, lastMs };
    const sendUntil = (endMs: number): void => {
      for (;;) {
        const nextMs = this.from(Math.max(this.dueMs(sent.lastMs, periodMs), fromMs + 1));
        if (nextMs > endMs) return;
        sent.count++;
        sent.lastMs = nextMs;
      }
    };
    // Simulate two rounds and extrapolate: the first settles the phase, and the second shows what each further one
    // sends.
    const rounds = Math.floor((toMs - fromMs) / repeatsAfterMs);
    if (rounds > 2) {
      sendUntil(fromMs + repeatsAfterMs);
      const before = sent.count;
      sendUntil(fromMs + 2 * repeatsAfterMs);
      sent.count += (sent.count - before) * (rounds - 2);
      sent.lastMs += (rounds - 2) * repeatsAfterMs;
    }
    sendUntil(toMs);
    return sent;
  }

  #phaseOf(timeMs: number): number {
    const clock = this.#clock;
    const phaseMs = (timeMs - clock.nowMs() + clock.steadyMs() - this.#originMs) % CYCLE_MS;
    return phaseMs < 0 ? phaseMs + CYCLE_MS : phaseMs;
  }
}
