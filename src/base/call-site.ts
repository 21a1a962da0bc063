/** Makes an error name the call that failed and the caller's line, even if it arose in a timer or in another process. */
import { RedisTestClusterError } from './error.js';

/** The function that the user called. The stack starts below it. */
type Entry = (...args: never[]) => unknown;

export function traced<T>(call: string, entry: Entry, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw located(error, call, siteOf(entry));
  }
}

export async function tracedAsync<T>(call: string, entry: Entry, run: () => T): Promise<Awaited<T>> {
  // After the first await the caller is no longer on the stack.
  const site = siteOf(entry);
  try {
    return await run();
  } catch (error) {
    throw located(error, call, site);
  }
}

function siteOf(entry: Entry): { stack?: string } {
  const site = {};
  Error.captureStackTrace?.(site, entry);
  return site;
}

/** Returns a copy, because several waits can fail with the same error. */
function located(error: unknown, call: string, site: { stack?: string }): unknown {
  if (
    !(error instanceof RedisTestClusterError) ||
    error.name !== 'RedisTestClusterError' ||
    error.code === 'INTERNAL'
  )
    return error;
  // Programs match an error reply by its first word. The fields `command` and `node` name that call.
  const isReply = error.command !== undefined && call.startsWith('command');
  const isNamed = isReply || error.message.startsWith(call.slice(0, -1));
  const copy = new RedisTestClusterError(
    error.code,
    isNamed ? error.message : `${call}: ${error.message}`,
    error,
  );
  copy.stack = `${copy.name}: ${copy.message}${String(site.stack ?? '').replace(/^.*/, '')}`;
  return Object.assign(copy, error);
}
