/** Lets the clock of a whole file count the time for which a synchronous call has blocked the thread. */
import { captureCallSites } from '../../../runtime/call-sites.js';
import { filePatternForRole, LIBRARIES } from '../../../runtime/libraries.js';
import { realMonotonicMs } from '../../../runtime/natives.js';
import type { Patches } from '../../../runtime/patches.js';
import type { PatchHandler } from '../../../runtime/registry.js';
import { warn } from '../../../runtime/warning.js';
import { currentApplication } from '../context.js';

/**
 * A blocking call such as execSync() advances the clock by its real duration, rounded down to a multiple of
 * this, so that runs with quick calls repeat. Once a test's quick calls add up to this much, it may be
 * polling with them, and further calls are not rounded.
 */
const STEP_MS = 1000;
const COMPILERS = filePatternForRole('compiler');
/** The number of stack frames that reach from our handler through node:child_process to the caller. */
const FRAMES = 10;

export function patchBlockingWaits(patches: Patches): void {
  const counting: PatchHandler = (real, self, args) => {
    const application = currentApplication();
    if (application?.ownsThread !== true) return real.apply(self, args);
    const { clock } = application;
    application.beforeOutgoingMessage();
    clock.syncWithRealTime();
    const [startMs, realStartMs] = [clock.monotonicMs, realMonotonicMs()];
    const outcome = real.apply(self, args);
    const realMs = realMonotonicMs() - realStartMs;
    const isCompiler = (site: NodeJS.CallSite): boolean => COMPILERS.test(site.getFileName() ?? '');
    if (captureCallSites(counting, FRAMES).some(isCompiler)) return outcome;
    const stepMs = application.shortBlocksMs < STEP_MS ? STEP_MS : 1;
    // An Atomics.wait() that times out is a sleep, and takes exactly its timeout.
    const tookMs =
      outcome === 'timed-out' ? Math.floor(Number(args[3])) : Math.floor(realMs / stepMs) * stepMs;
    if (outcome === 'timed-out') application.slowClock.blockingSleepsMs += realMs;
    if (tookMs > 0) clock.waitUntil(startMs + tookMs);
    else application.shortBlocksMs += realMs;
    return outcome;
  };
  patches.intercept('Atomics.wait', counting);
  patches.intercept('spawn_sync.spawn', counting);
  patches.intercept('process.dlopen', (real, self, args) => {
    // Node.js cannot run setImmediate() callbacks within one another, and the clock runs the application in such callbacks.
    if (String(args[1]).endsWith(LIBRARIES.deasync.addon))
      warn(
        'deasync runs the event loop inside a call, which can hang or crash in virtual time. Use redis-test-cluster run. virtualTime: false helps only if deasync waits for no Redis command.',
      );
    return real.apply(self, args);
  });
}
