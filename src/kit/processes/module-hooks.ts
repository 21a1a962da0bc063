/**
 * Installs the Redis address redirects in the loader thread of module.register(). Node.js starts that thread
 * without the Worker class and without our preload script, so it would otherwise miss them.
 */
import type { Patches } from '../../runtime/patches.js';
import { INHERITED, type Parent } from './inheritance.js';
import { PRELOAD } from './preload.js';

/**
 * The source of a module that is passed to module.register() only to run code in the loader thread. It
 * installs the address redirects there, even if the thread is already running.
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
      // Treat the loader thread like a child of spawnSync(), which the nodes cannot answer. The nodes run in
      // this thread, which waits for the loader thread in register(), require() and import.meta.resolve().
      const inheritance = JSON.stringify(boundary.handOver(process.env, true));
      real.call(self, `data:text/javascript,${encodeURIComponent(GUARDING_MODULE)}`, {
        data: [INHERITED, inheritance, PRELOAD],
      });
    }
    return real.apply(self, args);
  });
}
