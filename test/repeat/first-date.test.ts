/** A file's first date is never a round one, so that no plain timer of its imports is due at a whole second. */
import { expect, it } from 'vitest';
import { TestStartDates } from '../../src/kit/components/repeat/run-dates.js';
import { VirtualClock } from '../../src/server/time/virtual-clock.js';

it.each([
  [0, 1],
  [250, 251],
  [999, 999],
])(
  'a test file loaded at millisecond %i of a second starts its clock at millisecond %i, and gets the real date back',
  (realMs, firstMs) => {
    const clock = new VirtualClock(1e12 + realMs);
    const dates = TestStartDates.of(clock);
    const leave = dates.enter(false, true);
    expect([clock.nowMs(), dates.latest?.anchorMs]).toEqual([1e12 + firstMs, 1e12 + firstMs]);
    leave();
    expect(clock.nowMs()).toBe(1e12 + realMs);
  },
);
