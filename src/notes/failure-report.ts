/** Writes an HTML report for a failed test, if reports are on. */

import type { Deployment } from '../index.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';
import { explainFailureOf } from './likely-causes.js';
import { addHandleToRepeatHint } from './repeat-hint.js';

/**
 * Ties the handle's pending calls to the test. If the test fails, it gets its likely cause, a report of the
 * nodes, and their seed.
 */
export async function attachToTest(test: RunningTest, handle: HandleWithKit): Promise<void> {
  test.reportOnFailure(handle, async (failure) => {
    try {
      const { writeReport } = await import('../kit/report/failure-report.js');
      return await writeReport(handle as Deployment, failure);
    } catch {
      // The test has stopped the nodes, or the folder is not writable. The test's own error matters more.
      return null;
    }
  });
  explainFailureOf(test, handle);
  addHandleToRepeatHint(test, handle);
  await test.use(handle);
}
