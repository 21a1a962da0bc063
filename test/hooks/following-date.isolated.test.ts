import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Queue, Worker } from 'bullmq';
import { Cluster } from 'ioredis';
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { serverTest, useCluster, useServer } from '../../src/hooks/vitest.js';
import { startServer } from '../../src/index.js';
import { realNowMs } from '../../src/runtime/natives.js';
import { sleep } from '../kit/virtual-time/helpers.js';

const HOUR = 3_600_000;
const RealDate = Date;
const hoursAhead = (dateMs = Date.now()): number => Math.round((dateMs - realNowMs()) / HOUR) + 0;

afterEach(() => void vi.useRealTimers());

describe('with a hook', () => {
  const server = useServer();

  it.for([1, 2])('test %i begins at the real date, which then follows the nodes', async () => {
    expect(hoursAhead()).toBe(0);
    let hasFired = false;
    const timer = setTimeout(() => (hasFired = true), HOUR);
    await server.advance('48h');
    clearTimeout(timer);
    const [beforeMs, nodesMs, afterMs] = [Date.now(), server.now(), Date.now()];
    expect([beforeMs <= nodesMs, nodesMs <= afterMs, hasFired]).toEqual([true, true, false]);
    expect([hoursAhead(), hoursAhead(Date.parse(new Date().toISOString()))]).toEqual([48, 48]);
    const format = new Intl.DateTimeFormat('en');
    expect(format.format()).not.toBe(format.format(realNowMs()));
  });

  it('reset() returns to the real date, unless it does not rewind', async () => {
    await server.advance('2h');
    await server.reset({ rewind: false });
    expect(hoursAhead()).toBe(2);
    await server.reset();
    expect(hoursAhead()).toBe(0);
  });

  it('the date follows a paused clock too', async () => {
    server.pause();
    await server.advance('2h');
    expect(hoursAhead()).toBe(2);
  });

  it('a file ages, and a new one is new', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'rtc-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'old'), '');
    await server.advance('2h');
    writeFileSync(join(folder, 'new'), '');
    expect(['old', 'new'].map((name) => hoursAhead(statSync(join(folder, name)).mtimeMs))).toEqual([0, 2]);
  });

  it('a delayed job of BullMQ runs', async () => {
    const connection = { host: server.host, port: server.port };
    const queue = new Queue('mail', { connection });
    const worker = new Worker('mail', async () => 'sent', { connection });
    onTestFinished(async () => void (await Promise.all([queue.close(), worker.close()])));
    const completed = new Promise((resolve) => worker.once('completed', (_, result) => resolve(result)));
    await queue.add('remind', {}, { delay: 120_000 });
    await server.advance('2m');
    expect(await completed).toBe('sent');
  });

  it('a fake Date is left alone, and a skip under it does not count', async () => {
    await server.advance('1h');
    vi.useFakeTimers({ toFake: ['Date', 'setTimeout'] });
    const beforeMs = Date.now();
    await server.advance('2h', { timers: vi });
    expect(Date.now() - beforeMs).toBe(2 * HOUR);
    vi.useRealTimers();
    vi.setSystemTime('2024-01-01');
    await server.advance('4h');
    expect(new Date().toISOString()).toMatch(/^2024-01-01T00:00/);
    vi.useRealTimers();
    expect([hoursAhead(), hoursAhead(Date.parse(new Date().toISOString()))]).toEqual([1, 1]);
  });

  it('inVirtualTime() goes on from that date, and returns to it', async () => {
    await server.advance('2h');
    await server.inVirtualTime(async () => {
      await sleep(HOUR);
      expect([hoursAhead(), hoursAhead(Date.parse(new Date().toISOString()))]).toEqual([3, 3]);
    });
    expect([hoursAhead(), hoursAhead(Date.parse(new Date().toISOString()))]).toEqual([2, 2]);
  });
});

describe('with the hook of a cluster', () => {
  const cluster = useCluster(3, 1);

  it('a deadline from Date.now() is stored as it is after a failover', async () => {
    const redis = new Cluster(cluster.seeds).on('error', () => undefined);
    onTestFinished(() => redis.disconnect());
    await redis.ping();
    const startMs = Date.now();
    await cluster.masters.find((node) => node !== cluster.nodeForKey('token'))?.kill();
    const elapsedMs = await cluster.waitFor('ok');
    expect(Date.now() - startMs).toBeGreaterThanOrEqual(elapsedMs);
    const deadlineMs = Date.now() + 60_000;
    await redis.set('token', 'ada', 'PXAT', deadlineMs);
    expect(await redis.pexpiretime('token')).toBe(deadlineMs);
  });
});

describe("with betweenTests: 'flush', which does not rewind", () => {
  const server = useServer({ betweenTests: 'flush' });
  let skips = 0;

  it.for([1, 2])('test %i finds the date of the nodes', async () => {
    await server.advance('1h');
    expect(hoursAhead()).toBe(++skips);
  });
});

describe('with a fixture', () => {
  const test = serverTest();
  afterAll(() => expect(hoursAhead()).toBe(0));

  test.for([1, 2])('test %i begins at the real date, which then follows the nodes', async (_, { server }) => {
    expect(hoursAhead()).toBe(0);
    await server.advance('2h');
    expect(hoursAhead()).toBe(2);
  });

  test.concurrent('a concurrent test leaves the date alone', async ({ server }) => {
    await server.advance('2h');
    expect(hoursAhead()).toBe(0);
  });
});

describe('the date stays real', () => {
  describe.for([{ virtualTime: false }, { clock: 'follow' }, { clock: 'skipping' }] as const)(
    'with %j',
    (options) => {
      const hooked = useServer(options);

      serverTest(options)('in a hook and a fixture', async ({ server }) => {
        for (const nodes of [hooked, server]) await nodes.advance('2h');
        expect(hoursAhead()).toBe(0);
      });
    },
  );

  describe('in a concurrent test', () => {
    const server = useServer();

    it.concurrent('of a hook', async () => {
      await server.advance('2h');
      expect(hoursAhead()).toBe(0);
    });
  });

  it('with a start function, and Date is the original one again', async () => {
    await using server = await startServer();
    await server.advance('2h');
    expect([hoursAhead(), Date]).toEqual([0, RealDate]);
  });
});
