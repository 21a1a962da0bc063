/** The reply of CLUSTER INFO (cluster.c, genClusterInfoString). https://redis.io/docs/latest/commands/cluster-info/ */
import { since } from '../../releases/since.js';
import { VerbatimReply } from '../../resp/reply.js';
import { countsBusTraffic } from '../bus/links.js';
import { BUS_MESSAGE_TYPES, type BusMessageType } from '../bus/message.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';

const limitsLinkBuffers = since('7.0');
const countsFailingNodes = since({ valkey: '9.0.0' });

export function describeInfo(state: ClusterState): VerbatimReply {
  const { host, myself } = state;
  let failing = 0;
  let possiblyFailing = 0;
  for (const node of state.nodes.list) {
    if (node.isFailing) failing += node.slots.count;
    else if (node.isPossiblyFailing) possiblyFailing += node.slots.count;
  }
  const assigned = state.slots.assignedCount;
  const lines = [
    `cluster_state:${state.ok ? 'ok' : 'fail'}`,
    `cluster_slots_assigned:${assigned}`,
    `cluster_slots_ok:${assigned - failing - possiblyFailing}`,
    `cluster_slots_pfail:${possiblyFailing}`,
    `cluster_slots_fail:${failing}`,
    ...(countsFailingNodes(state.version) ? failingNodes(state) : []),
    `cluster_known_nodes:${state.nodes.size}`,
    `cluster_size:${state.size}`,
    `cluster_current_epoch:${state.currentEpoch}`,
    `cluster_my_epoch:${(state.myMaster ?? myself).configEpoch}`,
    ...messageCounts(state.messagesSent, 'sent'),
    ...messageCounts(state.messagesReceived, 'received'),
    ...(countsBusTraffic(state.version) ? traffic(state) : []),
    ...(limitsLinkBuffers(state.version)
      ? [`total_cluster_links_buffer_limit_exceeded:${state.linksOverBufferLimit}`]
      : []),
    ...(host.slotMigrations?.infoLines?.() ?? []),
  ];
  return new VerbatimReply('txt', `${lines.join('\r\n')}\r\n`);
}

function failingNodes({ nodes }: ClusterState): string[] {
  const count = (wanted: (node: ClusterNode) => boolean): number => nodes.list.filter(wanted).length;
  const votes = (node: ClusterNode): boolean => node.isMaster && node.slots.count > 0;
  return [
    `cluster_nodes_pfail:${count((node) => node.isPossiblyFailing)}`,
    `cluster_nodes_fail:${count((node) => node.isFailing)}`,
    `cluster_voting_nodes_pfail:${count((node) => node.isPossiblyFailing && votes(node))}`,
    `cluster_voting_nodes_fail:${count((node) => node.isFailing && votes(node))}`,
  ];
}

function traffic({ traffic: { sent, received } }: ClusterState): string[] {
  return [
    `cluster_stats_bytes_sent:${sent.all}`,
    `cluster_stats_bytes_received:${received.all}`,
    `cluster_stats_pubsub_bytes_sent:${sent.pubSub}`,
    `cluster_stats_pubsub_bytes_received:${received.pubSub}`,
    `cluster_stats_module_bytes_sent:${sent.module}`,
    `cluster_stats_module_bytes_received:${received.module}`,
  ];
}

/** The message counters by type, without those that are 0, and their total. */
function messageCounts(
  counts: Readonly<Record<BusMessageType, number>>,
  direction: 'sent' | 'received',
): string[] {
  const lines: string[] = [];
  let total = 0;
  for (const type of BUS_MESSAGE_TYPES) {
    if (counts[type] === 0) continue;
    total += counts[type];
    lines.push(`cluster_stats_messages_${type}_${direction}:${counts[type]}`);
  }
  lines.push(`cluster_stats_messages_${direction}:${total}`);
  return lines;
}
