/** Writes an HTML report for a failed test, if reports are on. */

import type { Deployment } from '../index.js';
import type { RunningTest, WithCalls } from '../runners/running-test.js';
import { noteLikelyCause } from './likely-causes.js';
import { noteRunOf } from './repeat-note.js';

/**
 * Ties the handle's pending calls to the test. If the test fails, it gets its likely cause, a report of the
 * nodes, and their seed.
 */
export async function useInTest(test: RunningTest, handle: WithCalls): Promise<void> {
  test.reportOnFailure(handle, async (failure) => {
    try {
      const { writeReport } = await import('../kit/report/reported.js');
      return await writeReport(handle as Deployment, failure);
    } catch {
      // The test has stopped the nodes, or the folder is not writable. The test's own error matters more.
      return null;
    }
  });
  noteLikelyCause(test, handle);
  noteRunOf(test, handle);
  await test.use(handle);
}
