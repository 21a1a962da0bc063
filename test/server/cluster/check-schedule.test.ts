import { describe, expect, it } from 'vitest';
import { NodeCheckSchedule } from '../../../src/server/cluster/periodic/check-schedule.js';
import { Random } from '../../../src/server/time/random.js';

const PLACES = 8;

describe("the schedule of the cron's node checks", () => {
  it('returns the same due nodes as a full scan, in order', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = new Random(seed);
      const schedule = new NodeCheckSchedule();
      schedule.begin(PLACES);
      const dueAtMs = new Array<number>(PLACES).fill(0);
      const set = (place: number, timeMs: number): void => {
        schedule.set(place, timeMs);
        dueAtMs[place] = timeMs;
      };
      for (let nowMs = 100; nowMs < 10_000; nowMs += 100) {
        const expected = [...dueAtMs.keys()].filter((place) => (dueAtMs[place] as number) <= nowMs);
        const due = schedule.take(nowMs);
        expect(due, `seed ${seed} at ${nowMs}`).toEqual(expected);
        for (const place of due) {
          // Something may happen to a node while the cron looks at it, or at another one.
          if (random.below(4) === 0) set(random.below(PLACES), 0);
          set(place, random.below(3) === 0 ? 0 : nowMs + random.below(1500));
        }
        if (random.below(5) === 0) set(random.below(PLACES), 0);
      }
    }
  });
});
