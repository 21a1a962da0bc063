// "Availability" of the specification; cluster.c, clusterUpdateState.
import { describe, expect, it } from 'vitest';
import { SLOT_COUNT } from '../../../src/server/cluster/constants.js';
import { updateClusterState } from '../../../src/server/cluster/health.js';
import { NodeFlag } from '../../../src/server/cluster/membership/node-flags.js';
import { HarnessCluster, slotRange } from './state-machine-harness.js';

describe('the cluster state', () => {
  it('stays "fail" for the first two seconds on a master', () => {
    const cluster = new HarnessCluster();
    const a = cluster.addNode();
    a.command((machine) => machine.addSlots(slotRange(0, SLOT_COUNT - 1)));
    expect(a.state.ok).toBe(false);
    const tookMs = cluster.runUntil(() => a.state.ok, 5000);
    expect(tookMs).toBeGreaterThanOrEqual(2000);
    expect(tookMs).toBeLessThan(2200);
    expect(a.logs).toContain('Cluster state changed: ok');
    expect(cluster.eventsOf('state-changed')).toMatchObject([{ ok: true }]);
  });

  it('is "fail" with an unassigned slot, unless full coverage is not required', () => {
    const cluster = new HarnessCluster();
    const a = cluster.addNode();
    a.command((machine) => machine.addSlots(slotRange(0, SLOT_COUNT - 2)));
    cluster.run(5000);
    expect(a.state.ok).toBe(false);
    a.config['cluster-require-full-coverage'] = false;
    cluster.run(200);
    expect(a.state.ok).toBe(true);
  });

  it('is "fail" while an owner of slots is FAIL, but not while it is only PFAIL', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.formed(3);
    a.view(b).flags |= NodeFlag.PFAIL;
    updateClusterState(a.state);
    expect(a.state.ok).toBe(true);
    a.view(b).flags ^= NodeFlag.PFAIL | NodeFlag.FAIL;
    updateClusterState(a.state);
    expect(a.state.ok).toBe(false);
    expect(a.logs).toContain('Cluster state changed: fail');
  });

  it('counts masters with slots, failing ones included', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.formed(3, 1);
    a.view(b).flags |= NodeFlag.FAIL;
    updateClusterState(a.state);
    expect(a.state.size).toBe(3);
    expect(a.state.quorum).toBe(2);
  });

  it('is "fail" on the minority side, even when every slot is covered', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    const [a] = cluster.formed(3);
    a.config['cluster-require-full-coverage'] = false;
    cluster.isolate(a);
    // At most half a node timeout until a ping is sent, then one without an answer, then a cron.
    expect(cluster.runUntil(() => !a.state.ok, 5000)).toBeLessThanOrEqual(1500 + 2 * 100 + 10);
  });

  it('stays "fail" for the node timeout, clamped to 500-5000 ms, on a master that rejoins the majority', () => {
    for (const [nodeTimeoutMs, delayMs] of [
      [300, 500],
      [1000, 1000],
      [8000, 5000],
    ] as const) {
      const cluster = new HarnessCluster({ nodeTimeoutMs });
      const [a, b, c] = cluster.formed(3);
      for (const other of [b, c]) a.view(other).flags |= NodeFlag.PFAIL;
      updateClusterState(a.state);
      expect(a.state.ok).toBe(false);
      for (const other of [b, c]) a.view(other).flags &= ~NodeFlag.PFAIL;
      const tookMs = cluster.runUntil(() => a.state.ok, 10_000);
      expect(tookMs).toBeGreaterThanOrEqual(delayMs);
      expect(tookMs).toBeLessThanOrEqual(delayMs + 100);
    }
  });

  it('has no start or rejoin delay on a replica', () => {
    const cluster = new HarnessCluster({ nodeTimeoutMs: 1000 });
    const [a, b, c, replica] = cluster.formed(3, 1);
    for (const other of [a, b, c]) replica.view(other).flags |= NodeFlag.PFAIL;
    updateClusterState(replica.state);
    expect(replica.state.ok).toBe(false);
    for (const other of [a, b, c]) replica.view(other).flags &= ~NodeFlag.PFAIL;
    updateClusterState(replica.state);
    expect(replica.state.ok).toBe(true);
  });
});
