/** `betweenTests: 'rollback'`, and a snapshot between tests: the reset that ends with data. */
import type { BetweenTestsPlan, TestData } from '../api/between-tests-plan.js';
import { RedisTestClusterError } from '../base/error.js';
import type { ClusterSnapshot, Deployment } from '../index.js';
import { afterScopedFixture } from '../runners/fixture-lifetime.js';
import type { RunningTest, WithCalls } from '../runners/running-test.js';
import { beforeSuiteHook } from '../runners/suite-hooks.js';
import { watchFixturesOfGlobalVitest } from '../runners/vitest-adapter.js';

export type Resettable = Pick<Deployment, 'betweenTests' | 'restore'> & WithCalls;

const loadTestData = () => import('../kit/testkit/lifecycle/test-data.js');

export class Rollback {
  readonly #handles: readonly Deployment[];
  /** Null until the first test of a file. */
  #start: ReadonlyMap<Deployment, TestData> | null = null;
  /** That of the latest test, if the nodes serve several files. */
  #file: string | undefined;
  /** A test has run since the last rollback. */
  #isUsed = false;

  /** @throws RedisTestClusterError UNSUPPORTED */
  constructor(call: string, handles: readonly Resettable[]) {
    if (!handles.every(isBuiltIn))
      throw new RedisTestClusterError(
        'UNSUPPORTED',
        `${call}: betweenTests: 'rollback' needs built-in nodes in the process of the tests, because the state of real servers and of shared nodes cannot be put back in one step. Use betweenTests: 'reset', and create what the application needs in beforeEach.`,
      );
    this.#handles = handles;
    watchFixturesOfGlobalVitest();
  }

  /** The first test gets a rollback too, so that it begins like any other. @param plan of a reset. */
  async beginTest(test: RunningTest, plan: BetweenTestsPlan): Promise<void> {
    // Without a hook since the last test, another file has nothing to add.
    if (test.sharedFile !== this.#file && !this.#isUsed) this.#start = null;
    this.#file = test.sharedFile;
    if (this.#start === null) {
      await test.setUpScopedFixtures?.();
      const save = (): Promise<void> => this.#save(plan.waitMs);
      await save();
      // In vitest 3, they cannot be set up ahead of the test.
      if (test.willEnd) afterScopedFixture.add(save);
      test.onEnd(() => afterScopedFixture.delete(save));
    }
    await this.#rollBack(plan);
    this.#isUsed = true;
    // What this file's hooks clean up, and what those of the next one store, must apply to the state of the start.
    if (this.#file !== undefined && test.watchSuiteHooks?.()) test.onEnd(() => this.#beforeHooks(plan));
  }

  /** Takes back what the tests have done. */
  async undoTests(plan: BetweenTestsPlan): Promise<void> {
    if (this.#isUsed) await this.#rollBack(plan);
    this.#isUsed = false;
  }

  /** The next file finds empty nodes, unless the application lives on. */
  async endFile(plan: BetweenTestsPlan): Promise<void> {
    await this.undoTests(plan);
    this.#start = null;
    for (const handle of this.#running) {
      await handle.parts.time.settle();
      if (!handle.parts.clients.returning.mayLiveOn) await handle.betweenTests(plan);
    }
  }

  get #running(): Deployment[] {
    return this.#handles.filter(({ parts }) => !parts.isStopped);
  }

  #beforeHooks(plan: BetweenTestsPlan): void {
    beforeSuiteHook.set(this, async () => {
      if (this.#handles.every(({ parts }) => parts.calls.owners.size === 0)) await this.undoTests(plan);
    });
  }

  async #save(waitMs: number): Promise<void> {
    const { savePresentData } = await loadTestData();
    const running = this.#running;
    await Promise.all(running.map(({ parts }) => parts.clients.returning.untilStarted(waitMs)));
    this.#start = new Map(running.map((handle) => [handle, savePresentData(handle.parts)]));
  }

  async #rollBack(plan: BetweenTestsPlan): Promise<void> {
    for (const [handle, data] of this.#start ?? [])
      if (!handle.parts.isStopped) await handle.betweenTests({ ...plan, data });
  }
}

/** Only built-in nodes of this process can do both in one step. */
export async function resetAndRestore(
  handle: Resettable,
  plan: BetweenTestsPlan,
  saved: ClusterSnapshot,
): Promise<void> {
  if (isBuiltIn(handle)) {
    const { dataOfSnapshot } = await loadTestData();
    await handle.betweenTests({ ...plan, data: dataOfSnapshot(handle.parts, saved) });
    return await handle.parts.time.advance(0);
  }
  await handle.betweenTests(plan);
  await handle.restore(saved);
}

function isBuiltIn(handle: Resettable): handle is Deployment {
  return 'life' in handle.parts && (handle as Deployment).parts.backend.kind === 'built-in';
}
