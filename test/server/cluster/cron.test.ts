// Single runs of the cluster cron. The expected values follow clusterCron and clusterNodeCronHandleReconnect of Redis 7.2.4,
// and of Valkey 7.2.7, 8.0.1, 8.1.1 and 9.1.2. The node timeout is 15 seconds.
import { describe, expect, it, vi } from 'vitest';
import { freeLink } from '../../../src/server/cluster/bus/links.js';
import { addFailureReport } from '../../../src/server/cluster/failover/failure-reports.js';
import { onManualFailoverStart } from '../../../src/server/cluster/failover/manual-failover.js';
import { updateClusterState } from '../../../src/server/cluster/health.js';
import type { ClusterNode } from '../../../src/server/cluster/membership/cluster-node.js';
import { NodeFlag } from '../../../src/server/cluster/membership/node-flags.js';
import { ITERATIONS_PER_RANDOM_PING, runCron } from '../../../src/server/cluster/periodic/cron.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { RecordingLink } from './crafted-messages.js';
import type { FakeConfig } from './fake-host.js';
import { LoneNode } from './lone-node.js';

function tickAfter(node: LoneNode, ms: number): void {
  node.now += ms;
  runCron(node.state);
}

function loseLink({ state }: LoneNode, { link }: ClusterNode): void {
  if (link !== null) freeLink(state, link);
}

describe('connecting to other nodes in the cluster cron', () => {
  it('skips a node without an address, in the first run and in later ones', () => {
    const node = new LoneNode('7.2', 'master');
    node.first.flags |= NodeFlag.NOADDR;
    loseLink(node, node.first);
    tickAfter(node, 100);
    loseLink(node, node.last);
    tickAfter(node, 100);
    expect(node.connects).toEqual([node.last.busPort]);
  });

  it('makes no connection with DEBUG DISABLE-CLUSTER-RECONNECTION', () => {
    const node = new LoneNode('valkey-9.1', 'master');
    node.state.skipsReconnects = true;
    loseLink(node, node.last);
    tickAfter(node, 100);
    expect(node.connects).toEqual([]);
  });

  it('records the first failed attempt as a sent ping, and keeps that time in later attempts', () => {
    const node = new LoneNode('7.2', 'master');
    vi.spyOn(node, 'connect').mockReturnValue(null);
    loseLink(node, node.last);
    tickAfter(node, 100);
    tickAfter(node, 100);
    expect(node.last.pingSentMs).toBe(node.now - 100);
  });

  it('records a due ping as sent if the port is closed, and drops the link in the same run', () => {
    const node = Object.assign(new LoneNode('7.2', 'master'), { isRefused: () => true });
    loseLink(node, node.last);
    tickAfter(node, 7501);
    expect(node.last).toMatchObject({ link: null, pingSentMs: node.now });
    expect(node.connects).toEqual([]);
  });

  it.each([
    [0, []],
    [2000, []],
    [1999, [17009]],
  ])(
    'with cluster-link-sendbuf-limit %i and 2000 unsent bytes on a link, reconnects to the ports %j',
    (limit, connects) => {
      const node = new LoneNode('7.2', 'master', { 'cluster-link-sendbuf-limit': limit });
      tickAfter(node, 100);
      Object.assign(node.last.link ?? {}, { sendBufferBytes: 2000 });
      tickAfter(node, 100);
      expect(node.connects).toEqual(connects);
    },
  );

  it('keeps a link with unsent bytes in the first run too, if there is no limit', () => {
    const node = new LoneNode('7.2', 'master');
    Object.assign(node.last.link ?? {}, { sendBufferBytes: 2000 });
    tickAfter(node, 100);
    expect(node.connects).toEqual([]);
  });

  it('counts the suspected nodes, which each ping has to name', () => {
    const node = new LoneNode('7.2', 'master');
    node.last.flags |= NodeFlag.PFAIL;
    tickAfter(node, 100);
    expect(node.state.pfailCount).toBe(1);
  });

  it.each([
    ['valkey-8.0', []],
    ['valkey-8.1', ['Clusterbus handshake timeout 127.0.0.1:17002']],
  ] as const)('on %s abandons a handshake after the node timeout, and logs %j', (version, lines) => {
    const node = new LoneNode(version, 'master');
    const stranger = node.add(2);
    stranger.flags = NodeFlag.HANDSHAKE;
    tickAfter(node, 15_000);
    expect(stranger.isGone).toBe(false);
    tickAfter(node, 1);
    expect(stranger.isGone).toBe(true);
    expect(node.logs.filter((line) => line.includes('handshake'))).toEqual(lines);
  });
});

