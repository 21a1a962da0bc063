/** Guards the thread of module.register(), which Node.js starts without the class Worker and without our preload. */
import type { Patches } from '../../runtime/patches.js';
import { INHERITED, type Parent } from './inheritance.js';
import { PRELOAD } from './preload.js';

/** A module without hooks, which loads the guard into that thread whether it is running already or not. */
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
    // A descendant has the preload in its flags, and so has that thread.
    if (boundary?.isInherited === false) {
      isGuarded = true;
      // This thread waits for the hooks in register(), require() and import.meta.resolve(), so the nodes could not answer them.
      const inheritance = JSON.stringify(boundary.handOver(process.env, true));
      real.call(self, `data:text/javascript,${encodeURIComponent(GUARDING_MODULE)}`, {
        data: [INHERITED, inheritance, PRELOAD],
      });
    }
    return real.apply(self, args);
  });
}
