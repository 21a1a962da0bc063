import { expect, it, vi } from 'vitest';
import { startCluster, startServer } from '../../../src/index.js';
import { startWithManualClock } from './testkit.js';

it.each([
  [{ requirepass: 'secret' }, "config: { 'requirepass': ... }"],
  [{ maxmemoryPolicy: 'allkeys-lru' }, "config: { 'maxmemory-policy': ... }"],
  [{ config: { maxmemoryPolicy: 'allkeys-lru' } }, 'did you mean maxmemory-policy?'],
  [{ nodes: 6 }, 'unknown option nodes; valid options:'],
])('the error for the mistaken options %j suggests the right ones', async (options, fix) => {
  await expect(startCluster(options as never)).rejects.toThrow(fix);
  await expect(startServer(options as never)).rejects.toThrow(fix);
});

it("advance() calls Jest's timers only once if they are not faked, so that Jest warns only once", async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
  const jest = { isolateModules: vi.fn(), advanceTimersByTimeAsync: vi.fn() };
  const before = cluster.now();
  await cluster.advance('1s', { timers: jest });
  expect(jest.advanceTimersByTimeAsync).toHaveBeenCalledOnce();
  expect(cluster.now()).toBe(before + 1000);
});
