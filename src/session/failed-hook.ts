/** An application often connects in `beforeAll`. If that hook times out, there is no test whose error could say what the nodes saw. */
import type { Kit } from '../kit/testkit/kit.js';
import { latestErrors, section } from '../kit/testkit/lifecycle/waiting-report.js';
import type { WithCalls } from '../runners/running-test.js';
import { warn } from '../runtime/warning.js';

/** Call it at the end of a file or suite in which no test has begun. */
export function explainFailedHook(call: string, { parts }: WithCalls): void {
  // Shared nodes keep their replies in another process.
  const errors = 'clients' in parts ? latestErrors(parts as Kit) : [];
  if (errors.length > 0)
    warn(
      `${call}: no test has run. If a hook has failed, this may be why.\n${section('latest error replies', errors)}`,
    );
}
