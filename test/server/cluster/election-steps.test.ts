// The single steps of an election. The expected values follow clusterHandleSlaveFailover, clusterLogCantFailover and
// clusterFailoverReplaceYourMaster of Redis 7.2.4, and their counterparts in Valkey 8.0.1, 8.1.1 and 9.1.2.
import { describe, expect, it, vi } from 'vitest';
import {
  handleReplicaFailover,
  isDataTooOld,
  onVote,
} from '../../../src/server/cluster/failover/election.js';
import { requestFailover } from '../../../src/server/cluster/failover/failover-request.js';
import { replaceMyMaster } from '../../../src/server/cluster/failover/promotion.js';
import { NodeFlag } from '../../../src/server/cluster/membership/node-flags.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import type { FakeConfig } from './fake-host.js';
import { LoneNode } from './lone-node.js';

function stepAfter(node: LoneNode, ms: number): void {
  node.now += ms;
  handleReplicaFailover(node.state);
}

/** A replica whose master has failed, and whose election is due now. */
function due(version: RedisVersion, config: Partial<FakeConfig> = {}): LoneNode {
  const node = new LoneNode(version, 'replica', config);
  node.fail(node.master);
  stepAfter(node, 0);
  node.now = node.state.election.timeMs;
  return node;
}

/** A replica that has just asked for votes. */
function asking(version: RedisVersion, config: Partial<FakeConfig> = {}): LoneNode {
  const node = due(version, config);
  stepAfter(node, 0);
  return node;
}

function win(node: LoneNode): void {
  for (const voter of [node.first, node.last]) onVote(node.state, voter, node.state.currentEpoch);
  stepAfter(node, 0);
}

describe('the start of an election', () => {
  it.each([
    ['valkey-7.2', 0],
    ['valkey-8.0', 1],
  ] as const)('for a master without slots is scheduled on %s %i time(s)', (version, count) => {
    const node = new LoneNode(version, 'replica');
    node.dropSlots(node.master);
    node.fail(node.master);
    stepAfter(node, 0);
    expect(node.eventsOf('election-scheduled')).toHaveLength(count);
  });

  it.each([
    ['valkey-8.0', 'Starting a failover election for epoch 1.'],
    ['valkey-8.1', 'Starting a failover election for epoch 1, node config epoch is 0'],
  ] as const)('is logged on %s as "%s"', (version, text) => {
    expect(asking(version).logs).toContain(text);
  });

  it('is only scheduled in its first step, so Valkey 8.1 does not yet log that it is waiting', () => {
    const node = due('valkey-8.1');
    expect(node.logs).toEqual([expect.stringContaining('Start of election delayed')]);
  });

  it('follows a forced failover at once on Valkey 8.1, and leaves no further step pending', () => {
    const node = new LoneNode('valkey-8.1', 'replica');
    requestFailover(node.state, 'force');
    node.beforeSleep();
    expect(node.typesSentTo(node.last)).toEqual(['auth-req']);
    node.beforeSleep();
    expect(node.state.election.stalledReason).toBe('none');
  });

  it('needs data that is no older than a ping period and eleven node timeouts', () => {
    const node = new LoneNode('7.2', 'replica');
    node.masterLostAtMs = node.now;
    expect(isDataTooOld(node.state, node.now + 175_000)).toBe(false);
    expect(isDataTooOld(node.state, node.now + 176_000)).toBe(true);
  });
});

describe('an election without a majority', () => {
  it('lasts two seconds, although two node timeouts are shorter', () => {
    const node = asking('7.2', { 'cluster-node-timeout': 100 });
    stepAfter(node, 2000);
    expect(node.state.election.stalledReason).toBe('waiting-votes');
    stepAfter(node, 1);
    expect(node.state.election.stalledReason).toBe('expired');
  });

  it('is reported as expired once', () => {
    const node = asking('7.2');
    stepAfter(node, 30_001);
    stepAfter(node, 100);
    expect(node.eventsOf('election-expired')).toEqual([{ kind: 'election-expired', epoch: 1 }]);
  });

  it('is not reported as expired if the replica was frozen before it could ask', () => {
    const node = due('7.2');
    stepAfter(node, 30_001);
    expect(node.state.election.stalledReason).toBe('expired');
    expect(node.eventsOf('election-expired')).toEqual([]);
  });

  it('gains no vote from a node that has no slots or is flagged as a replica', () => {
    const node = asking('7.2');
    node.first.flags = NodeFlag.REPLICA;
    for (const voter of [node.add(2), node.first]) onVote(node.state, voter, node.state.currentEpoch);
    expect(node.state.election.votes).toBe(0);
  });
});

