/**
 * Explains a timeout under fake timers. This is separate from fake-timers.ts so that it can load on demand.
 */
import { EXCLUDE_NEXT_TICK_ADVICE, type FakeClock, timersOf } from './fake-timers.js';

/**
 * Advice for the error message of a timeout, if fake timers keep back a callback of process.nextTick or
 * setImmediate. A spy and the legacy timers of Jest replace those functions too, but they still run the
 * callbacks.
 */
export function remediesForFakedTicks(): string[] {
  const { clock } = process.nextTick as { readonly clock?: FakeClock };
  if (!clock?.jobs?.length && !timersOf(clock ?? {}).some(({ immediate }) => immediate)) return [];
  return [
    `process.nextTick is faked, which can keep a Redis client from connecting. ${EXCLUDE_NEXT_TICK_ADVICE}`,
  ];
}
