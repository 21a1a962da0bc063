// "Cluster live reconfiguration" of the specification; cluster.c, clusterCommand.
import { describe, expect, it } from 'vitest';
import { HarnessCluster, slotRange } from './state-machine-harness.js';

describe('CLUSTER SETSLOT NODE', () => {
  it('ends an import with a new config epoch, and broadcasts it at once', () => {
    const cluster = new HarnessCluster();
    const [a, b, c] = cluster.formed(3);
    a.command((machine) => machine.setSlotImporting(6000, a.view(b)));
    b.command((machine) => machine.setSlotMigrating(6000, b.view(a)));
    const epoch = Math.max(a.state.currentEpoch, b.state.currentEpoch, c.state.currentEpoch);
    a.command((machine) => machine.setSlotNode(6000, a.state.myself));
    expect(a.state.myself.configEpoch).toBe(epoch + 1);
    expect(a.state.slots.importingFrom.size).toBe(0);
    expect(a.logs).toContain('configEpoch updated after importing slot 6000');
    cluster.run(3);
    expect(c.state.slots.ownerOf(6000)).toBe(c.view(a));
    expect(b.state.slots.ownerOf(6000)).toBe(b.view(a));
  });

  it('does not bump the epoch a second time in a row: the node has the greatest one already', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.formed(3);
    for (const slot of [6000, 6001]) a.command((machine) => machine.setSlotImporting(slot, a.view(b)));
    a.command((machine) => machine.setSlotNode(6000, a.state.myself));
    const epoch = a.state.myself.configEpoch;
    a.command((machine) => machine.setSlotNode(6001, a.state.myself));
    expect(a.state.myself.configEpoch).toBe(epoch);
  });

  it('ends a migration when no key is left', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.formed(3);
    a.command((machine) => machine.setSlotMigrating(5, a.view(b)));
    a.command((machine) => machine.setSlotNode(5, a.view(b)));
    expect(a.state.slots.migratingTo.size).toBe(0);
    expect(a.state.slots.ownerOf(5)).toBe(a.view(b));
    expect(a.seen.droppedChannelSlots).toContain(5);
  });

  it('keeps a slot migrating while it has keys', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.formed(3);
    a.keys.set(5, 1);
    a.command((machine) => machine.setSlotMigrating(5, a.view(b)));
    a.command((machine) => machine.setSlotNode(5, a.state.myself));
    expect(a.state.slots.migratingTo.get(5)).toBe(a.view(b));
  });

  it('makes a node that gives away its last slot a replica of the receiver, unless replica migration is off', () => {
    for (const allowed of [true, false]) {
      const cluster = new HarnessCluster({ config: { 'cluster-allow-replica-migration': allowed } });
      const [a, b] = cluster.joined(2);
      a.command((machine) => machine.addSlots([1]));
      a.command((machine) => machine.setSlotNode(1, a.view(b)));
      expect(a.isMaster).toBe(!allowed);
    }
  });
});

describe('the other slot commands', () => {
  it('mark a slot as migrating or importing, and make it stable again', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.formed(3);
    a.command((machine) => machine.setSlotMigrating(5, a.view(b)));
    a.command((machine) => machine.setSlotImporting(6000, a.view(b)));
    expect(a.nodesConf).toContain(`[5->-${b.id}] [6000-<-${b.id}]`);
    a.command((machine) => machine.setSlotStable(5));
    a.command((machine) => machine.setSlotStable(6000));
    expect(a.nodesConf).not.toContain('[');
  });

  it('add slots, which ends an import of them', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.joined(2);
    a.command((machine) => machine.setSlotImporting(7, a.view(b)));
    a.command((machine) => machine.addSlots([7, 8]));
    expect(a.state.slots.importingFrom.size).toBe(0);
    expect(a.state.myself.slots.count).toBe(2);
  });

  it("delete slots of any node, but only in this node's view", () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.formed(3);
    cluster.isolate(a);
    a.command((machine) => machine.deleteSlots([5, 6000]));
    expect(a.state.slots.ownerOf(5)).toBeNull();
    expect(a.state.slots.ownerOf(6000)).toBeNull();
    expect(b.state.slots.ownerOf(6000)).toBe(b.state.myself);
    expect(a.state.ok).toBe(false);
  });

  it('flush the slots of this node', () => {
    const cluster = new HarnessCluster();
    const [a] = cluster.formed(3);
    a.command((machine) => machine.flushSlots());
    expect(a.state.myself.slots.count).toBe(0);
    expect(a.state.slots.assignedCount).toBe(16384 - 5461);
  });

  it('throw when a precondition of the command is violated', () => {
    const cluster = new HarnessCluster();
    const [a] = cluster.formed(3);
    expect(() => a.machine.addSlots([0])).toThrow('slot 0 was to be added but has an owner');
    a.machine.deleteSlots([0]);
    expect(() => a.machine.deleteSlots([0])).toThrow('slot 0 was to be deleted but has no owner');
    expect(() => a.machine.setSlotStable(16384)).toThrow('there is no slot 16384');
    expect(() => a.machine.replicate(a.state.myself)).toThrow('was told to replicate itself');
  });
});

