/** Makes a shared cluster ready for the next test file, whatever the previous one did and however its process ended. */
import { betweenTestsPlanOf, DEFAULT_CLIENT_WAIT_MS } from '../../../api/between-tests-plan.js';
import type { HandoverMode } from '../../../api/protocol.js';
import type { Deployment } from '../../topologies/deployment.js';

/** Time in which replicas can catch up with the last writes. */
const SETTLE_MS = 1000;

export class LeaseHandover {
  readonly #cluster: Deployment;
  /**
   * Whether the cluster may hold leftover data that should be deleted before the next test file. That is so
   * after a file that reset the cluster before each of its tests.
   */
  #hasLeftovers = false;
  /**
   * Whether the cluster was healthy when shareCluster() was called. If it was not, as with `formed: false`,
   * bad health is no reason for a reset, which would only undo the work of the global setup.
   */
  readonly #wasHealthy: boolean;
  #ready: Promise<void> = Promise.resolve();

  constructor(cluster: Deployment) {
    this.#cluster = cluster;
    this.#wasHealthy = this.#areAllRunning() && cluster.problem('ok') === null;
  }

  /**
   * Resets the cluster for a test file, if necessary. Call it when the file's lease is granted.
   * @param isAlone false if other files hold leases too, whose tests may be running.
   */
  prepare(mode: HandoverMode, isAlone: boolean): Promise<void> {
    const mustReset = mode === 'reset' || this.#hasLeftovers;
    this.#hasLeftovers = mode === 'reset' || (this.#hasLeftovers && !isAlone);
    if (!isAlone) return this.#ready;
    const repairing = this.#repair(mustReset);
    this.#ready = repairing.catch(() => undefined);
    return repairing;
  }

  async #repair(mustReset: boolean): Promise<void> {
    if (mustReset || (await this.#isBroken()))
      await this.#cluster.betweenTests(betweenTestsPlanOf('reset', DEFAULT_CLIENT_WAIT_MS));
  }

  async #isBroken(): Promise<boolean> {
    if (!this.#wasHealthy) return false;
    if (!this.#areAllRunning()) return true;
    return (
      this.#cluster.problem('ok') !== null && !(await this.#cluster.runUntil('ok', { timeout: SETTLE_MS }))
    );
  }

  #areAllRunning(): boolean {
    return this.#cluster.kit.members.every(({ state }) => state === 'running');
  }
}
