// "Masters reply to replica vote request" of the specification; cluster.c, clusterSendFailoverAuthIfNeeded.
import { beforeEach, describe, expect, it } from 'vitest';
import { buildHeader } from '../../../src/server/cluster/bus/header.js';
import type { MessageHeader } from '../../../src/server/cluster/bus/message.js';
import { onVoteRequest } from '../../../src/server/cluster/failover/votes.js';
import { NodeFlag } from '../../../src/server/cluster/membership/node-flags.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { deliver, headerOf, RecordingLink, recordLink, slotSet } from './crafted-messages.js';
import { LoneNode } from './lone-node.js';
import { HarnessCluster, type TestNode } from './state-machine-harness.js';

describe('a master that is asked for its vote (specification, "Masters reply to replica vote request")', () => {
  let cluster: HarnessCluster;
  let voter: TestNode;
  let failed: TestNode;
  let other: TestNode;
  let candidate: TestNode;
  let link: RecordingLink;

  beforeEach(() => {
    cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    [voter, failed, other, , candidate] = cluster.formed(3, 1);
    voter.view(failed).flags |= NodeFlag.FAIL;
    voter.view(failed).failTimeMs = cluster.nowMs;
    link = recordLink(voter, candidate);
  });

  function ask(changes: Partial<MessageHeader> = {}): void {
    const currentEpoch = voter.state.currentEpoch + 1;
    deliver(voter, candidate, { type: 'auth-req', ...headerOf(candidate, { currentEpoch }), ...changes });
  }

  function votes(): number {
    return link.sentTypes().filter((type) => type === 'auth-ack').length;
  }

  function expectDenial(reason: string): void {
    expect(votes()).toBe(0);
    expect(voter.logs).toContain(`Failover auth denied to ${candidate.id} (): ${reason}`);
    expect(cluster.eventsOf('vote-denied', voter).at(-1)).toMatchObject({ to: candidate.id, reason });
  }

  it('votes for the replica of a failing master, remembers the epoch and tells the replica', () => {
    ask();
    expect(votes()).toBe(1);
    expect(voter.state.lastVoteEpoch).toBe(voter.state.currentEpoch);
    expect(voter.view(failed).votedTimeMs).toBe(cluster.nowMs);
    expect(voter.logs).toContain(
      `Failover auth granted to ${candidate.id} () for epoch ${voter.state.currentEpoch}`,
    );
  });

  it('has its vote on disk, with fsync, before the answer leaves', () => {
    const order: string[] = [];
    link.send = (message) => void order.push(message.type);
    cluster.onInput = (node) => {
      if (node === voter) order.push(`saved ${voter.seen.saves.at(-1)?.fsync}`);
    };
    ask();
    expect(order).toEqual(['auth-ack', 'saved true']);
    expect(voter.nodesConf).toContain(`lastVoteEpoch ${voter.state.currentEpoch}`);
  });

  it('does not vote in a past epoch', () => {
    ask({ currentEpoch: voter.state.currentEpoch - 1 });
    expectDenial(`reqEpoch (${voter.state.currentEpoch - 1}) < curEpoch(${voter.state.currentEpoch})`);
  });

  it('does not vote twice in one epoch', () => {
    voter.state.lastVoteEpoch = voter.state.currentEpoch + 1;
    ask();
    expectDenial(`already voted for epoch ${voter.state.currentEpoch}`);
  });

  it('does not vote twice in one epoch after a restart either', () => {
    ask();
    const epoch = voter.state.currentEpoch;
    voter.kill();
    voter.restart();
    expect(voter.state.lastVoteEpoch).toBe(epoch);
  });

  it('does not vote for a master', () => {
    voter.view(candidate).flags = NodeFlag.MASTER;
    ask();
    expectDenial('it is a master node');
  });

  it('does not vote for a replica of an unknown master', () => {
    voter.view(candidate).replicaOf = null;
    ask();
    expectDenial("I don't know its master");
  });

  it('does not vote while the master is up', () => {
    voter.view(failed).flags &= ~NodeFlag.FAIL;
    voter.view(failed).flags |= NodeFlag.PFAIL;
    ask();
    expectDenial('its master is up');
  });

  it('votes while the master is up when the request forces it (manual failover)', () => {
    voter.view(failed).flags &= ~NodeFlag.FAIL;
    ask({ forceAck: true });
    expect(votes()).toBe(1);
  });

  it('votes about one master only once in two node timeouts', () => {
    voter.view(failed).votedTimeMs = cluster.nowMs - 500;
    ask();
    expect(votes()).toBe(0);
    expect(voter.logs).toContain(
      `Failover auth denied to ${candidate.id} : can't vote about this master before 1500 milliseconds`,
    );
    voter.view(failed).votedTimeMs = cluster.nowMs - 2000;
    ask();
    expect(votes()).toBe(1);
  });

  it('does not vote for outdated claims: some slot has an owner with a greater epoch', () => {
    voter.view(other).configEpoch = 50;
    ask({ slots: slotSet(6000, 12000), configEpoch: 49 });
    expectDenial('slot 12000 epoch (50) > reqEpoch (49)');
  });

  it('accepts claims with an equal epoch, and of slots their owner no longer claims', () => {
    voter.view(other).configEpoch = 50;
    voter.state.slots.ownerNotClaiming.add(12000);
    ask({ slots: slotSet(12000), configEpoch: 1 });
    expect(votes()).toBe(1);
    voter.view(failed).votedTimeMs = 0;
    ask({ slots: slotSet(12001), configEpoch: 50 });
    expect(votes()).toBe(2);
  });

  it('does not vote if it is a replica or has no slots', () => {
    voter.command((machine) => machine.deleteSlots([...Array(5461).keys()]));
    ask();
    expect(votes()).toBe(0);
    expect(cluster.eventsOf('vote-denied', voter)).toEqual([]);
  });

  it('ignores a request from an unknown node', () => {
    const stranger = cluster.addNode();
    const before = voter.state.currentEpoch;
    const unbound = new RecordingLink();
    voter.input((machine) =>
      machine.onMessage(unbound, { type: 'auth-req', ...headerOf(stranger, { currentEpoch: 500 }) }),
    );
    expect(voter.state.currentEpoch).toBe(before);
    expect(unbound.sent).toEqual([]);
  });
});

