/** Writes an HTML report for a failed test, if reports are on. */

import { type Deployment, writeReport } from '../index.js';
import type { Remote } from './shared-lease.js';

/** The fields of a finished vitest test that are used here. */
interface EndedTest {
  readonly name: string;
  /** It is meant to fail. */
  readonly fails?: boolean | undefined;
  readonly result?:
    | { readonly state: string; readonly errors?: { message: string }[] | undefined }
    | undefined;
}

/** Adds the report's path to the test's error. A wait that timed out has written one already. */
export async function reportFailedTest(
  cluster: Deployment | Remote,
  { name, fails, result }: EndedTest,
): Promise<void> {
  const error = result?.errors?.[0];
  if (result?.state !== 'fail' || fails === true || error?.message.includes('\nreport: ') === true) return;
  try {
    const file = await writeReport(cluster, error === undefined ? name : `${name}\n${error.message}`);
    if (file !== null && error !== undefined) error.message += `\nreport: ${file}`;
  } catch {
    // The test has stopped it, or never started it: there is nothing to show.
  }
}
