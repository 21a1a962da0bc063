// "Configuration epoch conflicts resolution algorithm" of the specification; cluster.c, "CLUSTER config epoch handling".
import { describe, expect, it } from 'vitest';
import { deliver, heartbeat, slotSet } from './crafted-messages.js';
import { HarnessCluster } from './state-machine-harness.js';

describe('config epochs', () => {
  it('resolves collisions until all masters have different epochs', () => {
    const cluster = new HarnessCluster();
    const nodes = cluster.joined(5);
    cluster.runUntil(() => new Set(nodes.map((node) => node.state.myself.configEpoch)).size === 5, 20_000);
    cluster.runUntil(
      () => nodes.every((node) => node.state.currentEpoch === nodes[0].state.currentEpoch),
      5000,
    );
    expect(cluster.eventsOf('config-epoch-changed').every((event) => event.reason === 'collision')).toBe(
      true,
    );
  });

  it('gives the node with the smaller id a new epoch after a collision, and saves it at once', () => {
    const cluster = new HarnessCluster();
    const nodes = cluster.joined(2);
    const [small, great] = nodes.sort((first, second) => (first.id < second.id ? -1 : 1));
    cluster.run(2000);
    const epoch = great.state.myself.configEpoch;
    deliver(great, small, heartbeat(small, 'ping', { configEpoch: epoch, currentEpoch: 20 }));
    expect(great.state.myself.configEpoch).toBe(epoch);
    const own = small.state.myself.configEpoch;
    small.view(great).configEpoch = own;
    const saves = small.seen.saves.length;
    deliver(small, great, heartbeat(great, 'ping', { configEpoch: own, currentEpoch: 20 }));
    expect(small.state.myself.configEpoch).toBe(21);
    expect(small.seen.saves[saves]).toMatchObject({ fsync: true });
    expect(small.seen.saves[saves]?.text).toContain('vars currentEpoch 21 ');
    expect(small.logs).toContain(
      `WARNING: configEpoch collision with node ${great.id} (). configEpoch set to 21`,
    );
  });

  it('bumps the epoch without an election, unless it is already the greatest', () => {
    const cluster = new HarnessCluster();
    const a = cluster.addNode();
    expect(a.machine.bumpConfigEpoch()).toBe(true);
    expect(a.state.myself.configEpoch).toBe(1);
    expect(a.state.currentEpoch).toBe(1);
    expect(a.machine.bumpConfigEpoch()).toBe(false);
    a.state.currentEpoch = 7;
    expect(a.machine.bumpConfigEpoch()).toBe(true);
    expect(a.state.myself.configEpoch).toBe(8);
    expect(a.logs).toContain('New configEpoch set to 8');
  });

  it('saves the epoch of CLUSTER SET-CONFIG-EPOCH without an fsync', () => {
    const cluster = new HarnessCluster();
    const a = cluster.addNode();
    a.command((machine) => machine.setConfigEpoch(5));
    expect([a.state.myself.configEpoch, a.state.currentEpoch]).toEqual([5, 5]);
    expect(a.seen.saves.at(-1)?.fsync).toBe(false);
    expect(a.logs).toContain('configEpoch set to 5 via CLUSTER SET-CONFIG-EPOCH');
  });

  it("accepts the master's epoch from a replica's heartbeat", () => {
    const cluster = new HarnessCluster();
    const [a, , , replica] = cluster.formed(3, 1);
    a.command((machine) => machine.bumpConfigEpoch());
    const epoch = a.state.myself.configEpoch;
    cluster.runUntil(() => cluster.node(1).view(replica).configEpoch === epoch, 5000);
  });
});

describe('an epoch collision', () => {
  it('resolves an epoch collision between masters without slots', () => {
    const cluster = new HarnessCluster();
    const [a, b] = cluster.joined(2);
    const [small, great] = a.id < b.id ? [a, b] : [b, a];
    const epoch = small.state.myself.configEpoch;
    small.view(great).configEpoch = epoch;
    deliver(small, great, heartbeat(great, 'ping', { configEpoch: epoch, slots: slotSet() }));
    expect(small.state.myself.configEpoch).toBeGreaterThan(epoch);
  });
});
