/**
 * Checks the invariants of slot ownership: newer claims win (S6), a slot has one owner per epoch (S7), and no
 * master keeps keys of other masters' slots (S16).
 */
import type { TestNode } from '../../components/nodes/test-node.js';
import { type Invariant, type LoggedEvent, type MonitoredCluster, requireClusterState } from './invariant.js';

/** The events after which a node's slots, config epoch or keys may have changed. */
const CHANGING: ReadonlySet<string> = new Set([
  'became-replica',
  'config-epoch-changed',
  'in-sync',
  'promoted',
  'slots-moved',
  'started',
]);

export class SlotOwnershipInvariants implements Invariant {
  readonly #monitored: MonitoredCluster;
  /** Replicas that have not got the data of their master yet. */
  readonly #unsynced = new Set<TestNode>();
  /** For each replica, the node with which it last started to synchronize. */
  readonly #sources = new Map<TestNode, TestNode>();
  /** For each replica, the id of the node whose data it has. */
  readonly #copied = new Map<TestNode, string>();
  /** Replicas that have heard on the bus that their master lost slots: they keep the keys until it replicates their deletion. */
  readonly #withFormerSlots = new Set<TestNode>();
  /** For each master, the replication offset at which it had deleted the keys of the slots that it lost. */
  readonly #purges = new Map<TestNode, number>();
  /**
   * Masters that were promoted with keys of slots that they do not own: from an earlier master, or from lost
   * slots whose deletion did not reach them.
   */
  readonly #withForeignKeys = new Set<TestNode>();
  /**
   * Whether a relevant event has happened since the last check. Roles, slots and epochs do not change without
   * one.
   */
  #isChanged = true;

  constructor(monitored: MonitoredCluster) {
    this.#monitored = monitored;
  }

  onEvent(viewer: TestNode, event: LoggedEvent): void {
    if (event.kind === 'slots-moved' && event.from !== null) this.#isNewerClaim(viewer, event.from, event.to);
  }

