/** What the package needs to know about a test runner. `runners.ts` lists the adapters. */
import type { CallSites } from '../runtime/call-sites.js';
import type { TestHooks } from './hook-functions.js';
import type { RunningTest } from './running-test.js';

/** Mocha's root hook plugin, which it takes from the exports of a file that `--require` names. */
export type MochaHooks = Record<'beforeAll' | 'beforeEach' | 'afterAll', (() => Promise<void>)[]>;

/** The runner that has loaded the setup entry. No test file has been loaded yet. */
export interface TestRunnerInfo {
  readonly hooks: TestHooks;
  /** The folders from which the project's options are searched for upwards, in this order. */
  readonly folders: readonly string[];
  /** The file that is about to run, if the setup runs again for each. */
  readonly file?: string | undefined;
  /** Whether the application's modules, and so its clients and timers, are discarded after each test file. */
  readonly endsWithFile: boolean;
  /**
   * Set if the runner's global setup runs without the entry. `remedy` is the sentence that says how to guard
   * it. `isPresent()` gives undefined if the runner does not tell.
   */
  readonly globalSetup?: { isPresent(): boolean | undefined; readonly remedy: string };
  /** A warning for the user if the runner's version or configuration may not work. */
  readonly warning?: string | undefined;
  /**
   * The name of the runner's function that adds a listener for 'exit' to set the exit code. The runner calls
   * it after its global teardown, if it then waits for the process to run out of work.
   */
  readonly setsExitCode?: string;
  /**
   * For a runner without that function: calls `watch` before the file's after hooks, because one that fails
   * skips the others. `hasFinished` tells whether no test or hook is left.
   */
  afterTests?(watch: (hasFinished: () => boolean) => void): void;
  /** Calls `register` once the hooks can be used. Default: at once. */
  whenReady?(register: () => void): void;
  /** Calls `end` after the file, also if no hook has run. */
  afterFile?(end: () => Promise<void>): void;
}

/** The kind of a timer that the runner itself has set: the timeout of a test or hook, or any other. */
export type RunnerTimerKind = 'timeout' | 'other';

export interface RunnerAdapter {
  /** The timeout of a hook of the present test. Undefined in another runner. */
  hookTimeoutMs?(): number | undefined;
  /** Matches the runner's source files that call the hooks and start its timers. */
  readonly files?: RegExp;
  /** Matches the name of the runner's function that starts the timeout of a test or a hook. */
  readonly startsTimeout?: RegExp;
  /**
   * Matches the runner's function that clears a test's timeout and then reads the clock, to fail a test that
   * has taken too long.
   */
  readonly checksDuration?: RegExp;
  /**
   * Matches the runner's functions that sleep on behalf of the test, as for a retry delay. Their timers are
   * virtual like the test's own. During a real sleep, the clock would jump far beyond the delay.
   */
  readonly startsWait?: RegExp;
  /**
   * `files` matches the runner's source files with helpers such as vi.waitFor(). A timer that is set there
   * counts as the test's timer, unless `isOwnCall()` finds that the runner has set it for itself.
   */
  readonly waits?: { readonly files: RegExp; isOwnCall(near: CallSites): boolean };
  /**
   * Detects whether this runner has loaded the setup entry.
   * @param mochaHooks gets the hooks that are registered for Mocha.
   * @returns 'launcher' in a process that only starts test files, and undefined if this is not the runner.
   */
  find?(given: TestHooks | undefined, mochaHooks: MochaHooks): TestRunnerInfo | 'launcher' | undefined;
  /**
   * Finds the running test from the `this` and the first argument of a beforeEach hook; undefined in another
   * runner.
   */
  testOf?(self: unknown, context: unknown): RunningTest | undefined;
}