describe('a node that does not connect back', () => {
  /** `last` has closed its connection now, and has announced that it tolerates a second MEET. */
  function oneWay(version: RedisVersion): LoneNode {
    const node = new LoneNode(version, 'master');
    node.now += 1000;
    for (const other of [node.first, node.last]) other.flags |= NodeFlag.LIGHT_MODULE;
    Object.assign(node.last, { inboundLink: null, inboundLinkLostAtMs: node.now });
    tickAfter(node, 0);
    return node;
  }

  /** Runs the cron while all nodes answer pings. @returns the ports of the nodes that it has chosen for a MEET. */
  function meetsAfter(node: LoneNode, ms: number): number[] {
    const others = [node.first, node.last];
    for (const other of others) Object.assign(other, { pingSentMs: 0, pongReceivedMs: node.now + ms });
    tickAfter(node, ms);
    return others.filter((other) => other.hasFlag(NodeFlag.MEET)).map(({ port }) => port);
  }

  it.each(['valkey-8.1', 'valkey-9.1'] as const)(
    'gets a MEET from %s once in each node timeout',
    (version) => {
      const node = oneWay(version);
      for (let round = 0; round < 2; round++) {
        expect(meetsAfter(node, 15_000)).toEqual([]);
        expect(meetsAfter(node, 1)).toEqual([7009]);
        node.last.flags &= ~NodeFlag.MEET;
      }
      expect(node.typesSentTo(node.last)).toEqual(['meet', 'meet']);
    },
  );

  it('gets no MEET from Valkey 8.0', () => {
    const node = oneWay('valkey-8.0');
    node.add(2);
    expect(meetsAfter(node, 15_001)).toEqual([]);
  });

  it.each([
    ['valkey-8.1', [7009]],
    ['valkey-9.1', []],
  ] as const)(
    'and lacks the flag for repeated MEETs gets a MEET from %s at the ports %j',
    (version, ports) => {
      const node = oneWay(version);
      node.last.flags &= ~NodeFlag.LIGHT_MODULE;
      expect(meetsAfter(node, 15_001)).toEqual(ports);
    },
  );

  it.each<[string, (node: LoneNode) => unknown]>([
    ['it is suspected', ({ last }) => (last.flags |= NodeFlag.PFAIL)],
    ['there is no link to it', (node) => loseLink(node, node.last)],
  ])('gets no MEET while %s', (_, change) => {
    const node = oneWay('valkey-8.1');
    change(node);
    expect(meetsAfter(node, 15_001)).toEqual([]);
  });
});

describe('the random ping', () => {
  /** Runs the tenth tick, in which `samples` are drawn. @returns the ports of the nodes that got a ping. */
  function pinged(node: LoneNode, samples: readonly ClusterNode[]): number[] {
    const { state } = node;
    const places = samples.map((sample) => state.nodes.list.indexOf(sample));
    vi.spyOn(node.random, 'below').mockImplementation(() => places.shift() ?? 0);
    state.cronIteration = ITERATIONS_PER_RANDOM_PING - 1;
    tickAfter(node, 100);
    return state.nodes.list.filter((other) => other.pingSentMs === node.now).map(({ port }) => port);
  }

  it('goes to the sampled node with the oldest pong', () => {
    const node = new LoneNode('7.2', 'replica');
    node.master.pongReceivedMs -= 1;
    expect(pinged(node, [node.first, node.master, node.last])).toEqual([7004]);
  });

  it.each<[string, (other: ClusterNode) => unknown]>([
    ['has no link', (other) => Object.assign(other, { link: null, flags: other.flags | NodeFlag.NOADDR })],
    ['has a pending ping', (other) => (other.pingSentMs = other.pongReceivedMs)],
    ['is in a handshake', (other) => (other.flags |= NodeFlag.HANDSHAKE)],
  ])('skips a node that %s', (_, change) => {
    const node = new LoneNode('7.2', 'master');
    change(node.first);
    expect(pinged(node, [node.first, node.last])).toEqual([7009]);
  });

  it('stops with DEBUG DISABLE-CLUSTER-RANDOM-PING', () => {
    const node = new LoneNode('valkey-8.1', 'master');
    node.state.skipsRandomPings = true;
    expect(pinged(node, [node.last])).toEqual([]);
  });
});