  onEventDone(node: TestNode, event: LoggedEvent): void {
    if (CHANGING.has(event.kind)) this.#isChanged = true;
    // Port 0 means that the master has lost its address, because a node with another id answers there.
    if (event.kind === 'sync-started' && event.port !== 0)
      this.#sources.set(node, this.#monitored.cluster.node(`${event.host}:${event.port}`));
    if (event.kind === 'became-replica') this.#unsynced.add(node);
    if (event.kind === 'slots-moved' && node.isRunning) {
      if (event.from === node.id) this.#purges.set(node, offsetOf(node));
      else if (event.from === requireClusterState(node).myself.replicaOf?.id) this.#withFormerSlots.add(node);
    }
    const isBehind = node.isRunning && this.#withFormerSlots.has(node) && !this.#wasToldOfLostSlots(node);
    if (
      event.kind === 'promoted' &&
      (this.#unsynced.has(node) || isBehind || this.#hasCopiedAnother(node, event.formerMaster))
    )
      this.#withForeignKeys.add(node);
    if (event.kind !== 'in-sync' && event.kind !== 'started') return;
    this.#unsynced.delete(node);
    this.#withFormerSlots.delete(node);
    this.#withForeignKeys.delete(node);
    // If the master has keys of slots that it does not own, its replica copies them.
    const source = this.#sources.get(node);
    if (event.kind !== 'in-sync' || source === undefined) return;
    if (source.isRunning) this.#copied.set(node, source.id);
    if (this.#withForeignKeys.has(source)) this.#withForeignKeys.add(node);
  }

  afterInstant(): void {
    if (!this.#isChanged) return;
    this.#isChanged = false;
    // Allow foreign keys on a node that lost its nodes.conf: Redis keeps its keys, even in slots that another
    // node claims (verifyClusterConfigWithData).
    for (const newcomer of this.#monitored.formerIds.values()) this.#withForeignKeys.add(newcomer);
    const owners = this.#monitored.cluster.nodes.filter(
      (node) => node.isRunning && requireClusterState(node).myself.slots.count > 0,
    );
    for (const [index, one] of owners.entries()) {
      for (const other of owners.slice(index + 1)) this.#ownsAlone(one, other);
      if (!this.#withForeignKeys.has(one)) this.#hasNoForeignKeys(one);
    }
  }

  /**
   * Whether the replica has the data of a node other than `formerMaster`. That happens if the master lost its
   * nodes.conf and came back at the same address, with a new id and possibly other slots.
   */
  #hasCopiedAnother(replica: TestNode, formerMaster: string): boolean {
    return this.#monitored.formerIds.has(formerMaster) && this.#copied.get(replica) !== formerMaster;
  }

  /** Whether the master has deleted the keys of the slots that it lost, and that has reached the replica. */
  #wasToldOfLostSlots(replica: TestNode): boolean {
    const master = this.#sources.get(replica);
    const purgedAt = master === undefined ? undefined : this.#purges.get(master);
    return purgedAt !== undefined && offsetOf(replica) >= purgedAt;
  }

  /**
   * Checks invariant S6: a claim with an older epoch does not take a slot from an owner that still claims it.
   */
  #isNewerClaim(viewer: TestNode, fromId: string, toId: string): void {
    const { cluster, report } = this.#monitored;
    const { nodes, slots } = requireClusterState(viewer);
    const from = nodes.get(fromId);
    const to = nodes.get(toId);
    const former = cluster.nodes.find((node) => node.isRunning && node.id === fromId);
    if (from === undefined || to === undefined || former === undefined) return;
    // A node's own claim is exempt: as in Redis, a replica that gets CLUSTER FAILOVER twice in a short time
    // may win with an old epoch, which no other node accepts.
    if (to.isMyself || to.configEpoch > from.configEpoch) return;
    const { myself } = requireClusterState(former);
    if (!myself.isMaster || myself.configEpoch !== from.configEpoch) return;
    // Skip migrated slots: a delayed header from before the migration can make such a slot look unclaimed.
    const { slotsInUse, movedSlots } = this.#monitored;
    const taken = slotsInUse.find(
      (slot) => myself.slots.has(slot) && slots.ownerOf(slot) === to && !movedSlots.has(slot),
    );
    if (taken !== undefined)
      report(
        'S6',
        `${viewer.name} gives slot ${taken} to ${to.id} by epoch ${to.configEpoch}, while ${former.name} claims it by ${from.configEpoch}`,
      );
  }

  /** Checks invariant S7: no two masters claim a slot in the same epoch. */
  #ownsAlone(one: TestNode, other: TestNode): void {
    const { myself: mine } = requireClusterState(one);
    const { myself: theirs } = requireClusterState(other);
    if (mine.configEpoch !== theirs.configEpoch) return;
    // Epoch 0 is exempt, because in it a node that lost its nodes.conf claims every slot in which it has
    // keys.
    if (mine.configEpoch === 0) return;
    if (this.#monitored.takeovers.wasSent || this.#monitored.unsafeEpochs.has(mine.configEpoch)) return;
    const shared = this.#monitored.slotsInUse.find((slot) => mine.slots.has(slot) && theirs.slots.has(slot));
    if (shared !== undefined)
      this.#monitored.report(
        'S7',
        `${one.name} and ${other.name} both claim slot ${shared} in epoch ${mine.configEpoch}`,
      );
  }

  /** Checks invariant S16: a master has no keys in slots that it does not own. */
  #hasNoForeignKeys(master: TestNode): void {
    const { myself, host, slots } = requireClusterState(master);
    if (host.keys.totalKeys() === 0) return;
    const { slotsInUse, openSlots } = this.#monitored;
    for (const slot of slotsInUse) {
      // Skip migrating and importing slots. A node that starts with keys in another master's slot marks it as
      // importing.
      if (openSlots.has(slot) || slots.importingFrom.has(slot)) continue;
      if (master.process.node.keyspace.hidden.slots.has(slot)) continue;
      if (slots.ownerOf(slot) !== myself && host.keys.countKeysInSlot(slot) > 0)
        this.#monitored.report('S16', `${master.name} has keys of slot ${slot}, which it does not own`);
    }
  }
}

function offsetOf(node: TestNode): number {
  return node.process.node.replication.offset();
}
