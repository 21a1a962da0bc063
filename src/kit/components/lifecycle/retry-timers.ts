/**
 * Tracks the timers with which ioredis and node-redis in this thread wait to reconnect, or to send a command
 * again. A client without such a timer is ready or closed, which cannot be seen from the server's side.
 * Firing the timers early ends a backoff that could outlast the test runner's timeout for a hook.
 */
import { type AsyncHook, createHook, type HookCallbacks } from 'node:async_hooks';
import { captureCallSites, isUserlandFrame } from '../../../runtime/call-sites.js';
import { isClientFile } from '../../../runtime/client-files.js';
import { DetachedTimeout, RunningTimeout } from '../../../runtime/internals/timers.js';
import { LIBRARIES, RETRY_SLEEP_FILES } from '../../../runtime/libraries.js';
import { SavedAsyncContext } from '../../../runtime/saved-context.js';
import { type FakeClock, timersOf } from '../../../server/io/fake-timers.js';

/**
 * The number of stack frames to capture: enough to get from the async hook through Node.js to the function
 * that sleeps.
 */
const STACK_FRAMES = 8;

export class RetryTimers {
  /**
   * Whether to look for retries that sleep on a promise, as in node-redis. That costs a stack trace per
   * sleep, so it is set only where such a client can exist.
   */
  includesSleeps = false;
  /**
   * Whether any retry timer has been seen. If not, retries may be turned off, and the application may
   * reconnect by itself.
   */
  areInUse = false;
  /**
   * The retry timers, each with the async context in which it was set. In virtual time, a timer must fire in
   * that context, so that the client reconnects in memory instead of over a real socket.
   */
  #timers: { readonly timeout: RunningTimeout; readonly context: SavedAsyncContext }[] = [];
  readonly #hook: AsyncHook;

  /** Notes the timers that are set from now on. */
  constructor() {
    const init = (_id: number, type: string, _trigger: number, timer: object): void => {
      if (type !== 'Timeout' || !this.#isRetry(DetachedTimeout.callbackOf(timer), init)) return;
      this.areInUse = true;
      this.#timers = this.#timers.filter(({ timeout }) => !timeout.hasEnded);
      this.#timers.push({ timeout: new RunningTimeout(timer), context: new SavedAsyncContext() });
    };
    this.#hook = createHook({ init, trackPromises: false } as HookCallbacks).enable();
  }

  get arePending(): boolean {
    return this.#timers.some(({ timeout }) => !timeout.hasEnded) || fakeRetries().length > 0;
  }

  /** Returns a function that tells whether the retries that are pending now have all been made. */
  watchPending(): () => boolean {
    const timers = [...this.#timers];
    return () => timers.every(({ timeout }) => timeout.hasEnded);
  }

  /**
   * Fires the pending retry timers now. That includes those among the fake timers of sinon, Jest or vitest,
   * which would be lost when the test turns them off.
   */
  fire(): void {
    for (const { timeout, context } of this.#timers.splice(0))
      context.runInAsyncScope(() => timeout.fireNow());
    for (const { id, func } of fakeRetries()) {
      fakeClock().clearTimeout?.(id);
      func();
    }
  }

  stop(): void {
    this.#hook.disable();
  }

  #isRetry(callback: unknown, hook: (...args: never[]) => void): boolean {
    if (typeof callback !== 'function') return false;
    const source = Function.prototype.toString.call(callback);
    if (!source.endsWith('[native code] }')) return LIBRARIES.ioredis.retry.test(source);
    // Recognise a sleep of the form `setTimeout(resolve, ms)`. Both `resolve` and bound functions print as
    // native code, but only `resolve` has an empty name.
    if (!this.includesSleeps || callback.name !== '') return false;
    const file = captureCallSites(hook, STACK_FRAMES).find(isUserlandFrame)?.getFileName() ?? '';
    return RETRY_SLEEP_FILES.test(file) && isClientFile(file);
  }
}

function fakeClock(): FakeClock {
  return Object(globalThis.setTimeout).clock ?? {};
}

function fakeRetries(): ReturnType<typeof timersOf> {
  return timersOf(fakeClock()).filter(({ func }) => LIBRARIES.ioredis.retry.test(String(func)));
}
