/** A wait in a large cluster goes on beyond its usual limit while gossip is spreading a change, and only then. */
import { describe, expect, it } from 'vitest';
import type { Cluster, TestNode } from '../../../src/index.js';
import { SLOW } from '../../support/slow.js';
import { errorMatching, startWithManualClock } from '../testkit/testkit.js';

const USUAL_LIMIT_MS = 120_000;

/** With this many masters, gossip takes longer than the usual limit to reach all nodes. */
const MANY = 26;

/** With this node timeout, nodes send only their random pings, so gossip is as slow as in a much larger cluster. */
const start = (masters = 11, replicas = 2): Promise<Cluster> =>
  startWithManualClock({ masters, replicas, nodeTimeout: '1h' });

/** Replaces the first master, so that every node has to hear that its other replicas have a new one. */
async function takeOver(cluster: Cluster): Promise<void> {
  await cluster.failover(cluster.nodeForSlot(0), { mode: 'takeover' });
}

/** Keeps two nodes from hearing of each other, although their link is not silent. */
function dropHeartbeats(cluster: Cluster, one: TestNode, other: TestNode): void {
  cluster.dropMessages({ from: [one, other], to: [one, other], type: ['PING', 'PONG'] });
}

const timeoutAfter = (ms: number, words = ''): object =>
  errorMatching('TIMEOUT', new RegExp(`waited ${ms} ms .*${words}`));

describe('a wait while gossip spreads a change', () => {
  it('outlasts the default timeout, and ends at the same time as with a long timeout', SLOW, async () => {
    const [plain, patient] = [await start(MANY), await start(MANY)];
    for (const cluster of [plain, patient]) await takeOver(cluster);
    const waitedMs = await plain.waitFor('ok');
    expect(waitedMs).toBeGreaterThan(USUAL_LIMIT_MS);
    expect(await patient.waitFor('ok', { timeout: '1h' })).toBe(waitedMs);
  });

  it('outlasts the default timeout in runUntil() too', SLOW, async () => {
    const cluster = await start(MANY);
    await takeOver(cluster);
    const startMs = cluster.now();
    expect(await cluster.runUntil('converged')).toBe(true);
    expect(cluster.now() - startMs).toBeGreaterThan(USUAL_LIMIT_MS);
  });

  it('gets a timeout of ten seconds per node, also while a write is on its way to a replica', async () => {
    const cluster = await start();
    const master = cluster.nodeForKey('cart');
    await takeOver(cluster);
    expect(cluster.kit.topology.longerLimitMs('ok')).toBe(0);
    await cluster.waitFor('in-sync');
    master.replicas[0]!.lag('5ms');
    await master.command('SET', 'cart', 'book');
    expect(cluster.problem('ok')).toContain('as an online replica');
    expect(cluster.kit.topology.longerLimitMs('ok')).toBe(330_000);
  });

  it('ends at the timeout that the caller gave', async () => {
    const cluster = await start();
    await takeOver(cluster);
    await cluster.waitFor('in-sync');
    await expect(cluster.waitFor('ok', { timeout: '1s' })).rejects.toMatchObject(
      timeoutAfter(1000, 'does not know'),
    );
  });

  it.each([
    [8, 3, USUAL_LIMIT_MS],
    [11, 2, 330_000],
  ])(
    'times out with %i masters and %i replicas each after %i ms',
    SLOW,
    async (masters, replicas, limitMs) => {
      const cluster = await start(masters, replicas);
      dropHeartbeats(cluster, cluster.nodeForSlot(0), cluster.nodes.at(-1)!);
      await takeOver(cluster);
      await expect(cluster.waitFor('ok')).rejects.toMatchObject(timeoutAfter(limitMs, 'does not know'));
    },
  );
});

describe('a wait in a large cluster ends at the default timeout', SLOW, () => {
  it.each<[string, (cluster: Cluster, node: TestNode) => unknown]>([
    ['a master has not been replaced', (cluster) => cluster.nodeForSlot(9000).kill()],
    ['a node has a stale view', (cluster, node) => cluster.staleView(node)],
    ['a node has lost its nodes.conf', (_, node) => node.restart({ nodesConf: 'lost' })],
    [
      'a partition separates two nodes',
      (cluster, node) => cluster.partition([node], [cluster.nodeForSlot(0)]),
    ],
    [
      'a fault holds a write back',
      (cluster) => {
        const master = cluster.nodeForKey('cart');
        master.replicas[0]!.pauseReplication();
        return master.command('SET', 'cart', 'book');
      },
    ],
  ])('if %s', async (_, disturb) => {
    const cluster = await start();
    await disturb(cluster, cluster.nodes.at(-1)!);
    await cluster.nodeForSlot(0).replicas[0]!.command('CLUSTER', 'FAILOVER', 'TAKEOVER');
    await expect(cluster.waitFor('ok')).rejects.toMatchObject(timeoutAfter(USUAL_LIMIT_MS));
  });
});

describe('a topology change waits for gossip to spread', SLOW, () => {
  it.each<[string, (cluster: Cluster, master: TestNode) => Promise<unknown>]>([
    ['addNode()', (cluster, master) => cluster.addNode({ replicaOf: master })],
    ['announce()', (cluster, master) => cluster.announce(master, { hostname: 'redis.test' })],
  ])('in %s', async (_, change) => {
    const cluster = await start(MANY);
    const startMs = cluster.now();
    await change(cluster, cluster.nodeForSlot(0));
    expect(cluster.now() - startMs).toBeGreaterThan(USUAL_LIMIT_MS);
    expect(cluster.problem('ok')).toBeNull();
  });

  it('after an earlier failover in rollingReplace()', async () => {
    const cluster = await start(MANY);
    await takeOver(cluster);
    const onStep = (): never => {
      throw new Error('one node has been replaced');
    };
    await expect(cluster.rollingReplace({ onStep })).rejects.toThrow('one node has been replaced');
  });
});
