/**
 * Ends a test's outage before a `beforeAll` or `afterAll` hook, because the reset comes only before the next
 * test.
 */

import type { Deployment, RemoteCluster } from '../index.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';
import { beforeSuiteHook } from '../runners/suite-hooks.js';
import { clientWaitMs } from './client-wait.js';

/** Arranges for the test's outage to end before the next suite hook. Call it when the test begins. */
export function endOutageAfter(test: RunningTest, handle: HandleWithKit): void {
  const { kit } = handle as Deployment | RemoteCluster;
  beforeSuiteHook.cancel(handle);
  test.afterEnd(async () => {
    // Do nothing if another test is using the nodes, or if they have no outage. Shared nodes run in another
    // process, which alone knows whether they have one, so they are always asked to end it.
    if (kit.calls.owners.size > 0 || ('lifecycle' in kit && !kit.lifecycle.hasOutage)) return;
    const waitMs = clientWaitMs();
    beforeSuiteHook.set(handle, async () => {
      if ('lifecycle' in kit) await kit.lifecycle.endOutage(waitMs);
      else await kit.nodes.send('reset()', 'endOutage', { waitMs });
    });
    if (test.watchSuiteHooks?.() !== true) await beforeSuiteHook.run();
  });
}
