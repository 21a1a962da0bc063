/** What the hooks of a suite find after a test that has left an outage. package/scenarios has the other runners. */
import { createCluster } from 'redis';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ServerFixtures, serverTest, useCluster, useServer } from '../../src/hooks/vitest.js';
import type { Cluster } from '../../src/index.js';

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

  it('the shutdown finds the data of the last test', async () => {
    expect(await cluster.nodeForKey('cart').command('SET', 'cart', 'book')).toBe('OK');
    await disturb(cluster);
    endMs = Date.now();
  });
});

describe.each(['flowing', 'skipping'] as const)('after a test that has paused a %s clock', (clock) => {
  const server = useServer({ clock });
  afterAll(async () => expect(await server.primary.command('BLPOP', 'jobs', 0.001)).toBeNull());
  it('a blocking command of the shutdown times out', () => server.pause());
});

describe('after a test on a manual clock', () => {
  const server = useServer({ clock: 'manual' });
  afterAll(() => void expect(server.parts.pump.mode).toBe('manual'));
  it('the clock still stands', async () => {
    server.pause();
    await server.primary.kill();
  });
});

describe('after an unfinished migration', () => {
  const cluster = useCluster(2, 0);
  afterAll(async () => {
    expect(await cluster.nodeForKey('a').command('MGET', '{a}1', '{a}2')).toEqual(['one', null]);
  });
  it('a command of the shutdown with several keys gets no TRYAGAIN', async () => {
    const from = cluster.nodeForKey('a');
    const to = cluster.masters.find((node) => node !== from)!;
    const slot = Number(await from.command('CLUSTER', 'KEYSLOT', 'a'));
    await from.command('SET', '{a}1', 'one');
    await to.command('CLUSTER', 'SETSLOT', slot, 'IMPORTING', from.id);
    await from.command('CLUSTER', 'SETSLOT', slot, 'MIGRATING', to.id);
    await expect(from.command('MGET', '{a}1', '{a}2')).rejects.toThrow('TRYAGAIN');
  });
});

describe('without a hook in between', () => {
  const server = useServer();
  let [tests, starts] = [0, 0];
  beforeAll(() => server.parts.log.onEvent(({ event }) => event.kind === 'started' && starts++));

  describe.each([1, 2, 3])('suite %i', () => {
    it('only the reset restarts the nodes', async () => {
      expect(starts).toBe(tests++);
      await server.primary.kill();
    });
  });
});

describe("with betweenTests: 'nothing'", () => {
  const server = useServer({ betweenTests: 'nothing' });
  afterAll(() => void expect(server.primary.state).toBe('stopped'));
  it('the outage stays', () => server.primary.kill());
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
