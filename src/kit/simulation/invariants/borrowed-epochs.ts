/**
 * Detects a defect of Redis, and of Valkey before 8.0, in which a replica is credited with its master's
 * epoch. A replica's header carries the config epoch of its master, and every message raises the epoch that
 * its sender is known by, while only heartbeats update its role (clusterProcessPacket of cluster.c). A node
 * that still takes a replica for a master and gets an UPDATE or a FAIL from it then sees its old slots under
 * the epoch of another shard, and sends their owner an UPDATE. The owner gives them up, with their keys, and
 * no node serves them.
 */
import type { BusMessage } from '../../../server/cluster/bus/message.js';
import { until } from '../../../server/releases/since.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { Invariant, MonitoredCluster } from './invariant.js';

const takesEpochsOfReplicas = until({ valkey: '8.0.0' });

export class BorrowedEpochDetector implements Invariant {
  readonly #monitored: MonitoredCluster;
  /**
   * The pairs of replica id and config epoch seen in replicas' bus messages, except in heartbeats. The epoch
   * is "borrowed", because a replica sends that of its master.
   */
  readonly #borrowed = new Set<string>();
  /**
   * The pairs of replica id and config epoch with which an UPDATE message has claimed slots for the replica.
   */
  readonly #claims = new Set<string>();

  constructor(monitored: MonitoredCluster) {
    this.#monitored = monitored;
  }

  onMessage(sender: TestNode, message: BusMessage): void {
    if ('gossip' in message || !takesEpochsOfReplicas(sender.version)) return;
    if (message.replicaOf !== null) this.#borrowed.add(`${message.sender} ${message.configEpoch}`);
    if (message.type !== 'update') return;
    const claim = `${message.subject} ${message.subjectConfigEpoch}`;
    if (!this.#borrowed.has(claim)) return;
    this.#claims.add(claim);
    this.#monitored.abandonedSlots.add(message.subjectSlots);
  }

  /** Whether an UPDATE has claimed slots for this replica with an epoch that belongs to its master. */
  isClaim(id: string, epoch: number): boolean {
    return this.#claims.has(`${id} ${epoch}`);
  }
}
