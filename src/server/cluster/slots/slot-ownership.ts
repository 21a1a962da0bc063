/** Applies a master's claim of slots, and its effect on this node's role (cluster.c, clusterUpdateSlotsConfigWith; specification, "Hash slots configuration propagation and update rules"). */
import { since } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { nodeAndShardForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { followMasterOfMaster, setMyMaster } from '../shards/roles.js';
import { isInSameShard } from '../shards/shards.js';
import { updateOpenSlotOnClaim, updateUnclaimedOpenSlots } from './open-slots.js';
import { addSlotRange, deleteSlotRange } from './slot-assignment.js';
import { type SlotSet, slotsIn } from './slot-bitmap.js';

/** Migrating and importing slots survive a failover of the source or the target. */
export const keepsOpenSlotsOnFailover = since({ valkey: '8.0.0' });

const SAVE_AND_UPDATE =
  BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.FSYNC_CONFIG;

interface Rebinding {
  /** The number of slots that have moved, by former owner. */
  readonly moved: Map<ClusterNode | null, number>;
  /** Slots this node lost while it still has keys in them. */
  readonly dirty: number[];
}

/**
 * Applies a master's claim of slots.
 * @param owner the master the claim is about: the sender of a heartbeat, or the subject of an UPDATE.
 * @param epoch the configEpoch under which it claims.
 */
export function updateSlotOwnership(
  state: ClusterState,
  owner: ClusterNode,
  epoch: number,
  claimed: SlotSet,
): void {
  const { host, myself } = state;
  if (owner === myself) {
    host.log('notice', 'Discarding UPDATE message about myself.');
    return;
  }
  const myMaster = state.myMaster;
  const knowsMoves = keepsOpenSlotsOnFailover(state.version);
  const { moved, dirty } = rebindSlots(state, owner, epoch, claimed);
  if (knowsMoves) updateUnclaimedOpenSlots(state, owner, epoch, claimed);
  owner.slots.shareWith(claimed);
  for (const [from, slotCount] of moved) {
    host.emit({ kind: 'slots-moved', from: from?.id ?? null, to: owner.id, slotCount, epoch });
  }
  if (dirty.length > 0) host.onSlotsLost?.(dirty, owner.id);

  const lost = myMaster === null ? 0 : (moved.get(myMaster) ?? 0);
  if (knowsMoves) {
    if (myMaster !== null) applyClaimToMyself(state, { owner, epoch, claimed, myMaster, lost, dirty });
    if (moved.size > 0) host.slotMigrations?.onOwnershipChanged();
    return;
  }

  if (lost > 0 && myMaster?.slots.count === 0 && mayFollow(state, claimed, lost)) {
    host.log(
      'notice',
      `Configuration change detected. Reconfiguring myself as a replica of ${owner.id} (${owner.nodename})`,
    );
    setMyMaster(state, owner);
    state.doBeforeSleep(SAVE_AND_UPDATE);
  } else if (!followMasterOfMaster(state)) {
    // If this claim completes an atomic slot migration, that migration deletes its keys itself.
    if (moved.size > 0) host.slotMigrations?.onOwnershipChanged();
    // Delete the keys of lost slots. A node that has become a replica skips this, because it gets a new dataset.
    for (const slot of dirty) host.keys.deleteKeysInSlot(slot);
    return;
  }
  if (moved.size > 0) host.slotMigrations?.onOwnershipChanged();
}

interface Claim {
  readonly owner: ClusterNode;
  readonly epoch: number;
  readonly claimed: SlotSet;
  readonly myMaster: ClusterNode;
  /** The number of slots that `owner` has taken from this node's shard. */
  readonly lost: number;
  readonly dirty: readonly number[];
}

/** The effect of a claim on this node's role and keys, in Valkey (end of clusterUpdateSlotsConfigWith). */
function applyClaimToMyself(
  state: ClusterState,
  { owner, epoch, claimed, myMaster, lost, dirty }: Claim,
): void {
  const { host, myself } = state;
  const isOfMyShard = isInSameShard(owner, myself);
  // A master without slots can be failed over too, and the greater epoch shows that.
  const replacesEmpty =
    isOfMyShard &&
    claimed.count === 0 &&
    myself.slots.count === 0 &&
    myself.replicaOf !== owner &&
    (myself.replicaOf ?? myself).configEpoch < epoch;
  const hasNewMaster = (lost > 0 || replacesEmpty) && myMaster.slots.count === 0;
  const name = nodeAndShardForLog(state, owner);
  if (hasNewMaster && (host.config['cluster-allow-replica-migration'] || isOfMyShard)) {
    host.log('notice', `Configuration change detected. Reconfiguring myself as a replica of node ${name}`);
    setMyMaster(state, owner, { afresh: !isOfMyShard, keepsOpenSlots: isOfMyShard });
    state.doBeforeSleep(SAVE_AND_UPDATE | BeforeSleepFlag.BROADCAST);
    return;
  }
  if (hasNewMaster) {
    if (!myself.isMaster || claimed.count < lost) return;
    host.log('notice', `My last slot was migrated to node ${name}. I am now an empty primary.`);
  }
  for (const slot of dirty) {
    const mine = nodeAndShardForLog(state, myself);
    host.log('notice', `Deleting keys in dirty slot ${slot} on node ${mine}`);
    host.keys.deleteKeysInSlot(slot);
  }
}

/**
 * Without cluster-allow-replica-migration, the claim must be for just the slots that this node's shard has lost.
 */
function mayFollow(state: ClusterState, claimed: SlotSet, lost: number): boolean {
  return state.host.config['cluster-allow-replica-migration'] || claimed.count === lost;
}

function rebindSlots(state: ClusterState, owner: ClusterNode, epoch: number, claimed: SlotSet): Rebinding {
  const { slots } = state;
  const rebinding: Rebinding = { moved: new Map(), dirty: [] };
  // The snapshot does not change while slots are added below.
  const owned = owner.slots.snapshot();
  updateOwnerNotClaiming(state, owned, claimed);
  const noneOpen =
    slots.importingFrom.size === 0 &&
    (slots.migratingTo.size === 0 || !keepsOpenSlotsOnFailover(state.version)) &&
    state.host.slotMigrations?.isActive !== true;
  for (const [first, last] of claimed.rangesWithout(owned)) {
    let slot = first;
    while (slot <= last) {
      const isPlain = noneOpen && slots.ownerNotClaiming.count === 0;
      const end = isPlain ? slots.endOfRun(slot, last) : slot;
      claimSlots(state, owner, epoch, slot, end, rebinding);
      slot = end + 1;
    }
  }
  return rebinding;
}

/** A slot that its owner no longer claims stays assigned: an extra redirect does less harm than an unassigned slot. */
function updateOwnerNotClaiming(state: ClusterState, owned: SlotSet, claimed: SlotSet): void {
  const { ownerNotClaiming } = state.slots;
  if (ownerNotClaiming.count > 0) {
    for (const slot of slotsIn(ownerNotClaiming.ranges)) {
      if (owned.has(slot) && claimed.has(slot)) ownerNotClaiming.remove(slot);
    }
  }
  for (const slot of slotsIn(owned.rangesWithout(claimed))) ownerNotClaiming.add(slot);
}

/** Applies a claim to a range whose slots all have the same owner (or none) and the same migration state. */
function claimSlots(
  state: ClusterState,
  claimer: ClusterNode,
  epoch: number,
  first: number,
  last: number,
  { moved, dirty }: Rebinding,
): void {
  const { host, slots, myself } = state;
  // Except in Valkey 8 and later, claims to an importing slot are ignored: CLUSTER SETSLOT assigns it.
  if (slots.importingFrom.has(first) && !keepsOpenSlotsOnFailover(state.version)) return;
  const former = slots.ownerOf(first);
  if (former !== null) {
    const isNewer = former.configEpoch < epoch || slots.ownerNotClaiming.has(first);
    if (!isNewer && host.slotMigrations?.isGranted(first) !== true) return;
    if (former === myself) {
      for (let slot = first; slot <= last; slot++) {
        if (host.keys.countKeysInSlot(slot) > 0) dirty.push(slot);
      }
    }
    deleteSlotRange(state, former, first, last);
  }
  if (keepsOpenSlotsOnFailover(state.version) && first === last) updateOpenSlotOnClaim(state, claimer, first);
  moved.set(former, (moved.get(former) ?? 0) + last - first + 1);
  addSlotRange(state, claimer, first, last);
  state.doBeforeSleep(SAVE_AND_UPDATE);
}
