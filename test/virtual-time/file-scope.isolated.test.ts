import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { startServer } from '../../src/index.js';
import { leaveFileScope } from '../../src/kit/virtual-time/context.js';
import { FileScope } from '../../src/kit/virtual-time/file-scope.js';
import { realMonotonicMs } from '../../src/server/io/natives.js';
import { client, server, sleep, timed } from './helpers.js';

const HOUR = 3_600_000;
const RealDate = Date;
const constructedMs = () => Date.parse(new Date().toISOString());
const [first, second] = [await startServer(), await startServer()];
const file = await FileScope.open([first.parts, second.parts], { maxHold: '1m' });

// As an application does when it is imported.
const columns = { paidAt: Date };
const redis = new Redis(first.url);
const startedAtMs = realMonotonicMs();
await sleep(20);
const importMs = realMonotonicMs() - startedAtMs;

beforeAll(() => file.beginTests());
beforeEach(({ task }) => file.beginTest(task.name));
afterAll(async () => {
  redis.disconnect();
  file.endTests();
  await file.close();
  await Promise.all([first.stop(), second.stop()]);
  expect(Date).toBe(RealDate);
});

describe('a whole file in virtual time', () => {
  it('imports at real speed', () => {
    expect(importMs).toBeGreaterThan(18);
  });

  it("jumps for a client from the import, beyond the runner's timeout", async () => {
    await redis.set('session', 'open', 'EX', 600);
    await sleep(599_000);
    expect(await redis.get('session')).toBe('open');
    await sleep(2000);
    expect(await redis.get('session')).toBeNull();
    expect([Date.now(), constructedMs()]).toEqual([first.now(), first.now()]);
    expect(columns.paidAt).toBe(Date);
  });

  it('is kept alive by an open client, and not by the clock', async () => {
    const timers = () => process.getActiveResourcesInfo().filter((type) => type === 'Timeout').length;
    await redis.ping();
    const held = timers();
    redis.stream.unref();
    await new Promise(process.nextTick);
    expect(timers()).toBe(held - 1);
    redis.stream.ref();
    expect(timers()).toBe(held);
  });

  it('takes a millisecond for a round trip, and what a nested call asks for', async () => {
    const tenCommands = async () => {
      for (let count = 0; count < 10; count++) await redis.ping();
    };
    expect(await timed(tenCommands)).toBe(10);
    expect(await first.inVirtualTime(() => timed(tenCommands), { roundTrip: '40ms' })).toBe(400);
    expect(await timed(tenCommands)).toBe(10);
  });

  it('keeps independent servers on one clock', async () => {
    const [one, other] = [client(first), client(second)];
    await Promise.all([
      one.set('lock', 'a', 'PX', 90_000),
      other.config('SET', 'notify-keyspace-events', 'Ex'),
    ]);
    const subscriber = client(second);
    await subscriber.subscribe('__keyevent@0__:expired');
    await other.set('lock', 'b', 'PX', 70_000);
    const times = [timed(() => one.blpop('none', 80)), timed(() => once(subscriber, 'message'))];
    expect((await Promise.all(times)).map((ms) => Math.round(ms / 100) * 100)).toEqual([80_000, 70_000]);
    await second.advance('2h');
    expect([await one.get('lock'), second.now()]).toEqual([null, first.now()]);
  });

  it('runs the waits of vitest in virtual time', async () => {
    const endMs = Date.now() + 60_000;
    await vi.waitUntil(() => Date.now() >= endMs, { timeout: HOUR, interval: 10_000 });
    await expect.poll(() => Date.now(), { timeout: HOUR, interval: 10_000 }).toBeGreaterThan(endMs + 60_000);
  });

  it('returns to virtual time after fake timers', () => {
    vi.setSystemTime(0);
    expect(Date.now()).toBe(0);
    vi.useRealTimers();
    vi.useFakeTimers({ now: 5 });
    expect(constructedMs()).toBe(5);
    vi.useRealTimers();
    expect([constructedMs(), Date]).toEqual([first.now(), columns.paidAt]);
  });

  it('runs at real speed beside a child process', async () => {
    // It ends only when a timer has fired, so a clock that stood still would hang the test.
    const child = promisify(execFile)(process.execPath, ['-e', 'process.stdin.resume()']);
    setTimeout(() => child.child.stdin?.end(), 5);
    expect(await Promise.race([child.then(() => 'child'), sleep(HOUR, 'timeout', { ref: false })])).toBe(
      'child',
    );
  });

  it('runs at real speed while another clock is in use', async () => {
    const other = await server();
    expect(await timed(() => other.inVirtualTime(() => sleep(24 * HOUR)))).toBeLessThan(HOUR);
    const realDateMs = await leaveFileScope(async () => Date.now());
    expect(first.now() - realDateMs).toBeGreaterThan(0);
  });

  it('draws random values from the seed and the name of the test, and says how to repeat them', () => {
    const ids = ['a', 'b', 'a'].map((name) => {
      file.beginTest(name);
      return randomUUID();
    });
    expect(new Set(ids).size).toBe(3);
    expect(file.noteOnFailure()).toBe(
      `To repeat its random values, start the nodes with seed: ${first.seed}.`,
    );
  });

  it('refuses a caller that is no known runner', async () => {
    const error = await new Promise((resolve) => {
      setImmediate(() => {
        try {
          resolve(file.beginTests());
        } catch (thrown) {
          resolve(thrown);
        }
      });
    });
    expect(error).toMatchObject({ code: 'UNSUPPORTED', message: expect.stringContaining('not recognised') });
  });

  describe('with a test that hangs', () => {
    let note = '';
    let hungMs = 0;

    it.fails('leaves it to the runner', { timeout: 500 }, async ({ onTestFinished }) => {
      const [timer, startMs] = [setInterval(() => undefined, 600_000), Date.now()];
      onTestFinished(() => {
        const pending = first.parts.calls.describe();
        clearInterval(timer);
        [note, hungMs] = [`${file.noteOnFailure()}\n${pending}`, Date.now() - startMs];
      });
      await new Promise(() => undefined);
    });

    afterAll(() => {
      expect(hungMs).toBeLessThan(2 * HOUR);
      expect(note).toMatch(/^The test was still waiting after \d+ ms of virtual time\./);
      expect(note).toMatch(/interval of 600000 ms\), set at .*file-scope\.isolated\.test\.ts/);
    });
  });
});

describe("timeouts: 'both'", () => {
  let inner: FileScope;
  let hungMs = 0;
  beforeAll(async () => {
    const nodes = await startServer();
    inner = await FileScope.open([nodes.parts], { timeouts: 'both' });
    return async () => {
      await inner.close();
      await nodes.stop();
      expect(hungMs).toBe(100_000);
    };
  });
  beforeEach(() => inner.beginTests());

  it('passes a test within its timeout', { timeout: 100_000 }, () => sleep(99_000));

  it.fails('fails a slower one in virtual time', { timeout: 100_000 }, async ({ onTestFinished }) => {
    const startMs = Date.now();
    onTestFinished(() => {
      hungMs = Date.now() - startMs;
    });
    await sleep(101_000, null, { ref: false });
  });
});
