/** The deployments behind a fixture. Each running test has its own, and tests that run one after the other reuse the first. */

import { type BetweenTestsPlan, betweenTestsPlanOf } from '../api/between-tests-plan.js';
import { CANCELLED_BY_RESET } from '../api/calls/cancelled-error.js';
import { checkValue } from '../api/check-value.js';
import { oneOf } from '../api/schema.js';
import { type Deployment, RedisTestClusterError } from '../index.js';
import { outsideTests } from '../runners/fixture-lifetime.js';
import { type RunningTest, stopAfterCalls } from '../runners/running-test.js';
import { clientWaitMs } from '../session/client-wait.js';
import { UndoneSetUpWarning } from '../session/lost-set-up.js';
import { Rollback } from '../session/rollback.js';
import { betweenFixtureTests } from '../session/test-setup.js';

const CALL = 'the fixture';

export interface PoolOptions {
  /** Whether the tests run in virtual time. */
  readonly isVirtual: boolean;
  readonly betweenTests: 'reset' | 'rollback';
}

export function checkPoolOptions({ betweenTests }: PoolOptions): void {
  if (betweenTests !== 'reset') checkValue(CALL, oneOf('reset', 'rollback'), betweenTests, 'betweenTests');
}

export interface PooledDeployment<Handle> {
  /** Resolves when the deployment has been reset. */
  readonly handle: Promise<Handle>;
  release(): void;
}

interface PoolEntry<Handle> {
  handle: Promise<Handle> | null;
  /** The number of tests that use this deployment or wait for it. */
  users: number;
  /** Resolves when the last of the queued tests has returned the deployment to the pool. */
  free: Promise<unknown>;
  /** The sequence number of the test file that has used the deployment last. */
  file?: number | undefined;
  /**
   * With `betweenTests: 'rollback'`, the Rollback that restores this deployment's data. `file` is the
   * sequence number of the test file that the Rollback was made for.
   */
  start?: { readonly rollback: Rollback; readonly file: number } | undefined;
}

export class DeploymentPool<Handle extends Deployment> {
  /** Whether a worker-scoped fixture uses the nodes, so what it has stored must last into the next file. */
  hasWorkerFixture = false;
  readonly #start: () => Promise<Handle>;
  readonly #options: PoolOptions;
  readonly #entries: PoolEntry<Handle>[] = [];
  #owners = 0;
  #file = 0;

  constructor(start: () => Promise<Handle>, options: PoolOptions) {
    this.#options = options;
    this.#start = start;
  }

  /**
   * Takes a deployment from the pool for one test, and resets or starts it.
   * @param isSingle whether concurrent tests take turns on the first deployment.
   * @param timeoutMs the test's timeout.
   */
  reserve(isSingle: boolean, timeoutMs?: number, test?: RunningTest): PooledDeployment<Handle> {
    const entry = this.#entries.find(({ users }) => users === 0 || isSingle) ?? this.#addEntry();
    const handle = outsideTests(() => entry.free.then(() => this.#prepare(entry, timeoutMs, test)));
    let release = (): void => undefined;
    const returned = new Promise<void>((resolve) => {
      release = resolve;
    }).then(() => void entry.users--);
    entry.users++;
    // The next test also waits for the reset, because a test that timed out returns the deployment before
    // that ends.
    entry.free = Promise.allSettled([handle, returned]);
    return { handle, release };
  }

  /** The first deployment, also while a test has reserved it. */
  first(): Promise<Handle> {
    const [entry] = this.#entries;
    if (entry?.handle && entry.users > 0) return entry.handle;
    const reservation = this.reserve(true);
    reservation.release();
    return reservation.handle;
  }

  beginFile(): void {
    this.#file++;
  }

  /**
   * Keeps the pool's deployments running.
   * @returns a function that releases the pool. The last release stops the deployments.
   */
  retain(): () => Promise<void> {
    this.#owners++;
    return async () => {
      if (--this.#owners === 0) await this.#stop();
    };
  }

  async #stop(): Promise<void> {
    const stopOne = async ({ handle }: PoolEntry<Handle>): Promise<void> => {
      const started = await handle?.catch(() => null);
      if (started) await stopAfterCalls(started);
    };
    await Promise.all(this.#entries.splice(0).map(stopOne));
  }

  #addEntry(): PoolEntry<Handle> {
    const entry = { handle: null, users: 0, free: Promise.resolve() };
    this.#entries.push(entry);
    return entry;
  }

  async #prepare(entry: PoolEntry<Handle>, timeoutMs?: number, test?: RunningTest): Promise<Handle> {
    const plan = betweenTestsPlanOf(
      'reset',
      Math.min(clientWaitMs(), clientWaitMs(timeoutMs)),
      this.#options.isVirtual,
    );
    const used = await entry.handle?.catch(() => undefined);
    if (used !== undefined) {
      try {
        used.kit.calls.cancelAll(CANCELLED_BY_RESET);
        await betweenFixtureTests(used, () => this.#clean(entry, used, plan, test));
        return used;
      } catch (error) {
        // The deployment is replaced if an earlier test has stopped it, or another program has taken its
        // port.
        const code = error instanceof RedisTestClusterError ? error.code : undefined;
        if (code !== 'STOPPED' && code !== 'PORT_IN_USE') throw error;
        await used.stop();
      }
    }
    entry.start = undefined;
    entry.file = undefined;
    entry.handle = this.#start();
    const started = await entry.handle;
    // A new deployment is reset too. Otherwise only the first test would see the events of the start.
    await betweenFixtureTests(started, () => this.#clean(entry, started, plan, test));
    return started;
  }

  /**
   * Resets a deployment, or rolls it back, before its next use.
   * @param test undefined for a scoped fixture that is set up outside of a test.
   */
  async #clean(
    entry: PoolEntry<Handle>,
    handle: Handle,
    plan: BetweenTestsPlan,
    test?: RunningTest,
  ): Promise<void> {
    if (entry.file !== this.#file) UndoneSetUpWarning.beginFile(CALL, handle);
    entry.file = this.#file;
    if (this.#options.betweenTests === 'reset') return await handle.betweenTests(plan);
    handle.kit.assertRunning();
    if (entry.start?.file !== this.#file) {
      const rollback = entry.start?.rollback ?? new Rollback(CALL, [handle]);
      const keepsData = this.hasWorkerFixture && entry.start !== undefined;
      await (keepsData ? rollback.undoTests(plan) : handle.betweenTests(plan));
      rollback.close();
      entry.start = { rollback, file: this.#file };
    }
    if (test !== undefined) await entry.start.rollback.beginTest(test, plan);
  }
}
