/** Tells the timers of a test runner from those of the test, by the code that called setTimeout(). */
import { RedisTestClusterError } from '../../base/error.js';
import { type CallSites, captureCallSites } from './call-sites.js';

/** Files of vitest 3.2 to 5, Jest 29 and 30, Mocha 8 to 12 with its pool of workers, and node:test without its mocks. */
const RUNNER =
  /^node:internal\/test_runner\/(?!mock)|[\\/]node_modules[\\/](@vitest[\\/]runner|vitest[\\/]dist|jest-(circus|runner|worker)|@jest[\\/](reporters|core)|mocha[\\/]lib|workerpool)[\\/]/;
/** The chunks of vitest 3, 4 and 5 with vi.waitFor() and expect.poll(), which wait for the application. */
const WAITS_OF_VITEST = /[\\/]vitest[\\/]dist[\\/]chunks[\\/](vi|test|index)\./;
/** The function of birpc that gives a call to vitest's main process its timeout. It is in a chunk of such a name too. */
const CALL_TO_VITEST = /^(sendCall|_call)$/;
/** What lies between the caller of setTimeout() and our hook. */
const PLUMBING =
  /^node:(internal\/(async_hooks|timers|per_context)|timers)|[\\/]node_modules[\\/](jsdom|happy-dom)[\\/]/;
/** The functions in which vitest, Jest, Mocha and node:test start the timeout of a test or a hook. */
const STARTS_TIMEOUT = /(^|\.)(runWithTimeout|callAsyncCircusFn|resetTimeout|stopTest)$/;
/** Those functions are at most this far from the call. */
const NEAR_FRAMES = 3;
/** Enough to get from a hook through the functions of this package to the runner. */
const HOOK_FRAMES = 30;

/** `timeout`: that of a test or a hook. */
export type RunnerTimer = 'timeout' | 'other';

/** @param sites the callers of our async hook. @returns null for a timer of the test or the application. */
export function runnerTimerOf(sites: CallSites): RunnerTimer | null {
  const first = sites.findIndex((site) => fileOf(site) !== '' && !PLUMBING.test(fileOf(site)));
  if (!RUNNER.test(fileOf(sites[first]))) return null;
  const near = sites.slice(first, first + NEAR_FRAMES + 1);
  const isNear = (names: RegExp): boolean => near.some((site) => names.test(site.getFunctionName() ?? ''));
  if (isNear(STARTS_TIMEOUT) && !WAITS_OF_VITEST.test(fileOf(near[0]))) return 'timeout';
  // The waits of vitest 5 sleep with a helper from another chunk.
  const isWait = near.some((site) => WAITS_OF_VITEST.test(fileOf(site)));
  return isWait && !isNear(CALL_TO_VITEST) ? null : 'other';
}

/**
 * Call it from a hook. A runner starts its timeouts in the file that calls the hooks, so they are recognised if that file is.
 * @throws RedisTestClusterError UNSUPPORTED
 */
export function assertCalledByRunner(): void {
  const files = captureCallSites(assertCalledByRunner, HOOK_FRAMES).map(fileOf);
  if (files.some((file) => RUNNER.test(file) && !WAITS_OF_VITEST.test(file))) return;
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    'this test runner is not recognised, so its timeouts would run in virtual time. A whole file runs in virtual time in vitest 3.2 to 5, Jest, Mocha and node:test, loaded from node_modules. Set virtualTime: false, and use inVirtualTime() in the tests.',
  );
}

function fileOf(site: NodeJS.CallSite | undefined): string {
  return site?.getFileName() ?? '';
}
