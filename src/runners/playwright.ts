/** The timeouts and web servers of Playwright Test under `run`. Our hooks and the setup entry do not support that runner. */
import { createRequire } from 'node:module';
import { captureCallSites } from '../runtime/call-sites.js';
import type { RunnerDeadline } from '../runtime/clocks/timeout-extenders.js';

const WORKER = /[\\/]node_modules[\\/]playwright[\\/]lib[\\/]/;

/** The number of stack frames from a lookup or a connection up to Playwright's WebServerPlugin. */
const FRAMES = 40;

/** What Playwright's TimeoutManager keeps of the running test, hook or fixture. */
interface Running {
  readonly timer?: object;
  start: number;
  deadline: number;
}

interface TestInfo {
  readonly file: string;
  readonly _timeoutManager?: { readonly _running?: Running };
}

/**
 * Returns the deadline of the running Playwright test, so that it can be postponed. Delaying its timer is not
 * enough: expect.poll(), toPass() and test.slow() compare the clock with `start` and `deadline`.
 */
export function deadlineOfPlaywright(): RunnerDeadline | undefined {
  const running = findRunning();
  if (running?.timer === undefined) return undefined;
  return {
    timer: running.timer,
    postpone(byMs) {
      running.start += byMs;
      running.deadline += byMs;
    },
  };
}

export function isInPlaywrightTest(): boolean {
  return findRunning() !== undefined;
}

export function mayBePlaywrightRunner(): boolean {
  return /playwright/.test(process.argv[1] ?? '');
}

/** Whether the caller is Playwright's check for a web server that it could reuse, before it starts its own. */
export function isLookingForWebServer(): boolean {
  return captureCallSites(isLookingForWebServer, FRAMES).some(
    (site) => site.getFunctionName() === '_startProcess' && /playwright/.test(site.getFileName() ?? ''),
  );
}

function findRunning(): Running | undefined {
  return currentPlaywrightTest()?._timeoutManager?._running;
}

/** Returns what test.info() gives, which is the same for a test and its hooks. */
export function currentPlaywrightTest(): TestInfo | undefined {
  const [, main = ''] = process.argv;
  if (!WORKER.test(main)) return undefined;
  try {
    // The module is not loaded here, because a worker that is still starting must load it itself.
    const { cache, resolve } = createRequire(main);
    return cache[resolve('playwright/test')]?.exports.test.info();
  } catch {
    // info() throws while no test is running.
    return undefined;
  }
}
