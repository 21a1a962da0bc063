/** What the hooks of a suite find after a test that has left an outage. package/scenarios has the other runners. */
import { createCluster } from 'redis';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ServerFixtures, serverTest, useCluster, useServer } from '../../src/hooks/vitest.js';
import type { AtomicMove, Cluster, SlotMove } from '../../src/index.js';

describe.each<[string, (cluster: Cluster) => unknown]>([
  ['a crash of all nodes', ({ nodes }) => Promise.all(nodes.map((node) => node.kill()))],
  ['a pause', (cluster) => cluster.nodeForKey('cart').pause()],
  ['CLIENT PAUSE', (cluster) => cluster.nodeForKey('cart').command('CLIENT', 'PAUSE', 3_600_000)],
  ['a slow load', (cluster) => cluster.nodeForKey('cart').restart({ data: 'kept', loadingFor: '1h' })],
  ['a long partition', (cluster) => cluster.nodeForKey('cart').blackhole() && cluster.advance('20s')],
])('after %s', (_name, disturb) => {
  const cluster = useCluster(3, 0, { virtualTime: true, strict: 'latest' });
  let endMs = 0;
  beforeAll(async () => {
    const redis = await createCluster({ rootNodes: cluster.rootNodes })
      .on('error', () => undefined)
      .connect();
    return async () => {
      expect(await redis.get('cart')).toBe('book');
      await redis.close();
      expect(Date.now() - endMs).toBeLessThan(45_000);
    };
  });

  it("the teardown function that beforeAll returns can read the last test's data", async () => {
    expect(await cluster.nodeForKey('cart').command('SET', 'cart', 'book')).toBe('OK');
    await disturb(cluster);
    endMs = Date.now();
  });
});

describe.each(['flowing', 'skipping'] as const)('after a test that has paused a %s clock', (clock) => {
  const server = useServer({ clock });
  afterAll(async () => expect(await server.primary.command('BLPOP', 'jobs', 0.001)).toBeNull());
  it('a blocking command in afterAll times out', () => server.pause());
});

describe('after a test on a manual clock', () => {
  const server = useServer({ clock: 'manual' });
  afterAll(() => void expect(server.kit.clockController.mode).toBe('manual'));
  it('the clock is still manual in afterAll', async () => {
    server.pause();
    await server.primary.kill();
  });
});

describe('after an unfinished migration', () => {
  const cluster = useCluster(2, 0);
  afterAll(async () => {
    expect(await cluster.nodeForKey('a').command('MGET', '{a}1', '{a}2')).toEqual(['one', null]);
  });
  it('an MGET in afterAll gets no TRYAGAIN', async () => {
    const from = cluster.nodeForKey('a');
    const to = cluster.masters.find((node) => node !== from)!;
    const slot = Number(await from.command('CLUSTER', 'KEYSLOT', 'a'));
    await from.command('SET', '{a}1', 'one');
    await to.command('CLUSTER', 'SETSLOT', slot, 'IMPORTING', from.id);
    await from.command('CLUSTER', 'SETSLOT', slot, 'MIGRATING', to.id);
    await expect(from.command('MGET', '{a}1', '{a}2')).rejects.toThrow('TRYAGAIN');
  });
});

describe('a migration that its test has left paused', () => {
  const KEYS = ['{a}1', '{a}2', '{a}3'];
  const prepare = async (cluster: Cluster) => {
    await cluster.nodeForKey('a').command('MSET', ...KEYS.flatMap((key) => [key, key]));
    return { key: 'a', to: cluster.nodeForKey('b') };
  };

  describe.each([
    ['7.2', { pauseAt: 'importing' }],
    ['7.2', { pauseAt: { keys: 1 } }],
    ['7.2', { pauseAt: 'node-dst' }],
    ['valkey-9.0', { pauseAt: 'migrating' }],
    ['valkey-9.0', { how: 'atomic', pauseAt: 'connecting' }],
    ['valkey-9.0', { how: 'atomic', pauseAt: 'failover-paused' }],
    ['8.6', { how: 'atomic', pauseAt: 'connecting' }],
    ['8.6', { how: 'atomic', pauseAt: 'handoff' }],
  ] as const)('on %s with %j', (version, options) => {
    const cluster = useCluster(2, 1, { version });
    let move: AtomicMove | SlotMove;
    afterAll(async () => {
      await move.continue();
      expect(await move.target.command('MGET', ...KEYS)).toEqual(KEYS);
    });
    it('can be finished in an afterAll hook', async () => {
      const ends = await prepare(cluster);
      move = await ('how' in options
        ? cluster.migrateSlot({ ...ends, ...options })
        : cluster.migrateSlot({ ...ends, ...options }));
      expect(move.isFinished).toBe(false);
    });
  });

  describe('after one key', () => {
    const cluster = useCluster(2, 0);
    let move: SlotMove;
    afterAll(async () => {
      await move.continueTo({ keys: ['{a}3'] });
      expect([move.movedKeys, move.left]).toEqual([['{a}2', '{a}3'], 1]);
      await move.abort();
      expect(await move.source.command('MGET', ...KEYS)).toEqual(KEYS);
    });
    it('continues from that key in an afterAll', async () => {
      move = await cluster.migrateSlot({ ...(await prepare(cluster)), pauseAt: { keys: ['{a}2'] } });
    });
  });

  describe('when an afterAll hook aborts it', () => {
    const cluster = useCluster(2, 0, { version: 'valkey-9.0' });
    let move: AtomicMove;
    afterAll(async () => {
      await move.abort();
      await expect(move.continue()).rejects.toThrow('did not move');
    });
    it('rejects a later continue() instead of starting again', async () => {
      move = await cluster.migrateSlot({
        ...(await prepare(cluster)),
        how: 'atomic',
        pauseAt: 'replicating',
      });
    });
  });
});

describe('suites without a suite hook between them', () => {
  const server = useServer();
  let [tests, starts] = [0, 0];
  beforeAll(() => server.kit.log.onEvent(({ event }) => event.kind === 'started' && starts++));

  describe.each([1, 2, 3])('suite %i', () => {
    it('a killed server is restarted only once, by the reset before the next test', async () => {
      expect(starts).toBe(tests++);
      await server.primary.kill();
    });
  });
});

describe("with betweenTests: 'nothing'", () => {
  const server = useServer({ betweenTests: 'nothing' });
  afterAll(() => void expect(server.primary.state).toBe('stopped'));
  it('a killed server is still stopped in afterAll', () => server.primary.kill());
});

const test = serverTest().extend(
  'primary',
  { scope: 'file' },
  ({ server }: Partial<ServerFixtures>, { onCleanup }) => {
    onCleanup(() => void expect(server?.primary.state).toBe('running'));
    return server?.primary;
  },
);

test('the teardown of a file-scoped fixture finds the server running', ({ primary }) => primary?.kill());