describe('the log of a stalled failover', () => {
  const UNABLE = 'Currently unable to failover: ';
  const QUORUM = 'Needed quorum: 2. Number of votes received so far: 0';
  const NO_VOTES = `${UNABLE}Waiting for votes, but majority still not reached.`;

  /** Runs a step now and in each of the next seconds. @returns the seconds in which the stall was logged. */
  function loggedSeconds(node: LoneNode, last: number): number[] {
    const seconds: number[] = [];
    for (let second = 0; second <= last; second++) {
      node.logs.length = 0;
      stepAfter(node, second === 0 ? 0 : 1000);
      if (node.logs.some((line) => line.startsWith(UNABLE))) seconds.push(second);
    }
    return seconds;
  }

  it.each([
    ['7.2', 31, [20, 30]],
    ['valkey-7.2', 31, [20, 30]],
    ['valkey-8.0', 3, [0, 1, 2, 3]],
    ['valkey-8.1', 21, [0, 10, 20]],
  ] as const)(
    'with outdated replica data on %s, watched for %i seconds, has lines at the seconds %j',
    (version, last, seconds) => {
      const node = new LoneNode(version, 'replica');
      node.masterLostAtMs = 0;
      node.fail(node.master);
      expect(loggedSeconds(node, last)).toEqual(seconds);
    },
  );

  it.each([
    ['7.2', []],
    ['valkey-8.0', [0, 1, 2]],
    ['valkey-8.1', [0, 1, 2]],
  ] as const)('for missing votes on %s has its first lines at the seconds %j', (version, seconds) => {
    expect(loggedSeconds(asking(version), 2)).toEqual(seconds);
  });

  it('begins at once in a forced failover, although the master has recently been failing', () => {
    const node = new LoneNode('7.2', 'replica');
    node.master.failTimeMs = node.now;
    requestFailover(node.state, 'force');
    for (let step = 0; step < 3; step++) stepAfter(node, 0);
    expect(node.logs.slice(-2)).toEqual([NO_VOTES, QUORUM]);
  });

  it('reports each new reason at once, and includes the vote count once votes were requested', () => {
    const node = due('valkey-8.1');
    stepAfter(node, -1);
    for (const ms of [1, 0, 0, 30_001]) stepAfter(node, ms);
    expect(node.logs.filter((line) => !line.startsWith('Start'))).toEqual([
      `${UNABLE}Waiting the delay before I can start a new failover.`,
      NO_VOTES,
      QUORUM,
      `${UNABLE}Failover attempt expired.`,
      QUORUM,
    ]);
  });
});

describe('a promotion', () => {
  it('keeps a config epoch that is greater than that of the election', () => {
    const node = asking('7.2');
    node.state.myself.configEpoch = 7;
    win(node);
    expect(node.state.myself).toMatchObject({ isMaster: true, configEpoch: 7 });
  });

  // No source was read for Redis 8.6. On a real 8.6.3, CLUSTER INFO counts the pongs of a takeover only after its MULTI has ended.
  it.each([
    ['7.2', { saves: 1, pongs: 1 }],
    ['8.6', { saves: 1, pongs: 0 }],
    ['valkey-8.0', { saves: 1, pongs: 1 }],
    ['valkey-8.1', { saves: 0, pongs: 0 }],
  ] as const)(
    'on %s saves and broadcasts %j immediately, and does the rest before it sleeps',
    (version, atOnce) => {
      const node = new LoneNode(version, 'replica');
      replaceMyMaster(node.state);
      expect({ saves: node.saved.length, pongs: node.sentTo(node.last).length }).toEqual(atOnce);
      node.beforeSleep();
      expect(node.typesSentTo(node.last)).toEqual(['pong']);
      expect(node.saved[0]).toEqual({ fsync: true, text: expect.stringContaining('myself,master') });
    },
  );

  it.each([
    ['valkey-8.0', false],
    ['valkey-8.1', true],
  ] as const)('on %s resets the election time and logs the shard id: %s', (version, does) => {
    const node = asking(version);
    const { timeMs } = node.state.election;
    win(node);
    expect(node.state.election.timeMs).toBe(does ? 0 : timeMs);
    const { shardId, id } = node.master;
    const line = `Setting myself to primary in shard ${shardId} after failover; my old primary is ${id} ()`;
    expect(node.logs.includes(line)).toBe(does);
  });

  it.each([
    ['valkey-8.1', []],
    ['valkey-9.1', [[12182]]],
  ] as const)('on %s deletes the keys of these slots of other masters: %j', (version, slots) => {
    const node = new LoneNode(version, 'replica');
    node.keyNames.add('foo');
    const deleteKeys = vi.spyOn(node.keys, 'deleteKeysInSlot');
    replaceMyMaster(node.state);
    expect(deleteKeys.mock.calls).toEqual(slots);
  });

  it('reports moved slots only if the old master had some', () => {
    const [node, empty] = [new LoneNode('7.2', 'replica'), new LoneNode('7.2', 'replica')];
    empty.dropSlots(empty.master);
    for (const { state } of [node, empty]) replaceMyMaster(state);
    expect(node.eventsOf('slots-moved')).toMatchObject([
      { from: node.master.id, to: node.state.myself.id, slotCount: 100 },
    ]);
    expect(empty.eventsOf('slots-moved')).toEqual([]);
  });
});
