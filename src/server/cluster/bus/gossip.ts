/**
 * Chooses the gossip section of a ping, pong or meet (cluster.c, clusterSendPing; specification, "Heartbeat packet
 * content").
 *
 * Each heartbeat describes a few random nodes and those that the sender has flagged PFAIL. The receiver
 * (receive-gossip.ts) adds the nodes that it does not know, so one MEET is enough to join a cluster. It also stores the
 * failure reports of masters, which add up to FAIL, and adopts newer pong times, which saves pings.
 */
import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { CompactGossip } from './compact-gossip.js';
import type { Gossip, GossipEntry } from './message.js';

const GOSSIP_PERCENT = 10;
const GOSSIP_MIN_ENTRIES = 3;
const GOSSIP_TRIES_PER_ENTRY = 3;

/** The random picks for a gossip section leave out its receiver. */
export const excludesReceiverFromGossip = since({ redis: '7.4.0', valkey: '8.0.0' });

/**
 * Tries to pick a tenth of the nodes (by default), at least three. Adds those flagged PFAIL, unless they are in
 * handshake or have no address.
 */
export function chooseGossip(state: ClusterState, receiver: ClusterNode | null = null): Gossip {
  const { nodes, myself } = state;
  const tls = state.host.config['tls-cluster'];
  const spared = receiver !== null && excludesReceiverFromGossip(state.version) ? receiver : null;
  // `candidates` excludes this node and the receiver, even in releases that may pick the receiver.
  let candidates = nodes.size - 2;
  const percent = state.host.config['cluster-message-gossip-perc'] ?? GOSSIP_PERCENT;
  const wanted = Math.min(Math.max(Math.floor((nodes.size * percent) / 100), GOSSIP_MIN_ENTRIES), candidates);
  const { list, rows, rowAt } = nodes;
  const random = state.timing;
  const sparedPlace = spared !== null && list[spared.place] === spared ? spared.place : -1;
  const gossiped = rows.initialNodes?.gossiped ?? null;
  gossiped?.beginPing();
  const picks =
    rows.initialNodes === null
      ? null
      : new CompactGossip(rows.initialNodes, Math.max(0, wanted), tls, state.host.secondPhaseMs ?? 0);
  const entries: GossipEntry[] = [];
  const pingNumber = ++state.pingsBuilt;
  let chosen = 0;

  for (let tries = wanted * GOSSIP_TRIES_PER_ENTRY; tries > 0; tries--) {
    if (candidates <= 0 || chosen >= wanted) break;
    const place = random.below(list.length);
    const row = rowAt[place] as number;
    // A healthy, preconfigured node is named by its row alone (see membership/node-arrays.ts).
    if (picks !== null && gossiped !== null && row !== -1 && rows.isGossipedAsRow(row)) {
      if (place === sparedPlace || !gossiped.add(row)) continue;
      picks.addRow(rows, row);
      candidates--;
      chosen++;
      continue;
    }
    const node = list[place] as ClusterNode;
    if (node === myself || node === spared || node.hasFlag(NodeFlag.PFAIL)) continue;
    if (node.hasFlag(NodeFlag.HANDSHAKE | NodeFlag.NOADDR) || (!node.hasLink && node.slots.count === 0)) {
      // As in Redis, an unusable node lowers `candidates` each time that it is drawn.
      candidates--;
      continue;
    }
    if (node.gossipedInPing === pingNumber) continue;
    node.gossipedInPing = pingNumber;
    (picks ?? entries).push(gossipEntry(state, node, tls));
    candidates--;
    chosen++;
  }

  let failingWanted = state.pfailCount;
  if (failingWanted > 0) {
    for (const node of nodes.suspects) {
      if (node.hasFlag(NodeFlag.HANDSHAKE | NodeFlag.NOADDR)) continue;
      (picks ?? entries).push(gossipEntry(state, node, tls));
      if (--failingWanted === 0) break;
    }
  }
  return picks ?? entries;
}

function gossipEntry(state: ClusterState, node: ClusterNode, tls: boolean): GossipEntry {
  return {
    id: node.id,
    pingSentS: state.seconds(node.pingSentMs),
    pongReceivedS: state.seconds(node.pongReceivedMs),
    ip: node.ip,
    port: tls ? node.tlsPort : node.port,
    secondaryPort: tls ? node.port : node.tlsPort,
    busPort: node.busPort,
    flags: node.flags,
  };
}