describe('CLUSTER REPLICATE', () => {
  it('makes an empty master a replica, with the shard id of its master', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.joined(2);
    b.command((machine) => machine.setSlotImporting(1, b.view(a)));
    b.command((machine) => machine.replicate(b.view(a)));
    expect(b.state.myself.isReplica).toBe(true);
    expect(b.state.slots.importingFrom.size).toBe(0);
    expect(b.view(a).replicas).toEqual([b.state.myself]);
    expect(b.masterAddress).toEqual({ host: a.ip, port: a.config.port });
    cluster.runUntil(() => a.view(b).replicaOf === a.state.myself, 3000);
    // Straight after a handshake the shard id of the master is not known yet; its next ping corrects it.
    const { shardId } = a.state.myself;
    cluster.runUntil(() => b.state.myself.shardId === shardId && a.view(b).shardId === shardId, 3000);
  });

  it('moves a replica to another master', () => {
    const cluster = new HarnessCluster();
    const [a, b, , replica] = cluster.formed(3, 1);
    replica.command((machine) => machine.replicate(replica.view(b)));
    cluster.runUntil(() => cluster.isConverged(), 3000);
    expect(a.state.myself.replicas).toEqual([]);
    expect(b.state.myself.replicas.map((node) => node.id)).toContain(replica.id);
  });
});

describe('CLUSTER RESET', () => {
  it('SOFT forgets nodes and slots and keeps id, shard and epochs', () => {
    const cluster = new HarnessCluster();
    const [a] = cluster.formed(3);
    const { id, configEpoch, shardId } = a.state.myself;
    const { currentEpoch } = a.state;
    a.command((machine) => machine.reset(false));
    expect(a.state.nodes.list).toEqual([a.state.myself]);
    expect(a.state.slots.assignedCount).toBe(0);
    expect([a.id, a.state.myself.configEpoch, a.state.myself.shardId]).toEqual([id, configEpoch, shardId]);
    expect(a.state.currentEpoch).toBe(currentEpoch);
    expect(a.seen.saves.at(-1)?.fsync).toBe(true);
    expect(a.links.size).toBe(0);
    expect(a.seen.datasetEmptied).toBe(0);
  });

  it('HARD gives the node a new identity', () => {
    const cluster = new HarnessCluster();
    const [a] = cluster.formed(3);
    const { id, shardId } = a.state.myself;
    a.command((machine) => machine.reset(true));
    expect(a.id).not.toBe(id);
    expect(a.state.nodes.get(a.id)).toBe(a.state.myself);
    expect(a.state.nodes.get(id)).toBeUndefined();
    expect(a.state.myself.shardId).not.toBe(shardId);
    expect([a.state.currentEpoch, a.state.lastVoteEpoch, a.state.myself.configEpoch]).toEqual([0, 0, 0]);
    expect(a.logs).toContain(`Node hard reset, now I'm ${a.id}`);
  });

  it('turns a replica into an empty master', () => {
    const cluster = new HarnessCluster();
    const [, , , replica] = cluster.formed(3, 1);
    replica.keys.set(1, 1);
    replica.command((machine) => machine.reset(false));
    expect(replica.isMaster).toBe(true);
    expect(replica.masterAddress).toBeNull();
    expect(replica.seen.datasetEmptied).toBe(1);
    expect(replica.keys.size).toBe(0);
  });
});

describe('the dataset check after a start', () => {
  it('claims unassigned slots that hold keys, and marks such slots of other nodes as importing', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.joined(2);
    b.command((machine) => machine.addSlots(slotRange(100, 199)));
    cluster.runUntil(() => a.state.slots.ownerOf(150) !== null, 3000);
    a.keys.set(3, 1);
    a.keys.set(150, 2);
    const saves = a.seen.saves.length;
    a.machine.verifyKeysAfterLoad();
    expect(a.state.slots.ownerOf(3)).toBe(a.state.myself);
    expect(a.state.slots.importingFrom.get(150)).toBe(a.view(b));
    expect(a.seen.saves[saves]).toMatchObject({ fsync: true });
    a.machine.verifyKeysAfterLoad();
    expect(a.seen.saves.length).toBe(saves + 1);
  });

  it('leaves replicas alone', () => {
    const cluster = new HarnessCluster();
    const [, , , replica] = cluster.formed(3, 1);
    replica.keys.set(6000, 1);
    replica.machine.verifyKeysAfterLoad();
    expect(replica.state.slots.importingFrom.size).toBe(0);
  });
});
