/** What the handle reports and allows during an outage. It is the same on built-in, shared and real nodes. */
import { expect, it } from 'vitest';
import {
  type Cluster,
  type ClusterOptions,
  keyForNode,
  keyForSlot,
  type TestNode,
} from '../../../src/index.js';
import { errorMatching } from './testkit.js';

const KEY = keyForSlot(0);

/** Each node's role, slots, master and replicas, and the owners of some slots. */
export function rolesAndSlotsOf(cluster: Cluster): object {
  const { nodes } = cluster;
  return {
    nodes: nodes.map(({ role, slots, master, replicas }) => [role, slots, master?.port, replicas.length]),
    owners: [0, 8000, 16_383].map((slot) => cluster.nodeForSlot(slot).port),
    keys: nodes.filter(({ slots }) => slots.length > 0).map((node) => keyForNode(node)),
  };
}

/** @param start starts three masters with one replica each and a short node timeout. */
export function defineOutageTests(start: (options?: ClusterOptions) => Promise<Cluster>): void {
  /** Freezes the master of slot 0 while it has a key, and promotes its replica. */
  async function withReplacedMaster(): Promise<{ cluster: Cluster; old: TestNode }> {
    const cluster = await start();
    await cluster.setData({ [KEY]: 'old' });
    const old = cluster.nodeForSlot(0);
    await old.pause();
    await cluster.failover(old, { mode: 'takeover' });
    await cluster.waitFor('ok');
    return { cluster, old };
  }

  it('the cluster handle keeps the roles and slots of stopped nodes while the cluster is down, and when all are stopped', async () => {
    const cluster = await start();
    const before = rolesAndSlotsOf(cluster);
    const [master, witness] = cluster.masters;
    for (const node of [...master!.replicas, master!]) await node.kill();
    await cluster.waitFor(async () => /state:fail/.test(String(await witness!.command('CLUSTER', 'INFO'))));
    expect(rolesAndSlotsOf(cluster)).toEqual(before);
    for (const node of cluster.nodes) await node.kill();
    expect(rolesAndSlotsOf(cluster)).toEqual(before);
    expect([cluster.masters, cluster.replicas]).toEqual([[], []]);
  });

  it('a stopped master that has been replaced shows no slots, even when all nodes are stopped', async () => {
    const { cluster, old } = await withReplacedMaster();
    const promoted = cluster.nodeForSlot(0);
    expect(old.slots).toEqual([[0, 5460]]);
    for (const node of [old, ...cluster.nodes]) {
      await node.kill();
      expect([old.slots, promoted.slots]).toEqual([[], [[0, 5460]]]);
      expect(cluster.nodeForSlot(0)).toBe(promoted);
    }
  });

  it('the cluster handle does not give the slots of a stopped master back to the frozen master that it had replaced', async () => {
    const { cluster } = await withReplacedMaster();
    const promoted = cluster.nodeForSlot(0);
    await promoted.kill();
    expect(cluster.nodeForSlot(0)).toBe(promoted);
    await expect(cluster.getData()).rejects.toMatchObject(
      errorMatching('INVALID_ARGUMENT', 'slot 0 has no running master'),
    );
  });

  it('the cluster handle does not point `url` at a frozen master that has been replaced', async () => {
    const { cluster, old } = await withReplacedMaster();
    expect([old, cluster.url]).toEqual([cluster.nodes[0], cluster.nodes[1]!.url]);
  });

  it('a stopped master shows no slots once all running nodes have forgotten it', async () => {
    const cluster = await start({ replicas: 0 });
    const [lost, ...others] = cluster.masters as [TestNode, TestNode, TestNode];
    await lost.kill();
    for (const other of others) {
      await cluster.waitFor(async () => /state:fail/.test(String(await other.command('CLUSTER', 'INFO'))));
    }
    for (const other of others) {
      expect(lost.slots).toEqual([[0, 5460]]);
      await other.command('CLUSTER', 'FORGET', lost.id);
    }
    await cluster.waitFor(() => lost.slots.length === 0);
    expect(() => cluster.nodeForSlot(0)).toThrow('no node serves slot 0');
    await cluster.removeNode(lost);
    expect(cluster.nodes).toEqual(others);
  });

  it('getData() and flush() are refused while a frozen master has not been replaced', async () => {
    const cluster = await start({ replicas: 0 });
    await cluster.nodeForSlot(0).pause();
    await expect(cluster.getData()).rejects.toMatchObject(errorMatching('INVALID_ARGUMENT', 'is paused'));
    await expect(cluster.flush()).rejects.toMatchObject(errorMatching('COMMAND_FAILED', 'is paused'));
  });

  it.each(['flush', 'restore'])(
    'getData() and snapshot() work while a replaced master is frozen, and it brings no key back after %s()',
    async (method) => {
      const { cluster, old } = await withReplacedMaster();
      expect(cluster.masters).toContain(old);
      expect(await cluster.getData()).toEqual({ [KEY]: 'old' });
      const saved = await cluster.snapshot();
      expect(saved.keys).toHaveLength(1);
      await (method === 'flush' ? cluster.flush() : cluster.restore({ ...saved, keys: [] }));
      await old.resume();
      await cluster.waitFor('ok');
      expect([await cluster.keys(), await old.command('DBSIZE')]).toEqual([[], 0]);
    },
  );

  it.each(['force', 'takeover'] as const)(
    'failover() replaces a frozen master in the mode %s',
    async (mode) => {
      const cluster = await start({ config: { 'cluster-replica-no-failover': 'yes' } });
      const old = cluster.nodeForSlot(0);
      const [replica] = old.replicas;
      await old.pause();
      await expect(cluster.failover(replica!)).rejects.toMatchObject(
        errorMatching('INVALID_ARGUMENT', 'is paused'),
      );
      const { promoted, demoted } = await cluster.failover(replica!, { mode });
      expect([promoted, demoted, old.state]).toEqual([replica, old, 'paused']);
      await old.resume();
      await cluster.waitFor('ok');
      expect(old.master).toBe(replica);
    },
  );
}
