// When a replica asks for votes. The expected values follow clusterHandleSlaveFailover of Redis 7.2.4, and
// clusterHandleReplicaFailover, clusterGetReplicaRank and clusterGetFailedPrimaryRank of Valkey 8.0.1, 8.1.1 and 9.1.2.
import { describe, expect, it, vi } from 'vitest';
import { handleReplicaFailover } from '../../../src/server/cluster/failover/election.js';
import { failedMasterRank, replicaRank } from '../../../src/server/cluster/failover/election-delays.js';
import { requestFailover } from '../../../src/server/cluster/failover/failover-request.js';
import type { ClusterNode } from '../../../src/server/cluster/membership/cluster-node.js';
import { NodeFlag } from '../../../src/server/cluster/membership/node-flags.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import type { FakeConfig } from './fake-host.js';
import { LoneNode } from './lone-node.js';

/** A replica whose master has failed. Its sibling has less data, and has not reported that failure yet. */
function candidate(version: RedisVersion, config: Partial<FakeConfig> = {}): [LoneNode, ClusterNode] {
  const node = new LoneNode(version, 'replica', config);
  // The random part of each delay is the greatest possible.
  vi.spyOn(node.random, 'below').mockImplementation((limit) => limit - 1);
  node.fail(node.master);
  return [node, node.add(6, node.master)];
}

/** Fails the master whose shard id sorts before that of this node. */
function failEarlierShard(node: LoneNode): void {
  node.add(2, node.first);
  node.fail(node.first);
}

/** Runs one step of the failover. @returns the time that is left until the election. */
function step(node: LoneNode): number {
  handleReplicaFailover(node.state);
  return node.state.election.timeMs - node.now;
}

describe('the delay of an election', () => {
  it.each([
    ['7.2', 15_000, { base: 999, perReplica: 1000, perShard: 0, withoutData: 0 }],
    ['valkey-8.0', 3000, { base: 999, perReplica: 1000, perShard: 0, withoutData: 0 }],
    ['valkey-8.1', 3000, { base: 999, perReplica: 1000, perShard: 500, withoutData: 0 }],
    ['valkey-9.0', 3000, { base: 199, perReplica: 200, perShard: 100, withoutData: 500 }],
    ['valkey-9.1', 3000, { base: 199, perReplica: 200, perShard: 100, withoutData: 500 }],
    ['valkey-9.1', 60_000, { base: 999, perReplica: 1000, perShard: 500, withoutData: 500 }],
    ['valkey-9.1', 29, { base: 0, perReplica: 0, perShard: 0, withoutData: 500 }],
  ] as const)('on %s with a node timeout of %i ms consists of %j', (version, timeoutMs, parts) => {
    const delayAfter = (change: (node: LoneNode) => unknown): number => {
      const [node] = candidate(version, { 'cluster-node-timeout': timeoutMs });
      change(node);
      return step(node);
    };
    const base = delayAfter(() => {});
    expect({
      base,
      perReplica: delayAfter((node) => (node.add(7, node.master).replicationOffset = 2000)) - base,
      perShard: delayAfter(failEarlierShard) - base,
      withoutData: delayAfter((node) => (node.ownOffset = 0)) - base,
    }).toEqual(parts);
  });

  it.each([
    ['valkey-8.0', '999 milliseconds (rank #0, offset 1000).'],
    ['valkey-8.1', '1499 milliseconds (rank #0, primary rank #1, offset 1000).'],
  ] as const)('is logged on %s as %s', (version, text) => {
    const [node] = candidate(version);
    failEarlierShard(node);
    step(node);
    expect(node.logs).toEqual([`Start of election delayed for ${text}`]);
  });

  it.each([
    ['7.2', 1999],
    ['valkey-8.0', 999],
  ] as const)('on %s is %i ms after the replica has overtaken its sibling', (version, delayMs) => {
    const [node, sibling] = candidate(version);
    sibling.replicationOffset = 2000;
    expect(step(node)).toBe(1999);
    node.ownOffset = 3000;
    expect(step(node)).toBe(delayMs);
  });

  it('is adjusted when another master fails or returns on Valkey 8.1, and is logged only when it changes', () => {
    const [node] = candidate('valkey-8.1');
    expect([step(node), step(node)]).toEqual([999, 999]);
    failEarlierShard(node);
    expect(step(node)).toBe(1499);
    node.first.flags &= ~NodeFlag.FAIL;
    expect(step(node)).toBe(999);
    expect(node.logs.filter((line) => line.includes('rank updated'))).toEqual([
      'Failed primary rank updated to #1, added 500 milliseconds of delay.',
      'Failed primary rank updated to #0, added -500 milliseconds of delay.',
    ]);
  });

  it('is not adjusted when another master fails on Valkey 8.0', () => {
    const [node] = candidate('valkey-8.0');
    step(node);
    failEarlierShard(node);
    expect(step(node)).toBe(999);
    expect(node.logs.filter((line) => line.includes('rank updated'))).toEqual([]);
  });

  it('does not apply to a forced failover, although a sibling has more data', () => {
    const [node, sibling] = candidate('7.2');
    sibling.replicationOffset = 2000;
    requestFailover(node.state, 'force');
    expect(step(node)).toBe(0);
    // Redis 7.2 asks for the votes at the end of the input.
    expect(node.typesSentTo(node.last)).toEqual([]);
    node.beforeSleep();
    expect(node.typesSentTo(node.last)).toEqual(['auth-req']);
  });

  it.each([
    ['valkey-8.1', 1],
    ['valkey-9.0', 0],
    ['valkey-9.1', 0],
  ] as const)('of a forced failover on %s is logged with the primary rank %i', (version, rank) => {
    const [node] = candidate(version);
    failEarlierShard(node);
    requestFailover(node.state, 'force');
    expect(step(node)).toBe(0);
    expect(node.logs).toContain(
      `Start of election delayed for 0 milliseconds (rank #0, primary rank #${rank}, offset 1000).`,
    );
  });
});

