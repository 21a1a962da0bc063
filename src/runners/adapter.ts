/** What the package needs to know about a test runner. `runners.ts` lists the adapters. */
import type { CallSites } from '../runtime/call-sites.js';
import type { TestHooks } from './hook-functions.js';
import type { RunningTest } from './running-test.js';

/** Mocha's root hook plugin, which it takes from the exports of a file that `--require` names. */
export type MochaHooks = Record<'beforeAll' | 'beforeEach' | 'afterAll', (() => Promise<void>)[]>;

/** The runner that has loaded the setup entry. No test file has been loaded yet. */
export interface Runner {
  readonly hooks: TestHooks;
  /** The options are looked for from each of these folders upwards, in this order. */
  readonly folders: readonly string[];
  /** The file that is about to run, if the setup runs again for each. */
  readonly file?: string | undefined;
  /** The application's modules, and so its clients and timers, do not survive the file. */
  readonly endsWithFile: boolean;
  /** Set if a global setup runs in another process or sandbox: the usual names of its configuration files. */
  readonly configFiles?: RegExp;
  /** The absolute paths of its setup files in their order, if it tells them. */
  readonly setupFiles?: readonly string[] | undefined;
  /** Its main process replaces its command line with a title. */
  readonly hidesFlags?: boolean;
  /** False in all but a few of the processes of a run. */
  readonly isFirstWorker?: boolean;
  /** Why its release may not work. */
  readonly warning?: string | undefined;
  /** Calls `register` once the hooks can be used. Default: at once. */
  whenReady?(register: () => void): void;
  /** Calls `end` after the file, also if no hook has run. */
  afterFile?(end: () => Promise<void>): void;
}

/** `timeout`: that of a test or a hook. */
export type RunnerTimer = 'timeout' | 'other';

export interface RunnerAdapter {
  /** The timeout of a hook of the present test. Undefined in another runner. */
  hookTimeoutMs?(): number | undefined;
  /** Its files, in which it calls the hooks and starts its timers. */
  readonly files?: RegExp;
  /** The function that starts the timeout of a test or a hook. */
  readonly startsTimeout?: RegExp;
  /** The function that clears that timeout and then reads the clock, to fail a test that has taken too long. */
  readonly checksDuration?: RegExp;
  /**
   * The functions that wait for a time which the test has chosen. Their timers count as the test's, since the clock would jump
   * far beyond the end of a real wait.
   */
  readonly startsWait?: RegExp;
  /** Those of its files in which it also waits on behalf of the test, so that their timers may be the test's. */
  readonly waits?: { readonly files: RegExp; isOwnCall(near: CallSites): boolean };
  /**
   * @param mochaHooks gets the hooks that are registered for Mocha.
   * @returns 'launcher' in a process that only starts test files, and undefined if this is not the runner.
   */
  find?(given: TestHooks | undefined, mochaHooks: MochaHooks): Runner | 'launcher' | undefined;
  /** @param self and @param context are what a beforeEach hook was called with. */
  testOf?(self: unknown, context: unknown): RunningTest | undefined;
}
