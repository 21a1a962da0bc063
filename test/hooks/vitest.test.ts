/** redis-test-cluster/vitest, in vitest. */
import { beforeAll, describe, expect } from 'vitest';
import {
  type Cluster,
  clusterTest,
  keyForSlot,
  startCluster,
  test,
  useCluster,
} from '../../src/hooks/vitest.js';
import { scatteredLayout } from '../kit/start/layout/layouts.js';

const small = clusterTest({ masters: 1, replicas: 0, scope: 'worker' });

describe('the fixture cluster', () => {
  let before: Cluster | null = null;
  test('gives a test a cluster of six nodes', async ({ cluster }) => {
    before = cluster;
    await cluster.nodeForSlot(42).command('SET', keyForSlot(42), 'left behind');
    await cluster.nodeForSlot(0).kill();
    expect(cluster.nodes).toHaveLength(6);
  });

  test('gives the next test the same cluster in its initial state', async ({ cluster }) => {
    expect(before === null || cluster === before).toBe(true);
    expect(cluster.nodes.every(({ isRunning }) => isRunning)).toBe(true);
    expect(await cluster.nodeForSlot(42).command('GET', keyForSlot(42))).toBeNull();
  });

  small('can have other options through clusterTest()', ({ cluster }) => {
    expect(cluster.nodes).toHaveLength(1);
  });
});

describe('startCluster', () => {
  const started: Cluster[] = [];
  test('runs a cluster until the end of the test', async () => {
    started.push(await startCluster(1, 0));
    expect(started[0]!.nodes[0]!.isRunning).toBe(true);
  });

  test('has stopped the cluster of an earlier test', () => {
    for (const cluster of started) expect(cluster.nodes[0]!.isRunning).toBe(false);
  });

  describe('in a hook', () => {
    let cluster: Cluster;
    beforeAll(async () => {
      cluster = await startCluster({ masters: 1, replicas: 0 });
    });
    test('keeps the cluster running for the tests that follow', () => {
      expect(cluster.nodes[0]!.isRunning).toBe(true);
    });
  });
});

describe('a long list of slot ranges', () => {
  const options = { layout: scatteredLayout(2, 42), replicas: 0 };
  const cluster = useCluster(options);
  const withFixture = clusterTest(options);

  withFixture.for([1, 2])(
    'is restored by useCluster() and clusterTest() before test %i',
    async (_, { cluster: fixture }) => {
      for (const one of [cluster, fixture]) {
        expect(one.masters.map(({ slots }) => ({ slots }))).toEqual(options.layout);
        await one.migrateSlot({ slot: 0, to: one.masters[1]! });
      }
    },
  );

  test('is shortened in the failure message of toOwnSlot()', () => {
    expect(() => expect(cluster.masters[0]).toOwnSlot(16_383)).toThrow(/it serves 0-389 .* and 1 more$/);
  });
});

describe('the matchers', () => {
  const cluster = useCluster(3, 1);

  test("check slots, keys, roles and the cluster's view", () => {
    const [first, second] = cluster.masters;
    expect(first).toOwnSlot(0);
    expect(first).not.toOwnSlot(16383);
    expect(second).toOwnKey(keyForSlot(8000));
    expect(first).toBeMaster();
    expect(cluster.replicas[0]).toBeReplicaOf(cluster.replicas[0]!.master!);
    expect(cluster).toHaveOneView();
  });

  test('describe the actual state when they fail', async () => {
    const [first, second] = cluster.masters;
    expect(() => expect(second).toOwnSlot(0)).toThrow(
      `expected ${second!.name} to serve slot 0, but it serves 5461-10922`,
    );
    expect(() => expect(first).not.toBeMaster()).toThrow(
      `expected ${first!.name} not to be a master, but it is a master`,
    );
    expect(() => expect(cluster.replicas[0]).toBeMaster()).toThrow(/but it is a replica of 127\.0\.0\.1:\d+/);
    expect(() => expect(cluster).toOwnSlot(0)).toThrow(/toOwnSlot\(\) expects a node of a cluster/);
    await first!.kill();
    expect(() => expect(first).toOwnSlot(0)).toThrow(/but it is not running/);
    await cluster.waitFor(() => cluster.nodeForSlot(0) !== first);
    await cluster.nodes[1]!.command('CLUSTER', 'DELSLOTS', 8000);
    expect(() => expect(cluster).toHaveOneView()).toThrow(/expected the cluster to have one view, but 127/);
  });
});