describe('the rank of a replica', () => {
  it.each([
    ['7.2', 3, 1000, 0],
    ['valkey-7.2', 3, 1000, 0],
    ['valkey-8.0', 3, 1000, 1],
    ['valkey-8.0', 7, 1000, 0],
    ['valkey-8.0', 3, 999, 0],
  ] as const)(
    'with id 5 and offset 1000 on %s, whose sibling has id %i and offset %i, is %i',
    (version, digit, offset, rank) => {
      const node = new LoneNode(version, 'replica');
      node.add(digit, node.master).replicationOffset = offset;
      expect(replicaRank(node.state, node.master)).toBe(rank);
    },
  );

  it('ignores an outdated offset in its own entry', () => {
    const node = new LoneNode('7.2', 'replica');
    node.state.myself.replicationOffset = 2000;
    expect(replicaRank(node.state, node.master)).toBe(0);
  });
});

describe('the rank of a failed master on Valkey 8.1', () => {
  it('counts the failed masters with a smaller shard id', () => {
    const [node] = candidate('valkey-8.1');
    node.add(8, node.last);
    node.fail(node.last);
    expect(failedMasterRank(node.state)).toBe(0);
    failEarlierShard(node);
    expect(failedMasterRank(node.state)).toBe(1);
  });

  it.each<[string, (node: LoneNode) => unknown]>([
    ['is only suspected', ({ first }) => (first.flags ^= NodeFlag.FAIL | NodeFlag.PFAIL)],
    ['is flagged as a replica', ({ first }) => (first.flags ^= NodeFlag.MASTER | NodeFlag.REPLICA)],
    ['has no slots', (node) => node.dropSlots(node.first)],
    ['has no replicas', ({ first }) => (first.replicas = [])],
  ])('leaves out a node that %s', (_, change) => {
    const [node] = candidate('valkey-8.1');
    failEarlierShard(node);
    change(node);
    expect(failedMasterRank(node.state)).toBe(0);
  });

  it('ignores a failure that is older than the replica validity period, unless that period is unlimited', () => {
    const [node] = candidate('valkey-8.1');
    failEarlierShard(node);
    node.now += 150_000;
    expect(failedMasterRank(node.state)).toBe(1);
    node.now += 1;
    expect(failedMasterRank(node.state)).toBe(0);
    node.config['cluster-replica-validity-factor'] = 0;
    expect(failedMasterRank(node.state)).toBe(1);
  });
});

describe('the best replica on Valkey 9.1', () => {
  const AT_ONCE = 'This is the best ranked replica and can initiate the election immediately.';

  /** Both replicas have flagged their master as failed. */
  function agreed(version: RedisVersion): [LoneNode, ClusterNode] {
    const [node, sibling] = candidate(version);
    for (const replica of node.master.replicas) replica.flags |= NodeFlag.MY_MASTER_FAILS;
    return [node, sibling];
  }

  it('requests votes at once, also from masters that have not seen the failure', () => {
    const [node] = agreed('valkey-9.1');
    expect(step(node)).toBe(0);
    expect(node.sentTo(node.last)).toMatchObject([{ type: 'auth-req', forceAck: true }]);
    expect(node.logs).toContain(AT_ONCE);
  });

  it('stops waiting when its last sibling reports the failure', () => {
    const [node, sibling] = candidate('valkey-9.1');
    expect([step(node), step(node)]).toEqual([999, 999]);
    sibling.flags |= NodeFlag.MY_MASTER_FAILS;
    expect(step(node)).toBe(0);
    expect(node.typesSentTo(node.last)).toEqual(['auth-req']);
    expect(node.logs).toContain('Myself become the best ranked replica, initiate the election immediately.');
  });

  it.each<[string, number, (node: LoneNode, sibling: ClusterNode) => unknown]>([
    ['it has no data', 1499, (node) => (node.ownOffset = 0)],
    ['a sibling has more data', 1999, (_, sibling) => (sibling.replicationOffset = 2000)],
    ['another shard goes first', 1499, failEarlierShard],
  ])('does not skip the election delay if %s, and waits %i ms', (_, delayMs, change) => {
    const [node, sibling] = agreed('valkey-9.1');
    change(node, sibling);
    expect(step(node)).toBe(delayMs);
  });

  it('is not logged as the best-ranked replica in a manual failover', () => {
    const [node] = agreed('valkey-9.1');
    requestFailover(node.state, 'force');
    expect(step(node)).toBe(0);
    expect(node.logs).not.toContain(AT_ONCE);
  });

  it('does not skip the election delay on Valkey 9.0', () => {
    const [node] = agreed('valkey-9.0');
    expect(step(node)).toBe(999);
  });
});
