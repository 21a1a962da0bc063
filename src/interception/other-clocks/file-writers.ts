/**
 * Lets a thread write its file before the test reads it. A logger such as pino hands each line to an unref()ed
 * worker through shared memory, and nothing tells when that has written it. Holding the clock after each line
 * would end the skipping, so only a read waits.
 */

import { blockThread } from '../../runtime/block-thread.js';
import { realMonotonicMs } from '../../runtime/natives.js';
import type { Patches } from '../../runtime/patches.js';
import { isFileCallOfUser } from '../../runtime/real-files.js';
import type { DateTie } from './date-tie.js';
import type { SkippingClock } from './skipping-clock.js';

/** A thread gets as much real time as has passed for the test since it was woken, but no more than this. */
const MAX_WORK_MS = 100;
const READS = [
  'open',
  'openFileHandle',
  'readFileUtf8',
  'stat',
  'existsSync',
  'readdir',
  'ReadFileJob.prototype.run',
] as const;

interface Reader {
  readonly clock: SkippingClock;
  readonly tie: Pick<DateTie, 'isAsked'>;
}

export function waitForFileWriters(patches: Patches, readerOf: () => Reader | undefined): void {
  let woken: { clock: SkippingClock; virtualMs: number; realMs: number } | null = null;
  /** The real time until which the threads may be at work. */
  let untilMs = 0;
  const update = (): void => {
    if (woken === null) return;
    const passedMs = woken.clock.monotonicMs - woken.virtualMs;
    untilMs = Math.max(untilMs, woken.realMs + Math.min(passedMs, MAX_WORK_MS));
  };
  patches.intercept('Atomics.notify', (real, self, args) => {
    const clock = readerOf()?.clock;
    update();
    if (clock !== undefined) woken = { clock, virtualMs: clock.monotonicMs, realMs: realMonotonicMs() };
    return real.apply(self, args);
  });
  for (const name of READS)
    patches.intercept(`fs_binding.${name}`, (real, self, args) => {
      // During advance() or a drill, it is the application that reads, and it may do so in each request.
      if (woken !== null && readerOf()?.tie.isAsked === false && isFileCallOfUser()) {
        update();
        blockThread(untilMs - realMonotonicMs());
      }
      return real.apply(self, args);
    });
}
