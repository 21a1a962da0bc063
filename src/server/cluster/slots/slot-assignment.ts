/** Assigns and unassigns slots, with the side effects (cluster.c, "Slots management"). */
import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import { SLOT_COUNT } from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';

const unsubscribesOnEveryNode = since('7.2');

/** Assigns a slot. @returns false if it already has an owner. */
export function addSlot(state: ClusterState, node: ClusterNode, slot: number): boolean {
  if (!state.slots.assign(slot, node)) return false;
  // A master with its first slot becomes a target of replica migration, if any master has replicas.
  if (node.slots.count === 1 && anyMasterHasReplicas(state)) node.flags |= NodeFlag.MIGRATE_TO;
  return true;
}

/** Gives slots that have no owner to a node. */
export function addSlotRange(state: ClusterState, node: ClusterNode, first: number, last: number): void {
  const isNewMaster = node.slots.count === 0;
  state.slots.assignRange(first, last, node);
  if (isNewMaster && anyMasterHasReplicas(state)) node.flags |= NodeFlag.MIGRATE_TO;
}

/** Unassigns slots, which must all belong to `owner`. */
export function deleteSlotRange(state: ClusterState, owner: ClusterNode, first: number, last: number): void {
  const { clients } = state.host;
  if (losesSubscribers(state, owner)) clients.dropShardChannels(first, last);
  state.slots.unassignRange(first, last, owner);
}

/** Unassigns a slot. @returns false if it has no owner. */
export function deleteSlot(state: ClusterState, slot: number): boolean {
  const owner = state.slots.ownerOf(slot);
  if (owner === null) return false;
  if (losesSubscribers(state, owner)) state.host.clients.dropShardChannels(slot, slot);
  state.slots.unassign(slot);
  return true;
}

/**
 * Whether unassigning a slot of `owner` unsubscribes this node's clients from its shard channels. Since 7.2 it always
 * does; before, only on the owner and its replicas (cluster.c, clusterDelSlot).
 */
function losesSubscribers({ version, myself }: ClusterState, owner: ClusterNode): boolean {
  return unsubscribesOnEveryNode(version) || owner === myself || owner.replicas.includes(myself);
}

/** Unassigns all slots of a node. @returns their number. */
export function deleteSlotsOf(state: ClusterState, node: ClusterNode): number {
  const { count, ranges } = node.slots;
  for (const [first, last] of ranges) deleteSlotRange(state, node, first, last);
  return count;
}

export function isSlot(slot: number): boolean {
  return Number.isInteger(slot) && slot >= 0 && slot < SLOT_COUNT;
}

function anyMasterHasReplicas(state: ClusterState): boolean {
  for (const node of state.nodes.list) {
    if (!node.isReplica && node.replicas.length > 0) return true;
  }
  return false;
}
