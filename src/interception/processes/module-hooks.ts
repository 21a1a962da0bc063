/**
 * Installs the Redis address redirects in the loader thread of module.register(). Node.js starts that thread
 * without the Worker class and without our preload script, so it would otherwise miss them.
 */
import type { Patches } from '../../runtime/patches.js';
import { REDIRECTS_VARIABLE, type RedirectParent } from './inheritance.js';
import { PRELOAD_PATH } from './preload.js';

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

export function patchModuleHooks(patches: Patches, redirectorOf: () => RedirectParent | undefined): void {
  let isGuarded = PRELOAD_PATH === null;
  patches.intercept('module.register', (real, self, args) => {
    const redirector = isGuarded ? undefined : redirectorOf();
    // A child process needs nothing here, because its loader thread inherits the preload flag.
    if (redirector?.isInherited === false) {
      isGuarded = true;
      // Treat the loader thread like a child of spawnSync(), which the nodes cannot answer. The nodes run in
      // this thread, which waits for the loader thread in register(), require() and import.meta.resolve().
      const inheritance = JSON.stringify(redirector.handOver(process.env, true));
      real.call(self, `data:text/javascript,${encodeURIComponent(GUARDING_MODULE)}`, {
        data: [REDIRECTS_VARIABLE, inheritance, PRELOAD_PATH],
      });
    }
    return real.apply(self, args);
  });
}
