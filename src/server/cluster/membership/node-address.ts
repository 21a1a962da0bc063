/**
 * Stores and updates the addresses of nodes (cluster.c, nodeUpdateAddressIfNeeded; specification, "IP address and port
 * discovery").
 */
import { since } from '../../releases/since.js';
import type { BusLink } from '../bus/bus-link.js';
import { freeLink } from '../bus/links.js';
import type { GossipEntry, MessageHeader } from '../bus/message.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { nodeAndShardForLog, nodeNameForLog } from '../log/logged-name.js';
import { replicateFrom } from '../shards/roles.js';
import type { ClusterNode } from './cluster-node.js';
import { NodeFlag } from './node-flags.js';

export interface ClusterNodeAddress {
  readonly ip: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
}

/** Reads the address from a header or gossip entry, whose primary port is the TLS port if tls-cluster is on. */
export function addressInMessage(
  state: ClusterState,
  ports: MessageHeader | GossipEntry,
  ip: string,
): ClusterNodeAddress {
  const tls = state.host.config['tls-cluster'];
  return {
    ip,
    port: tls ? ports.secondaryPort : ports.port,
    tlsPort: tls ? ports.port : ports.secondaryPort,
    busPort: ports.busPort,
  };
}

export function setAddress(node: ClusterNode, { ip, port, tlsPort, busPort }: ClusterNodeAddress): void {
  node.ip = ip;
  node.port = port;
  node.tlsPort = tlsPort;
  node.busPort = busPort;
}

/** Updates the address of a known node whose heartbeat shows a different one, and frees the old link. */
export function updateAddressIfNeeded(
  state: ClusterState,
  node: ClusterNode,
  link: BusLink,
  header: MessageHeader,
): void {
  // The outbound link cannot show a new address. `inbound` is checked first, because reading `node.link` may create a
  // link.
  if (!link.inbound && link === node.link) return;
  const ip = header.ip || link.peerIp;
  if (ip === '') return;
  const tls = state.host.config['tls-cluster'];
  const port = tls ? header.secondaryPort : header.port;
  const tlsPort = tls ? header.port : header.secondaryPort;
  const { busPort } = header;
  if (node.port === port && node.busPort === busPort && node.tlsPort === tlsPort && node.ip === ip) return;

  setAddress(node, { ip, port, tlsPort, busPort });
  if (node.link !== null) freeLink(state, node.link);
  node.flags &= ~NodeFlag.NOADDR;
  followNewAddress(state, node);
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE);
}

/** Logs the new address, and reconnects the replication if the node is this one's master. */
export function followNewAddress(state: ClusterState, node: ClusterNode): void {
  const port = state.host.config['tls-cluster'] ? node.tlsPort : node.port;
  state.host.log('notice', `Address updated for node ${nodeNameForLog(state, node)}, now ${node.ip}:${port}`);
  if (state.myself.isReplica && state.myself.replicaOf === node) replicateFrom(state, node);
}

const logsLostAddresses = since({ valkey: '8.0.0' });

/** Flags a node `noaddr` because another id answers at its address. Gossip or a ping can supply a new address. */
export function loseAddress(state: ClusterState, node: ClusterNode): void {
  const isTold = logsLostAddresses(state.version);
  state.host.log(
    isTold ? 'notice' : 'debug',
    `PONG contains mismatching sender ID. About node ${isTold ? nodeAndShardForLog(state, node) : node.id} added ${state.host.nowMs() - node.createdAtMs} ms ago, having flags ${node.flags}`,
  );
  node.flags |= NodeFlag.NOADDR;
  setAddress(node, { ip: '', port: 0, tlsPort: 0, busPort: 0 });
  if (node.link !== null) freeLink(state, node.link);
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
}
