/** Guards the thread of module.register(), which Node.js starts without the class Worker and without our preload. */
import type { Patches } from '../../runtime/patches.js';
import { INHERITED, type Parent } from './inheritance.js';
import { PRELOAD } from './preload.js';

/**
 * The source of a module without hooks, which installs the redirects in the loader thread, even if that
 * thread is already running.
 */
const GUARDING_MODULE = `import { createRequire } from 'node:module';
import { setEnvironmentData } from 'node:worker_threads';
export function initialize([key, inheritance, preload]) {
  setEnvironmentData(key, inheritance);
  createRequire(preload)(preload);
}`;

export function patchModuleHooks(patches: Patches, boundaryOf: () => Parent | undefined): void {
  let isGuarded = PRELOAD === null;
  patches.intercept('module.register', (real, self, args) => {
    const boundary = isGuarded ? undefined : boundaryOf();
    // A child process needs nothing here, because its loader thread inherits the preload flag.
    if (boundary?.isInherited === false) {
      isGuarded = true;
      // The loader thread counts as a synchronous child, because this thread and its nodes block on it in
      // register(), require() and import.meta.resolve().
      const inheritance = JSON.stringify(boundary.handOver(process.env, true));
      real.call(self, `data:text/javascript,${encodeURIComponent(GUARDING_MODULE)}`, {
        data: [INHERITED, inheritance, PRELOAD],
      });
    }
    return real.apply(self, args);
  });
}
