/** A command in a client's offline queue touches no socket, so it is recognised by where its promise is created. */
import { captureCallSites } from './call-sites.js';

/** Where ioredis, iovalkey and node-redis create the promise of a command. */
const COMMAND = /[\\/](built[\\/]command|client[\\/]commands-queue)\.js$/i;
/** Those of Node.js's hooks, the constructor of Promise, and its caller. */
const FRAMES = 4;

/** Costs a stack trace. @param init the promise hook that is running. */
export function isCreatingCommand(init: (...args: never[]) => unknown): boolean {
  return captureCallSites(init, FRAMES).some((site) => COMMAND.test(site.getFileName() ?? ''));
}
