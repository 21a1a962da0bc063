/** The timeouts of Playwright Test under `run`. Our hooks and the setup entry do not support that runner. */
import { createRequire } from 'node:module';
import type { RunnerDeadline } from '../runtime/clocks/timeout-extenders.js';

const WORKER = /[\\/]node_modules[\\/]playwright[\\/]lib[\\/]/;

/** What Playwright's TimeoutManager keeps of the running test, hook or fixture. */
interface Running {
  readonly timer?: object;
  start: number;
  deadline: number;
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

function findRunning(): Running | undefined {
  const [, main = ''] = process.argv;
  if (!WORKER.test(main)) return undefined;
  try {
    // The module is not loaded here, because a worker that is still starting must load it itself.
    const { cache, resolve } = createRequire(main);
    return cache[resolve('playwright/test')]?.exports.test.info()._timeoutManager?._running;
  } catch {
    // info() throws while no test is running.
    return undefined;
  }
}
