/** The list of runner adapters, and the functions that ask them for the current runner, test and timers. */
import { RedisTestClusterError } from '../base/error.js';
import { type CallSites, captureCallSites } from '../runtime/call-sites.js';
import type { RunnerStackChecks } from '../runtime/clocks/timeout-extenders.js';
import { filePatternForRole } from '../runtime/libraries.js';
import type { MochaHooks, RunnerAdapter, RunnerTimerKind, TestRunnerInfo } from './adapter.js';
import type { TestHooks } from './hook-functions.js';
import { jestAdapter } from './jest.js';
import { mochaAdapter } from './mocha.js';
import { nodeTestAdapter } from './node-test.js';
import type { RunningTest } from './running-test.js';
import { vitestAdapter } from './vitest-adapter.js';

const ADAPTERS: readonly RunnerAdapter[] = [vitestAdapter, jestAdapter, mochaAdapter, nodeTestAdapter];

/**
 * Matches the files of the stack frames between the caller of setTimeout() and our hook. vitest 5 keeps its
 * spies among the files of its runner.
 */
const TIMER_INTERNALS =
  /^node:(internal\/(async_hooks|timers|per_context)|timers)|[\\/]node_modules[\\/]vitest[\\/]dist[\\/]chunks[\\/]spy\./;
const BROWSERS = filePatternForRole('browser');
/** The most stack frames between a call of setTimeout() and the runner's function that starts a timeout. */
const NEAR_FRAMES = 3;
/**
 * The number of stack frames to capture: enough to get from a hook through the functions of this package to
 * the runner.
 */
const HOOK_FRAMES = 30;
/** The hook timeout to assume if the runner does not expose its own. It is Bun's default. */
const USUAL_TIMEOUT_MS = 5000;

/**
 * Detects the test runner of this process.
 * @param isChild tells whether a test has started this process or thread. It then inherits the variables and
 * flags that indicate node:test, but nothing that indicates another runner.
 * @returns 'launcher' in a process that only starts test files, and null for an unknown runner.
 */
export function findRunner(
  given: TestHooks | undefined,
  mochaHooks: MochaHooks,
  isChild: () => boolean,
): TestRunnerInfo | 'child' | 'launcher' | null {
  for (const adapter of ADAPTERS) {
    if (adapter === nodeTestAdapter && isChild()) return 'child';
    const found = adapter.find?.(given, mochaHooks);
    if (found !== undefined) return found;
  }
  return null;
}

/**
 * Finds the running test from the `this` and the first argument of a beforeEach hook, in any known runner.
 */
export function runningTestOf(self: unknown, context: unknown): RunningTest | undefined {
  for (const adapter of ADAPTERS) {
    const test = adapter.testOf?.(self, context);
    if (test !== undefined) return test;
  }
  return undefined;
}

/** The time that the runner gives a hook. 0 means no limit. */
export function hookTimeoutMs(): number {
  return ADAPTERS.flatMap((adapter) => adapter.hookTimeoutMs?.() ?? [])[0] ?? USUAL_TIMEOUT_MS;
}

/**
 * Tells from the call stack whether the runner itself has set a timer, and of which kind.
 * @param sites the callers of our async hook.
 * @returns null for a timer of the test or the application.
 */
export function runnerTimerKindOf(sites: CallSites): RunnerTimerKind | null {
  const first = sites.findIndex(
    (site) => fileOf(site) !== '' && !TIMER_INTERNALS.test(fileOf(site)) && !BROWSERS.test(fileOf(site)),
  );
  const file = fileOf(sites[first]);
  const adapter = ADAPTERS.find(({ files }) => files?.test(file));
  if (adapter === undefined) return null;
  const { startsTimeout, startsWait, waits } = adapter;
  const near = sites.slice(first, first + NEAR_FRAMES + 1);
  // Use the innermost named stack frame, because a runner's function that sleeps for the test may also call
  // functions that set the runner's own timers.
  const setter = near.find((site) => fileOf(site) === file && site.getFunctionName());
  if (startsWait?.test(setter?.getFunctionName() ?? '')) return null;
  if (near.some((site) => startsTimeout?.test(site.getFunctionName() ?? '')) && !waits?.files.test(file))
    return 'timeout';
  // All nearby frames are checked, because a function such as vi.waitFor() may sleep with a helper from
  // another file.
  const isWait = near.some((site) => waits?.files.test(fileOf(site)));
  return isWait && !waits?.isOwnCall(near) ? null : 'other';
}

export const RUNNER_STACK_CHECKS: RunnerStackChecks = {
  startsTimeout: (sites) => runnerTimerKindOf(sites) === 'timeout',
  checksDuration: (sites) =>
    sites
      .filter((site) => !TIMER_INTERNALS.test(fileOf(site)) && !BROWSERS.test(fileOf(site)))
      .slice(0, NEAR_FRAMES)
      .some((site) =>
        ADAPTERS.some(
          ({ files, checksDuration }) =>
            files?.test(fileOf(site)) && checksDuration?.test(site.getFunctionName() ?? ''),
        ),
      ),
};

/**
 * Throws unless a known runner has called the current hook. A runner calls hooks and starts timeouts from the
 * same source file. So if the caller is unknown, the runner's timeouts would not be recognised either.
 * @throws RedisTestClusterError UNSUPPORTED
 */
export function assertCalledByRunner(): void {
  const callers = captureCallSites(assertCalledByRunner, HOOK_FRAMES).map(fileOf);
  if (
    ADAPTERS.some(({ files, waits }) => callers.some((file) => files?.test(file) && !waits?.files.test(file)))
  )
    return;
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    'this test runner is not recognised, so its timeouts would run in virtual time. A whole file runs in virtual time in vitest 3.2 to 5, Jest, Mocha and node:test, loaded from node_modules. Set virtualTime: false, and use inVirtualTime() in the tests.',
  );
}

function fileOf(site: NodeJS.CallSite | undefined): string {
  return site?.getFileName() ?? '';
}
