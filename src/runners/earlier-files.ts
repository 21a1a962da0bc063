/** Recognises the code that an earlier test file has left running, where each file has a sandbox and a copy of this module. */
import { executionAsyncResource } from 'node:async_hooks';
import { perThread, threadGlobals } from '../runtime/thread.js';
import { sandboxOf } from './test-files.js';

/** The `Object.prototype` of each sandbox that has used virtual time. */
const sandboxes = perThread('sandboxes in virtual time', (realm) => new realm.WeakSet<object>());
const own = Object.prototype;
const isInSandbox = own !== threadGlobals.Object.prototype;
if (isInSandbox) sandboxes.add(own);

/**
 * Whether a new timer was set by code that an earlier test file has left running.
 * @param callback the timer's callback. A sleep of node:timers/promises has none of its own, so the running
 * promise identifies its file.
 */
export function isFromEarlierTestFile(callback: unknown): boolean {
  const sandbox = isInSandbox ? sandboxOf([callback, executionAsyncResource()]) : undefined;
  return sandbox !== undefined && sandbox !== own && sandboxes.has(sandbox);
}
