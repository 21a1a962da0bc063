/**
 * Tracks every acknowledged write (invariants S12, S13, S14): which node holds it, and whether it may be
 * lost. A write may be lost only with the memory of its process, by promoting a replica that lacks it, on a
 * master that had already been replaced, in an interrupted migration, or through the defect in
 * borrowed-epochs.ts. This ledger checks the keys themselves, independently of the one behind lostWrites().
 */

import { slotForKey } from '../../../../fixtures/keys.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { BorrowedEpochDetector } from './borrowed-epochs.js';
import { limitsVoteRate } from './elections.js';
import {
  hasKey,
  type Invariant,
  type LoggedEvent,
  type MonitoredCluster,
  requireClusterState,
} from './invariant.js';

interface Write {
  readonly key: string;
  readonly slot: number;
  readonly atMs: number;
  /**
   * The master that holds the write: the one that replied OK, later the replica that was promoted with it.
   */
  holder: TestNode;
  /** The replication stream that contains the write, at `offset`. */
  replicationId: string;
  offset: number;
  /** Replicas that had the write when WAIT counted them, and have kept their data since. */
  confirmedBy: Set<TestNode> | null;
  lost: string | null;
}

const REPLACED = 'accepted by a master that had been replaced';
const OUTBID = 'in a slot that was taken by an epoch nobody had voted for';
const BORROWED = 'in a slot that was claimed for a replica by the epoch of its master';
const FORGOTTEN = 'at a node that lost its nodes.conf';
const IN_DOUBT = 'in a slot whose migration was interrupted';

export class AcknowledgedWrites implements Invariant {
  readonly #monitored: MonitoredCluster;
  readonly #report: MonitoredCluster['report'];
  readonly #borrowed: BorrowedEpochDetector;
  /** Slots whose migration was interrupted. */
  readonly #slotsInDoubt = new Set<number>();
  readonly #writes: Write[] = [];
  /** The writes that are not lost, by the master that holds them. */
  readonly #held = new Map<TestNode, Set<Write>>();
  readonly #ids = new Map<TestNode, string>();
  readonly #byKey = new Map<string, Write>();
  /** By the id of a master: the node that last replaced it. */
  readonly #successors = new Map<string, TestNode>();
  /** When each master was replaced by another node. */
  readonly #replacedAtMs = new Map<TestNode, number>();
  /** Nodes in a graceful CLUSTER FAILOVER that no fault has disturbed. */
  readonly #graceful = new Set<TestNode>();
  /** The targets of atomic migrations, by slot. */
  readonly #movingTo = new Map<number, TestNode>();
  /** Masters that lost slots to a node which had raised its config epoch without an election. */
  readonly #outbid = new Set<TestNode>();

  constructor(monitored: MonitoredCluster, borrowed: BorrowedEpochDetector) {
    this.#monitored = monitored;
    this.#report = monitored.report;
    this.#borrowed = borrowed;
    for (const node of monitored.cluster.nodes) this.#ids.set(node, node.id);
  }

  get acknowledged(): number {
    return this.#writes.length;
  }

  /** The acknowledged writes that must still exist. */
  get kept(): readonly { readonly key: string; readonly slot: number }[] {
    return this.#writes.filter(({ lost }) => lost === null);
  }

  /** How many writes were lost for which reason. */
  get losses(): Readonly<Record<string, number>> {
    const losses: Record<string, number> = {};
    for (const { lost } of this.#writes) {
      if (lost !== null) losses[lost] = (losses[lost] ?? 0) + 1;
    }
    return losses;
  }

  /** Records a write that a node has just acknowledged. */
  acknowledge(key: string, holder: TestNode): void {
    const { replication } = holder.process.node;
    const slot = slotForKey(key);
    const write: Write = {
      key,
      slot,
      atMs: this.#monitored.nowMs(),
      holder,
      replicationId: replication.replicationId,
      offset: replication.offset(),
      confirmedBy: null,
      lost: this.#slotsInDoubt.has(slot) ? IN_DOUBT : null,
    };
    this.#writes.push(write);
    this.#byKey.set(key, write);
    if (write.lost === null) this.#heldBy(holder).add(write);
  }

  /** Records the replicas that WAIT counted for a write. */
  confirm(key: string, replicas: readonly TestNode[]): void {
    const write = this.#byKey.get(key);
    if (write !== undefined) write.confirmedBy = new Set([...(write.confirmedBy ?? []), ...replicas]);
  }

  /**
   * Records the target of an atomic slot migration, which must have the keys when the old owner deletes them
   * (invariant S12). Pass null when the migration has ended.
   */
  onAtomicMove(slot: number, to: TestNode | null): void {
    if (to === null) this.#movingTo.delete(slot);
    else this.#movingTo.set(slot, to);
  }

