/** Whether a deployment has been stopped. */
import { RedisTestClusterError } from '../../base/error.js';

export class RunningState {
  #isStopped = false;

  end(): void {
    this.#isStopped = true;
  }

  /** @throws RedisTestClusterError STOPPED */
  assertRunning(): void {
    if (this.#isStopped) throw stopped();
  }
}

export function stopped(): RedisTestClusterError {
  return new RedisTestClusterError('STOPPED', 'this cluster or server was stopped; start another one');
}
