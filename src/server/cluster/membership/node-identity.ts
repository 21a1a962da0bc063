/** A node's id and its role in the cluster, which outlast its process. */
import type { SlotSet } from '../slots/slot-bitmap.js';
import type { ClusterNode } from './cluster-node.js';

export interface NodeIdentity {
  readonly id: string;
  readonly isReplica: boolean;
  readonly replicaOf: { readonly id: string } | null;
  readonly slots: SlotSet;
  readonly configEpoch: number;
}

/**
 * Copies the identity from a node's entry. Keeping the entry itself would keep the whole cluster state in
 * memory.
 */
export function nodeIdentityOf({ id, isReplica, replicaOf, slots, configEpoch }: ClusterNode): NodeIdentity {
  return {
    id,
    isReplica,
    replicaOf: replicaOf && { id: replicaOf.id },
    slots: slots.snapshot(),
    configEpoch,
  };
}
