/** When a count of changes was last seen to grow. It is sampled, so a change dates from the first look after it. */
export class LastChange {
  #count: number | null;
  #atMs = 0;

  /** @param count what counts as no change at the first look. By default, the first look is a change. */
  constructor(count: number | null = null) {
    this.#count = count;
  }

  /** Records a change that the count does not show. */
  mark(steadyMs: number): void {
    this.#atMs = steadyMs;
  }

  /** @returns true if the count has changed since the last look. */
  look(count: number, steadyMs: number): boolean {
    if (count === this.#count) return false;
    this.#count = count;
    this.#atMs = steadyMs;
    return true;
  }

  /** @param count looks first, if given. */
  unchangedMs(steadyMs: number, count?: number): number {
    if (count !== undefined) this.look(count, steadyMs);
    return steadyMs - this.#atMs;
  }
}
