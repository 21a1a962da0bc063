/** Lets several parts of a simulation wait at once: virtual time advances for all of them, and stops when one can continue. */
import { nextLoopTurn } from '../../runtime/natives.js';

interface Waiter {
  readonly condition: () => boolean;
  readonly untilMs: number;
  resolve(held: boolean): void;
  reject(error: unknown): void;
}

/** Moves virtual time until the condition holds, for at most `limitMs`. */
type RunUntil = (condition: () => boolean, limitMs: number) => Promise<unknown>;

export class ConcurrentWaits {
  readonly #nowMs: () => number;
  readonly #runUntil: RunUntil;
  readonly #waiting = new Set<Waiter>();
  #isRunning = false;

  constructor(nowMs: () => number, runUntil: RunUntil) {
    this.#nowMs = nowMs;
    this.#runUntil = runUntil;
  }

  /**
   * Waits for a condition while virtual time advances.
   * @returns whether it held within `limitMs`.
   */
  readonly wait = (condition: () => boolean, limitMs: number): Promise<boolean> =>
    new Promise((resolve, reject) => {
      this.#waiting.add({ condition, untilMs: this.#nowMs() + limitMs, resolve, reject });
      if (!this.#isRunning) void this.#run();
    });

  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      while (await this.#hasWaiters()) {
        const waiting = [...this.#waiting];
        const untilMs = Math.min(...waiting.map((waiter) => waiter.untilMs));
        await this.#runUntil(() => waiting.some(({ condition }) => condition()), untilMs - this.#nowMs());
        this.#wake();
      }
    } catch (error) {
      for (const { reject } of this.#waiting) reject(error);
      this.#waiting.clear();
    } finally {
      this.#isRunning = false;
    }
  }

  /**
   * Whether anything still waits, after one turn of the event loop in which resumed callers can start their
   * next wait.
   */
  async #hasWaiters(): Promise<boolean> {
    await nextLoopTurn();
    return this.#waiting.size > 0;
  }

  #wake(): void {
    for (const waiter of this.#waiting) {
      const held = waiter.condition();
      if (!held && waiter.untilMs > this.#nowMs()) continue;
      this.#waiting.delete(waiter);
      waiter.resolve(held);
    }
  }
}
