/** How nodes are added: by CLUSTER MEET, a MEET from an unknown node, or gossip (cluster.c, clusterStartHandshake; specification, "Nodes handshake"). */
import { perRelease, since } from '../../releases/since.js';
import { normalizeIp } from '../../structures/ip-address.js';
import type { BusLink } from '../bus/bus-link.js';
import { bindInboundLink } from '../bus/links.js';
import type { GossipEntry, MessageHeader } from '../bus/message.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { HANDSHAKE_TIMEOUT_MIN_MS } from '../constants.js';
import { joinShard } from '../shards/shards.js';
import { ClusterNode } from './cluster-node.js';
import { addressInMessage, setAddress } from './node-address.js';
import { GOSSIPED_FLAGS, NodeFlag } from './node-flags.js';

/** Each new link to a node sends MEET again, until the node has answered. */
export const repeatsMeetUntilAnswered = since({ valkey: '8.0.0' });
/** The link of an incoming MEET is bound to the new handshake node, so that the MEET's gossip is accepted. */
export const bindsLinkOnMeet = since({ valkey: '8.0.0' });
/** MEET is sent again to a node that does not connect back. */
export const resendsMeet = since({ valkey: '8.1.0' });
/** MEET is repeated only to nodes whose flags show that they tolerate a second one. */
export const resendsMeetOnlyIfSupported = since({ valkey: '9.0.0' });

/** The flags copied from gossip about a new node. With EXTENSIONS, that node gets extensions from the first ping on. */
const gossipedFlags = perRelease(GOSSIPED_FLAGS, [
  since({ redis: '7.4.0', valkey: '8.0.0' }),
  GOSSIPED_FLAGS | NodeFlag.EXTENSIONS,
]);

const PORT_MAX = 65535;

export type HandshakeStart = 'started' | 'in-progress' | 'invalid-address';

/** CLUSTER MEET: adds a node in handshake, with a random id until it answers. The cron connects to it. */
export function startHandshake(
  state: ClusterState,
  ip: string,
  port: number,
  busPort: number,
): HandshakeStart {
  const normalizedIp = normalizeIp(ip);
  if (normalizedIp === null || !isPort(port) || !isPort(busPort)) return 'invalid-address';
  const tls = state.host.config['tls-cluster'];
  for (const node of state.nodes.list) {
    if (!node.inHandshake || node.ip.toLowerCase() !== normalizedIp) continue;
    if ((tls ? node.tlsPort : node.port) === port && node.busPort === busPort) return 'in-progress';
  }
  const node = createNode(state, null, NodeFlag.HANDSHAKE | NodeFlag.MEET);
  node.ip = normalizedIp;
  if (tls) node.tlsPort = port;
  else node.port = port;
  node.busPort = busPort;
  addNode(state, node);
  return 'started';
}

/** An unknown node sent MEET. This node connects back and learns its id from the PONG. */
export function onMeetOfUnknownNode(state: ClusterState, link: BusLink, header: MessageHeader): void {
  const node = createNode(state, null, NodeFlag.HANDSHAKE);
  setAddress(node, addressInMessage(state, header, header.ip || link.peerIp));
  if (bindsLinkOnMeet(state.version)) {
    if (link.takesExtensions === true) node.flags |= NodeFlag.EXTENSIONS;
    bindInboundLink(state, node, link);
  }
  addNode(state, node);
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
}

/** Adds the node that a gossip entry describes. */
export function addNodeFromGossip(state: ClusterState, entry: GossipEntry): void {
  const node = createNode(state, entry.id, entry.flags & gossipedFlags(state.version));
  setAddress(node, addressInMessage(state, entry, entry.ip));
  addNode(state, node);
  joinShard(state, node);
}

/** Renames a handshake node to its real id. Its slots and master come with its next message. */
export function completeHandshake(state: ClusterState, node: ClusterNode, header: MessageHeader): void {
  state.nodes.rename(node, header.sender);
  joinShard(state, node);
  node.flags &= ~NodeFlag.HANDSHAKE;
  node.flags |= header.flags & (NodeFlag.MASTER | NodeFlag.REPLICA);
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
  state.host.log('debug', `Handshake with node ${node.id} completed.`);
  state.host.emit({ kind: 'handshake-completed', node: node.id });
}

function createNode(state: ClusterState, id: string | null, flags: number): ClusterNode {
  const { random } = state.host;
  return new ClusterNode(id ?? random.hex(40), random.hex(40), flags, state.host.nowMs());
}

function addNode(state: ClusterState, node: ClusterNode): void {
  state.nodes.add(node);
  state.host.emit({ kind: 'node-added', node: node.id, handshake: node.inHandshake });
}

export function handshakeTimeoutMs(state: ClusterState): number {
  return Math.max(state.host.config['cluster-node-timeout'], HANDSHAKE_TIMEOUT_MIN_MS);
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= PORT_MAX;
}
