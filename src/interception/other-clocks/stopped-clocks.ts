/** Blocks the thread without any time passing for virtual time, or for the timeouts of the test runner. */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { waitedTime } from '../../runners/waited-time.js';
import { blockThread } from '../../runtime/block-thread.js';
import { postponeFiringTimer, timerClockMs } from '../../runtime/internals/timers.js';
import { runUntilInterrupted } from '../../runtime/interrupts.js';
import { realMonotonicMs } from '../../runtime/natives.js';
import type { SkippingClock } from './skipping-clock.js';

/** The waits so far. `startMs` is on the clock of the real timers. */
const waits: { readonly startMs: number; readonly durationMs: number }[] = [];

/** Node.js has no list of its timers, so each one is postponed when it is about to fire. */
const postponing = createHook({
  trackPromises: false,
  before: () => postponeFiringTimer(executionAsyncResource(), waitedSince),
} as object);

export function waitWithClocksStopped(
  durationMs: number,
  applications: Iterable<{ readonly clock: SkippingClock }>,
): void {
  const restarts = [...applications].map(({ clock }) => clock.stop());
  const [startMs, realStartMs] = [timerClockMs(), realMonotonicMs()];
  runUntilInterrupted(() => blockThread(durationMs));
  const tookMs = Math.floor(realMonotonicMs() - realStartMs);
  for (const restart of restarts) restart(tookMs);
  waits.push({ startMs, durationMs: tookMs });
  waitedTime.totalMs += tookMs;
  postponing.enable();
}

/** Call it when no application is left. */
export function forgetWaits(): void {
  postponing.disable();
  waits.length = 0;
}

function waitedSince(sinceMs: number): number {
  return waits.reduce((sum, { startMs, durationMs }) => sum + (startMs >= sinceMs ? durationMs : 0), 0);
}
