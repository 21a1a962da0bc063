/** Removes a node from the view of this one (cluster.c, clusterDelNode and freeClusterNode). */

import { freeLink } from '../bus/links.js';
import type { ClusterState } from '../cluster-state.js';
import { deleteFailureReport } from '../failover/failure-reports.js';
import { removeReplica } from '../shards/replica-list.js';
import { deleteSlotsOf } from '../slots/slot-assignment.js';
import type { ClusterNode } from './cluster-node.js';

/** Deletes a node with its slots, failure reports and links. `reason` appears in the timeline. */
export function deleteNode(state: ClusterState, node: ClusterNode, reason: string): void {
  const { migratingTo, importingFrom } = state.slots;
  for (const [slot, target] of migratingTo) {
    if (target === node) migratingTo.delete(slot);
  }
  for (const [slot, source] of importingFrom) {
    if (source === node) importingFrom.delete(slot);
  }
  deleteSlotsOf(state, node);
  for (const other of state.nodes.list) {
    if (other !== node) deleteFailureReport(state, other, node);
  }
  // The deleted node's replicas remain replicas, with an unknown master.
  for (const replica of node.replicas) replica.replicaOf = null;
  if (node.isReplica && node.replicaOf !== null) removeReplica(node.replicaOf, node);
  state.nodes.delete(node);
  if (node.link !== null) freeLink(state, node.link);
  if (node.inboundLink !== null) freeLink(state, node.inboundLink);
  state.host.emit({ kind: 'node-removed', node: node.id, reason });
}
