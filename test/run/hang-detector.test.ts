import { expect, it } from 'vitest';
import { HangDetector } from '../../src/run/launcher/hang-detector.js';

/** Jumps from one timer to the next, as a worker that polls Redis makes them. @returns the number of jumps at full speed. */
function fastJumps(
  goalAt: (nowMs: number) => number | null,
  between?: (detector: HangDetector) => void,
): number {
  const detector = new HangDetector();
  for (let jumps = 0; jumps < 50_000; jumps++) {
    if (detector.judge({ gapMs: 1000, isAwaited: true, goalMs: goalAt(1000 * jumps) }) !== 'jump')
      return jumps;
    detector.onJump(1000);
    detector.onTraffic();
    between?.(detector);
  }
  return Number.POSITIVE_INFINITY;
}

it('the hang detector slows down clock jumps if only an interval or a self-restarting timer is firing', () => {
  expect([fastJumps(() => null), fastJumps((nowMs) => nowMs + 1000)]).toEqual([10_001, 10_001]);
});

it('the hang detector does not slow down clock jumps while one long timer is awaited, or the run makes progress', () => {
  expect(fastJumps(() => 1e9)).toBe(Number.POSITIVE_INFINITY);
  expect(
    fastJumps(
      () => null,
      (detector) => detector.onProgress(),
    ),
  ).toBe(Number.POSITIVE_INFINITY);
});

it('the hang detector stops clock jumps after a day without a Redis command, until the next command', () => {
  const detector = new HangDetector();
  const prospect = { gapMs: 3_600_000, isAwaited: true, goalMs: null };
  for (let hours = 0; hours < 25; hours++) detector.onJump(3_600_000);
  expect(detector.judge(prospect)).toBe('stop');
  detector.onTraffic();
  expect(detector.judge(prospect)).toBe('jump');
});