describe('a vote request in each release (clusterSendFailoverAuthIfNeeded of Valkey 8.0.1, 8.1.1 and 9.1.2)', () => {
  /** A master that sees `last` as failed, and a function by which the replica of `last` asks it in the next epoch. */
  function voter(version: RedisVersion) {
    const node = new LoneNode(version, 'master');
    const candidate = node.add(8, node.last);
    node.fail(node.last);
    /** @returns the types of the messages that answer the request. */
    const ask = (slots = slotSet(200)): string[] => {
      node.state.currentEpoch++;
      node.sentTo(candidate).length = 0;
      onVoteRequest(node.state, candidate, { ...buildHeader(node.state), slots });
      return node.typesSentTo(candidate);
    };
    return { node, ask };
  }

  it.each([
    ['valkey-8.0', []],
    ['valkey-8.1', ['auth-ack']],
  ] as const)('about the same master in the next epoch is answered on %s with %j', (version, answer) => {
    const { ask } = voter(version);
    expect([ask(), ask()]).toEqual([['auth-ack'], answer]);
  });

  it.each([
    ['valkey-8.1', ['auth-ack']],
    ['valkey-9.1', []],
  ] as const)('to a master that has just started is answered on %s with %j', (version, answer) => {
    const { node, ask } = voter(version);
    node.state.mayVote = false;
    expect(ask()).toEqual(answer);
    expect(node.logs[0]?.endsWith('it is not safe to vote in this moment)')).toBe(answer.length === 0);
  });

  it.each([
    ['valkey-7.2', '(): its master is up'],
    ['valkey-8.0', '() for epoch 1: its primary is up'],
  ] as const)('for a healthy master is denied on %s with "%s"', (version, text) => {
    const { node, ask } = voter(version);
    node.last.flags &= ~NodeFlag.FAIL;
    ask();
    expect(node.logs).toEqual([`Failover auth denied to ${'8'.repeat(40)} ${text}`]);
  });

  it.each([
    ['valkey-8.0', 'reqEpoch', []],
    ['valkey-8.1', 'reqConfigEpoch', []],
    ['valkey-9.1', 'reqConfigEpoch', ['update']],
  ] as const)(
    'for an outdated claim is denied on %s with "%s", and answered with %j',
    (version, word, answer) => {
      const { node, ask } = voter(version);
      node.first.configEpoch = 5;
      expect(ask(slotSet(7))).toEqual(answer);
      expect(node.eventsOf('vote-denied')).toMatchObject([{ reason: `slot 7 epoch (5) > ${word} (0)` }]);
    },
  );

  it('is granted for a slot that has no owner', () => {
    const { node, ask } = voter('7.2');
    node.dropSlots(node.first);
    expect(ask(slotSet(7))).toEqual(['auth-ack']);
  });

  it('is not granted by a replica that is still listed with slots', () => {
    const { node, ask } = voter('7.2');
    node.state.myself.flags = NodeFlag.MYSELF | NodeFlag.REPLICA;
    expect(ask()).toEqual([]);
  });
});
