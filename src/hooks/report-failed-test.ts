/** A failed test leaves a page of its cluster, where pages are wanted. */

import { type Deployment, writeReport } from '../index.js';
import type { Remote } from './shared-turn.js';

/** What is looked at of a test of vitest that has ended. */
interface EndedTest {
  readonly name: string;
  /** It is meant to fail. */
  readonly fails?: boolean | undefined;
  readonly result?:
    | { readonly state: string; readonly errors?: { message: string }[] | undefined }
    | undefined;
}

/** Its error says where the page is. A wait in vain has left one already. */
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
