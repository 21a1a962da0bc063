/** The error that a simulation throws, with everything needed to understand and replay the failure. */
import { RedisTestClusterError } from '../../base/error.js';
import type { Violation } from './invariants/violations.js';
import { replayCallOf, type SimulationPlan } from './simulation-options.js';

/** A run of simulate() violated an invariant. The message has the seed, the last events and the call that repeats the run. */
export class SimulationFailure extends RedisTestClusterError {
  readonly seed: number;
  /** The name of the first invariant that was broken: `S1`, `L4`...; `workload` when your own function threw. */
  readonly invariant: string;
  readonly violations: readonly Violation[];

  constructor(plan: SimulationPlan, violations: readonly Violation[], story: string, cause?: unknown) {
    const lines = violations.map(({ invariant, atMs, text }) => `${invariant} at +${atMs} ms: ${text}`);
    super(
      'INVARIANT_BROKEN',
      `seed ${plan.seed}: ${lines.join('\n')}\n${story}\nrepeat it with\n  ${replayCallOf(plan)}`,
      cause === undefined ? undefined : { cause },
    );
    this.name = 'SimulationFailure';
    this.seed = plan.seed;
    this.invariant = violations[0]?.invariant ?? 'workload';
    this.violations = violations;
  }
}