describe('a regular ping', () => {
  /** Only `first` has changed its hostname, so the cron checks it on its slow path and `last` on its fast one. */
  function onBothPaths(config: Partial<FakeConfig> = {}): [LoneNode, () => string[][]] {
    const node = new LoneNode('7.2', 'master', config);
    node.first.hostname = 'first.example';
    return [node, () => [node.typesSentTo(node.first), node.typesSentTo(node.last)]];
  }

  it.each([
    [0, 7500],
    [1000, 1000],
    [10_000, 10_000],
  ])('with cluster-ping-interval %i is sent once the last pong is older than %i ms', (interval, ms) => {
    const [node, sent] = onBothPaths({ 'cluster-ping-interval': interval });
    tickAfter(node, 100);
    tickAfter(node, ms - 100);
    expect(sent()).toEqual([[], []]);
    for (const laterMs of [1, 100]) {
      tickAfter(node, laterMs);
      expect(sent()).toEqual([['ping'], ['ping']]);
    }
  });

  it('uses a shortened cluster-ping-interval from the next cron run on', () => {
    const node = new LoneNode('7.2', 'master');
    tickAfter(node, 100);
    node.config['cluster-ping-interval'] = 150;
    tickAfter(node, 100);
    expect(node.typesSentTo(node.last)).toEqual(['ping']);
  });

  it('is sent on time after a pong that arrived when the clock had been set back', () => {
    const [node, sent] = onBothPaths();
    tickAfter(node, 0);
    tickAfter(node, -60_000);
    for (const other of [node.first, node.last]) other.pongReceivedMs = node.now;
    tickAfter(node, 7501);
    expect(sent()).toEqual([['ping'], ['ping']]);
  });

  it('does not go to a node in a handshake', () => {
    const node = new LoneNode('7.2', 'master');
    node.last.flags |= NodeFlag.HANDSHAKE;
    tickAfter(node, 7501);
    expect(node.typesSentTo(node.last)).toEqual([]);
  });

  it('goes to the replica of a manual failover in every cron run, and to no other node', () => {
    const node = new LoneNode('7.2', 'master');
    const replica = node.add(6, node.master);
    tickAfter(node, 100);
    onManualFailoverStart(node.state, replica, new RecordingLink());
    tickAfter(node, 100);
    tickAfter(node, 100);
    expect([node.typesSentTo(replica), node.typesSentTo(node.last)]).toEqual([['ping', 'ping'], []]);
  });

  it('is not sent without a link, even during a manual failover', () => {
    const node = new LoneNode('7.2', 'master');
    const replica = node.add(6, node.master);
    node.state.skipsReconnects = true;
    node.now += 7501;
    onManualFailoverStart(node.state, replica, new RecordingLink());
    loseLink(node, replica);
    tickAfter(node, 0);
    expect(replica.pingSentMs).toBe(0);
  });
});

describe('a silent link', () => {
  it.each([
    [15_001, 7501, 7501, true],
    [15_000, 7501, 7501, false],
    [15_001, 7500, 7501, false],
    [15_001, null, 7501, false],
    [15_001, 7501, 7500, false],
  ])(
    'that is %i ms old, with a ping %s ms and data %i ms ago, is closed: %s',
    (linkMs, pingMs, dataMs, is) => {
      const node = new LoneNode('7.2', 'master');
      node.now += linkMs;
      node.last.pingSentMs = pingMs === null ? 0 : node.now - pingMs;
      node.last.dataReceivedMs = node.now - dataMs;
      tickAfter(node, 0);
      expect(node.last.link === null).toBe(is);
    },
  );
});

