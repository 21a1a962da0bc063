/** The reply of CLUSTER LINKS (cluster.c, addReplyClusterLinksDescription). https://redis.io/docs/latest/commands/cluster-links/ */

import { perRelease, until } from '../../releases/since.js';
import { MapReply, type Reply } from '../../resp/reply.js';
import type { BusLink } from '../bus/bus-link.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { AskingClient } from './endpoint.js';

/** The size of an empty send queue (a struct of six words), which counts since 7.2. */
const emptyQueueBytes = perRelease(48, [until('7.2'), 0]);

/** Lists the links of all known nodes. A link whose peer is not identified yet is omitted. */
export function describeLinks(state: ClusterState, { version }: AskingClient): Reply {
  const links: Reply[] = [];
  const queueBytes = emptyQueueBytes(version);
  for (const node of state.nodes.list) {
    if (node.link !== null) links.push(linkEntry(node, node.link, queueBytes));
    if (node.inboundLink !== null) links.push(linkEntry(node, node.inboundLink, queueBytes));
  }
  return links;
}

function linkEntry(node: ClusterNode, link: BusLink, queueBytes: number): Reply {
  const bytes = queueBytes + link.sendBufferBytes;
  return new MapReply([
    'direction',
    link.inbound ? 'from' : 'to',
    'node',
    node.id,
    'create-time',
    link.createdAtMs,
    'events',
    link.sendBufferBytes > 0 ? 'rw' : 'r',
    'send-buffer-allocated',
    bytes,
    'send-buffer-used',
    bytes,
  ]);
}
