import type { Need } from '../../support/needs.js';

export interface Verdict {
  readonly seed: number;
  /** Empty if the file has passed. */
  readonly problems: readonly string[];
  /** The plan or the source of the file, which a failure prints. */
  readonly description: string;
}

/** One generator of test files. */
export interface Family {
  readonly name: string;
  readonly needs?: Need;
  /** Seeds and ranges, as in NEXT_TEST_SEEDS. */
  readonly seedsOfCi: string;
  /** Runs the files in an empty folder, from which the package under test can be imported. */
  run(seeds: readonly number[], folder: string): Promise<Verdict[]>;
}
