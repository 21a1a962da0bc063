import { once } from 'node:events';
import net, { type Socket } from 'node:net';
import { Redis } from 'ioredis';
import { describe, expect, it } from 'vitest';
import { type Server, type ServerOptions, startServer } from '../../src/index.js';
import { sleep } from './helpers.js';

const start = (options: ServerOptions = {}) => startServer({ clock: 'manual', seed: 1, ...options });
const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 30_000 };

async function open({ primary }: Server, options: object = {}): Promise<Socket & Disposable> {
  const socket = net.connect({ ...primary.address, ...options });
  socket.write('PING\r\n');
  await once(socket, 'data');
  return Object.assign(socket, { [Symbol.dispose]: () => void socket.destroy() });
}

/** The next error, with the whole seconds until it. */
async function endOf(emitter: Socket | Redis, withinMs = 3_600_000): Promise<string> {
  const startedAt = Date.now();
  const failed = once(emitter, 'error').then(
    ([error]) => `${error.message} after ${Math.round((Date.now() - startedAt) / 1000)} s`,
  );
  return await Promise.race([failed, sleep(withinMs, 'silent')]);
}

describe('a connection whose packets are lost', () => {
  it.each([
    ['blackhole()', (server: Server) => server.primary.blackhole()],
    ['reschedule()', (server: Server) => server.reschedule(server.primary)],
    [
      'a one-way partition',
      (server: Server) => server.isolate(server.primary, { scope: 'clients', oneWay: true }),
    ],
  ])('ends ten seconds after its keep-alive delay behind %s', async (_, lose) => {
    await using server = await start();
    await server.inVirtualTime(async () => {
      using socket = await open(server, KEEP_ALIVE);
      await lose(server);
      expect(await endOf(socket)).toBe('read ETIMEDOUT after 40 s');
    });
  });

  it('counts the delay from the last probe that was answered', async () => {
    await using server = await start();
    await server.inVirtualTime(async () => {
      using socket = await open(server, KEEP_ALIVE);
      await sleep(80_000);
      server.primary.blackhole();
      expect(await endOf(socket)).toBe('read ETIMEDOUT after 20 s');
    });
  });

  it('follows setKeepAlive(), where a delay of 0 leaves the defaults of Linux', async () => {
    await using server = await start();
    await server.inVirtualTime(
      async () => {
        using off = await open(server, KEEP_ALIVE);
        using plain = await open(server);
        server.primary.blackhole();
        off.setKeepAlive(false);
        plain.setKeepAlive(true);
        const ends = [off, plain].map((socket) => endOf(socket, 8_000_000));
        expect(await Promise.all(ends)).toEqual(['silent', 'read ETIMEDOUT after 7875 s']);
      },
      { timeout: '3h' },
    );
  });

  it('survives a loss that ends between the probes', async () => {
    await using server = await start();
    await server.inVirtualTime(async () => {
      using socket = await open(server, KEEP_ALIVE);
      const dark = server.primary.blackhole();
      setTimeout(() => dark.dispose(), 35_000);
      expect(await endOf(socket, 120_000)).toBe('silent');
    });
  });

  it('sends no probes with unacknowledged data, and discards those at the limit on retransmissions', async () => {
    await using server = await start();
    await server.inVirtualTime(async () => {
      using socket = await open(server, KEEP_ALIVE);
      const dark = server.primary.blackhole();
      socket.write('SET late 1\r\n');
      expect(await endOf(socket)).toBe('read ETIMEDOUT after 925 s');
      await sleep(10);
      dark.dispose();
      await sleep(10);
      expect([await server.primary.command('EXISTS', 'late'), server.primary.connectionCount]).toEqual([
        0, 0,
      ]);
    });
  });

  it.each([false, true])('lets a subscriber reconnect to a replaced pod (TLS: %s)', async (tls) => {
    await using server = await start({ tls });
    server.pointHostname('redis.test', server.primary);
    await server.inVirtualTime(async () => {
      const redis = new Redis({
        host: 'redis.test',
        keepAlive: 30_000,
        ...(server.tls && { tls: { ca: server.tls.ca } }),
      });
      await redis.subscribe('news');
      await server.reschedule(server.primary);
      expect(await endOf(redis)).toBe('read ETIMEDOUT after 40 s');
      await sleep(1000);
      expect(await server.primary.command('PUBLISH', 'news', 'back')).toBe(1);
      redis.disconnect();
    });
  });
});

describe('a frozen process', () => {
  it('still acknowledges probes and data', async () => {
    await using server = await start();
    await server.inVirtualTime(async () => {
      using idle = await open(server, KEEP_ALIVE);
      using busy = await open(server, KEEP_ALIVE);
      server.primary.pause();
      busy.write('PING\r\n');
      expect(await Promise.all([endOf(idle, 1_000_000), endOf(busy, 1_000_000)])).toEqual([
        'silent',
        'silent',
      ]);
    });
  });
});

describe('a dead node behind a blackhole', () => {
  it('does not answer an attempt from before it was rescheduled', async () => {
    await using server = await start();
    server.pointHostname('redis.test', server.primary);
    const dark = server.primary.blackhole();
    await server.inVirtualTime(async () => {
      const end = endOf(net.connect(6379, 'redis.test'));
      await sleep(1000);
      await server.reschedule(server.primary);
      dark.dispose();
      expect(await end).toMatch(/^connect ETIMEDOUT .* after 127 s/);
    });
  });

  it('refuses a connection by name only when the packets pass again', async () => {
    await using server = await start();
    server.pointHostname('redis.test', server.primary);
    const dark = server.primary.blackhole();
    await server.primary.kill();
    await server.inVirtualTime(async () => {
      expect(await endOf(net.connect(6379, 'redis.test'))).toMatch(/^connect ETIMEDOUT .* after 127 s/);
      setTimeout(() => dark.dispose(), 5000);
      expect(await endOf(net.connect(6379, 'redis.test'))).toMatch(/^connect ECONNREFUSED .* after 5 s/);
    });
  });
});
