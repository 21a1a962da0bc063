// "Failure detection" of the specification; cluster.c, markNodeAsFailingIfNeeded and clusterCron.
import { describe, expect, it } from 'vitest';
import {
  clearFailureIfNeeded,
  markFailingIfNeeded,
} from '../../../src/server/cluster/failover/failure-detection.js';
import {
  addFailureReport,
  countFailureReports,
} from '../../../src/server/cluster/failover/failure-reports.js';
import { NodeFlag } from '../../../src/server/cluster/membership/node-flags.js';
import { deliver, headerOf, heartbeat, recordLink } from './crafted-messages.js';
import { LoneNode } from './lone-node.js';
import { HarnessCluster, type TestNode } from './state-machine-harness.js';

function reportOf(reporter: TestNode, about: TestNode, flags: number) {
  return heartbeat(reporter, 'ping', {
    gossip: [
      {
        id: about.id,
        pingSentS: 0,
        pongReceivedS: 0,
        ip: about.ip,
        port: about.config.port,
        secondaryPort: 0,
        busPort: about.config.port + 10000,
        flags: NodeFlag.MASTER | flags,
      },
    ],
  });
}

describe('PFAIL (specification, "Failure detection")', () => {
  it('is set after the node timeout without a pong or any other data', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 2000 });
    const [a, b, c, d] = cluster.formed(4);
    cluster.isolate(d);
    const cutAtMs = cluster.nowMs;
    cluster.runUntil(() => [a, b, c].some((node) => node.view(d).isPossiblyFailing), 5000);
    // At most half a node timeout until the next ping, then a whole one without an answer.
    expect(cluster.nowMs - cutAtMs).toBeGreaterThanOrEqual(2000);
    expect(cluster.nowMs - cutAtMs).toBeLessThanOrEqual(2000 + 1000 + 300);
  });

  it('is not set while the node sends other data', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    const [a, b] = cluster.joined(2);
    const view = a.view(b);
    view.pingSentMs = cluster.nowMs - 5000;
    view.dataReceivedMs = cluster.nowMs;
    a.command((machine) => machine.cron());
    expect(view.isPossiblyFailing).toBe(false);
    view.dataReceivedMs = cluster.nowMs - 1001;
    a.command((machine) => machine.cron());
    expect(view.isPossiblyFailing).toBe(true);
  });

  it('is not set without a pending ping', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    const [a, b] = cluster.joined(2);
    const view = a.view(b);
    view.pingSentMs = 0;
    view.pongReceivedMs = cluster.nowMs;
    view.dataReceivedMs = cluster.nowMs - 60_000;
    a.command((machine) => machine.cron());
    expect(view.isPossiblyFailing).toBe(false);
  });

  it('is cleared by the next pong on the outbound link', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.joined(2);
    a.view(b).flags |= NodeFlag.PFAIL;
    deliver(a, b, heartbeat(b, 'ping'));
    expect(a.view(b).isPossiblyFailing).toBe(true);
    cluster.runUntil(() => !a.view(b).isPossiblyFailing, 2000);
    expect(cluster.eventsOf('pfail-cleared', a)).toHaveLength(1);
  });

  it('is preceded by a new connection after half a node timeout of silence', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 2000 });
    const [a, b] = cluster.joined(2);
    cluster.run(3000);
    cluster.isolate(b);
    const before = a.view(b).link;
    cluster.runUntil(() => a.view(b).link !== before, 3000);
    expect(a.view(b).isPossiblyFailing).toBe(false);
  });

  it('is set even if connecting fails at once, because the ping counts as sent', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    const [a, b] = cluster.joined(2);
    const view = a.view(b);
    view.ip = '10.99.99.99';
    view.pingSentMs = 0;
    view.link?.close();
    view.link = null;
    a.command((machine) => machine.cron());
    expect(view.link).toBeNull();
    expect(view.pingSentMs).toBe(cluster.nowMs);
  });
});

