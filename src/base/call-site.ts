/** Makes an error name the call that failed and the caller's line, even if it arose in a timer or in another process. */
import { isCancellation, RedisTestClusterError } from './error.js';

/** The function that the user called. The stack starts below it. */
type Entry = (...args: never[]) => unknown;

export interface CallSite {
  readonly stack?: string;
}

export function withCallSite<T>(call: string, entry: Entry, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw located(error, call, captureCallSite(entry));
  }
}

export function withCallSiteAsync<T>(
  call: string,
  entry: Entry,
  run: (site: CallSite) => T,
): Promise<Awaited<T>> {
  // After the first await the caller is no longer on the stack.
  const site = captureCallSite(entry);
  let result: Promise<Awaited<T>> | undefined;
  const settle = async (): Promise<Awaited<T>> => {
    try {
      return await run(site);
    } catch (error) {
      // The test that would have awaited it has ended.
      if (isCancellation(error)) result?.catch(() => undefined);
      throw located(error, call, site);
    }
  };
  result = settle();
  return result;
}

/** The first frame in the user's own code, or else the first one. */
export function callerLineOf({ stack = '' }: CallSite): string {
  const frames = String(stack).match(/(?<=^\s+)at .*/gm) ?? [];
  return frames.find(isUsersFrame) ?? frames[0] ?? '';
}

export function isUsersFrame(frame: string): boolean {
  return !/^$|node_modules|[( ]node:|<anonymous>\)?$/.test(frame);
}

export function captureCallSite(entry: Entry): CallSite {
  const site = {};
  Error.captureStackTrace?.(site, entry);
  return site;
}

/** Returns a copy, because several waits can fail with the same error. */
function located(error: unknown, call: string, site: CallSite): unknown {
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
