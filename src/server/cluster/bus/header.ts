/**
 * Builds the header of this node's bus messages (cluster.c, clusterBuildMessageHdr; specification, "Heartbeat packet
 * content").
 */

import type { ClusterState } from '../cluster-state.js';
import { announcedPorts, asAnnouncedIp } from '../membership/announced-address.js';
import type { MessageHeader } from './message.js';

/** Builds a header. `forceAck` makes a vote request valid even if the voter has not flagged the master FAIL. */
export function buildHeader(state: ClusterState, forceAck = false): MessageHeader {
  const { host, myself } = state;
  const { config } = host;
  const { port, tlsPort, busPort } = announcedPorts(config);
  const tls = config['tls-cluster'];
  // A replica sends its master's slots and epoch. Without a master it sends its own empty set,
  // so that the others take it for a master without slots.
  const owner = myself.isReplica && myself.replicaOf !== null ? myself.replicaOf : myself;
  return {
    sender: myself.id,
    currentEpoch: state.currentEpoch,
    configEpoch: owner.configEpoch,
    offset: host.replication.offset(),
    slots: owner.slots.snapshot(),
    replicaOf: myself.replicaOf === null ? null : myself.replicaOf.id,
    ip: asAnnouncedIp(config['cluster-announce-ip']),
    port: tls ? tlsPort : port,
    secondaryPort: tls ? port : tlsPort,
    busPort,
    flags: myself.flags,
    stateOk: state.ok,
    paused: myself.isMaster && state.manualFailover.endMs !== 0,
    forceAck,
  };
}
