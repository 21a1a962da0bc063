/** Binding links to nodes, freeing them, and sending on them (cluster.c, "CLUSTER communication link"). */
import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { BusLink } from './bus-link.js';
import type { BusMessage } from './message.js';

/** CLUSTER INFO reports the bytes sent and received on the bus. */
export const countsBusTraffic = since({ valkey: '9.1.0' });

/** Counts the message and queues it. Without a link, the message is dropped: bus messages are never kept for later. */
export function sendMessage(state: ClusterState, link: BusLink | null, message: BusMessage): void {
  if (link === null) return;
  state.messagesSent[message.type]++;
  if (countsBusTraffic(state.version)) state.traffic.countSent(message);
  link.send(message);
}

/** Closes the link and unbinds it from its node. */
export function freeLink(state: ClusterState, link: BusLink): void {
  unbindLink(link, state.host.nowMs());
  link.close();
}

/** Unbinds a link from its node, without closing it. */
export function unbindLink(link: BusLink, nowMs: number): void {
  const { node } = link;
  if (node === null) return;
  link.node = null;
  if (node.link === link) {
    node.link = null;
  } else if (node.inboundLink === link) {
    node.inboundLink = null;
    node.inboundLinkLostAtMs = nowMs;
  }
}

/**
 * Binds an inbound link to its identified sender, and frees the sender's older inbound link, which is most likely dead.
 */
export function bindInboundLink(state: ClusterState, node: ClusterNode, link: BusLink): void {
  if (node.inboundLink !== null) freeLink(state, node.inboundLink);
  node.inboundLink = link;
  link.node = node;
}

/** Frees links that hold more unsent data than cluster-link-sendbuf-limit allows. */
export function freeOverfullLinks(state: ClusterState, node: ClusterNode, limitBytes: number): void {
  for (const link of [node.link, node.inboundLink]) {
    if (link === null || link.sendBufferBytes <= limitBytes) continue;
    state.host.log(
      'warning',
      `Freeing cluster link(${link.inbound ? 'from' : 'to'} node ${node.id}, used memory: ${link.sendBufferBytes}) due to exceeding send buffer memory limit.`,
    );
    freeLink(state, link);
    state.linksOverBufferLimit++;
  }
}
