/** Whether a cluster still runs, and can do what it is asked for: asked by all who are about to do something with it. */
import { RedisTestClusterError } from '../../base/error.js';
import { assertSocketsCanWork } from '../time/fake-timers.js';

export class RunningState {
  readonly #refuse: (call: string) => void;
  #isStopped = false;

  /** @param refuse throws for the calls that these nodes cannot carry out, or that nobody allowed. */
  constructor(refuse: (call: string) => void) {
    this.#refuse = refuse;
  }

  /** The cluster ends: from now on everything is refused. */
  end(): void {
    this.#isStopped = true;
  }

  /**
   * @param call what is to be done: `kill()`. Left out: nothing that depends on what the nodes are.
   * @throws RedisTestClusterError STOPPED; UNSUPPORTED and NOT_ALLOWED where nodes are real servers.
   */
  assertRunning(call?: string): void {
    if (this.#isStopped) throw stopped();
    if (call !== undefined) this.#refuse(call);
  }

  /** For calls that wait for sockets. @throws as assertRunning(); FAKED_TIMERS when process.nextTick is faked. */
  assertUsable(call: string): void {
    this.assertRunning(call);
    assertSocketsCanWork(call);
  }
}

export function stopped(): RedisTestClusterError {
  return new RedisTestClusterError('STOPPED', 'this cluster was stopped; start another one');
}
