/** The error of a cancelled call. It never becomes an unhandled rejection: whoever would have awaited it is gone. */
import { RedisTestClusterError } from '../../base/error.js';
import { ignoreCancelledRejections } from '../../runtime/errors.js';

export const CANCELLED_BY_RESET = 'reset({ cancel: true }) was called';

/** @param reason completes "cancelled, because". */
export function cancelledError(reason: string): RedisTestClusterError {
  ignoreCancelledRejections();
  return new RedisTestClusterError('CANCELLED', `cancelled, because ${reason}`);
}
