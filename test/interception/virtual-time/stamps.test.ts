import { uptime } from 'node:os';
import { createHistogram, monitorEventLoopDelay } from 'node:perf_hooks';
import { createContext, runInContext, runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { server, sleep } from './helpers.js';

const HOUR = 3_600_000;
const inVirtualTime = async (action: () => Promise<void>) => (await server()).inVirtualTime(action);

describe('the times that Node.js takes from its own clock', () => {
  it('are virtual on an event, also if it is first read after a jump', () =>
    inVirtualTime(async () => {
      await sleep(HOUR);
      const [startMs, early] = [performance.now(), new Event('early')];
      await sleep(HOUR);
      expect([early.timeStamp, new Event('late').timeStamp]).toEqual([
        expect.closeTo(startMs, 1),
        expect.closeTo(startMs + HOUR, 1),
      ]);
    }));

  it('are virtual on a file that has no date of its own', () =>
    inVirtualTime(async () => {
      await sleep(HOUR);
      expect(new File([], 'a').lastModified).toBe(Date.now());
      expect(new File([], 'a', { lastModified: 5 }).lastModified).toBe(5);
    }));

  it('are virtual in histograms, but not in the uptime of the machine', () =>
    inVirtualTime(async () => {
      const [histogram, startSeconds] = [createHistogram(), uptime()];
      histogram.recordDelta();
      await performance.timerify(() => sleep(5000), { histogram })();
      histogram.recordDelta();
      const seconds = [histogram.min / 1e9, histogram.max / 1e9];
      expect([histogram.count, ...seconds.map(Math.round)]).toEqual([2, 5, 5]);
      await sleep(HOUR);
      expect(uptime() - startSeconds).toBeLessThan(3600);
    }));

  it('are virtual in the fields of a timer, which can change its period', () =>
    inVirtualTime(async () => {
      let runs = 0;
      const timer = setInterval(() => Reflect.set(timer, '_repeat', ++runs < 2 ? 200 : null), 20);
      expect(timer).toMatchObject({ _idleStart: expect.closeTo(performance.now(), 1), _idleTimeout: 20 });
      await sleep(219);
      expect(runs).toBe(1);
      await sleep(1000);
      expect(runs).toBe(2);
    }));

  it('count a jump as idle time of the event loop', () =>
    inVirtualTime(async () => {
      const before = performance.eventLoopUtilization();
      await sleep(HOUR);
      const { idle, utilization } = performance.eventLoopUtilization(before);
      expect(Math.round(idle)).toBeGreaterThanOrEqual(HOUR);
      expect(utilization).toBeLessThan(0.1);
    }));

  it('count a busy loop as a delay of the event loop, also before the first real sample', () =>
    inVirtualTime(async () => {
      const monitor = monitorEventLoopDelay({ resolution: 20 });
      monitor.enable();
      await sleep(100);
      const before = performance.eventLoopUtilization();
      for (const endMs = Date.now() + 60; Date.now() < endMs; );
      await sleep(1);
      monitor.disable();
      expect(monitor.max).toBeGreaterThan(50e6);
      expect(monitor.percentile(100)).toBe(monitor.max);
      expect(monitor.percentile(25)).toBe(20e6);
      expect(performance.eventLoopUtilization(before).idle).toBeLessThan(60);
      monitor.reset();
      expect(monitor.count).toBe(0);
    }));

  it('are virtual in new and earlier contexts of node:vm, and real again afterwards', async () => {
    const earlier = createContext();
    await inVirtualTime(async () => {
      await sleep(HOUR);
      expect(runInNewContext('Date.now()')).toBe(Date.now());
      expect(runInContext('new Date().getTime()', earlier)).toBe(Date.now());
      expect(runInNewContext('Date.now()', { Date: { now: () => 5 } })).toBe(5);
    });
    expect(runInContext('Date.now()', earlier)).toBeLessThanOrEqual(Date.now());
  });
});
