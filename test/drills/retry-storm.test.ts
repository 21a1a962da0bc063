/** A storm is told from patient clients by the gaps between its retries, also if the process stalls. */
import { expect, it } from 'vitest';
import { RetryStreak } from '../../src/drills/retry-storm.js';

/** Repeats the gaps for ten seconds. */
function isStorm(gapsMs: number[]): boolean {
  const streak = new RetryStreak();
  for (let atMs = 0, index = 0; atMs < 10_000; atMs += gapsMs[index++ % gapsMs.length]!)
    if (streak.add(atMs, null) !== null) return true;
  return false;
}

const times = (count: number, gapMs: number): number[] => Array(count).fill(gapMs);

it.for<[string, number[]]>([
  ['no stall', [10]],
  ['the short stalls of a loaded machine', [13, 16, 15, 34, 23, 19, 29, 11, 15, 57, 11, 12, 17, 39, 14]],
  ['a long stall each second', [...times(75, 10), 250]],
])('retries without a pause are a storm with %s', ([, gapsMs]) => {
  expect(isStorm(gapsMs)).toBe(true);
});

it.for<[string, number[]]>([
  ['one client that waits 50 ms', [50]],
  ['two such clients in turn', [15, 35]],
  ['four clients in turn that wait 100 ms', [25]],
  ['thirty clients that retry together', [...times(29, 1), 100]],
  ['bursts with a backoff between them', [...times(150, 10), 400]],
])('the retries of %s are no storm', ([, gapsMs]) => {
  expect(isStorm(gapsMs)).toBe(false);
});
