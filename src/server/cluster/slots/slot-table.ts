/** Which node owns each hash slot, seen from one node, with the slots that are open for migration. Cluster specification, "Key distribution model" and "Cluster live reconfiguration". */

import { SLOT_COUNT } from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { SlotBitmap } from './slot-bitmap.js';
import { SlotStats } from './slot-stats.js';

const NOBODY = new Uint16Array(SLOT_COUNT);

export class SlotTable {
  /** Index into #owners for each slot; 0 if it is unassigned. Shared with other nodes until it changes. */
  #ownerIndex = NOBODY;
  #isShared = true;
  /** Cached results of endOfRun() since the last change. */
  #runEnds: Map<number, number> | null = null;
  /** Incremented when a slot changes owner. */
  changes = 0;
  readonly #owners: (ClusterNode | null)[] = [null];
  readonly #indexes = new Map<ClusterNode, number>();
  readonly #freeIndexes: number[] = [];
  /** Slots whose owner stopped claiming them, without anybody else having taken them. */
  readonly ownerNotClaiming = new SlotBitmap();
  /** Slots that this shard is handing over, and to whom. */
  readonly migratingTo = new Map<number, ClusterNode>();
  /** Slots that this shard is taking over, and from whom. */
  readonly importingFrom = new Map<number, ClusterNode>();
  #assigned = 0;

  get assignedCount(): number {
    return this.#assigned;
  }

  /** Each slot's usage, for CLUSTER SLOT-STATS. */
  readonly usage = new SlotStats();

  ownerOf(slot: number): ClusterNode | null {
    return this.#owners[this.#ownerIndex[slot] ?? 0] ?? null;
  }

  /**
   * Fills an empty table, without copying `owners`. The nodes' bitmaps must already have their slots.
   * @param owners for each slot, 1 plus the index of its owner in `nodes`, or 0 if it has no owner.
   */
  begin(owners: Uint16Array<ArrayBuffer>, nodes: readonly ClusterNode[]): void {
    this.#ownerIndex = owners;
    this.#runEnds = null;
    this.#isShared = true;
    for (const [index, node] of nodes.entries()) {
      this.#owners[index + 1] = node.slots.count === 0 ? null : node;
      if (node.slots.count === 0) this.#freeIndexes.push(index + 1);
      else this.#indexes.set(node, index + 1);
      this.#assigned += node.slots.count;
    }
  }

  /** Gives an unassigned slot to a node. @returns false when the slot has an owner. */
  assign(slot: number, node: ClusterNode): boolean {
    if (this.#ownerIndex[slot] !== 0) return false;
    this.#toChange()[slot] = this.#indexOf(node);
    node.ownSlots.add(slot);
    if (node.slots.count === 1) node.watcher?.onNodeChanged(node);
    this.#assigned++;
    return true;
  }

  /** Gives unassigned slots to a node: none of them may have an owner. */
  assignRange(first: number, last: number, node: ClusterNode): void {
    this.#toChange().fill(this.#indexOf(node), first, last + 1);
    node.ownSlots.addRange(first, last);
    node.watcher?.onNodeChanged(node);
    this.#assigned += last - first + 1;
  }

  /** Unassigns slots, which must all belong to `owner`. */
  unassignRange(first: number, last: number, owner: ClusterNode): void {
    this.usage.forget(first, last);
    this.#toChange().fill(0, first, last + 1);
    owner.ownSlots.removeRange(first, last);
    if (this.ownerNotClaiming.count > 0) {
      for (let slot = first; slot <= last; slot++) this.ownerNotClaiming.remove(slot);
    }
    this.#assigned -= last - first + 1;
    if (owner.slots.count === 0) this.#release(owner);
  }

  /** The end of the range from `slot` on that has one owner, at most `limit`. */
  endOfRun(slot: number, limit: number): number {
    const ownerIndex = this.#ownerIndex;
    const index = ownerIndex[slot];
    const isWhole = limit === SLOT_COUNT - 1;
    let end = (isWhole ? this.#runEnds?.get(slot) : undefined) ?? slot;
    while (end < limit && ownerIndex[end + 1] === index) end++;
    if (isWhole) this.#runEnds = (this.#runEnds ?? new Map()).set(slot, end);
    return end;
  }

  /** Takes the slot from its owner. @returns the former owner, null when there was none. */
  unassign(slot: number): ClusterNode | null {
    const owner = this.ownerOf(slot);
    if (owner === null) return null;
    this.usage.forget(slot, slot);
    owner.ownSlots.remove(slot);
    this.#toChange()[slot] = 0;
    this.ownerNotClaiming.remove(slot);
    this.#assigned--;
    if (owner.slots.count === 0) this.#release(owner);
    return owner;
  }

  /** True when nobody owns the slot, or its owner no longer claims it. */
  isUnclaimed(slot: number): boolean {
    return this.#ownerIndex[slot] === 0 || this.ownerNotClaiming.has(slot);
  }

  closeAllOpenSlots(): void {
    this.migratingTo.clear();
    this.importingFrom.clear();
  }

  #toChange(): Uint16Array {
    this.changes++;
    this.#runEnds = null;
    if (this.#isShared) this.#ownerIndex = this.#ownerIndex.slice();
    this.#isShared = false;
    return this.#ownerIndex;
  }

  #indexOf(node: ClusterNode): number {
    let index = this.#indexes.get(node);
    if (index === undefined) {
      index = this.#freeIndexes.pop() ?? this.#owners.length;
      this.#owners[index] = node;
      this.#indexes.set(node, index);
    }
    return index;
  }

  #release(node: ClusterNode): void {
    node.watcher?.onNodeChanged(node);
    const index = this.#indexes.get(node);
    if (index === undefined) return;
    this.#indexes.delete(node);
    this.#owners[index] = null;
    this.#freeIndexes.push(index);
  }
}
