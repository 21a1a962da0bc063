/** The error with which explore() rejects. */
import { RedisTestClusterError } from '../base/error.js';
import { shareInstanceofAcrossBuilds } from '../base/realms.js';
import type { ExploreCoverage, ExploreResult, Finding } from './types.js';

/** A scenario of `explore()` failed. The message explains each finding. Its `code` is EXPLORATION_FAILED. */
export class ExplorationFailure extends RedisTestClusterError {
  static {
    shareInstanceofAcrossBuilds(ExplorationFailure, 'ExplorationFailure');
  }

  /**
   * Whether faults broke the scenario, it fails even without them, it sent no command inside `withFaults()`, or the search
   * tried no fault, reached a default limit, or covered less than `requireComplete` asks for.
   */
  declare readonly reason: 'findings' | 'fails-without-faults' | 'no-commands' | 'incomplete';
  /**
   * One finding per cause, each reduced to the fewest faults and confirmed by another run. Empty unless
   * `reason` is `'findings'`.
   */
  declare readonly findings: readonly Finding[];
  /** Failures that did not repeat with the same schedule. */
  declare readonly unconfirmed: readonly Finding[];
  /** Failures that match the option `accept`. */
  declare readonly accepted: readonly Finding[];
  /** How often the scenario ran. */
  declare readonly runs: number;
  /** How many fault schedules were tried. */
  declare readonly coverage: ExploreCoverage;
  /** The path of the HTML report; null if none was written. */
  declare readonly report: string | null;

  /** @internal */
  constructor(
    message: string,
    details: Pick<ExplorationFailure, 'reason' | 'findings' | 'report'>,
    { runs, coverage, unconfirmed, accepted }: ExploreResult,
    cause?: unknown,
  ) {
    super('EXPLORATION_FAILED', message, cause === undefined ? {} : { cause });
    this.name = 'ExplorationFailure';
    // Put the fields on a prototype, because test runners print own properties, even non-enumerable ones.
    // Printing them would repeat the message, and show errors unredacted.
    const fields = Object.assign(Object.create(new.target.prototype), details, {
      runs,
      coverage,
      unconfirmed,
      accepted,
    });
    Object.setPrototypeOf(this, fields);
  }
}
