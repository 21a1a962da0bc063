/** The deployments behind a fixture. Each running test has its own, and tests that run one after the other reuse the first. */

import { planOf } from '../api/between-tests-plan.js';
import { BY_RESET } from '../api/calls/cancelled-error.js';
import { type Deployment, RedisTestClusterError } from '../index.js';
import { outsideTests } from '../runners/fixture-lifetime.js';
import { stopAfterCalls } from '../runners/running-test.js';
import { clientWaitMs } from '../session/client-wait.js';

export interface Loan<Handle> {
  /** Resolves when the deployment has been reset. */
  readonly handle: Promise<Handle>;
  giveBack(): void;
}

interface Place<Handle> {
  handle: Promise<Handle> | null;
  /** Tests that have it or wait for it. */
  users: number;
  /** Resolves when the last of them has given it back. */
  free: Promise<unknown>;
}

export class DeploymentPool<Handle extends Deployment> {
  readonly #start: () => Promise<Handle>;
  readonly #isVirtual: boolean;
  readonly #places: Place<Handle>[] = [];
  #owners = 0;

  /** @param isVirtual the tests run in virtual time. */
  constructor(start: () => Promise<Handle>, isVirtual = false) {
    this.#isVirtual = isVirtual;
    this.#start = start;
  }

  /** @param isSingle concurrent tests take turns on the first deployment. @param timeoutMs of the test. */
  borrow(isSingle: boolean, timeoutMs?: number): Loan<Handle> {
    const place = this.#places.find(({ users }) => users === 0 || isSingle) ?? this.#addPlace();
    const handle = outsideTests(() => place.free.then(() => this.#prepare(place, timeoutMs)));
    let giveBack = (): void => undefined;
    const returned = new Promise<void>((resolve) => {
      giveBack = resolve;
    }).then(() => void place.users--);
    place.users++;
    // A test that timed out gives it back while it is still being prepared.
    place.free = Promise.allSettled([handle, returned]);
    return { handle, giveBack };
  }

  /** The first deployment, also while a test has borrowed it. */
  first(): Promise<Handle> {
    const [place] = this.#places;
    if (place?.handle && place.users > 0) return place.handle;
    const loan = this.borrow(true);
    loan.giveBack();
    return loan.handle;
  }

  /** @returns a function that releases the pool. The last release stops the deployments. */
  retain(): () => Promise<void> {
    this.#owners++;
    return async () => {
      if (--this.#owners === 0) await this.#stop();
    };
  }

  async #stop(): Promise<void> {
    const stopOne = async ({ handle }: Place<Handle>): Promise<void> => {
      const started = await handle?.catch(() => null);
      if (started) await stopAfterCalls(started);
    };
    await Promise.all(this.#places.splice(0).map(stopOne));
  }

  #addPlace(): Place<Handle> {
    const place = { handle: null, users: 0, free: Promise.resolve() };
    this.#places.push(place);
    return place;
  }

  async #prepare(place: Place<Handle>, timeoutMs: number | undefined): Promise<Handle> {
    const plan = planOf('reset', Math.min(clientWaitMs(), clientWaitMs(timeoutMs)), this.#isVirtual);
    const used = await place.handle?.catch(() => undefined);
    if (used !== undefined) {
      try {
        used.parts.calls.cancelAll(BY_RESET);
        await used.betweenTests(plan);
        return used;
      } catch (error) {
        // An earlier test stopped it, and perhaps another program has taken its port.
        const code = error instanceof RedisTestClusterError ? error.code : undefined;
        if (code !== 'STOPPED' && code !== 'PORT_IN_USE') throw error;
        await used.stop();
      }
    }
    place.handle = this.#start();
    const started = await place.handle;
    // Otherwise only the first test would see the events of the start.
    await started.betweenTests(plan);
    return started;
  }
}
