/**
 * Applies the role and slots in a heartbeat as Valkey does since 8.0, which recognizes a failover within a shard even
 * before the new master announces it (cluster_legacy.c of Valkey, clusterProcessPacket).
 */
import { since } from '../../releases/since.js';
import type { MessageHeader } from '../bus/message.js';
import { informOfNewerOwner } from '../bus/stale-claims.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { nodeAndShardForLog, nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { addSlotRange, deleteSlotRange, deleteSlotsOf } from '../slots/slot-assignment.js';
import { updateSlotOwnership } from '../slots/slot-ownership.js';
import { addReplica, removeReplica } from './replica-list.js';
import { setMyMaster, setNodeAsMaster } from './roles.js';
import { isInSameShard, setShardId } from './shards.js';

/** These releases use shard ids to tell a failover from a move to another shard. */
export const usesShardIds = since({ valkey: '8.0.0' });
/** The old master's heartbeat is enough to move its slots to the new master. */
const movesSlotsAtOnce = since({ valkey: '9.0.0' });
/**
 * A heartbeat is also checked against the sender's known epoch. Earlier releases accept a late heartbeat from before
 * the sender's promotion, which can leave a master without slots.
 */
const checksEpochOfSender = since({ valkey: '9.1.0' });

/** Applies the sender's role and slots. @returns false if the heartbeat is stale and must be ignored. */
export function applyRoleAndSlots(state: ClusterState, sender: ClusterNode, header: MessageHeader): boolean {
  const wasReplica = sender.isReplica;
  if (header.replicaOf === null) {
    setNodeAsMaster(state, sender);
    takeClaimedSlots(state, sender, header, wasReplica);
    return true;
  }
  const wasMaster = sender.isMaster;
  const claimed = state.nodes.get(header.replicaOf);
  if (wasMaster) {
    if (claimed !== undefined && isInSameShard(claimed, sender)) {
      if (isStale(state, sender, claimed, header)) return false;
      if (claimed.isReplica) seeFailover(state, sender, claimed, header.configEpoch);
    } else {
      leaveShard(state, sender, claimed);
    }
    sender.flags = (sender.flags & ~(NodeFlag.MASTER | NodeFlag.MIGRATE_TO)) | NodeFlag.REPLICA;
    state.doBeforeSleep(
      BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.FSYNC_CONFIG,
    );
  }
  const hasNewMaster = claimed !== undefined && sender.replicaOf !== claimed;
  if (hasNewMaster) followClaimedMaster(state, sender, claimed);
  if (wasMaster || hasNewMaster)
    state.host.emit({ kind: 'role-seen', node: sender.id, role: 'replica', of: header.replicaOf });
  return true;
}

function epochOf(node: ClusterNode): number {
  return (node.replicaOf ?? node).configEpoch;
}

/** Detects a heartbeat from before the shard's latest failover. Applying it would create a chain of replicas. */
function isStale(
  state: ClusterState,
  sender: ClusterNode,
  claimed: ClusterNode,
  { configEpoch }: MessageHeader,
): boolean {
  const known = checksEpochOfSender(state.version)
    ? Math.max(epochOf(sender), epochOf(claimed))
    : epochOf(claimed);
  if (known <= configEpoch) return false;
  state.host.log(
    'notice',
    `Ignore stale message from ${nodeNameForLog(state, sender)} in shard ${sender.shardId}; gossip config epoch: ${configEpoch}, current config epoch: ${known}`,
  );
  return true;
}

/** Applies a failover that the old master's heartbeat has reported before the new master's. */
function seeFailover(state: ClusterState, former: ClusterNode, master: ClusterNode, epoch: number): void {
  const slotCount = former.slots.count;
  if (movesSlotsAtOnce(state.version)) {
    for (const [first, last] of former.slots.ranges) {
      deleteSlotRange(state, former, first, last);
      addSlotRange(state, master, first, last);
    }
    handOverOpenSlots(state, former, master);
    if (master.isMyself) state.host.replication.stopReplicating();
  }
  setNodeAsMaster(state, master);
  master.configEpoch = epoch;
  if (slotCount === 0) return;
  const lost = movesSlotsAtOnce(state.version) ? ` lost ${slotCount} slot(s) and` : '';
  state.host.log(
    'notice',
    `A failover occurred in shard ${former.shardId}; node ${nodeNameForLog(state, former)}${lost} failed over to node ${nodeNameForLog(state, master)} with a config epoch of ${epoch}`,
  );
  if (movesSlotsAtOnce(state.version))
    state.host.emit({ kind: 'slots-moved', from: former.id, to: master.id, slotCount, epoch });
}

function handOverOpenSlots(state: ClusterState, former: ClusterNode, master: ClusterNode): void {
  const sides = [
    [state.slots.importingFrom, 'source. Update importing source'],
    [state.slots.migratingTo, 'target. Update migrating target'],
  ] as const;
  for (const [open, side] of sides) {
    const slots = [...open.keys()].filter((slot) => open.get(slot) === former);
    for (const slot of slots) open.set(slot, master);
    if (slots.length === 0) continue;
    state.host.log(
      'notice',
      `A failover occurred in migration ${side} of ${slots.length} slot(s) to node ${nodeAndShardForLog(state, master)}.`,
    );
  }
}

function leaveShard(state: ClusterState, sender: ClusterNode, master: ClusterNode | undefined): void {
  const name = nodeNameForLog(state, sender);
  const slotCount = deleteSlotsOf(state, sender);
  state.host.log(
    'notice',
    `Node ${name} is no longer primary of shard ${sender.shardId}; removed all ${slotCount} slot(s) it used to own`,
  );
  if (master !== undefined) state.host.log('notice', `Node ${name} is now part of shard ${master.shardId}`);
}

function followClaimedMaster(state: ClusterState, sender: ClusterNode, master: ClusterNode): void {
  const { host, myself } = state;
  if (sender.replicaOf !== null) removeReplica(sender.replicaOf, sender);
  host.log(
    'notice',
    `Node ${nodeNameForLog(state, sender)} is now a replica of node ${nodeAndShardForLog(state, master)}`,
  );
  addReplica(master, sender);
  sender.replicaOf = master;
  const mine = myself.replicaOf;
  const grandmaster = mine?.replicaOf ?? null;
  if (mine !== null && grandmaster !== null && grandmaster !== myself) {
    host.log(
      'notice',
      `I'm a sub-replica! Reconfiguring myself as a replica of ${grandmaster.id} from ${mine.id}`,
    );
    setMyMaster(state, grandmaster, { afresh: !isInSameShard(grandmaster, myself) });
    state.doBeforeSleep(
      BeforeSleepFlag.SAVE_CONFIG |
        BeforeSleepFlag.UPDATE_STATE |
        BeforeSleepFlag.FSYNC_CONFIG |
        BeforeSleepFlag.BROADCAST,
    );
  }
  setShardId(state, sender, master.shardId);
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
}

function takeClaimedSlots(
  state: ClusterState,
  sender: ClusterNode,
  header: MessageHeader,
  wasReplica: boolean,
): void {
  if (sender.slots.snapshot().equals(header.slots) && !wasReplica) {
    sender.slots.shareWith(header.slots);
    return;
  }
  updateSlotOwnership(state, sender, header.configEpoch, header.slots);
  informOfNewerOwner(state, sender, header);
}
