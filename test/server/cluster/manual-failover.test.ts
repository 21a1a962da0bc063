// "Manual failover" of the specification; cluster.c, "CLUSTER manual failover".
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { handleReplicaFailover } from '../../../src/server/cluster/failover/election.js';
import { requestFailover } from '../../../src/server/cluster/failover/failover-request.js';
import {
  handleManualFailover,
  onManualFailoverStart,
  resetManualFailover,
} from '../../../src/server/cluster/failover/manual-failover.js';
import { deliver, headerOf, RecordingLink, recordLink } from './crafted-messages.js';
import { LoneNode } from './lone-node.js';
import { HarnessCluster, type TestNode } from './state-machine-harness.js';

describe('CLUSTER FAILOVER (specification, "Manual failover")', () => {
  let cluster: HarnessCluster;
  let master: TestNode;
  let other: TestNode;
  let replica: TestNode;

  beforeEach(() => {
    cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    [master, other, , replica] = cluster.formed(3, 1);
  });

  function steps(node: TestNode): string[] {
    return cluster.eventsOf('manual-failover', node).map((event) => event.step);
  }

  it('swaps the roles without any node being marked as failing', () => {
    master.offset = 7777;
    replica.command((machine) => machine.requestFailover('default'));
    const tookMs = cluster.runUntil(() => replica.isMaster && !master.isMaster, 1000);
    expect(tookMs).toBeLessThan(500);
    cluster.runUntil(() => cluster.isConverged(), 3000);
    expect(replica.offset).toBe(7777);
    expect(cluster.eventsOf('pfail')).toEqual([]);
    expect(steps(replica)).toEqual(['started', 'offset-reached', 'ended']);
    expect(steps(master)).toEqual(['paused', 'ended']);
    expect(cluster.eventsOf('election-scheduled', replica)).toMatchObject([{ delayMs: 0, rank: 0 }]);
    expect(replica.logs).toEqual(
      expect.arrayContaining([
        'Manual failover user request accepted.',
        'Received replication offset for paused master manual failover: 7777',
        'All master replication stream processed, manual failover can start.',
      ]),
    );
    expect(master.logs).toContain(`Manual failover requested by replica ${replica.id} ().`);
  });

  it('pauses writes on the master until it is a replica, for ten seconds at most', () => {
    const link = recordLink(replica, master);
    replica.command((machine) => machine.requestFailover('default'));
    expect(link.sentTypes()).toEqual(['mfstart']);
    deliver(master, replica, { type: 'mfstart', ...headerOf(replica) });
    expect(master.seen.pausedUntilMs).toBe(cluster.nowMs + 10_000);
    expect(headerOf(master).paused).toBe(true);
    cluster.runUntil(() => !master.isMaster, 3000);
    expect(master.seen.pausedUntilMs).toBe(0);
    expect(headerOf(master).paused).toBe(false);
    expect(master.seen.blockedClientsDisconnected).toBe(1);
  });

  it('waits until the replica has everything the master had', () => {
    replica.replicaOffsetLag = 10;
    cluster.run(100);
    replica.command((machine) => machine.requestFailover('default'));
    cluster.run(2000);
    expect(replica.isMaster).toBe(false);
    expect(replica.state.manualFailover.masterOffset).toBe(master.offset);
    replica.replicaOffsetLag = 0;
    cluster.runUntil(() => replica.isMaster, 500);
  });

  it('makes the paused master ping its replica ten times a second', () => {
    replica.replicaOffsetLag = 10;
    cluster.run(100);
    replica.command((machine) => machine.requestFailover('default'));
    const before = replica.state.messagesReceived.ping;
    cluster.run(2000);
    expect(replica.state.messagesReceived.ping - before).toBeGreaterThanOrEqual(19);
  });

  it('is given up on both sides after five seconds', () => {
    replica.replicaOffsetLag = 10;
    cluster.run(100);
    replica.command((machine) => machine.requestFailover('default'));
    cluster.run(4900);
    expect(master.seen.pausedUntilMs).not.toBe(0);
    cluster.run(300);
    expect(master.seen.pausedUntilMs).toBe(0);
    expect(steps(replica)).toEqual(['started', 'timed-out']);
    expect(steps(master)).toEqual(['paused', 'timed-out']);
    expect(replica.logs).toContain('Manual failover timed out.');
    replica.replicaOffsetLag = 0;
    cluster.run(2000);
    expect(replica.isMaster).toBe(false);
  });

  it('FORCE asks for votes without waiting for the master', () => {
    cluster.isolate(master);
    replica.command((machine) => machine.requestFailover('force'));
    cluster.runUntil(() => replica.isMaster, 1000);
    expect(replica.logs).toContain('Forced failover user request accepted.');
    expect(steps(replica)).toEqual(['started', 'ended']);
    expect(cluster.eventsOf('vote-granted').length).toBeGreaterThanOrEqual(2);
    cluster.heal();
    cluster.runUntil(() => !master.isMaster && cluster.isConverged(), 10_000);
  });

  it('FORCE still needs a majority', () => {
    cluster.isolate(replica);
    replica.command((machine) => machine.requestFailover('force'));
    cluster.run(6000);
    expect(replica.isMaster).toBe(false);
    expect(replica.logs).toContain('Manual failover timed out.');
  });

  it('TAKEOVER needs no votes and bumps the epoch', () => {
    cluster.isolate(replica);
    const epoch = replica.state.currentEpoch;
    // This was its epoch as an empty master. If its epoch were already the greatest, no bump would be needed.
    replica.state.myself.configEpoch = 0;
    replica.command((machine) => machine.requestFailover('takeover'));
    expect(replica.isMaster).toBe(true);
    expect(replica.state.myself.configEpoch).toBe(epoch + 1);
    expect(replica.state.myself.slots.count).toBe(5461);
    expect(replica.logs).toContain('Taking over the master (user request).');
    expect(replica.seen.saves.some((save) => save.fsync)).toBe(true);
    expect(replica.state.manualFailover.endMs).toBe(0);
    cluster.heal();
    cluster.runUntil(() => !master.isMaster && cluster.isConverged(), 10_000);
  });

  it('ignores MFSTART from a replica of another master', () => {
    deliver(other, replica, { type: 'mfstart', ...headerOf(replica) });
    expect(other.state.manualFailover.endMs).toBe(0);
    expect(other.seen.pausedUntilMs).toBe(0);
  });

  it('restarts when it is requested again', () => {
    replica.replicaOffsetLag = 10;
    cluster.run(100);
    replica.command((machine) => machine.requestFailover('default'));
    cluster.run(3000);
    replica.command((machine) => machine.requestFailover('default'));
    expect(replica.state.manualFailover.endMs).toBe(cluster.nowMs + 5000);
    expect(steps(replica)).toEqual(['started', 'ended', 'started']);
  });

  it('does not schedule a new election while the last one is younger than the retry time', () => {
    replica.state.election.timeMs = cluster.nowMs - 3000;
    replica.command((machine) => machine.requestFailover('force'));
    cluster.run(900);
    expect(replica.isMaster).toBe(false);
    expect(replica.state.election.stalledReason).toBe('expired');
  });
});

