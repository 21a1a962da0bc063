/**
 * Valkey 9's SHUTDOWN FAILOVER: the last command in the master's stream tells an up-to-date replica to take over
 * (clusterAutoFailoverOnShutdown).
 */
import type { Replication } from '../../replication/replication.js';

/**
 * The first version (from REPLCONF VERSION) that understands the takeover command. Older replicas would reply
 * with an error.
 */
const FIRST_TO_UNDERSTAND = 0x09_00_00;

/** Tells an up-to-date replica to take over, if possible. @returns the log message. */
export function handOverToReplica(replication: Replication): string {
  const { replicas, streamOffset } = replication;
  if (replicas.some(({ version }) => version < FIRST_TO_UNDERSTAND))
    return 'Unable to perform auto failover on shutdown since there are legacy replicas.';
  const heirId = replicas.findLast(
    ({ state, ackOffset, nodeId }) => state === 'online' && ackOffset === streamOffset && nodeId !== null,
  )?.nodeId;
  if (heirId == null) return 'Unable to find a replica to perform the auto failover on shutdown.';
  replication.propagate(-1, ['CLUSTER', 'FAILOVER', 'FORCE', 'REPLICAID', heirId]);
  return `Perform auto failover to replica ${heirId} on shutdown.`;
}
