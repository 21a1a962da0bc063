/** Fails a file whose global setup has run without the guard, and so may have reached a real Redis. */
import { RedisTestClusterError } from '../base/error.js';
import type { AddressBook } from '../interception/addresses/address-book.js';
import { realServerAt } from '../interception/addresses/real-servers.js';
import { isGuardedFromStart } from '../interception/guard/guard.js';
import { formatAddress } from '../kit/routing-rules/hosts.js';
import { SETUP_ENTRY_NAME } from '../project/options.js';
import type { TestRunnerInfo } from '../runners/adapter.js';

/** @throws RedisTestClusterError NOT_ALLOWED */
export function refuseUnguardedGlobalSetup({ globalSetup }: TestRunnerInfo, book: AddressBook): void {
  if (globalSetup === undefined || isGuardedFromStart()) return;
  const local = realServerAt(book);
  const exposed =
    local ?? book.named.find((one) => one.host !== 'localhost' && one.port !== 0 && !book.isMeantAsReal(one));
  if (exposed === undefined) return;
  const isPresent = globalSetup.isPresent();
  // Whether a server listens at a remote address is unknown too, and two doubts are no reason to fail.
  if (!(isPresent ?? local !== undefined)) return;
  const doubt = isPresent ? '' : ' This runner does not tell the entry whether there is one.';
  throw new RedisTestClusterError(
    'NOT_ALLOWED',
    `${SETUP_ENTRY_NAME}: a global setup or teardown runs outside of this entry, so it can reach a real Redis at ${formatAddress(exposed)}.${doubt} ${globalSetup.remedy} If the real server is meant, list the address in the option passThrough.`,
  );
}
