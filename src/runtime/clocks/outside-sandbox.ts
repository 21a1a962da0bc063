/**
 * Jest and the vm pools of vitest load fake timers and the simulated browser outside the sandbox of a test file, where `Date` is
 * another class. These libraries get the file's clock there. All other code outside is the runner's, and keeps real time.
 */
import { captureCallSites } from '../call-sites.js';
import { filePatternForRole } from '../libraries.js';
import { type Patches, type ReplacementLookup, substitutingHandler } from '../patches.js';
import { threadGlobals } from '../thread.js';
import type { PatchedClock } from './clock.js';
import { virtualDateOf } from './date.js';

const SERVES_TEST = filePatternForRole('outside-sandbox');
const TIMES_TESTS = /[\\/]node_modules[\\/](@vitest[\\/]runner|vitest[\\/]dist)[\\/]/;
/** The frames of our wrappers, and their caller. */
const FRAMES = 6;

/** Whether `performance` is that of a simulated browser, which calculates its times from the `performance` of Node.js. */
export function hasBrowserPerformance(): boolean {
  return 'document' in globalThis && performance !== threadGlobals.performance;
}

export function performanceOfNode(): typeof performance {
  return hasBrowserPerformance() ? threadGlobals.performance : performance;
}

export function patchOutsideSandbox(patches: Patches, clockOf: ReplacementLookup<PatchedClock>): void {
  if (Object === threadGlobals.Object) return;
  const ofLibrary: ReplacementLookup<PatchedClock> = () => {
    const clock = clockOf();
    const isForTest = (site: NodeJS.CallSite): boolean => SERVES_TEST.test(site.getFileName() ?? '');
    return clock !== undefined && captureCallSites(ofLibrary, FRAMES).some(isForTest) ? clock : undefined;
  };
  const readDate = substitutingHandler(ofLibrary, (clock) => clock.readDateMs());
  patches.intercept('thread.Date.now', readDate);
  if (!('document' in globalThis)) return;
  patches.replace('thread.Date', { value: virtualDateOf(threadGlobals.Date, ofLibrary), writable: true });
  if (hasBrowserPerformance()) patchPerformanceBelowBrowser(patches, clockOf);
}

/** The test also gets this object from node:perf_hooks, so it is virtual for every caller but vitest, which times tests with the browser's. */
function patchPerformanceBelowBrowser(patches: Patches, clockOf: ReplacementLookup<PatchedClock>): void {
  // vitest has saved the browser's function, so a call through this replacement needs no look at the stack.
  let isOfTest = false;
  patches.interceptUnlessSpied('performance.now', (real, self, args) => {
    isOfTest = true;
    try {
      return real.apply(self, args);
    } finally {
      isOfTest = false;
    }
  });
  const unlessOfRunner: ReplacementLookup<PatchedClock> = () => {
    if (isOfTest) return clockOf();
    const files = captureCallSites(unlessOfRunner, 2 * FRAMES).map((site) => site.getFileName() ?? '');
    const caller = files.find(
      (file, index) => !SERVES_TEST.test(file) && SERVES_TEST.test(files[index - 1] ?? ''),
    );
    return TIMES_TESTS.test(caller ?? '') ? undefined : clockOf();
  };
  patches.intercept(
    'thread.performance.now',
    substitutingHandler(unlessOfRunner, (clock) => clock.readMonotonicMs()),
  );
}
