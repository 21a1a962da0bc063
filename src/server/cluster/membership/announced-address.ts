/** The address and the names this node announces, from its configuration (cluster.c, deriveAnnouncedPorts and clusterUpdateMyself*). */
import { since } from '../../releases/since.js';
import { MY_CAPABILITIES } from '../bus/light-messages.js';
import type { ClusterConfig } from '../cluster-host.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { BUS_PORT_OFFSET } from '../constants.js';
import type { ClusterNode } from './cluster-node.js';
import { NodeFlag } from './node-flags.js';

/** Availability zones are announced to other nodes and to clients. */
export const reportsZones = since({ valkey: '9.1.0' });

export interface AnnouncedPorts {
  /** The port for clients without TLS. */
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
}

export function announcedPorts(config: ClusterConfig): AnnouncedPorts {
  return {
    port: config['cluster-announce-port'] || config.port,
    tlsPort: config['cluster-announce-tls-port'] || config['tls-port'],
    busPort:
      config['cluster-announce-bus-port'] ||
      config['cluster-port'] ||
      (config['tls-cluster'] ? config['tls-port'] : config.port) + BUS_PORT_OFFSET,
  };
}

export function updateMyPorts(state: ClusterState): void {
  const { port, tlsPort, busPort } = announcedPorts(state.host.config);
  state.myself.port = port;
  state.myself.tlsPort = tlsPort;
  state.myself.busPort = busPort;
}

/** Truncates cluster-announce-ip to the 45 characters of the header's field. Some releases accept longer hostnames. */
export function asAnnouncedIp(value: string): string {
  return value.slice(0, 45);
}

/** Applies cluster-announce-ip. Unsetting it clears the IP, which the next incoming ping sets again. */
export function updateMyIp(state: ClusterState): void {
  const announced = asAnnouncedIp(state.host.config['cluster-announce-ip']);
  if (announced === state.announcedIp) return;
  state.announcedIp = announced;
  state.myself.ip = announced;
}

export function updateMyHostname(state: ClusterState): void {
  setHostname(state, state.myself, state.host.config['cluster-announce-hostname']);
}

export function updateMyNodename(state: ClusterState): void {
  setNodename(state, state.myself, state.host.config['cluster-announce-human-nodename']);
}

/** Valkey: applies the cluster-announce-client-* directives and the availability zone. */
export function updateMyClientEndpoint(state: ClusterState): void {
  const { myself } = state;
  const { config } = state.host;
  setAnnounced(state, myself, 'clientIpv4', config['cluster-announce-client-ipv4'] ?? '');
  setAnnounced(state, myself, 'clientIpv6', config['cluster-announce-client-ipv6'] ?? '');
  setAnnounced(state, myself, 'clientPort', config['cluster-announce-client-port'] ?? 0);
  setAnnounced(state, myself, 'clientTlsPort', config['cluster-announce-client-tls-port'] ?? 0);
  if (reportsZones(state.version))
    setAnnounced(state, myself, 'availabilityZone', config['availability-zone'] ?? '');
}

/** Applies cluster-replica-no-failover and the release's capability flags. */
export function updateMyFlags(state: ClusterState): void {
  const { myself } = state;
  const before = myself.flags;
  myself.flags &= ~NodeFlag.NOFAILOVER;
  myself.flags |= MY_CAPABILITIES(state.version);
  if (state.host.config['cluster-replica-no-failover']) myself.flags |= NodeFlag.NOFAILOVER;
  if (myself.flags !== before)
    state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE);
}

export function setHostname(state: ClusterState, node: ClusterNode, hostname: string): void {
  if (node.hostname === hostname) return;
  node.hostname = hostname;
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
}

type Announced = 'clientIpv4' | 'clientIpv6' | 'clientPort' | 'clientTlsPort' | 'availabilityZone';

export function setAnnounced<K extends Announced>(
  state: ClusterState,
  node: ClusterNode,
  field: K,
  value: ClusterNode[K],
): void {
  if (node[field] === value) return;
  node[field] = value;
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
}

export function setNodename(state: ClusterState, node: ClusterNode, nodename: string): void {
  if (node.nodename === nodename) return;
  node.nodename = nodename;
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
}
