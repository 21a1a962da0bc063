/** What the playground can show. Each begins with a healthy cluster and what happens to it. */

import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { Cluster } from '../../kit/topologies/cluster/cluster.js';

export interface Scene {
  readonly name: string;
  readonly title: string;
  /** What to watch, in a few sentences. */
  readonly watch: string;
  readonly masters: number;
  readonly replicas: number;
  begin(cluster: Cluster): Promise<unknown>;
}

function masterOf(cluster: Cluster, index: number): TestNode {
  return cluster.masters[index] as TestNode;
}

export const SCENES: readonly Scene[] = [
  {
    name: 'master-dies',
    title: 'A master dies',
    watch:
      'The first master was killed. After the node timeout of 15 s the others mark it PFAIL; when most masters agree, it is marked FAIL and its replica asks for votes. The replica serves the slots after about 20 s of virtual time.',
    masters: 3,
    replicas: 1,
    begin: (cluster) => masterOf(cluster, 0).kill(),
  },
  {
    name: 'two-masters-die',
    title: 'Two masters die',
    watch:
      'Two of three masters were killed together. The remaining one is not a majority, so no node can be marked FAIL, no replica is elected, and the cluster stays down. Restart one of them and see both shards recover.',
    masters: 3,
    replicas: 1,
    begin: async (cluster) => {
      const [first, second] = cluster.masters as [TestNode, TestNode];
      await first.kill();
      await second.kill();
    },
  },
  {
    name: 'split-brain',
    title: 'Split brain',
    watch:
      'One master is partitioned from the other nodes, but not from its clients. It accepts writes until it detects that it is in the minority. Its replica is elected on the other side. End the fault below the ring: the old master becomes a replica, and what it wrote meanwhile is lost.',
    masters: 3,
    replicas: 1,
    begin: (cluster) => Promise.resolve(cluster.partition([masterOf(cluster, 0)])),
  },
  {
    name: 'epoch-collision',
    title: 'Two masters claim one slot',
    watch:
      'Two masters claim slot 0 with the same config epoch, and neither knows about the conflict. End the fault below the ring, and press Advance: the one with the smaller id takes a new epoch, and the others follow it. The Views tab shows where the nodes disagree.',
    masters: 3,
    replicas: 1,
    begin: (cluster) => {
      const [first, second] = cluster.masters as [TestNode, TestNode];
      return cluster.disputeSlot(0, [first, second], { epochs: [9, 9] });
    },
  },
  {
    name: 'slot-migration',
    title: 'Slot migration and ASK',
    watch:
      'Slot 0 is migrating from the first master to the second. In the shell, send GET {06S}new to the first one. It replies ASK, because a missing key may already be on the target. Keys that have not moved are still served there. Step, finish or abort the migration below the ring.',
    masters: 3,
    replicas: 1,
    begin: async (cluster) => {
      const owner = cluster.nodeForSlot(0);
      await owner.command('SET', '{06S}old', 'still here');
      const to = cluster.masters.find((node) => node !== owner) as TestNode;
      return await cluster.migrateSlot({ slot: 0, to, pauseAt: 'migrating' });
    },
  },
  {
    name: 'replica-migration',
    title: 'A replica changes its master',
    watch:
      'The first master lost both of its replicas, and the others have two each. After a few seconds one of the spare replicas leaves its master for the orphaned one, so that every master can fail over.',
    masters: 3,
    replicas: 2,
    begin: async (cluster) => {
      for (const replica of masterOf(cluster, 0).replicas) await replica.kill();
    },
  },
];
