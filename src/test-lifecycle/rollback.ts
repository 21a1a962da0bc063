/** `betweenTests: 'rollback'`: decides when the state of the nodes is saved, and when it is restored. */
import type { BetweenTestsPlan } from '../api/between-tests-plan.js';
import { RedisTestClusterError } from '../base/error.js';
import type { Deployment } from '../index.js';
import type { RollbackState } from '../kit/components/lifecycle/rollback-state.js';
import { scopedFixtureWatchers } from '../runners/fixture-lifetime.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';
import { beforeSuiteHook, type SuiteHook } from '../runners/suite-hooks.js';
import { watchFixturesOfGlobalVitest } from '../runners/vitest-adapter.js';

/**
 * A rollback is in one of four states, which follow from `#saved`, `#hasTestData` and `#isRecording`.
 *
 * - Unsaved: `#saved` is empty, before a file's first test and after close(). The next test saves whatever
 *   the nodes hold.
 * - Test data: `#hasTestData` is set, from the start of each test. The next restore discards all writes.
 * - Recording: `#isRecording` is set, from an `afterAll` to the next `beforeAll` or
 *   test, and while vitest starts a scoped fixture whose data would be discarded. The next restore repeats
 *   the write commands on the saved data. A recording always ends before a restore.
 * - Restored: neither flag is set, after undoTests(), which runs before a later `beforeAll`. The nodes hold
 *   the saved state and the hooks' writes. The next test saves those.
 */
export class Rollback {
  readonly #handles: readonly Deployment[];
  /** The saved state of each deployment; empty until the first test of a file. */
  readonly #saved = new Map<Deployment, RollbackState>();
  /** The file of the latest test, if the nodes serve several files. */
  #file: string | undefined;
  /**
   * Whether the nodes hold what a test has written. Otherwise they hold the saved state, and what hooks have
   * added to it.
   */
  #hasTestData = false;
  #isRecording = false;

