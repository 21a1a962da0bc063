/** `betweenTests: 'rollback'`, and a snapshot between tests: the reset that ends with data. */
import type { BetweenTestsPlan, TestData } from '../api/between-tests-plan.js';
import { RedisTestClusterError } from '../base/error.js';
import type { ClusterSnapshot, Deployment } from '../index.js';
import { afterScopedFixture } from '../runners/fixture-lifetime.js';
import type { RunningTest, WithCalls } from '../runners/running-test.js';
import { beforeNextFile } from '../runners/suite-hooks.js';
import { watchFixturesOfGlobalVitest } from '../runners/vitest-adapter.js';

export type Resettable = Pick<Deployment, 'betweenTests' | 'restore'> & WithCalls;

const loadTestData = () => import('../kit/testkit/lifecycle/test-data.js');

export class Rollback {
  readonly #handles: readonly Deployment[];
  /** Null until the first test of a file. */
  #start: ReadonlyMap<Deployment, TestData> | null = null;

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
    if (this.#start === null) {
      await test.setUpScopedFixtures?.();
      const save = (): Promise<void> => this.#save(plan.waitMs);
      await save();
      // In vitest 3, they cannot be set up ahead of the test.
      if (test.willEnd) afterScopedFixture.add(save);
      test.onEnd(() => afterScopedFixture.delete(save));
    }
    await this.#rollBack(plan);
    if (test.sharesHooksWithOtherFiles) beforeNextFile.set(this, () => this.endFile(plan));
  }

  /** The next file finds none of the tests' data, but still has that of an application which lives on. */
  async endFile(plan: BetweenTestsPlan): Promise<void> {
    await this.#rollBack(plan).finally(() => {
      this.#start = null;
    });
  }

  async #save(waitMs: number): Promise<void> {
    const { savePresentData } = await loadTestData();
    const running = this.#handles.filter(({ parts }) => !parts.isStopped);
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
