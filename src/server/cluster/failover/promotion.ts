/** A replica takes the place of its master (cluster.c, clusterFailoverReplaceYourMaster). */

import { since } from '../../releases/since.js';
import { broadcastPong } from '../bus/broadcast.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { updateClusterState } from '../health.js';
import { nodeNameForLog } from '../log/logged-name.js';
import { saveConfigOrDie } from '../nodes-conf/saving.js';
import { setNodeAsMaster } from '../shards/roles.js';
import { reconcileSlotsWithLoadedKeys } from '../slots/dataset-check.js';
import { addSlotRange, deleteSlotRange } from '../slots/slot-assignment.js';
import { broadcastsNewEpoch } from './epochs.js';
import { resetManualFailover } from './manual-failover.js';

const logsPromotionInShard = since({ valkey: '8.1.0' });
/** A promoted replica saves and announces its role in beforeSleep(), and clears its election time. */
const defersSaveAfterPromotion = since({ valkey: '8.1.0' });
/** A promoted replica deletes its keys in slots that other nodes own. */
const dropsForeignKeys = since({ valkey: '9.0.0' });

/** Makes this replica the master of its master's slots. The caller has already set its config epoch. */
export function replaceMyMaster(state: ClusterState): void {
  const { host, myself } = state;
  const formerMaster = myself.replicaOf;
  if (myself.isMaster || formerMaster === null) return;

  if (logsPromotionInShard(state.version)) {
    const { shardId } = myself;
    host.log(
      'notice',
      `Setting myself to primary in shard ${shardId} after failover; my old primary is ${nodeNameForLog(state, formerMaster)}`,
    );
  }
  setNodeAsMaster(state, myself);
  host.replication.stopReplicating();

  const slotCount = formerMaster.slots.count;
  for (const [first, last] of formerMaster.slots.ranges) {
    deleteSlotRange(state, formerMaster, first, last);
    addSlotRange(state, myself, first, last);
  }
  const epoch = myself.configEpoch;
  host.emit({ kind: 'promoted', epoch, slotCount, formerMaster: formerMaster.id });
  if (slotCount > 0) {
    host.emit({
      kind: 'slots-moved',
      from: formerMaster.id,
      to: myself.id,
      slotCount,
      epoch,
    });
  }

  updateClusterState(state);
  if (defersSaveAfterPromotion(state.version)) {
    state.doBeforeSleep(
      BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.FSYNC_CONFIG | BeforeSleepFlag.BROADCAST,
    );
  } else {
    saveConfigOrDie(state, true);
    if (broadcastsNewEpoch(state.version)) state.doBeforeSleep(BeforeSleepFlag.BROADCAST);
    else broadcastPong(state, 'all');
  }
  resetManualFailover(state);
  host.slotMigrations?.onOwnershipChanged();
  if (dropsForeignKeys(state.version)) reconcileSlotsWithLoadedKeys(state);
  if (defersSaveAfterPromotion(state.version)) state.election.timeMs = 0;
}
