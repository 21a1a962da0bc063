import { expect, it, onTestFinished, vi } from 'vitest';
import { ScheduleRunner } from '../../src/explore/runner.js';
import { explore } from '../../src/index.js';
import { SLOW } from '../support/slow.js';
import { failureOf, scenarioOf, virtualTimeOptions } from './support.js';

/** No option shortens the real minute after which a run in virtual time is given up. */
function limitRealTime(
  limitOf: (schedule: Parameters<ScheduleRunner['run']>[0]) => number | undefined,
): void {
  const { run } = ScheduleRunner.prototype;
  const spy = vi.spyOn(ScheduleRunner.prototype, 'run').mockImplementation(function (
    this: ScheduleRunner,
    schedule,
    options,
  ) {
    const realTimeoutMs = limitOf(schedule);
    return run.call(this, schedule, realTimeoutMs === undefined ? options : { ...options, realTimeoutMs });
  });
  onTestFinished(() => spy.mockRestore());
}

it("explore() runs defer() callbacks soon after a run's real-time limit, even while a loop keeps blocking the thread", async () => {
  limitRealTime(() => 20);
  const passes: number[] = [];
  const exploring = explore({ standalone: true, virtualTime: true }, async ({ defer }) => {
    let count = 0;
    let isOver = false;
    defer(() => {
      isOver = true;
      passes.push(count);
    });
    for (; !isOver; count++) {
      await new Promise(setImmediate);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  });
  await expect(exploring).rejects.toThrow('20 ms of real time');
  expect(passes.map((count) => count < 500)).toEqual([true]);
});

it('explore() names the error that a loop retries without a pause, and asks for a sleep', SLOW, async () => {
  limitRealTime(({ faults }) => (faults.length > 0 ? 1500 : undefined));
  const scenario = scenarioOf(async (redis) => {
    const isRefused = ({ message }: Error) => message.startsWith('READONLY');
    let attempt = 0;
    while (await redis.set('a', attempt).then(() => false, isRefused)) attempt++;
  });
  const { findings } = await failureOf(explore({ ...virtualTimeOptions('failover'), replicas: 1 }, scenario));
  expect(findings).toMatchObject([
    { cause: 'error-reply', remedy: expect.stringMatching(/READONLY.*sleep/) },
  ]);
  expect(findings[0]?.remedy).not.toContain('use virtualTime');
});
