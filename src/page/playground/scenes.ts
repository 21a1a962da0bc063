/** What the playground can show. Each begins with a healthy cluster and what happens to it. */

import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';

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
      'The first master was killed. After the node timeout of 15 s the others mark it PFAIL; when most masters agree it is FAIL, and its replica asks for votes. Watch the slots change their colour some 20 s from now.',
    masters: 3,
    replicas: 1,
    begin: (cluster) => masterOf(cluster, 0).kill(),
  },
  {
    name: 'two-masters-die',
    title: 'Two masters die',
    watch:
      'Two of three masters are gone at once. The one that is left is no majority: nobody can be marked FAIL, no replica gets its votes, and the cluster stays down. Restart one of them and see both shards recover.',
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
    title: 'Split brain, and heal',
    watch:
      'One master is cut off from the other nodes, not from its clients. For a while it still takes writes, then it finds itself in the minority and refuses them. Its replica is elected on the other side. End the fault below the ring: the old master becomes a replica, and what it wrote meanwhile is lost.',
    masters: 3,
    replicas: 1,
    begin: (cluster) => Promise.resolve(cluster.partition([masterOf(cluster, 0)])),
  },
  {
    name: 'epoch-collision',
    title: 'Two masters claim one slot',
    watch:
      'Two masters hold slot 0 for their own with the same config epoch, and neither hears of it yet. End the fault below the ring: the one with the smaller id takes a new epoch, and the others follow it. The tab Views shows who believes what.',
    masters: 3,
    replicas: 1,
    begin: (cluster) => {
      const [first, second] = cluster.masters as [TestNode, TestNode];
      return cluster.disputeSlot(0, [first, second], { epochs: [9, 9] });
    },
  },
  {
    name: 'slot-migration',
    title: 'A slot moves, with ASK',
    watch:
      'Slot 0 is on its way from the first master to the second. In the shell, GET {06S}new at the first one: it answers ASK, for a key that it no longer has may be at the target. Keys that have not moved are still served there.',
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
      'The first master lost both of its replicas, the others have two each. After a few seconds one of the spare replicas leaves its master for the orphaned one, so that each master has somebody to take its place.',
    masters: 3,
    replicas: 2,
    begin: async (cluster) => {
      for (const replica of masterOf(cluster, 0).replicas) await replica.kill();
    },
  },
];
