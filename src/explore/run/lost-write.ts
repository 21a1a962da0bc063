/**
 * The delayed crash of a `lost-write`: the master goes on serving its clients while nothing reaches its
 * replicas.
 */
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { TriggeredFault } from '../trace.js';
import type { FaultTools } from './timed-faults.js';

/** The longest time until the master crashes. It is well below the replication timeout. */
const LONGEST_LAG_MS = 5000;

/**
 * Crashes the master when withFaults() settles, or as soon as a client could notice that its replicas are
 * behind.
 */
export function scheduleMasterCrash(
  { scheduler, active }: FaultTools,
  master: TestNode,
  { tracedCommand: write, overtakers }: TriggeredFault,
  crash: () => Promise<void>,
): void {
  const timer = scheduler.startTimer(LONGEST_LAG_MS);
  const isOver = (): boolean =>
    timer.isDue ||
    [...scheduler.connections].some(
      ({ node, blocked }) => node === master && blocked?.facts.name.startsWith('WAIT'),
    );
  active.add({
    affectsNodes: true,
    delays: ({ isOnReplica, shard, role }) => isOnReplica && shard === write.shard && role !== 'housekeeping',
    endsAfter: (other) => {
      if (other !== write && other.id !== null) overtakers.push(other);
      return isOver();
    },
    endsWhenIdle: isOver,
    end: () => {
      timer.cancel();
      return crash();
    },
  });
}
