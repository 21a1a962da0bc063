/** Tells a runner's global setup from its test files. */
import { captureCallSites } from '../runtime/call-sites.js';
import { isInJest } from './jest-state.js';
import { mainFile } from './main-file.js';
import { isInPlaywrightTest } from './playwright.js';
import { vitestWorker } from './vitest-worker.js';

const RUNNER = /[\\/]node_modules[\\/](vitest|jest|@?playwright|mocha)[-\w]*[\\/]/;
/** The number of stack frames to capture: enough to get through the user's helpers to Mocha. */
const FRAMES = 50;

export function isInGlobalSetup(): boolean {
  if (vitestWorker() !== undefined || isInJest() || isInPlaywrightTest()) return false;
  const runner = RUNNER.exec(mainFile())?.[1];
  // Mocha runs its global setup and its tests in the same thread.
  if (runner === 'mocha')
    return captureCallSites(isInGlobalSetup, FRAMES).some((site) =>
      /runGlobal/.test(site.getFunctionName() ?? ''),
    );
  const isOfNodeTest = process.execArgv.some((word) => word.startsWith('--test-global-setup'));
  return runner !== undefined || (isOfNodeTest && process.env['NODE_TEST_CONTEXT'] === undefined);
}
