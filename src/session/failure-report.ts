/** Writes an HTML report for a failed test, if reports are on. */

import type { Deployment } from '../index.js';
import type { RunningTest, WithCalls } from '../runners/running-test.js';
import { noteRunOf } from './repeat-note.js';

/** The test owns its calls of the handle from now on, and gets a report of its nodes and their seed if it fails. */
export async function useInTest(test: RunningTest, handle: WithCalls): Promise<void> {
  test.reportOnFailure(handle, async (failure) => {
    try {
      const { writeReport } = await import('../kit/report/reported.js');
      return await writeReport(handle as Deployment, failure);
    } catch {
      // The test has stopped the nodes, or the folder is not writable. Its own error matters more.
      return null;
    }
  });
  noteRunOf(test, handle);
  await test.use(handle);
}
