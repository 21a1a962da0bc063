// When nodes.conf is written; cluster.c, clusterSaveConfig and clusterBeforeSleep.
import { describe, expect, it } from 'vitest';
import { BeforeSleepFlag } from '../../../src/server/cluster/cluster-state.js';
import { HarnessCluster } from './state-machine-harness.js';

describe('nodes.conf', () => {
  it('is written with fsync when a node is created', () => {
    const a = new HarnessCluster().addNode();
    expect(a.seen.saves).toHaveLength(1);
    expect(a.seen.saves[0]?.fsync).toBe(true);
    expect(a.nodesConf).toContain(a.id);
    expect(a.logs).toContain(`No cluster configuration found, I'm ${a.id}`);
  });

  it('brings a node back with its id, its slots, its master and its epochs', () => {
    const cluster = new HarnessCluster();
    const [a, , , replica] = cluster.formed(3, 1);
    const before = [a, replica].map((node) => [node.id, node.state.currentEpoch, node.state.lastVoteEpoch]);
    for (const node of [a, replica]) {
      node.kill();
      node.restart();
    }
    expect([a, replica].map((node) => [node.id, node.state.currentEpoch, node.state.lastVoteEpoch])).toEqual(
      before,
    );
    expect(a.logs).toContain(`Node configuration loaded, I'm ${a.id}`);
    expect(a.state.myself.slots.count).toBe(5461);
    expect(replica.state.myself.replicaOf?.id).toBe(a.id);
    expect(replica.state.myself.shardId).toBe(a.state.myself.shardId);
    cluster.run(200);
    // The cron starts the replication of a replica that was one before it stopped.
    expect(replica.masterAddress).toEqual({ host: a.ip, port: a.config.port });
    cluster.runUntil(() => cluster.isConverged(), 10_000);
  });

  it('is written once for all changes of one input, with fsync if any of them needs it', () => {
    const cluster = new HarnessCluster();
    const a = cluster.addNode();
    const saves = a.seen.saves.length;
    a.command((machine) => {
      machine.addSlots([1]);
      machine.addSlots([2]);
    });
    expect(a.seen.saves.length).toBe(saves + 1);
    expect(a.seen.saves.at(-1)?.fsync).toBe(false);
    a.command((machine) => {
      machine.addSlots([3]);
      machine.bumpConfigEpoch();
    });
    expect(a.seen.saves.length).toBe(saves + 2);
    expect(a.seen.saves.at(-1)?.fsync).toBe(true);
  });

  it('stops the node when it cannot be written, except for CLUSTER SAVECONFIG', () => {
    const cluster = new HarnessCluster();
    const a = cluster.addNode();
    a.saveError = 'No space left on device';
    expect(a.machine.saveConfig(true)).toBe('No space left on device');
    expect(a.state.fatalError).toBeNull();
    a.command((machine) => machine.addSlots([1]));
    expect(a.state.fatalError).toContain('No space left on device');
    expect(a.logs).toContain("Fatal: can't update cluster config file.");
    a.saveError = null;
    expect(a.machine.saveConfig(true)).toBeNull();
  });
});

describe('the work before sleep', () => {
  it('defers work that its own steps request to the next round', () => {
    const cluster = new HarnessCluster();
    const [, , , replica] = cluster.formed(3, 1);
    replica.state.manualFailover.endMs = cluster.nowMs + 5000;
    replica.state.manualFailover.masterOffset = replica.offset + 1;
    replica.state.doBeforeSleep(BeforeSleepFlag.HANDLE_MANUAL_FAILOVER);
    replica.machine.beforeSleep();
    expect(replica.state.todo).toBe(BeforeSleepFlag.HANDLE_MANUAL_FAILOVER);
  });
});
