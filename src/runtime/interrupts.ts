/** Lets Ctrl-C end a call that blocks the thread. A runner's listener for SIGINT would otherwise have to wait for its end. */
import { runInThisContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { threadGlobals } from './thread.js';

const KEY = 'redis-test-cluster.interruptible';

/** Runs `block`. On SIGINT it returns early, and the process then gets that signal as usual. */
export function runUntilInterrupted(block: () => void): void {
  // Signals go to the main thread, which a blocked worker thread does not hold up.
  if (!isMainThread) {
    block();
    return;
  }
  const { process } = threadGlobals;
  Reflect.set(threadGlobals, Symbol.for(KEY), block);
  try {
    runInThisContext(`globalThis[Symbol.for('${KEY}')]()`, { breakOnSigint: true });
  } catch (error) {
    if (Object(error).code !== 'ERR_SCRIPT_EXECUTION_INTERRUPTED') throw error;
    process.kill(process.pid, 'SIGINT');
  } finally {
    Reflect.deleteProperty(threadGlobals, Symbol.for(KEY));
  }
}
