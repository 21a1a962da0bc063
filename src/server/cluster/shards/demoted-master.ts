/** What a node concludes when a master announces that it is a replica now. Valkey's rules are in shard-roles.ts. */
import { since } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { addSlotRange, deleteSlotsOf } from '../slots/slot-assignment.js';
import { setNodeAsMaster } from './roles.js';
import { isInSameShard } from './shards.js';

/**
 * If a master becomes a replica within its shard, that counts as a failover. Its new master gets the slots at once,
 * even those that this node imports.
 */
const infersFailover = since({ redis: '7.4.0' });

/**
 * Takes the slots from a master that has become a replica.
 * @param master the demoted node's new master, if this node knows it.
 * @param epoch the config epoch of that master.
 * @returns true if the slots went to that master.
 */
export function takeSlotsFromDemoted(
  state: ClusterState,
  demoted: ClusterNode,
  master: ClusterNode | undefined,
  epoch: number,
): boolean {
  const { host } = state;
  if (!infersFailover(state.version)) {
    deleteSlotsOf(state, demoted);
    return false;
  }
  const name = nodeNameForLog(state, demoted);
  if (master === undefined || !isInSameShard(master, demoted)) {
    const slotCount = deleteSlotsOf(state, demoted);
    host.log(
      'notice',
      `Node ${name} is no longer master of shard ${demoted.shardId}; removed all ${slotCount} slot(s) it used to own`,
    );
    if (master !== undefined) host.log('notice', `Node ${name} is now part of shard ${master.shardId}`);
    return false;
  }
  // This heartbeat is stale: it was sent before a later failover. The node keeps its slots, although it counts as a
  // replica.
  if (epoch < demoted.configEpoch) {
    host.log(
      'notice',
      `Ignore stale message from ${name} in shard ${demoted.shardId}; gossip config epoch: ${epoch}, current config epoch: ${demoted.configEpoch}`,
    );
    return false;
  }
  const { ranges } = demoted.slots;
  const slotCount = deleteSlotsOf(state, demoted);
  // Two bugs of Redis are not reproduced: it would list itself as a master while it replicates, and lower a master's
  // epoch.
  if (master.isMyself && master.isReplica) return false;
  if (master.isReplica || master.configEpoch < epoch) master.configEpoch = epoch;
  setNodeAsMaster(state, master);
  for (const [first, last] of ranges) addSlotRange(state, master, first, last);
  host.log(
    'notice',
    `A failover occurred in shard ${demoted.shardId}; node ${name} lost ${slotCount} slot(s) to node ${nodeNameForLog(state, master)} with a config epoch of ${epoch}`,
  );
  if (slotCount > 0) host.emit({ kind: 'slots-moved', from: demoted.id, to: master.id, slotCount, epoch });
  return true;
}
