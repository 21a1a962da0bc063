/** Keeps the real time in which virtual time waits for another clock out of the runner's timeouts. */
import { realMonotonicMs } from '../runtime/natives.js';
import { perThread } from '../runtime/thread.js';

/** A timer can fire this much earlier than a clock with fractions of a millisecond expects. */
const ROUNDING_MS = 5;

/** The total of this thread's waits, and the number of timeouts that virtual time has fired. */
export const waitedTime = perThread('waited time', (realm) =>
  Object.assign(new realm.Object(), { totalMs: 0, firedTimeouts: 0 }),
);

/**
 * Call it when a test or a hook begins. At its end, vitest and Mocha compare its real duration with the timeout.
 * @returns a function that tells whether it has exceeded a timeout only by such waits.
 */
export function watchWaitedTime(): (timeoutMs: number) => boolean {
  const [startMs, { totalMs, firedTimeouts }] = [realMonotonicMs(), waitedTime];
  return (timeoutMs) => {
    const waitedMs = waitedTime.totalMs - totalMs;
    if (waitedMs === 0 || waitedTime.firedTimeouts !== firedTimeouts) return false;
    return realMonotonicMs() - startMs - waitedMs < timeoutMs - ROUNDING_MS;
  };
}
