/** The deployments behind a fixture. Each running test has its own, and tests that run one after the other reuse the first. */

import { CANCELLED_BY_RESET } from '../api/calls/cancelled-error.js';
import { RedisTestClusterError } from '../index.js';
import { outsideTests } from '../runners/fixture-lifetime.js';
import { stopAfterCalls } from '../runners/running-test.js';
import type { FixtureDeployment, FixtureUser } from '../test-lifecycle/fixture-deployment.js';

interface Reservation {
  /** Resolves when the deployment has been reset. */
  readonly deployment: Promise<FixtureDeployment>;
  release(): void;
}

interface PoolEntry {
  deployment: Promise<FixtureDeployment> | null;
  /** The number of tests that use this deployment or wait for it. */
  users: number;
  /** Resolves when the last of the queued tests has returned the deployment to the pool. */
  free: Promise<unknown>;
}

export class DeploymentPool {
  /** Whether a worker-scoped fixture uses the nodes, so what it has stored must last into the next file. */
  hasWorkerFixture = false;
  readonly #start: () => Promise<FixtureDeployment>;
  readonly #entries: PoolEntry[] = [];
  #owners = 0;
  #file = 0;

  constructor(start: () => Promise<FixtureDeployment>) {
    this.#start = start;
  }

  /**
   * Takes a deployment from the pool for one test, and resets or starts it.
   * @param isSingle whether concurrent tests take turns on the first deployment.
   */
  reserve(isSingle: boolean, user: FixtureUser = {}): Reservation {
    const entry = this.#entries.find(({ users }) => users === 0 || isSingle) ?? this.#addEntry();
    const deployment = outsideTests(() => entry.free.then(() => this.#prepare(entry, user)));
    let release = (): void => undefined;
    const returned = new Promise<void>((resolve) => {
      release = resolve;
    }).then(() => void entry.users--);
    entry.users++;
    // The next test also waits for the reset, because a test that timed out returns the deployment before
    // that ends.
    entry.free = Promise.allSettled([deployment, returned]);
    return { deployment, release };
  }

  /** The first deployment, also while a test has reserved it. */
  first(user?: FixtureUser): Promise<FixtureDeployment> {
    const [entry] = this.#entries;
    if (entry?.deployment && entry.users > 0) return entry.deployment;
    const reservation = this.reserve(true, user);
    reservation.release();
    return reservation.deployment;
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
    const stopOne = async ({ deployment }: PoolEntry): Promise<void> => {
      const started = await deployment?.catch(() => null);
      if (started) await stopAfterCalls(started.handle);
    };
    await Promise.all(this.#entries.splice(0).map(stopOne));
  }

  #addEntry(): PoolEntry {
    const entry = { deployment: null, users: 0, free: Promise.resolve() };
    this.#entries.push(entry);
    return entry;
  }

  async #prepare(entry: PoolEntry, user: FixtureUser): Promise<FixtureDeployment> {
    const used = await entry.deployment?.catch(() => undefined);
    const file = { number: this.#file, keepsData: this.hasWorkerFixture };
    if (used !== undefined) {
      try {
        used.handle.kit.calls.cancelAll(CANCELLED_BY_RESET);
        await used.prepare(user, file);
        return used;
      } catch (error) {
        // The deployment is replaced if an earlier test has stopped it, or another program has taken its
        // port.
        const code = error instanceof RedisTestClusterError ? error.code : undefined;
        if (code !== 'STOPPED' && code !== 'PORT_IN_USE') throw error;
        await used.handle.stop();
      }
    }
    entry.deployment = this.#start();
    const started = await entry.deployment;
    // A new deployment is reset too. Otherwise only the first test would see the events of the start.
    await started.prepare(user, file);
    return started;
  }
}
