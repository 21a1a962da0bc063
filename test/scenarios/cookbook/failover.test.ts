// Recipes: failovers while clients are connected.
import { describe, expect, it } from 'vitest';
import { keyForSlot } from '../../../src/index.js';
import {
  inVirtualTimeIfBuiltIn,
  ioredis,
  needsVirtualTime,
  nodeRedis,
  rejectionMessage,
  start,
} from './cookbook.js';

const key = keyForSlot(0);

describe('1. a failover while the client has the old slot map', () => {
  it('the old master is dead: ioredis gives up before the replica takes over, unless it may retry for longer', async () => {
    const cluster = await start({ nodeTimeout: 5000 });
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const usual = ioredis(cluster);
      const patient = ioredis(cluster, { maxRedirections: 1000 });
      await usual.set(key, 0);
      await patient.incr(key);
      await cluster.waitFor('in-sync');
      await cluster.nodeForSlot(0).kill();
      const incremented = patient.incr(key);
      expect(await rejectionMessage(usual.incr(key))).toContain('Too many Cluster redirections');
      expect(await incremented).toBe(2);
    });
  });

  it('the old master has become a replica: clients follow MOVED', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    const client = await nodeRedis(cluster);
    await redis.set(key, 1);
    await client.incr(key);
    const old = cluster.nodeForSlot(0);
    await old.replicas[0]!.command('CLUSTER', 'FAILOVER');
    await cluster.waitFor(() => old.role === 'replica');
    expect(await redis.incr(key)).toBe(3);
    expect(await client.incr(key)).toBe(4);
    expect(old.counters.redirects.moved).toBeGreaterThanOrEqual(2);
  });

  it('held failover votes delay the promotion until they are released', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await redis.set(key, 1);
    const [candidate] = cluster.nodeForSlot(0).replicas;
    const votes = cluster.holdMessages({ type: 'FAILOVER_AUTH_ACK' });
    await cluster.nodeForSlot(0).kill();
    await cluster.waitFor(() => votes.held.length === 2);
    const incremented = redis.incr(key);
    expect(candidate!.role).toBe('replica');
    votes.release();
    await cluster.waitFor('ok');
    expect(candidate!.role).toBe('master');
    expect(await incremented).toBe(2);
  });
});

describe('6. blocking commands across a failover', () => {
  it('the demoted master unblocks its clients and closes their connections', async () => {
    const cluster = await start();
    const redis = ioredis(cluster, { redisOptions: { autoResendUnfulfilledCommands: false } });
    const old = cluster.nodeForSlot(0);
    const job = redis.blpop(key, 0).catch((error: Error) => error.message);
    await cluster.whenBlocked(key);
    const [heir] = old.replicas;
    await heir!.command('CLUSTER', 'FAILOVER');
    await cluster.waitFor(() => old.role === 'replica');
    if (old.version === 'valkey-9.1') {
      // This release redirects blocked clients with MOVED instead, and ioredis then waits at the new master.
      await cluster.whenBlocked(key, { node: heir! });
      return;
    }
    expect(await job).toContain('UNBLOCKED force unblock from blocking operation');
  });

  it('a worker whose master dies gets its job from the new one', async ({ skip }) => {
    needsVirtualTime(skip, 'the client retries on the clock of the nodes');
    const cluster = await start({ nodeTimeout: 2000 });
    await cluster.inVirtualTime(async () => {
      // By default, ioredis gives up after 16 attempts, before the failover.
      const redis = ioredis(cluster, { maxRedirections: 1000 });
      const job = redis.blpop(key, 0);
      await cluster.whenBlocked(key);
      await cluster.nodeForSlot(0).kill();
      await cluster.waitFor('ok');
      const [blocked] = await cluster.whenBlocked(key);
      await blocked!.node.command('RPUSH', key, 'job');
      expect(await job).toEqual([key, 'job']);
    });
  });
});

describe('19. scripts on a promoted node', () => {
  it('EVALSHA gets NOSCRIPT, because the script cache is not replicated', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    const digest = (await cluster.nodeForSlot(0).command('SCRIPT', 'LOAD', "return 'x'")) as string;
    expect(await redis.evalsha(digest, 1, key)).toBe('x');
    await cluster.nodeForSlot(0).kill();
    await cluster.waitFor('ok');
    expect(await rejectionMessage(redis.evalsha(digest, 1, key))).toContain('NOSCRIPT');
  });
});

describe('19. scripts defined in the client', () => {
  it('ioredis falls back to EVAL after a failover and after NOSCRIPT', async () => {
    const cluster = await start();
    const redis = ioredis(cluster, { scripts: { double: { lua: 'return ARGV[1] * 2', numberOfKeys: 1 } } });
    const double = (n: number): Promise<unknown> =>
      (redis as unknown as { double(key: string, n: number): Promise<unknown> }).double(key, n);
    expect(await double(1)).toBe(2);
    const { promoted } = await cluster.failover(cluster.nodeForSlot(0), { mode: 'crash' });
    expect(await double(2)).toBe(4);
    await promoted.command('SCRIPT', 'FLUSH');
    expect(await double(3)).toBe(6);
    // EVAL on a new connection, then EVALSHA, and EVAL again after NOSCRIPT.
    expect([promoted.counters.commands('EVAL'), promoted.counters.commands('EVALSHA')]).toEqual([2, 1]);
  });
});

describe('11. replies of a demoted master', () => {
  it('MOVED for a key; READONLY for a script that writes without naming its keys', async () => {
    const cluster = await start();
    const { demoted, promoted } = await cluster.failover(cluster.nodeForSlot(0));
    expect(await rejectionMessage(demoted.command('SET', key, 1))).toBe(`MOVED 0 ${promoted.name}`);
    const script = "return redis.call('SET', 'x', 1)";
    expect(await rejectionMessage(demoted.command('EVAL', script, 0))).toMatch(
      /READONLY You can't write against a read only replica|non local key/,
    );
  });
});
