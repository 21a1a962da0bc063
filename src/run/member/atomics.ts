/**
 * Makes the timeouts of Atomics.wait() and waitAsync() follow the shared clock. Their native timers are
 * invisible to async hooks.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { captureCallSites } from '../../runtime/call-sites.js';
import { startClientTimer } from '../../runtime/natives.js';
import type { Patches } from '../../runtime/patches.js';

/**
 * A long Atomics.wait() is split into short waits, between which the thread answers the launcher's polls.
 * This is the length of the first wait after a poll. It is short because the next poll follows at once. Each
 * further wait is twice as long, up to LONGEST_SLICE_MS.
 */
const FIRST_SLICE_MS = 0.2;
const LONGEST_SLICE_MS = 16;

/**
 * How long the patched Atomics.wait() waits for Atomics.notify() once the shared value has changed. The
 * notification may already be over: one from WebAssembly bypasses our patch, and so goes unnoticed.
 */
const NOTIFICATION_MS = 100;
const NOTIFICATIONS = 'redis-test-cluster.notifications';

const MODULE_HOOKS = 'node:internal/modules/esm/hooks';
/** The number of stack frames to capture: those of our wrappers, and their caller. */
const FRAMES = 6;

const [BEGUN, ENDED] = [0, 1];

/** How many calls of Atomics.notify() have begun and ended in all threads of the process. */
const notifications = (getEnvironmentData(NOTIFICATIONS) ??
  new Int32Array(new SharedArrayBuffer(8))) as Int32Array;
setEnvironmentData(NOTIFICATIONS, notifications);

export interface AtomicsWaitHost {
  /** The current time on the clock that all processes of the run share. */
  readonly nowMs: number;
  /** @returns whether the launcher awaits an answer. */
  isAsked(): boolean;
  answerWhileWaiting(untilMs: number): void;
  /** Called when Atomics.wait() ends, before the thread's code continues. */
  onWake(): void;
}

/**
 * Splits Atomics.wait() into short waits, and answers the launcher's polls between them. A waiting thread,
 * such as an idle pool worker, runs no event loop that could answer.
 */
export function patchAtomicsWait(patches: Patches, waiter: AtomicsWaitHost): void {
  patches.intercept('Atomics.wait', (real, self, [array, index, value, timeout]) => {
    const wait = (ms: number): unknown => real.call(self, array, index, value, ms);
    const begun = Atomics.load(notifications, BEGUN);
    const first = wait(0);
    const timeoutMs = Number.isNaN(Number(timeout)) ? Number.POSITIVE_INFINITY : Number(timeout);
    if (first !== 'timed-out' || timeoutMs <= 0) return first;
    // Node.js 20 waits here for its module loader thread. The launcher does not poll that thread, so the wait
    // stays in real time.
    if (isCalledByNode()) return wait(timeoutMs);
    const endMs = waiter.nowMs + timeoutMs;
    for (let sliceMs = FIRST_SLICE_MS; ; ) {
      // Read the launcher's poll before checking the shared value. Otherwise this thread could report itself
      // as idle although the value had changed before the poll.
      const isAsked = waiter.isAsked();
      const result = wait(isAsked ? 0 : Math.min(sliceMs, endMs - waiter.nowMs));
      // If the shared value has changed, wait briefly for the Atomics.notify() that follows. It would
      // otherwise wake the caller's next Atomics.wait() by mistake.
      for (let ms = 0; result === 'not-equal' && ms < NOTIFICATION_MS && !hasNotifiedSince(begun); ms++) {
        const present = Atomics.load(array as Int32Array, index as number);
        if (real.call(self, array, index, present, 1) === 'ok') break;
      }
      if (result !== 'timed-out' || waiter.nowMs >= endMs) {
        waiter.onWake();
        // Return 'ok' instead of 'not-equal'. The value has changed between two of our short waits, so one
        // uninterrupted Atomics.wait() would have been notified and returned 'ok'.
        return result === 'timed-out' ? result : 'ok';
      }
      if (isAsked) waiter.answerWhileWaiting(endMs);
      sliceMs = isAsked ? FIRST_SLICE_MS : Math.min(2 * sliceMs, LONGEST_SLICE_MS);
    }
  });
}

function isCalledByNode(): boolean {
  return captureCallSites(isCalledByNode, FRAMES).some((site) => site.getFileName() === MODULE_HOOKS);
}

function hasNotifiedSince(begun: number): boolean {
  const ended = Atomics.load(notifications, ENDED);
  return ended !== begun && ended === Atomics.load(notifications, BEGUN);
}

/**
 * Counts the calls of Atomics.notify(), and makes the timeout of Atomics.waitAsync() follow the shared clock.
 * @param atomics the Atomics object of the thread or of a sandbox.
 */
export function patchAtomicsNotify(patches: Patches, onWake: () => void, atomics: object): void {
  patches.intercept(
    'Atomics.notify',
    (real, self, args) => {
      Atomics.add(notifications, BEGUN, 1);
      try {
        return real.apply(self, args);
      } finally {
        Atomics.add(notifications, ENDED, 1);
      }
    },
    atomics,
  );
  patches.intercept(
    'Atomics.waitAsync',
    (real, self, args) => {
      const result = real.apply(self, args) as { readonly async: boolean; readonly value: Promise<string> };
      if (!result.async) return result;
      const timeoutMs = Number(args[3]);
      const value = new Promise<string>((resolve) => {
        const timer =
          timeoutMs < 2 ** 31 ? startClientTimer(timeoutMs, () => resolve('timed-out')) : undefined;
        void result.value.then((outcome) => {
          onWake();
          timer?.cancel();
          resolve(outcome);
        });
      });
      return { async: true, value };
    },
    atomics,
  );
}