  /**
   * Records that keys of a slot were migrated, and checks invariant S16: they are on the target, and only
   * there.
   */
  onMigrated(slot: number, from: TestNode, to: TestNode): void {
    for (const write of [...this.#heldBy(from)]) {
      if (write.slot !== slot || hasKey(from, write.key)) continue;
      if (!hasKey(to, write.key))
        this.#report('S16', `${write.key} went from ${from.name} to ${to.name} and did not arrive`);
      this.#transfer(write, to);
      write.confirmedBy = null;
    }
    for (const { key } of this.#heldBy(to)) {
      if (hasKey(from, key) && hasKey(to, key))
        this.#report('S16', `${key} is at ${from.name} and at ${to.name}`);
    }
  }

  /**
   * Allows the writes of a slot to be lost, because its migration was interrupted and its keys may be
   * anywhere.
   */
  allowLossesIn(slot: number): void {
    this.#slotsInDoubt.add(slot);
    this.#lose(IN_DOUBT, (write) => write.slot === slot);
  }

  /** Stops allowing losses in slots with an interrupted migration, once all of those are repaired. */
  forbidLosses(): void {
    this.#slotsInDoubt.clear();
  }

  /** Called when a fault begins or ends. Graceful failovers in progress may then lose writes. */
  onFault(): void {
    this.#graceful.clear();
  }

  onEvent(node: TestNode, event: LoggedEvent): void {
    if (event.kind !== 'slots-moved' || event.from !== node.id) return;
    if (!this.#borrowed.isClaim(event.to, event.epoch)) return;
    const { slots } = requireClusterState(node);
    this.#lose(BORROWED, ({ holder, slot }) => holder === node && slots.ownerOf(slot)?.id === event.to);
  }

  onEventDone(node: TestNode, event: LoggedEvent): void {
    switch (event.kind) {
      case 'started':
        this.#onStart(node);
        return;
      case 'manual-failover':
        if (event.step === 'offset-reached') this.#graceful.add(node);
        else if (event.step === 'timed-out' || event.step === 'ended') this.#graceful.delete(node);
        return;
      case 'promoted':
        this.#onPromotion(node, event.formerMaster, event.epoch);
        return;
      case 'became-replica':
        this.#onDemotion(node);
        return;
      case 'slots-moved':
        if (event.from === node.id && event.to !== node.id) this.#onSlotsLost(node, event.epoch);
        return;
      case 'full-resync':
        this.#forgetConfirmations(node);
        return;
    }
  }

  /**
   * Handles a node's restart. The writes that it loaded from disk get its current replication offset, and the
   * rest are lost.
   */
  #onStart(node: TestNode): void {
    this.#outbid.delete(node);
    this.#forgetConfirmations(node);
    if (!node.isRunning) return;
    // A node that lost its nodes.conf has a new id, and no client asks it for the old keys.
    if ((this.#ids.get(node) ?? node.id) !== node.id) this.#lose(FORGOTTEN, ({ holder }) => holder === node);
    this.#ids.set(node, node.id);
    this.#lose('memory of a restarted process', ({ key, holder }) => holder === node && !hasKey(node, key));
    for (const write of [...this.#heldBy(node)]) this.#transfer(write, node);
  }

  #forgetConfirmations(replica: TestNode): void {
    for (const { confirmedBy } of this.#writes) confirmedBy?.delete(replica);
  }

  #onPromotion(winner: TestNode, formerMasterId: string, epoch: number): void {
    const former = this.#monitored.cluster.nodes.find(({ id }) => id === formerMasterId);
    const rival = limitsVoteRate(winner.version) ? undefined : this.#successors.get(formerMasterId);
    this.#successors.set(formerMasterId, winner);
    this.#replace(former, winner, epoch);
    if (rival !== undefined && rival !== winner && this.#hadSlotsOf(rival, winner))
      this.#replace(rival, winner, epoch);
  }

  #hadSlotsOf(rival: TestNode, winner: TestNode): boolean {
    const { slots } = requireClusterState(winner).myself;
    return [...this.#heldBy(rival)].some(({ slot }) => slots.has(slot));
  }

  #replace(former: TestNode | undefined, winner: TestNode, epoch: number): void {
    const { myself } = requireClusterState(winner);
    const { replication } = winner.process.node;
    const graceful = this.#graceful.delete(winner);
    // The election's winner may already be a replica again: in releases that do not limit the rate of votes,
    // a second election can follow at the same virtual time.
    const isReplacedAlready = myself.isReplica && !limitsVoteRate(winner.version);
    if (former !== undefined && this.#ownsStill(former, epoch)) {
      // The replica won with stale votes: the others do not follow it, and its writes are lost.
      this.#replacedAtMs.set(winner, this.#monitored.nowMs());
      return;
    }
    if (former !== undefined) this.#replacedAtMs.set(former, this.#monitored.nowMs());
    this.#replacedAtMs.delete(winner);
    if (former === undefined) return;
    const got = replication.secondReplicationOffset - 1;
    // Check only the writes of the master that was just replaced. A master that was replaced earlier may
    // still be accepting writes. Those writes are checked when that master becomes a replica.
    for (const write of [...this.#heldBy(former)]) {
      if (!myself.slots.has(write.slot) && !isReplacedAlready) continue;
      if (hasKey(winner, write.key)) {
        this.#transfer(write, winner);
        continue;
      }
      // The write's offset is comparable only if it belongs to the stream that the winner replicated before
      // its promotion, whose id is now the secondary replication id.
      const sameHistory = write.replicationId === replication.secondReplicationId;
      if (sameHistory && write.offset <= got) {
        this.#report(
          'S12',
          `${winner.name} had the stream up to ${got}, but not ${write.key}, written at offset ${write.offset}`,
        );
      }
      if (write.confirmedBy?.has(winner) === true)
        this.#report('S13', `${winner.name} was counted by WAIT for ${write.key}, and does not have it`);
      if (graceful) this.#report('S14', `the graceful failover to ${winner.name} lost ${write.key}`);
      this.#giveUp(
        write,
        sameHistory
          ? 'later in the stream than the winner had got'
          : 'the winner was not in sync with its master',
      );
    }
  }

  /**
   * Whether a master keeps its slots, because its config epoch is newer than that of the promoted replica.
   */
  #ownsStill(master: TestNode, epoch: number): boolean {
    if (!master.isRunning) return false;
    const { myself } = requireClusterState(master);
    return myself.isMaster && myself.configEpoch > epoch;
  }

  /**
   * Marks the writes of a demoted master as lost. Invariant S12 allows that only for those accepted after it
   * was replaced.
   */
  #onDemotion(node: TestNode): void {
    const replacedAtMs = this.#replacedAtMs.get(node);
    const isOutbid = this.#outbid.delete(node) || this.#monitored.takeovers.wasSent;
    for (const write of [...this.#heldBy(node)]) {
      if (!isOutbid && (replacedAtMs === undefined || write.atMs < replacedAtMs)) {
        this.#report(
          'S12',
          `${node.name} became a replica and dropped ${write.key}, written before it was replaced`,
        );
      }
      this.#giveUp(write, isOutbid ? OUTBID : REPLACED);
    }
  }

  /**
   * Checks that a master which has lost slots drops only writes that it is allowed to lose. This also covers
   * a replaced master that stays a master, because a slot migration has raised its epoch.
   */
  #onSlotsLost(node: TestNode, epoch: number): void {
    if (!node.isRunning) return;
    const isOutbid = this.#monitored.unsafeEpochs.has(epoch) || this.#monitored.takeovers.wasSent;
    if (isOutbid) this.#outbid.add(node);
    const { myself } = requireClusterState(node);
    if (!myself.isMaster) return;
    const replacedAtMs = this.#replacedAtMs.get(node) ?? Number.POSITIVE_INFINITY;
    for (const write of [...this.#heldBy(node)]) {
      if (myself.slots.has(write.slot) || hasKey(node, write.key)) continue;
      const target = this.#movingTo.get(write.slot);
      if (target?.isRunning === true && hasKey(target, write.key)) {
        this.#transfer(write, target);
        write.confirmedBy = null;
        continue;
      }
      if (!isOutbid && write.atMs < replacedAtMs)
        this.#report(
          'S12',
          `${node.name} lost a slot and dropped ${write.key}, written before it was replaced`,
        );
      this.#giveUp(write, isOutbid ? OUTBID : REPLACED);
    }
  }

  #lose(reason: string, which: (write: Write) => boolean): void {
    for (const held of this.#held.values()) {
      for (const write of held) if (which(write)) this.#giveUp(write, reason);
    }
  }

  #giveUp(write: Write, reason: string): void {
    write.lost = reason;
    this.#heldBy(write.holder).delete(write);
  }

  /** Records that another node now holds the write, at that node's current replication offset. */
  #transfer(write: Write, to: TestNode): void {
    const { replication } = to.process.node;
    this.#heldBy(write.holder).delete(write);
    Object.assign(write, {
      holder: to,
      replicationId: replication.replicationId,
      offset: replication.offset(),
    });
    this.#heldBy(to).add(write);
  }

  #heldBy(node: TestNode): Set<Write> {
    const held = this.#held.get(node) ?? new Set();
    this.#held.set(node, held);
    return held;
  }
}
