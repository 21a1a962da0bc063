import { AsyncResource } from 'node:async_hooks';

/** The async context of a callback, with the stores of all AsyncLocalStorages. */
export class SavedAsyncContext extends AsyncResource {
  /** It stands for a connection that keeps the process alive. */
  holdsProcess = false;

  constructor() {
    super('RedisTestCluster');
  }

  /** The leak detectors of Jest and vitest report a resource unless this returns false. */
  hasRef(): boolean {
    return this.holdsProcess;
  }
}
