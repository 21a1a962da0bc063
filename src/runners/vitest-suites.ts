/** What vitest runs once for a file or a suite: its `beforeAll` and `afterAll` hooks, and our teardown. */
import { beforeSuiteHook } from './suite-hooks.js';

/** A hook as vitest stores it. `original` is vitest's own function, if we have wrapped it. */
export type VitestHook = ((...args: unknown[]) => unknown) & { readonly original?: VitestHook };

export interface VitestSuite {
  /** The suite's tests and nested suites; undefined if this is a test. */
  readonly tasks?: readonly VitestSuite[];
  /** The enclosing describe block. */
  readonly suite?: VitestSuite | undefined;
  /** It is 'skip' for what a filter, `.only` or `.skip` leaves out. */
  readonly mode?: string;
  readonly concurrent?: boolean | undefined;
  readonly result?: { readonly hooks?: { readonly beforeAll?: string } };
}

export interface VitestHooks {
  readonly beforeAll: VitestHook[];
  readonly afterAll: VitestHook[];
  readonly beforeEach: VitestHook[];
  readonly afterEach: VitestHook[];
  /** The hooks of aroundAll() and aroundEach(), which exist from vitest 4.1 on. */
  readonly aroundAll?: VitestHook[];
  readonly aroundEach?: VitestHook[];
}

export interface TaskInFile extends VitestSuite {
  readonly context: object;
  readonly file: VitestSuite;
}

const watchedFiles = new WeakSet<object>();
/** By suite or test, our teardowns that have not run yet. */
const teardowns = new WeakMap<object, Set<() => Promise<void>>>();

/**
 * Returns `wrapper`, ready to take the place of `hook`. It has the timeouts that vitest keeps on a hook, and
 * vitest's own function, from which a rollback learns the hook's fixtures.
 */
export function wrapHook(hook: VitestHook, wrapper: (...args: unknown[]) => unknown): VitestHook {
  return Object.assign(wrapper, hook, { original: hook.original ?? hook });
}

/** Makes the hooks of a file's suites wait for `beforeSuiteHook`. */
export function watchVitestSuites(file: VitestSuite, hooksOf: (suite: VitestSuite) => VitestHooks): void {
  if (watchedFiles.has(file)) return;
  watchedFiles.add(file);
  const visit = (suite: VitestSuite): void => {
    if (suite.tasks === undefined) return;
    const { beforeAll, afterAll, aroundAll = [] } = hooksOf(suite);
    // An empty afterAll hook makes `beforeSuiteHook` also run before the cleanups of beforeAll hooks,
    // aroundAll hooks and the file's fixtures.
    if (suite === file || [...beforeAll, ...aroundAll].some(isUsers)) afterAll.push(() => undefined);
    for (const hooks of [beforeAll, afterAll, aroundAll]) {
      const kind = hooks === afterAll ? 'afterAll' : 'beforeAll';
      for (const [index, hook] of hooks.entries())
        if (kind === 'afterAll' || isUsers(hook))
          hooks[index] = wrapHook(hook, (...args) => beforeSuiteHook.before(kind, () => hook(...args)));
    }
    for (const child of suite.tasks) visit(child);
  };
  visit(file);
}

/**
 * Whether the user has defined a hook. beforeAll() and aroundAll() keep a timeout on the function. The hooks
 * that this package adds directly have none.
 */
function isUsers(hook: VitestHook): boolean {
  return Object.getOwnPropertySymbols(hook).length > 0;
}

/**
 * Makes sure that a teardown runs when a suite or a test ends. After an `afterAll` hook has thrown, vitest
 * skips the other hooks, the cleanups and the teardowns of the file's fixtures. It skips a test's hooks if it
 * cannot format the test's error.
 * @returns the function to call in place of `teardown`.
 */
export function ensureTeardown(task: object, teardown: () => Promise<void>): () => Promise<void> {
  const pending = teardowns.get(task) ?? new Set();
  const run = async (): Promise<void> => {
    if (pending.delete(run)) await teardown();
  };
  teardowns.set(task, pending.add(run));
  return run;
}

/**
 * Runs our teardowns that vitest has skipped, once these suites or tests have ended. Errors are ignored,
 * because vitest has their results by now.
 * @returns undefined if there are none.
 */
export function runSkippedTeardowns(tasks: readonly object[]): Promise<void> | undefined {
  const skipped = tasks.flatMap((task) => [...(teardowns.get(task) ?? [])].reverse());
  const runAll = async (): Promise<void> => {
    for (const run of skipped) await run().catch(() => undefined);
  };
  return skipped.length === 0 ? undefined : runAll();
}

/** Whether other tests can run beside this test or suite. */
export function isConcurrent({ concurrent, suite }: VitestSuite): boolean {
  return concurrent === true || (suite !== undefined && isConcurrent(suite));
}
