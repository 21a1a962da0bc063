/** A command in a client's offline queue touches no socket, so it is recognised by where its promise is created. */
import { captureCallSites } from './call-sites.js';
import { COMMAND_FILES } from './libraries.js';

/** Those of Node.js's hooks, the constructor of Promise, and its caller. */
const FRAMES = 4;

/** Costs a stack trace. @param init the promise hook that is running. */
export function isCreatingCommandPromise(init: (...args: never[]) => unknown): boolean {
  return captureCallSites(init, FRAMES).some((site) => COMMAND_FILES.test(site.getFileName() ?? ''));
}
