/**
 * Explains a failed `beforeAll` hook. An application often connects there. If that hook times out, there is
 * no test whose error could say what the nodes saw.
 */
import type { Kit } from '../kit/components/kit.js';
import { latestErrors, reportSection } from '../kit/components/lifecycle/waiting-report.js';
import type { HandleWithKit } from '../runners/running-test.js';
import { warn } from '../runtime/warning.js';

/**
 * Prints the nodes' latest error replies as a warning. Call it at the end of a file or suite in which no test
 * has begun.
 */
export function explainFailedHook(call: string, { kit }: HandleWithKit): void {
  // Shared nodes keep their replies in another process.
  const errors = 'clients' in kit ? latestErrors(kit as Kit) : [];
  if (errors.length > 0)
    warn(
      `${call}: no test has run. If a hook has failed, this may be why.\n${reportSection('latest error replies', errors)}`,
    );
}
