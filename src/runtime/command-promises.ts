/** A command in a client's offline queue touches no socket, so it is recognised by where its promise is created. */
import { type CallSites, captureCallSites } from './call-sites.js';
import { COMMAND_FILES, CONNECTING_CODE } from './libraries.js';

/** Those of Node.js's hooks, the constructor of Promise, and its caller. */
const FRAMES = 4;

/** Costs a stack trace. @param init the promise hook that is running. */
export function isCreatingCommandPromise(init: (...args: never[]) => unknown): boolean {
  return captureCallSites(init, FRAMES).some((site) => COMMAND_FILES.test(site.getFileName() ?? ''));
}

/** Whether a client has created a command for itself, as when it asks a Sentinel for the primary. */
export function isClientsOwnCommand(sites: CallSites): boolean {
  const { files, methods } = CONNECTING_CODE;
  return sites.some(
    (site) => files.test(site.getFileName() ?? '') || methods.test(site.getFunctionName() ?? ''),
  );
}
