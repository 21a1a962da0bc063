/** Tracks the tests that are using a deployment, so that a hook never resets it under one of them. */
import type { RunningTest } from '../runners/running-test.js';
import { warn } from '../runtime/warning.js';

/**
 * The guard of each deployment. It is not per suite, because suites of one process share the handle of a
 * shared cluster.
 */
const trackers = new WeakMap<object, ResetGuard>();

export class ResetGuard {
  readonly #running = new Set<RunningTest>();
  /** The latest reset or other preparation for a test, which concurrent tests wait for. It never rejects. */
  #prepared: Promise<unknown> = Promise.resolve();
  #hasHadTests = false;
  #hasWarned = false;

  static of(deployment: object): ResetGuard {
    const tracker = trackers.get(deployment) ?? new ResetGuard();
    trackers.set(deployment, tracker);
    return tracker;
  }

  /** Runs `cleanUp` if earlier tests have used the deployment and all of them have ended. */
  async cleanUpAfterEarlier(cleanUp: () => Promise<void>): Promise<void> {
    if (this.#hasHadTests && this.#running.size === 0) await this.#run(cleanUp);
  }

  /**
   * Runs `prepare` for a test, unless another test is running.
   * @param call names the hook in the warning about concurrent tests.
   */
  async begin(call: string, test: RunningTest, prepare: () => Promise<void>): Promise<void> {
    const others = [...this.#running].filter(({ identity }) => identity !== test.identity);
    this.#hasHadTests = true;
    test.onEnd(() => this.#running.delete(test));
    if (test.willEnd) this.#running.add(test);
    if (others.length === 0) return await this.#run(prepare);
    if (!others.every((other) => test.isWithin(other))) this.warnOfConcurrency(call);
    await this.#prepared;
  }

  #run(step: () => Promise<void>): Promise<void> {
    const done = step();
    this.#prepared = done.catch(() => undefined);
    return done;
  }

  /** Warns once that concurrent tests share the nodes, so that nothing is reset between them. */
  warnOfConcurrency(call: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    warn(
      `${call}: concurrent tests share these nodes and their data, so nothing is reset while another test is running. To give each test its own nodes, use a fixture of redis-test-cluster/vitest, or start them inside the test. To share them on purpose, pass betweenTests: 'nothing'.`,
    );
  }
}
