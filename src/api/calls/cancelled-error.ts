/** The error of a cancelled call. It never becomes an unhandled rejection: whoever would have awaited it is gone. */
import { runInThisContext } from 'node:vm';
import { isCancellation, RedisTestClusterError } from '../../base/error.js';

type Emit = (event: string, ...args: unknown[]) => boolean;

export const BY_RESET = 'reset({ cancel: true }) was called';

let isFiltering = false;

/** @param reason completes "cancelled, because". */
export function cancelled(reason: string): RedisTestClusterError {
  if (!isFiltering) filterRejections();
  isFiltering = true;
  return new RedisTestClusterError('CANCELLED', `cancelled, because ${reason}`);
}

/**
 * The promise of the call itself is marked as handled, but that of an async function which awaits it is out of reach. A listener
 * would not do: the runner's own would still fail the next test.
 */
function filterRejections(): void {
  // Jest gives tests a copy of `process`.
  const target = runInThisContext('globalThis.process') as { emit: Emit } | undefined;
  if (target === undefined) return;
  const original = target.emit;
  const ignored = new WeakSet<object>();
  target.emit = (event, ...args) => {
    if (event === 'rejectionHandled' && ignored.has(args[0] as object)) return true;
    if (event !== 'unhandledRejection' || !isCancellation(args[0]))
      return original.call(target, event, ...args);
    ignored.add(Object(args[1]));
    return true;
  };
}
