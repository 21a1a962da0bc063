/** useCluster() with hooks that are called by hand: what it registers and what it gives. */
import { describe, expect, it } from 'vitest';
import { useCluster } from '../../src/hooks/hooks.js';
import { Cluster, keyForSlot } from '../../src/index.js';
import { asJestHooks, ManualHooks } from './manual-hooks.js';

describe('useCluster', () => {
  it("starts, resets and stops a cluster in the runner's hooks, and returns a handle for it", async () => {
    const hooks = new ManualHooks();
    const cluster = useCluster(3, 1, asJestHooks(hooks), { clock: 'manual' });
    expect(hooks.names.sort()).toEqual(['afterAll', 'beforeAll', 'beforeEach']);
    expect(() => cluster.nodes).toThrow(
      expect.objectContaining({ code: 'NOT_STARTED', message: expect.stringContaining("'nodes'") }),
    );
    await hooks.run('beforeAll');
    await hooks.run('beforeEach');
    expect(cluster).toBeInstanceOf(Cluster);
    expect(cluster.masters).toHaveLength(3);
    const key = keyForSlot(42);
    await cluster.nodeForSlot(42).command('SET', key, 'value');
    await cluster.nodeForSlot(42).kill();
    await cluster.waitFor(() => cluster.masters.length === 3);
    await hooks.run('beforeEach');
    expect(cluster.masters.map(({ name }) => name)).toEqual(
      cluster.nodes.slice(0, 3).map(({ name }) => name),
    );
    expect(await cluster.nodeForSlot(42).command('GET', key)).toBeNull();
    const { stop } = cluster;
    await hooks.run('afterAll');
    expect(() => cluster.nodes).toThrow(expect.objectContaining({ code: 'NOT_STARTED' }));
    await stop();
  });

  it('accepts a single options object, with hooks named before and after as in Mocha and node:test', async () => {
    const hooks = new ManualHooks();
    const cluster = useCluster(
      { masters: 1, replicas: 0, betweenTests: 'flush' },
      { before: hooks.hook('before'), after: hooks.hook('after'), beforeEach: hooks.hook('beforeEach') },
    );
    await hooks.run('before');
    const [node] = cluster.nodes;
    await node!.command('SET', 'key', 'value');
    await hooks.run('beforeEach');
    expect(await node!.command('DBSIZE')).toBe(0);
    await hooks.run('after');
    expect(node!.isRunning).toBe(false);
  });

  it("accepts options and hooks in one object, and ignores a runner's other exports in it", async () => {
    const hooks = new ManualHooks();
    const mixed = { ...asJestHooks(hooks), expect, masters: 1, replicas: 0, version: 'valkey-9.1' };
    const cluster = useCluster(mixed);
    await hooks.run('beforeAll');
    expect(cluster.nodes.map(({ version }) => version)).toEqual(['valkey-9.1']);
    await hooks.run('afterAll');
  });

  it("keeps the data between tests with betweenTests: 'nothing'", async () => {
    const hooks = new ManualHooks();
    const cluster = useCluster(1, 0, { betweenTests: 'nothing' }, asJestHooks(hooks));
    await hooks.run('beforeAll');
    await cluster.nodeForKey('key').command('SET', 'key', 'value');
    await hooks.run('beforeEach');
    expect(await cluster.nodeForKey('key').command('GET', 'key')).toBe('value');
    await hooks.run('afterAll');
  });

  it.each<[string, () => unknown, RegExp]>([
    ['no hooks', () => useCluster(1, 0, {}), /pass your runner's hooks/],
    [
      'no beforeEach',
      () => useCluster(1, 0, { beforeAll: () => undefined, afterAll: () => undefined }),
      /betweenTests: 'nothing'/,
    ],
    [
      'a wrong word',
      () => useCluster({ betweenTests: 'nap' as 'flush' }, asJestHooks(new ManualHooks())),
      /betweenTests must be 'reset', 'flush', 'nothing', 'rollback' or a snapshot, got 'nap'/,
    ],
  ])('refuses %s', (_what, use, message) => {
    expect(use).toThrow(
      expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringMatching(message) }),
    );
  });
});