describe('a node that leaves a ping unanswered', () => {
  /** Lets the ping to `silent` time out, and runs the cron. */
  function suspect(node: LoneNode, silent: ClusterNode): void {
    silent.pingSentMs = node.now;
    tickAfter(node, 15_001);
  }

  it('is suspected one node timeout after the ping, however old its last data are', () => {
    const node = new LoneNode('7.2', 'master');
    node.last.pingSentMs = node.now + 5000;
    tickAfter(node, 20_000);
    expect(node.last.isPossiblyFailing).toBe(false);
    tickAfter(node, 1);
    tickAfter(node, 100);
    expect(node.eventsOf('pfail')).toEqual([{ kind: 'pfail', node: node.last.id }]);
  });

  it('is suspected in time, although cluster-ping-interval is longer than the node timeout', () => {
    const node = new LoneNode('7.2', 'master', { 'cluster-ping-interval': 60_000 });
    tickAfter(node, 100);
    suspect(node, node.last);
    expect(node.last.isPossiblyFailing).toBe(true);
  });

  it('is suspected although no link to it can be made', () => {
    const node = new LoneNode('7.2', 'master');
    vi.spyOn(node, 'connect').mockReturnValue(null);
    loseLink(node, node.last);
    suspect(node, node.last);
    expect(node.last.isPossiblyFailing).toBe(true);
  });

  it('takes the cluster down in the same cron run if only a minority of masters is left', () => {
    const node = new LoneNode('7.2', 'master');
    node.first.flags |= NodeFlag.PFAIL;
    suspect(node, node.last);
    expect(node.state.ok).toBe(false);
  });

  it.each([
    ['7.2', 'debug', '*** NODE ID possibly failing'],
    ['valkey-8.0', 'notice', 'NODE ID () possibly failing.'],
  ] as const)('is logged on %s as %s', (version, level, text) => {
    const node = new LoneNode(version, 'master');
    suspect(node, node.last);
    expect(node.levels.get(text.replace('ID', node.last.id))).toBe(level);
  });

  it.each([
    ['7.2', false],
    ['valkey-7.2', true],
    ['valkey-8.0', true],
  ] as const)('is marked as FAIL at once by the only master with slots on %s: %s', (version, is) => {
    const node = new LoneNode(version, 'master');
    for (const other of [node.first, node.last]) node.dropSlots(other);
    updateClusterState(node.state);
    suspect(node, node.last);
    expect(node.last.isFailing).toBe(is);
  });

  it.each([
    ['valkey-8.0', false],
    ['valkey-8.1', true],
  ] as const)('is marked as FAIL at once on %s if earlier reports complete a majority: %s', (version, is) => {
    const node = new LoneNode(version, 'master');
    addFailureReport(node.state, node.last, node.first);
    suspect(node, node.last);
    expect(node.last.isFailing).toBe(is);
  });

  it.each([
    ['valkey-8.0', 'master'],
    ['valkey-8.0', 'replica'],
    ['valkey-8.1', 'master'],
    ['valkey-8.1', 'replica'],
  ] as const)('is flagged PFAIL but not FAIL on %s by a %s without slots', (version, role) => {
    const node = new LoneNode(version, role);
    for (const other of [node.master, node.last]) node.dropSlots(other);
    updateClusterState(node.state);
    addFailureReport(node.state, node.last, node.first);
    suspect(node, node.last);
    expect(node.last.isFailing).toBe(false);
    expect(node.logs).toContain(`NODE ${node.last.id} () possibly failing.`);
  });
});

it('a cron run that finds no new PFAIL node does not recompute the state of a healthy cluster', () => {
  const node = new LoneNode('7.2', 'master', { 'cluster-require-full-coverage': false });
  node.dropSlots(node.first);
  updateClusterState(node.state);
  node.config['cluster-require-full-coverage'] = true;
  tickAfter(node, 7501);
  expect(node.state.ok).toBe(true);
});

describe('a replica that does not replicate', () => {
  it("starts replicating as soon as it knows its master's address", () => {
    const node = new LoneNode('7.2', 'replica');
    const { state, master } = node;
    master.flags |= NodeFlag.NOADDR;
    for (const known of [null, master]) {
      state.myself.replicaOf = known;
      tickAfter(node, 100);
      expect(node.masterAddress).toBeNull();
    }
    master.flags &= ~NodeFlag.NOADDR;
    tickAfter(node, 100);
    expect(node.masterAddress).toEqual({ host: '127.0.0.1', port: 7004 });
  });
});
