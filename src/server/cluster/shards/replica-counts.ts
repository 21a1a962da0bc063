/** Counts the working replicas of each master, for replica migration. */
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { countNonFailingReplicas } from './replica-list.js';

export class ReplicaCounts {
  readonly #myself: ClusterNode;
  orphanedMasters = 0;
  /** The greatest number of working replicas of any master. */
  maxReplicas = 0;
  /** The number of working replicas of this node's master. */
  siblings = 0;

  constructor(myself: ClusterNode) {
    this.#myself = myself;
  }

  count(node: ClusterNode): void {
    if (!node.isMaster || node.isFailing) return;
    const working = countNonFailingReplicas(node);
    if (working === 0 && node.slots.count > 0 && node.hasFlag(NodeFlag.MIGRATE_TO)) this.orphanedMasters++;
    if (working > this.maxReplicas) this.maxReplicas = working;
    if (this.#myself.replicaOf === node) this.siblings = working;
  }
}
