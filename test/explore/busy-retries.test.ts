import { expect, it, onTestFinished, vi } from 'vitest';
import { explore } from '../../src/index.js';
import { Runner } from '../../src/kit/explore/runner.js';
import { SLOW } from '../support/slow.js';
import { failureOf, scenarioOf, virtual } from './support.js';

it('names the error that a loop retries without a pause, and asks for a sleep', SLOW, async () => {
  // No option shortens the real minute after which a run in virtual time is given up.
  const { run } = Runner.prototype;
  const spy = vi.spyOn(Runner.prototype, 'run').mockImplementation(function (
    this: Runner,
    schedule,
    options,
  ) {
    return run.call(
      this,
      schedule,
      schedule.faults.length > 0 ? { ...options, realTimeoutMs: 1500 } : options,
    );
  });
  onTestFinished(() => spy.mockRestore());
  const scenario = scenarioOf(async (redis) => {
    const isRefused = ({ message }: Error) => message.startsWith('READONLY');
    let attempt = 0;
    while (await redis.set('a', attempt).then(() => false, isRefused)) attempt++;
  });
  const { findings } = await failureOf(explore({ ...virtual('failover'), replicas: 1 }, scenario));
  expect(findings).toMatchObject([
    { cause: 'error-reply', remedy: expect.stringMatching(/READONLY.*sleep/) },
  ]);
  expect(findings[0]?.remedy).not.toContain('use virtualTime');
});
