/** These tests cover waits in real time: whether they keep the process alive, and where their errors point. */
import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { keyForNode, type RedisTestClusterError, startCluster } from '../../../src/index.js';
import { errorMatching, startTestCluster, startWithManualClock } from './testkit.js';

/** Counts the timers that keep this process alive. */
function holding(): number {
  return process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
}

describe('a pending wait keeps the process alive', () => {
  it('in when(), whenCommand(), whenBlocked(), whenHit() and blocking commands, while idle nodes do not', async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
    const [node] = cluster.masters;
    const timeoutMs = 20;
    const waits = [
      () => cluster.when(() => false, { timeoutMs }),
      () => cluster.whenCommand('GET', { timeoutMs }),
      () => cluster.whenBlocked('queue', { timeoutMs }),
      () => cluster.inject({ error: 'LOADING' }).whenHit(1, { timeoutMs }),
      () => cluster.failover(node!, { after: { commands: 1, timeoutMs } }),
    ];
    for (const wait of waits) {
      // The runner has timers of its own, which may end meanwhile.
      const before = holding();
      const end = wait().catch((error: RedisTestClusterError) => error.code);
      if (wait !== waits.at(-1)) expect(holding()).toBe(before + 1);
      expect(['TIMEOUT', 'INVALID_ARGUMENT']).toContain(await end);
      expect(holding()).toBeLessThanOrEqual(before);
    }
    cluster.heal();
    const before = holding();
    const popped = node!.command('BLPOP', 'queue', 0);
    expect(holding()).toBe(before + 1);
    const client = cluster.connect(node);
    client.write('RPUSH queue job\r\n');
    expect(await popped).toEqual(['queue', 'job']);
    client.destroy();
    expect(holding()).toBeLessThanOrEqual(before);
  });
});

describe('when()', () => {
  it('waits for the answer of an async condition, which may ask the nodes', async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
    const [node] = cluster.masters;
    let asked = 0;
    const seen = cluster.when(async () => {
      asked++;
      return (await node!.command('EXISTS', 'key')) === 1;
    });
    const client = cluster.connect(node);
    client.write('SET key value\r\n');
    await seen;
    client.destroy();
    expect(asked).toBeGreaterThan(1);
    const never = cluster.when(() => Promise.resolve(false), { timeoutMs: 20 });
    await expect(never).rejects.toMatchObject(errorMatching('TIMEOUT'));
  });
});

describe('the errors of the handle', () => {
  it("name the command and the node, and point to the caller's line", async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 0 });
    const [node, other] = cluster.masters;
    async function theLineOfTheTest(): Promise<void> {
      await node!.command('GET', keyForNode(other!));
    }
    const error = (await theLineOfTheTest().catch((thrown: unknown) => thrown)) as RedisTestClusterError;
    expect(error).toMatchObject({ code: 'COMMAND_FAILED', command: 'GET', node: node!.name });
    expect(error.message).toMatch(/^MOVED \d+ 127\.0\.0\.1:\d+$/);
    expect(error.stack).toContain('theLineOfTheTest');
    expect(inspect(error)).toContain(node!.name);
    const config = await node!.command('CONFIG', 'SET', 'requirepass').catch((thrown: unknown) => thrown);
    expect(config).toMatchObject({ command: 'CONFIG SET' });
  });

  it("point to the caller's line for waits in real time too", async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
    async function theLineOfTheTest(): Promise<void> {
      await cluster.when(() => false, { timeoutMs: 5 });
    }
    await expect(theLineOfTheTest()).rejects.toMatchObject({
      stack: expect.stringContaining('theLineOfTheTest'),
    });
  });
});

it("a start fails with the master's error as soon as the master rejects its replica", async () => {
  const config = {
    user: ['default off', 'app on >secret ~* +@all -@dangerous'],
    masteruser: 'app',
    masterauth: 'secret',
  };
  await expect(startCluster({ config })).rejects.toMatchObject(
    errorMatching('START_FAILED', /NOPERM User app has no permissions to run the 'psync' command.*\+psync/),
  );
});

it('time flows again after reset(), even if it was paused', async () => {
  const cluster = await startTestCluster({ masters: 1, replicas: 0 });
  cluster.pause();
  await cluster.reset();
  const before = cluster.now();
  await cluster.when(() => cluster.now() > before);
  const still = await startWithManualClock({ masters: 1, replicas: 0 });
  still.resume();
  await still.reset();
  const at = still.now();
  await expect(still.when(() => still.now() > at, { timeoutMs: 30 })).rejects.toMatchObject(
    errorMatching('TIMEOUT'),
  );
});
