import { perThread } from '../../src/runtime/thread.js';

/** Most warnings are given once in a thread. After this, those that earlier tests have caused are given again. */
export function forgetWarnings(): void {
  perThread('warnings', (realm) => new realm.Set<string>()).clear();
}
