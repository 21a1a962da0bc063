/** Puts the waits of Atomics on the common clock. They have timers of their own, and end without a callback. */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { captureCallSites } from '../../runtime/call-sites.js';
import { startClientTimer } from '../../runtime/natives.js';
import type { Patches } from '../../runtime/patches.js';

/** A slice is short after a question, because the next one follows at once, and grows while the launcher is silent. */
const FIRST_SLICE_MS = 0.2;
const LONGEST_SLICE_MS = 16;

/** Real time for which a changed value waits for its notification. That of WebAssembly is not counted, and may have been missed. */
const NOTIFICATION_MS = 100;
const NOTIFICATIONS = 'redis-test-cluster.notifications';

const MODULE_HOOKS = 'node:internal/modules/esm/hooks';
/** Those of our wrappers, and their caller. */
const FRAMES = 6;

const [BEGUN, ENDED] = [0, 1];

/** How many calls of Atomics.notify() have begun and ended in all threads of the process. */
const notifications = (getEnvironmentData(NOTIFICATIONS) ??
  new Int32Array(new SharedArrayBuffer(8))) as Int32Array;
setEnvironmentData(NOTIFICATIONS, notifications);

export interface Waiter {
  /** On the common clock. */
  readonly nowMs: number;
  /** @returns whether the launcher awaits an answer. */
  isAsked(): boolean;
  answerWhileWaiting(untilMs: number): void;
  /** The code of the thread goes on. */
  onWake(): void;
}

/** A thread in Atomics.wait(), such as one of an idle pool, has no event loop. It waits in slices, and answers between them. */
export function patchWait(patches: Patches, waiter: Waiter): void {
  patches.intercept('Atomics.wait', (real, self, [array, index, value, timeout]) => {
    const wait = (ms: number): unknown => real.call(self, array, index, value, ms);
    const begun = Atomics.load(notifications, BEGUN);
    const first = wait(0);
    const timeoutMs = Number.isNaN(Number(timeout)) ? Number.POSITIVE_INFINITY : Number(timeout);
    if (first !== 'timed-out' || timeoutMs <= 0) return first;
    // Node.js 20 waits like this for the thread of module hooks, which works meanwhile and is no member.
    if (isCalledByNode()) return wait(timeoutMs);
    const endMs = waiter.nowMs + timeoutMs;
    for (let sliceMs = FIRST_SLICE_MS; ; ) {
      // The value is looked at after the question, so that the answer covers every change before it.
      const isAsked = waiter.isAsked();
      const result = wait(isAsked ? 0 : Math.min(sliceMs, endMs - waiter.nowMs));
      // A store alone wakes nobody. A thread that went on now would take the notification that follows for the next one.
      for (let ms = 0; result === 'not-equal' && ms < NOTIFICATION_MS && !hasNotifiedSince(begun); ms++) {
        const present = Atomics.load(array as Int32Array, index as number);
        if (real.call(self, array, index, present, 1) === 'ok') break;
      }
      if (result !== 'timed-out' || waiter.nowMs >= endMs) {
        waiter.onWake();
        // A value that has changed between two slices stands for the notification that was missed.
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

/** @param atomics those of the thread or of a sandbox. */
export function patchNotifications(patches: Patches, onWake: () => void, atomics: object): void {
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
