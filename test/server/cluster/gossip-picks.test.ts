/**
 * Nodes that know each other from the start use a shortcut for gossip, which must have the same content and effect as
 * full entries.
 */
import { describe, expect, it } from 'vitest';
import { CompactGossip } from '../../../src/server/cluster/bus/compact-gossip.js';
import { chooseGossip } from '../../../src/server/cluster/bus/gossip.js';
import type { GossipEntry } from '../../../src/server/cluster/bus/message.js';
import { processGossip } from '../../../src/server/cluster/bus/receive-gossip.js';
import type { ClusterState } from '../../../src/server/cluster/cluster-state.js';
import type { ClusterNode } from '../../../src/server/cluster/membership/cluster-node.js';
import { NodeFlag } from '../../../src/server/cluster/membership/node-flags.js';
import { PreconfiguredView } from '../../../src/server/cluster/membership/preconfigured-view.js';
import { Random } from '../../../src/server/time/random.js';
import { FakeHost, fakeLink, NOW_MS } from './fake-host.js';

const MASTERS = 20;

const view = new PreconfiguredView(
  Array.from({ length: MASTERS }, (_, index) => ({
    id: index.toString(16).padStart(40, '0'),
    shardId: index.toString(16).padStart(40, 'f'),
    ip: '127.0.0.1',
    port: 7000 + index,
    tlsPort: 0,
    busPort: 17_000 + index,
    masterIndex: null,
    slots: [[index * 800, index === MASTERS - 1 ? 16_383 : index * 800 + 799]] as const,
    configEpoch: index + 1,
  })),
);

/** Builds the cluster state of one node, in which some of the other nodes are unhealthy. */
function stateOf(index: number, seed: number): ClusterState {
  const random = new Random(seed);
  const state = view.seenBy(index).stateFor(new FakeHost());
  for (const node of state.nodes.list) {
    if (node.isMyself) continue;
    node.link = random.below(10) === 0 ? null : fakeLink(node, false);
    node.pongReceivedMs = NOW_MS - random.below(9000);
    if (random.below(5) === 0) node.pingSentMs = NOW_MS - random.below(3000);
    node.flags |= [NodeFlag.PFAIL, NodeFlag.FAIL][random.below(10)] ?? 0;
    if (random.below(8) === 0) node.port += 100;
    if (random.below(8) === 0) node.failReports.set(state.myself, NOW_MS);
  }
  state.pfailCount = state.nodes.list.filter((node) => node.isPossiblyFailing).length;
  return state;
}

function entryOf(node: ClusterNode | undefined): GossipEntry | undefined {
  return (
    node && {
      id: node.id,
      pingSentS: Math.floor(node.pingSentMs / 1000),
      pongReceivedS: Math.floor(node.pongReceivedMs / 1000),
      ip: node.ip,
      port: node.port,
      secondaryPort: node.tlsPort,
      busPort: node.busPort,
      flags: node.flags,
    }
  );
}

function knowledgeOf({ nodes }: ClusterState): unknown {
  return nodes.list.map((node) => ({
    ...entryOf(node),
    ms: node.pongReceivedMs,
    reports: node.hasFailReports,
  }));
}

describe('gossip between preconfigured nodes', () => {
  it('keeps the entries as they were when the ping was built', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const state = stateOf(seed % MASTERS, seed);
      const gossip = chooseGossip(state);
      const expected = new Map(state.nodes.list.map((node) => [node.id, entryOf(node)]));
      for (const node of state.nodes.list) {
        node.pongReceivedMs += 5000;
        node.port += 1;
      }
      const entries = [...gossip];
      expect(gossip).toBeInstanceOf(CompactGossip);
      expect(entries.length).toBe(gossip.length);
      expect(entries.length).toBeGreaterThanOrEqual(3);
      for (const entry of entries) expect(entry, `seed ${seed}`).toEqual(expected.get(entry.id));
    }
  });

  it('has the same effect as full gossip entries', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const gossip = chooseGossip(stateOf(1, seed));
      const [one, other] = [stateOf(2, seed + 100), stateOf(2, seed + 100)];
      for (const [state, heard] of [
        [one, gossip],
        [other, [...gossip]],
      ] as const)
        processGossip(state, state.nodes.list[5] as ClusterNode, heard);
      expect(knowledgeOf(one), `seed ${seed}`).toEqual(knowledgeOf(other));
    }
  });
});
