import { expect, it } from 'vitest';
import { startCluster, startSentinel, startServer } from '../../src/index.js';
import { repairerOf } from '../../src/test-lifecycle/repair.js';

it('a repair does not put the nodes ahead of the wall clock', async () => {
  await using cluster = await startCluster(3);
  const repair = repairerOf(cluster);
  await cluster.nodeForKey('cart').kill();
  await repair();
  expect(cluster.now() - Date.now()).toBeLessThan(1000);
  expect(cluster.problem('ok')).toBeNull();
});

it('a repair waits until no node flags a restarted replica as failed', async () => {
  await using cluster = await startCluster({ masters: 3, replicas: 1, clock: 'manual', seed: 1 });
  for (const downMs of [30_000, 30_130, 30_260]) {
    const repair = repairerOf(cluster);
    await cluster.nodeForKey('cart').replicas[0]?.kill();
    await cluster.advance(downMs);
    await repair();
    for (const node of cluster.nodes) expect(await node.command('CLUSTER', 'NODES')).not.toContain('fail');
  }
});

it('a repair reports nodes that it cannot make healthy once, after the test that broke them', async () => {
  await using cluster = await startCluster({ masters: 3, replicas: 0, clock: 'manual' });
  const problems: string[] = [];
  for (const nodesConf of ['kept', 'lost', 'lost'] as const) {
    const repair = repairerOf(cluster, (problem) => problems.push(`${nodesConf}: ${problem}`));
    await cluster.nodes[0]?.restart({ nodesConf });
    await repair();
  }
  expect(problems).toEqual([expect.stringMatching(/^lost: .*cluster_state:fail/)]);
});

it('a repair resumes the clock only if the test has paused it', async () => {
  await using server = await startServer();
  const repair = repairerOf(server);
  server.pause();
  await repairerOf(server)();
  expect(server.kit.clockController.mode).toBe('manual');
  await repair();
  expect(server.kit.clockController.mode).toBe('flowing');
});

it('a repair aborts a SHUTDOWN that waits for a replica', async () => {
  await using server = await startServer({ replicas: 1, clock: 'manual' });
  const repair = repairerOf(server);
  server.primary.replicas[0]?.pause();
  await server.primary.command('SET', 'cart', 'book');
  const reply = server.primary.command('SHUTDOWN').catch(String);
  await server.advance(100);
  await repair();
  await server.advance('20s');
  expect(await server.primary.command('GET', 'cart')).toBe('book');
  expect(await reply).toContain('Errors trying to SHUTDOWN');
});

it('a repair waits for DEBUG SLEEP to end', async () => {
  await using server = await startServer({ clock: 'manual', config: { 'enable-debug-command': 'yes' } });
  const repair = repairerOf(server);
  const startMs = server.now();
  const reply = server.primary.command('DEBUG', 'SLEEP', 3);
  await server.advance(100);
  await repair();
  expect(server.now() - startMs).toBeGreaterThanOrEqual(3000);
  expect(await reply).toBe('OK');
});

it('a repair lets Sentinels fail over at once after an attempt that has failed', async () => {
  await using group = await startSentinel({ clock: 'manual', seed: 1 });
  const repair = repairerOf(group);
  for (const node of group.nodes) await node.kill();
  await group.advance('1m');
  await repair();
  await group.primary.kill();
  expect(await group.waitFor('ok')).toBeLessThan(40_000);
});

it.each(['pause', 'pause and resume', '1h', '-1h'] as const)(
  "a repair ends the Sentinels' TILT mode after %s",
  async (cause) => {
    await using group = await startSentinel({ clock: 'manual', seed: 1, downAfter: 1000 });
    const { primary, sentinels } = group;
    const repair = repairerOf(group);
    for (const sentinel of sentinels) {
      if (cause === '1h' || cause === '-1h') sentinel.jumpClock(cause);
      else sentinel.pause();
    }
    await group.advance('3s');
    if (cause === 'pause and resume') for (const sentinel of sentinels) sentinel.resume();
    await repair();
    expect(group.primary.name).toBe(primary.name);
    await primary.kill();
    expect(await group.waitFor('ok')).toBeLessThan(10_000);
  },
);