describe('the steps of a manual failover (manualFailoverCanStart and resetManualFailover of Valkey)', () => {
  const RESET =
    'Failover election in progress for epoch 3, but received a new manual failover. Resetting the election.';

  it.each([
    ['valkey-8.0', false],
    ['valkey-8.1', true],
  ] as const)('on %s replace a recent election by a new one: %s', (version, does) => {
    const node = new LoneNode(version, 'replica');
    Object.assign(node.state.election, { timeMs: node.now - 1000, epoch: 3, sent: true });
    requestFailover(node.state, 'force');
    handleReplicaFailover(node.state);
    expect(node.logs.includes(RESET)).toBe(does);
    expect(node.typesSentTo(node.last)).toEqual(does ? ['auth-req'] : []);
  });

  it('log no reset on Valkey 8.1 if there was no election', () => {
    const node = new LoneNode('valkey-8.1', 'replica');
    requestFailover(node.state, 'force');
    expect(node.logs).toEqual([expect.stringContaining('Forced failover user request accepted')]);
  });

  it('take their time limit from cluster-manual-failover-timeout', () => {
    const node = new LoneNode('valkey-8.1', 'replica', { 'cluster-manual-failover-timeout': 700 });
    requestFailover(node.state, 'default');
    expect(node.state.manualFailover.endMs).toBe(node.now + 700);
  });

  it('leave no work pending until the master has sent its offset', () => {
    const { state } = new LoneNode('7.2', 'replica');
    requestFailover(state, 'default');
    handleManualFailover(state);
    expect(state.todo).toBe(0);
  });

  it('end a client pause only if the failover started it', () => {
    const node = new LoneNode('7.2', 'master');
    const endPause = vi.spyOn(node.clients, 'endFailoverPause');
    onManualFailoverStart(node.state, node.add(6, node.master), new RecordingLink());
    expect(endPause).not.toHaveBeenCalled();
    resetManualFailover(node.state);
    expect(endPause).toHaveBeenCalledOnce();
  });

  it('are refused on a replica that does not know its master', () => {
    const { state } = new LoneNode('7.2', 'replica');
    state.myself.replicaOf = null;
    expect(() => requestFailover(state, 'force')).toThrow('without being a replica of a known master');
  });
});
