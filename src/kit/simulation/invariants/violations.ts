/** An invariant that did not hold. */
export interface Violation {
  /**
   * The invariant's name: `S1` to `S23` for safety, `L1` to `L10` for liveness, or the name given to
   * `sim.report()`.
   */
  readonly invariant: string;
  /** Virtual time since the run began, ms. */
  readonly atMs: number;
  readonly text: string;
}