// With seed 113, each ping of the master is in flight at the same time as an acknowledgement.
it.each([1, 113])('a repair waits for a FAILOVER that a fault has held up, with seed %i', async (seed) => {
  await using server = await startServer({ seed, replicas: 1, clock: 'manual' });
  const repair = repairerOf(server);
  const [replica] = server.primary.replicas;
  replica?.pause();
  await server.primary.command('SET', 'cart', 'book');
  await server.primary.command('FAILOVER');
  await repair();
  expect(server.primary.name).toBe(replica?.name);
});

it.each([
  ['1h', 0],
  ['-1h', 2000],
] as const)(
  'a repair leaves no stale lag or idle times after a clock skew of %s for %d ms',
  async (skew, durationMs) => {
    const config = { 'min-replicas-to-write': 1, timeout: 300 };
    await using server = await startServer({ replicas: 1, clock: 'manual', seed: 1, config });
    await server.primary.command('PING');
    const repair = repairerOf(server);
    for (const node of server.nodes) node.jumpClock(skew);
    await server.advance(durationMs);
    await repair();
    expect(await server.primary.command('INFO', 'replication')).toContain('lag=0');
    expect(await server.primary.replicas[0]?.command('INFO')).toContain('master_last_io_seconds_ago:0');
    for (const node of server.nodes) expect(await node.command('CLIENT', 'LIST')).not.toMatch(/idle=[^0]/);
    for (let count = 0; count < 20; count++) {
      expect(await server.primary.command('SET', 'cart', count)).toBe('OK');
      await server.advance(100);
    }
  },
);

it('a repair waits for a CLUSTER FAILOVER to finish', async () => {
  await using cluster = await startCluster({ masters: 3, replicas: 1, clock: 'manual', seed: 1 });
  const [replica] = cluster.nodeForKey('cart').replicas;
  const repair = repairerOf(cluster);
  await replica?.command('CLUSTER', 'FAILOVER');
  await repair();
  expect(replica?.role).toBe('master');
});

it.for([0, 40_000])(
  'a repair ends a paused slot migration without losing keys, %i ms after the source node crashed',
  async (downMs) => {
    await using cluster = await startCluster({ masters: 3, replicas: 1, clock: 'manual', seed: 1 });
    const problems: string[] = [];
    const repair = repairerOf(cluster, (problem) => problems.push(problem));
    const keys = ['{k}1', '{k}2', '{k}3', '{k}4'];
    const source = cluster.nodeForKey('k');
    for (const key of keys) await source.command('SET', key, 'v');
    await cluster.migrateSlot({
      key: 'k',
      to: cluster.masters.find((node) => node !== source)!,
      pauseAt: { keys: 2 },
    });
    await cluster.advance(100);
    await source.kill();
    await cluster.advance(downMs);
    const startMs = cluster.now();
    await repair();
    expect([problems, cluster.problem('ok')]).toEqual([[], null]);
    expect(await cluster.nodeForKey('k').command('MGET', ...keys)).toEqual(['v', 'v', 'v', 'v']);
    expect(cluster.now() - startMs).toBeLessThan(120_000);
  },
);

it.each(['lag', 'restart', 'failover'] as const)(
  'a repair recovers from a killed master even if the test began with nodes still unsettled by a %s',
  async (change) => {
    await using cluster = await startCluster({ masters: 3, replicas: 1, clock: 'manual', seed: 1 });
    const other = cluster.nodeForKey('b');
    if (change === 'lag') other.replicas[0]?.lag('10m');
    await other.command('SET', 'b', '1');
    if (change === 'restart') await other.replicas[0]?.restart();
    if (change === 'failover') await cluster.failover(other);
    const problems: string[] = [];
    const repair = repairerOf(cluster, (problem) => problems.push(problem));
    const startMs = cluster.now();
    await cluster.nodeForKey('k').kill();
    await repair();
    expect(await cluster.nodeForKey('k').command('SET', 'k', '1')).toBe('OK');
    expect(cluster.now() - startMs).toBeLessThan(10_000);
    expect(problems).toEqual([]);
  },
);
