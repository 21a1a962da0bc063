import type { Prerequisite } from '../../support/needs.js';

export interface SeedVerdict {
  readonly seed: number;
  /** Empty if the file has passed. */
  readonly problems: readonly string[];
  /** The plan or the source of the file, which a failure prints. */
  readonly description: string;
}

/** One generator of test files. */
export interface TestFileGenerator {
  readonly name: string;
  readonly needs?: Prerequisite;
  /** Seeds and ranges, as in NEXT_TEST_SEEDS. */
  readonly seedsOfCi: string;
  /** Runs the files in an empty folder, from which the package under test can be imported. */
  run(seeds: readonly number[], folder: string): Promise<SeedVerdict[]>;
}
