/**
 * Tracks when a counter last changed. The counter is sampled, so a change gets the time of the next sample.
 */
export class ChangeTimer {
  #count: number | null;
  #atMs = 0;

  /** @param count the counter's initial value. Without it, the first sample counts as a change. */
  constructor(count: number | null = null) {
    this.#count = count;
  }

  /** Records a change that the count does not show. */
  mark(steadyMs: number): void {
    this.#atMs = steadyMs;
  }

  /** Samples the counter, and returns whether it has changed since the last sample. */
  sample(count: number, steadyMs: number): boolean {
    if (count === this.#count) return false;
    this.#count = count;
    this.#atMs = steadyMs;
    return true;
  }

  /**
   * Returns the time since the last change.
   * @param count a new sample to take first.
   */
  unchangedMs(steadyMs: number, count?: number): number {
    if (count !== undefined) this.sample(count, steadyMs);
    return steadyMs - this.#atMs;
  }
}