  /** @throws RedisTestClusterError UNSUPPORTED for real servers and shared nodes. */
  constructor(call: string, handles: readonly HandleWithKit[]) {
    if (!handles.every(isBuiltIn))
      throw new RedisTestClusterError(
        'UNSUPPORTED',
        `${call}: betweenTests: 'rollback' needs built-in nodes in the process of the tests, because the state of real servers and of shared nodes cannot be put back in one step. Use betweenTests: 'reset', and create what the application needs in beforeEach.`,
      );
    this.#handles = handles;
    watchFixturesOfGlobalVitest();
    for (const { kit } of handles) kit.lifecycle.onLastUse(() => this.#running.length === 0 && this.close());
  }

  /**
   * Restores the saved state, also for the first test, so that it begins like any other.
   * @param plan the plan of the reset that comes with the restore.
   */
  async beginTest(test: RunningTest, plan: BetweenTestsPlan): Promise<void> {
    await this.#stopWatching();
    // In a new test file, discard the saved state so that it is saved anew, unless the nodes still hold the
    // last test's data.
    if (test.sharedFile !== this.#file && !this.#hasTestData) this.#saved.clear();
    this.#file = test.sharedFile;
    test.onEnd(() => this.#watch(plan));
    // Watch for later `beforeAll` and `afterAll` hooks. If the runner does not allow that, rollbacks keep
    // only the data from before a file's first test.
    test.watchSuiteHooks?.();
    const hasLateFixture = await (this.#saved.size === 0
      ? this.#saveFirst(test, plan)
      : this.#saveAdditions(test, plan));
    await this.#restore(plan);
    this.#hasTestData = true;
    if (hasLateFixture) scopedFixtureWatchers.set(this, () => this.#recordFixture());
  }

  /** Restores the saved state if the nodes hold a test's data. */
  async undoTests(plan: BetweenTestsPlan): Promise<void> {
    await this.#finishRecording();
    if (this.#hasTestData) await this.#restore(plan);
    this.#hasTestData = false;
  }

  /**
   * Prepares the nodes for the next test file.
   * @param empties whether to delete the nodes' data. It is kept anyway if clients may outlive the current
   *   file.
   */
  async endFile(plan: BetweenTestsPlan, empties: boolean): Promise<void> {
    if (this.#file !== undefined) await this.undoTests(plan);
    if (!empties) return;
    this.close();
    for (const handle of this.#running) {
      await handle.kit.time.settle();
      if (!handle.kit.clients.reconnecting.mayLiveOn) await handle.betweenTests(plan);
    }
  }

  /** Forgets the saved state, and ignores later hooks. */
  close(): void {
    this.#setRecording(false);
    void this.#stopWatching();
    this.#saved.clear();
  }

  /**
   * Sets up the file's scoped fixtures, and saves the state before its first test.
   * @returns whether a fixture has failed to start early, so that vitest may start it during the test.
   */
  async #saveFirst(test: RunningTest, { waitMs }: BetweenTestsPlan): Promise<boolean> {
    const setUpFixtures = await test.findScopedFixtures?.('file');
    const fixtures = await setUpFixtures?.();
    const { RollbackState } = await import('../kit/components/lifecycle/rollback-state.js');
    const save = async (): Promise<void> => {
      const running = this.#running;
      await Promise.all(running.map(({ kit }) => kit.clients.reconnecting.untilStarted(waitMs)));
      const states = running.map((handle) => [handle, new RollbackState(handle.kit)] as const);
      for (const [handle, state] of states) this.#saved.set(handle, state);
    };
    await save();
    // Save the state again after each file- or worker-scoped fixture has started. In vitest 3, these fixtures
    // cannot be started before the first save.
    if (test.willEnd) scopedFixtureWatchers.set(this, () => (outcome) => outcome === 'started' && save());
    return fixtures?.hasFailed === true;
  }

  /**
   * Adds the data of the `beforeAll` hooks since the last test, and of the fixtures that this test is the first to use.
   * @returns whether one of those fixtures has failed to start early.
   */
  async #saveAdditions(test: RunningTest, plan: BetweenTestsPlan): Promise<boolean> {
    const setUpFixtures = await test.findScopedFixtures?.('test');
    if (this.#hasTestData) {
      if (setUpFixtures === undefined) return false;
      await this.#restore(plan);
    }
    try {
      return (await setUpFixtures?.())?.hasFailed === true;
    } finally {
      // The state is saved after a timeout too, because the fixtures that have started stay set up. If the
      // save fails, later tests get the earlier state.
      this.#hasTestData = true;
      await Promise.all(this.#running.map((handle) => this.#saved.get(handle)?.saveAgain(plan.waitMs)));
    }
  }

  async #restore(plan: BetweenTestsPlan): Promise<void> {
    for (const [handle, { restore }] of this.#saved)
      if (!handle.kit.isStopped) await handle.betweenTests({ ...plan, data: restore });
  }

  /** Follows the hooks and fixtures that run before the next test. */
  #watch(plan: BetweenTestsPlan): void {
    if (this.#saved.size === 0) return;
    scopedFixtureWatchers.set(this, () => (this.#isInTest ? undefined : this.#recordFixture()));
    beforeSuiteHook.watchers.set(this, (hook) => this.#workBefore(hook, plan));
  }

  async #stopWatching(): Promise<void> {
    scopedFixtureWatchers.delete(this);
    beforeSuiteHook.watchers.delete(this);
    await this.#finishRecording();
  }

  #workBefore(hook: SuiteHook, plan: BetweenTestsPlan): (() => Promise<void>) | undefined {
    if (this.#running.length === 0 || !this.#hasTestData || this.#isInTest) return undefined;
    // An afterAll hook may need the last test's data, for example to run XGROUP DESTROY. So do not roll back
    // yet. Record the hook's commands instead, and repeat them after the next rollback.
    if (hook === 'afterAll') return this.#isRecording ? undefined : () => this.#recordCleanup();
    // Cancel the separate repair of the test's faults before this hook, because the rollback does that too.
    for (const one of this.#handles) beforeSuiteHook.cancel(one);
    return () => this.undoTests(plan);
  }

  async #recordCleanup(): Promise<void> {
    // Let traffic in flight finish first. A queue consumer may still be processing a job of the last test,
    // and its writes must not be recorded as the hook's.
    for (const { kit } of this.#running) await kit.time.settle();
    this.#setRecording(true);
  }

  /**
   * Starts recording the writes of a file- or worker-scoped fixture, if the next rollback would discard them.
   * The rollback then repeats them.
   * @returns a function that ends the recording.
   */
  #recordFixture(): (() => void) | undefined {
    if (!this.#hasTestData || this.#isRecording) return undefined;
    this.#setRecording(true);
    return () => this.#setRecording(false);
  }

  async #finishRecording(): Promise<void> {
    if (!this.#isRecording) return;
    // The hook may not have awaited its commands.
    for (const { kit } of this.#running) await kit.time.settle();
    this.#setRecording(false);
  }

  #setRecording(isOn: boolean): void {
    this.#isRecording = isOn;
    for (const state of this.#saved.values())
      if (isOn) state.startRecording();
      else state.stopRecording();
  }

  /**
   * Whether a test is using the nodes. A hook can run beside a concurrent test, and node:test reports a
   * test's own hooks as those of a suite.
   */
  get #isInTest(): boolean {
    return this.#handles.some(({ kit }) => kit.calls.owners.size > 0);
  }

  get #running(): Deployment[] {
    return this.#handles.filter(({ kit }) => !kit.isStopped);
  }
}

export function isBuiltIn(handle: HandleWithKit): handle is Deployment {
  return 'lifecycle' in handle.kit && (handle as Deployment).kit.backend.kind === 'built-in';
}