describe('FAIL', () => {
  it('spreads to all once the majority of the masters reported the node', () => {
    const cluster = new HarnessCluster();
    const [a, b, c, d, e] = cluster.formed(5);
    e.kill();
    const rest = [a, b, c, d];
    cluster.runUntil(() => rest.every((node) => node.view(e).isFailing), 5000);
    const fails = cluster.eventsOf('fail').filter((event) => event.node === e.id);
    expect(fails.map((event) => event.seenBy.name).sort()).toEqual(['n0', 'n1', 'n2', 'n3']);
    expect(fails.some((event) => event.by === 'quorum')).toBe(true);
    expect(a.logs.concat(b.logs, c.logs, d.logs)).toContain(
      `Marking node ${e.id} () as failing (quorum reached).`,
    );
    expect(rest.every((node) => !node.view(e).isPossiblyFailing)).toBe(true);
  });

  it('needs a local PFAIL and reports from a majority of the masters', () => {
    const cluster = new HarnessCluster();
    const [a, b, c, d, e] = cluster.formed(5);
    const view = a.view(e);
    deliver(a, b, reportOf(b, e, NodeFlag.PFAIL));
    deliver(a, c, reportOf(c, e, NodeFlag.PFAIL));
    deliver(a, d, reportOf(d, e, NodeFlag.FAIL));
    expect(countFailureReports(a.state, view)).toBe(3);
    expect(view.isFailing).toBe(false);
    view.flags |= NodeFlag.PFAIL;
    deliver(a, b, reportOf(b, e, 0));
    deliver(a, c, reportOf(c, e, 0));
    expect(view.isFailing).toBe(false);
    deliver(a, b, reportOf(b, e, NodeFlag.PFAIL));
    expect(view.isFailing).toBe(true);
    expect(view.failTimeMs).toBe(cluster.nowMs);
  });

  it('is broadcast to all connected nodes', () => {
    const cluster = new HarnessCluster();
    const [a, b, c] = cluster.formed(3);
    const link = recordLink(a, b);
    a.view(c).flags |= NodeFlag.PFAIL;
    deliver(a, b, reportOf(b, c, NodeFlag.PFAIL));
    expect(link.sent.at(-1)).toMatchObject({ type: 'fail', failedNode: c.id, sender: a.id });
  });

  it('is not set on failure reports from replicas, nor on expired reports', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    const [a, b, c, , replicaOfB] = cluster.formed(3, 1);
    const view = a.view(c);
    deliver(a, replicaOfB, { ...reportOf(replicaOfB, c, NodeFlag.PFAIL), replicaOf: b.id });
    expect(countFailureReports(a.state, view)).toBe(0);
    deliver(a, b, reportOf(b, c, NodeFlag.PFAIL));
    expect(countFailureReports(a.state, view)).toBe(1);
    view.failReports.set(a.view(b), cluster.nowMs - 2000);
    expect(countFailureReports(a.state, view)).toBe(1);
    view.failReports.set(a.view(b), cluster.nowMs - 2001);
    expect(countFailureReports(a.state, view)).toBe(0);
  });

  it('is accepted from the FAIL message of any known node', () => {
    const cluster = new HarnessCluster();
    const [a, b, c, d] = cluster.formed(4);
    deliver(a, b, { type: 'fail', ...headerOf(b), failedNode: c.id });
    expect(a.view(c).isFailing).toBe(true);
    expect(a.logs).toContain(`FAIL message received from ${b.id} () about ${c.id} ()`);
    deliver(a, b, { type: 'fail', ...headerOf(b), failedNode: a.id });
    expect(a.state.myself.isFailing).toBe(false);
    deliver(a, b, { type: 'fail', ...headerOf(b), failedNode: 'f'.repeat(40) });
    const failTimeMs = a.view(c).failTimeMs;
    cluster.run(50);
    deliver(a, d, { type: 'fail', ...headerOf(d), failedNode: c.id });
    expect(a.view(c).failTimeMs).toBe(failTimeMs);
  });
});

describe('clearing FAIL', () => {
  it('clears FAIL at once for replicas and for masters without slots', () => {
    const cluster = new HarnessCluster();
    const [a, , , , , replica] = cluster.formed(3, 1);
    const view = a.view(replica);
    view.flags |= NodeFlag.FAIL;
    view.failTimeMs = cluster.nowMs;
    cluster.runUntil(() => !view.isFailing, 2000);
    expect(a.logs).toContain(`Clear FAIL state for node ${replica.id} ():replica is reachable again.`);
  });

  it('clears FAIL after two node timeouts for a master with slots that was not replaced', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    const [a, b] = cluster.formed(3);
    const view = a.view(b);
    view.flags |= NodeFlag.FAIL;
    view.failTimeMs = cluster.nowMs;
    const tookMs = cluster.runUntil(() => !view.isFailing, 5000);
    expect(tookMs).toBeGreaterThan(2000);
    expect(tookMs).toBeLessThan(2700);
    expect(a.logs).toContain(
      `Clear FAIL state for node ${b.id} (): is reachable again and nobody is serving its slots after some time.`,
    );
  });
});

describe('FAIL in each release (markNodeAsFailing and clearNodeFailureIfNeeded of Valkey)', () => {
  it.each([
    ['valkey-9.0', 'master', false],
    ['valkey-9.1', 'master', true],
    ['valkey-9.1', 'last', false],
  ] as const)(
    'on %s, set for the node "%s", makes a replica flag its master as failed and schedule an election at once: %s',
    (version, failed, does) => {
      const node = new LoneNode(version, 'replica');
      node.fail(node[failed]);
      node.beforeSleep();
      expect(node.state.myself.hasFlag(NodeFlag.MY_MASTER_FAILS)).toBe(does);
      expect(node.eventsOf('election-scheduled')).toHaveLength(does ? 1 : 0);
    },
  );

  it('is not set again for a node that has both PFAIL and FAIL, as can happen after loading nodes.conf', () => {
    const node = new LoneNode('7.2', 'master');
    addFailureReport(node.state, node.last, node.first);
    node.last.flags |= NodeFlag.PFAIL | NodeFlag.FAIL;
    markFailingIfNeeded(node.state, node.last);
    expect(node.events).toEqual([]);
  });

  it.each([
    ['7.2', 'replica', 'master without slots'],
    ['valkey-7.2', 'replica', 'master without slots'],
    ['valkey-8.0', ' replica', ' primary without slots'],
  ] as const)('is cleared on %s with the words "%s" and "%s"', (version, ...roles) => {
    const node = new LoneNode(version, 'master');
    const returning = [node.add(2, node.first), node.add(3)];
    node.fail(...returning);
    for (const other of returning) clearFailureIfNeeded(node.state, other);
    expect(node.logs).toEqual(
      returning.map(
        ({ id }, index) => `Clear FAIL state for node ${id} ():${roles[index]} is reachable again.`,
      ),
    );
  });

  it('stays set for a node with slots but no role, as can happen after loading nodes.conf', () => {
    const node = new LoneNode('7.2', 'master');
    node.last.flags = 0;
    node.fail(node.last);
    node.now += 30_001;
    clearFailureIfNeeded(node.state, node.last);
    expect(node.last.isFailing).toBe(true);
  });

  it('is cleared at once for a replica that is still listed with slots', () => {
    const node = new LoneNode('7.2', 'master');
    node.last.flags = NodeFlag.REPLICA;
    node.fail(node.last);
    clearFailureIfNeeded(node.state, node.last);
    expect(node.last.isFailing).toBe(false);
  });
});
