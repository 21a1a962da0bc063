/**
 * A client with a retry delay of 0 reconnects after a timer of 1 ms. An attempt costs about as much CPU time, so an outage would take
 * longer than in real time. After many attempts in a row, the timers from that line of code fire late, as they do on a busy machine.
 */
import { type CallSites, isUserlandFrame } from '../../../runtime/call-sites.js';

/**
 * The virtual time for each connection attempt of a client that does not pause, since one costs about a
 * millisecond of CPU. With half this value, an outage beside such a client costs twice the CPU. With double,
 * that client is back twice as late.
 */
export const RECONNECT_COST_MS = 10;
/**
 * How many connection attempts in a row are not delayed. They take about half a second of CPU time, so that a
 * test which opens a few connections keeps its times.
 */
const FREE_ATTEMPTS = 500;
/** Node.js raises a delay of 0 to this. */
const SHORTEST_MS = 1;

export class ReconnectTimers {
  readonly #attempts: () => number;
  /** By line of code, how many of its timers in a row have led to a connection attempt. */
  readonly #streaks = new Map<string, number>();
  #latest: { readonly sites: CallSites; readonly attempts: number } | null = null;

  /** @param attempts counts the attempts to connect. */
  constructor(attempts: () => number) {
    this.#attempts = attempts;
  }

  /** Notes whether the previous timer has led to a connection attempt. Call it before each timer fires. */
  onFire(sites: CallSites, delayMs: number): void {
    const [latest, attempts] = [this.#latest, this.#attempts()];
    this.#latest = delayMs <= SHORTEST_MS ? { sites, attempts } : null;
    if (latest === null || (attempts === latest.attempts && this.#streaks.size === 0)) return;
    const line = lineOf(latest.sites);
    if (attempts === latest.attempts) this.#streaks.delete(line);
    else this.#streaks.set(line, (this.#streaks.get(line) ?? 0) + 1);
  }

  /** Whether a new timer with this delay may be postponed, depending on the line of code that sets it. */
  mayPostpone(delayMs: number): boolean {
    return delayMs <= SHORTEST_MS && this.#streaks.size > 0;
  }

  /** The time after which a new timer fires. */
  delayOf(sites: CallSites, delayMs: number): number {
    if (!this.mayPostpone(delayMs)) return delayMs;
    return (this.#streaks.get(lineOf(sites)) ?? 0) < FREE_ATTEMPTS ? delayMs : RECONNECT_COST_MS;
  }

  clear(): void {
    this.#streaks.clear();
    this.#latest = null;
  }
}

function lineOf(sites: CallSites): string {
  const site = sites.find(isUserlandFrame);
  return `${site?.getFileName()}:${site?.getLineNumber()}`;
}
