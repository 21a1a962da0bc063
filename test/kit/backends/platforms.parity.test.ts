/** Real servers on a system that has only one loopback address. */
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster, startSentinel } from '../../../src/index.js';
import { needs, program } from '../../support/needs.js';
import { imitatePlatform } from '../../support/platform.js';

it("a replica's acknowledgement does not use up a client fault", {
  ...needs(program('redis-server')),
  timeout: 60_000,
}, async () => {
  imitatePlatform('darwin');
  await using cluster = await startCluster({ masters: 1, replicas: 1, engine: 'redis-server' });
  const master = cluster.nodeForKey('key');
  const redis = new Redis(master.port, master.host);
  onTestFinished(() => redis.disconnect());
  await redis.ping();
  await cluster.waitFor('in-sync');
  master.inject({ error: 'LOADING' }, { times: 1 });
  await master.command('SET', 'key', 'value');
  expect(await master.command('WAIT', 1, 0)).toBe(1);
  await expect(redis.get('key')).rejects.toThrow('LOADING');
});

it("a Sentinel's commands do not count as a client's, and faults between nodes apply to them", {
  ...needs(program('redis-server')),
  timeout: 60_000,
}, async () => {
  imitatePlatform('darwin');
  await using group = await startSentinel({ replicas: 0, sentinels: 1, engine: 'redis-server' });
  const fault = group.primary.inject({ error: 'LOADING' });
  const hold = group.holdMessages({ from: group.sentinels });
  await group.waitFor(() => hold.held.length > 0);
  hold.release();
  await group.advance('1s');
  expect([fault.hits, group.counters.commands()]).toEqual([0, 0]);
});
