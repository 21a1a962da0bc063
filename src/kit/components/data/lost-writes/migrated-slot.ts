/**
 * Finds lost keys in a slot that is or was being migrated, by comparing what clients would read with what
 * they wrote. Only a client's write may change what clients read. If a failover, a restart, CLUSTER SETSLOT
 * or MIGRATE changes it, the key counts as lost.
 */
import type { TestNode } from '../../nodes/test-node.js';
import { type KeyId, NodeContents, type ValueWithExpiry, valueWithExpiryOn } from './contents.js';
import type { TrackedDataset } from './dataset.js';
import { valueDifferenceOf } from './differences.js';

/**
 * The tolerance for comparing expiry times. MIGRATE sends the remaining TTL, so a key's deadline moves by the
 * time in transit.
 */
const TTL_DRIFT_MS = 1000;

/** A master that has not been replaced. It may be stopped. */
export interface TrackedMaster {
  readonly node: TestNode;
  readonly dataset: TrackedDataset;
}

/**
 * The masters that serve a slot: its owner and, while a migration is open on both, the target of ASK
 * redirects.
 */
export interface SlotRoute {
  readonly owner: TrackedMaster;
  readonly target: TrackedMaster | undefined;
}

/**
 * A key's value on one master; `entry` is undefined if that master lacks the key. The value need not be
 * cloned, because only a write changes it, and a new KeyCopy is recorded after each write.
 */
export interface KeyCopy {
  readonly on: TrackedMaster;
  readonly entry: ValueWithExpiry | undefined;
}

/** A key for which clients now read something other than what they wrote (`written`). */
export interface LostKey {
  readonly slot: number;
  readonly id: KeyId;
  written: KeyCopy;
  /**
   * A loss is `open` while the value can still come back, and `final` once a client has modified what it
   * found instead.
   */
  state: 'open' | 'final' | 'recovered';
}

export class MigratedSlot {
  readonly slot: number;
  /** The lost keys of this slot whose values can still come back. */
  readonly losses = new Map<KeyId, LostKey>();
  /** The nodes to which clients have been sent. */
  readonly servers = new Set<TestNode>();
  /** The existing keys that are not lost. */
  readonly #intact = new Map<KeyId, KeyCopy>();
  /**
   * The data of each master that had a key's latest value and still claimed the slot, when clients stopped
   * reading that value. This happens when two masters claim the slot, for example.
   */
  readonly #holders = new WeakSet<TrackedDataset>();
  /**
   * The lost keys whose last written value is gone from its node too, because a migration has overwritten or
   * moved it.
   */
  readonly #displaced = new WeakSet<LostKey>();
  #pruneAtSize = 0;
  #route: SlotRoute;

  constructor(slot: number, route: SlotRoute) {
    this.slot = slot;
    this.#route = route;
  }

  /**
   * Whether losing `dataset` can lose writes to this slot. That is so if clients read the slot from it. It is
   * also so if clients stopped reading one of its values while its node still claimed the slot.
   */
  reliesOn(dataset: TrackedDataset): boolean {
    return isOnRoute(this.#route, dataset) || this.#holders.has(dataset);
  }

  /** Compares all keys of the slot again, after the nodes that serve it or their data may have changed. */
  reroute(route: SlotRoute): void {
    const masters = route.target === undefined ? [route.owner] : [route.owner, route.target];
    const stored = masters.flatMap(({ dataset }) => new NodeContents(dataset.run).idsInSlots([this.slot]));
    for (const id of new Set([...this.#intact.keys(), ...this.losses.keys(), ...stored]))
      this.#check(id, route);
    for (const { node } of masters) this.servers.add(node);
    this.#route = route;
  }

  /** Checks a key again after a migration has moved it to or from the master `by`. */
  onMoved(id: KeyId, by: TrackedMaster, route: SlotRoute): void {
    this.#check(id, route, by.dataset);
    const loss = this.losses.get(id);
    if (loss?.written.on.dataset === by.dataset) this.#displaced.add(loss);
  }

  /**
   * Whether this master still stores a value that counts as lost because clients are routed elsewhere. A
   * delayed ASK redirect can still lead a client here, whose write then modifies that value.
   */
  holdsLost(id: KeyId, by: TrackedMaster): boolean {
    const loss = this.losses.get(id);
    return (
      loss?.written.entry !== undefined &&
      loss.written.on.dataset === by.dataset &&
      !this.#displaced.has(loss)
    );
  }

  /**
   * Records a client's write, and checks that clients can read it. It can be lost at once: a deletion on the
   * migration's source uncovers a copy on the target.
   * @param replaces whether the write overwrites the whole key, so that an earlier loss no longer matters.
   */
  onWritten(id: KeyId, by: TrackedMaster, route: SlotRoute, replaces = false): void {
    const loss = this.losses.get(id);
    if (loss !== undefined && !replaces && this.holdsLost(id, by)) loss.written = copyOn(by, id);
    else if (loss !== undefined) this.#close(loss, replaces ? 'recovered' : 'final');
    this.#intact.set(id, copyOn(by, id));
    this.#check(id, route);
    if (this.#intact.size > this.#pruneAtSize) this.#prune();
  }

  onFlushed(by: TrackedMaster, route: SlotRoute): void {
    for (const [id, { on }] of [...this.#intact])
      if (on.dataset === by.dataset) this.onWritten(id, by, route);
    for (const id of [...this.losses.keys()]) this.#check(id, route);
  }

  /**
   * Compares what clients read for a key with what they wrote, and records a loss or a recovery.
   * @param changed the dataset in which a migration has just changed the key.
   */
  #check(id: KeyId, route: SlotRoute, changed?: TrackedDataset): void {
    const served = readThroughRoute(route, id);
    const loss = this.losses.get(id);
    const written = loss?.written ?? this.#expected(id, served, changed);
    this.#intact.delete(id);
    if (!isSameCopy(written, served)) {
      this.losses.set(id, loss ?? { slot: this.slot, id, written, state: 'open' });
      if (claimsSlot(written.on, this.slot)) this.#holders.add(written.on.dataset);
      return;
    }
    if (loss !== undefined) this.#close(loss, 'recovered');
    if (served.entry !== undefined) this.#intact.set(id, served);
  }

  /**
   * Returns the value that clients would read for a key if nothing had been lost. It is read again from the
   * master that last served the key, because eviction and restore() change keys without a client's write.
   */
  #expected(id: KeyId, served: KeyCopy, changed: TrackedDataset | undefined): KeyCopy {
    const known = this.#intact.get(id);
    if (known === undefined) {
      const former = readThroughRoute(this.#route, id);
      return former.on.dataset === changed ? { ...former, entry: undefined } : former;
    }
    return known.on.dataset === changed || isSameCopy(known, served) ? known : copyOn(known.on, id);
  }

  /** Forgets the keys that have expired or were evicted, which would otherwise pile up. */
  #prune(): void {
    for (const [id, { on }] of this.#intact)
      if (valueWithExpiryOn(on.dataset.run, id) === undefined) this.#intact.delete(id);
    this.#pruneAtSize = 2 * this.#intact.size;
  }

  #close(loss: LostKey, state: LostKey['state']): void {
    loss.state = state;
    this.losses.delete(loss.id);
  }
}

/** Returns the masters that serve a slot, or undefined while no master claims it. */
export function slotRouteOf(slot: number, masters: readonly TrackedMaster[]): SlotRoute | undefined {
  const epochOf = ({ dataset }: TrackedMaster): number => dataset.run.cluster?.state.myself.configEpoch ?? 0;
  const [owner] = masters
    .filter((one) => claimsSlot(one, slot))
    .sort((one, other) => epochOf(other) - epochOf(one));
  if (owner === undefined) return undefined;
  const asked = owner.dataset.run.cluster?.state.slots.migratingTo.get(slot);
  const importers = asked === undefined ? [] : masters.filter((one) => importsSlot(one, slot));
  // The slot's owner may not know yet that a replica has replaced the migration's target.
  const isUnknownSuccessor = ({ node }: TrackedMaster): boolean =>
    owner.dataset.run.cluster?.state.nodes.get(node.id)?.isMaster !== true;
  return {
    owner,
    target: importers.find(({ node }) => node.id === asked?.id) ?? importers.find(isUnknownSuccessor),
  };
}

export function isOnRoute({ owner, target }: SlotRoute, dataset: TrackedDataset): boolean {
  return owner.dataset === dataset || target?.dataset === dataset;
}

export function claimsSlot({ dataset }: Pick<TrackedMaster, 'dataset'>, slot: number): boolean {
  return dataset.run.cluster?.state.myself.slots.has(slot) === true;
}

export function importsSlot({ dataset }: TrackedMaster, slot: number): boolean {
  return dataset.run.cluster?.state.slots.importingFrom.has(slot) === true;
}

export function readThroughRoute({ owner, target }: SlotRoute, id: KeyId): KeyCopy {
  const owned = copyOn(owner, id);
  return owned.entry !== undefined || target === undefined ? owned : copyOn(target, id);
}

export function isSameCopy(written: KeyCopy, served: KeyCopy): boolean {
  const deadlineOf = ({ entry }: KeyCopy): number => entry?.expiresAtMs ?? Number.MAX_SAFE_INTEGER;
  if (served.entry === undefined && deadlineOf(written) < served.on.dataset.run.nowMs()) return true;
  return Math.abs(deadlineOf(written) - deadlineOf(served)) < TTL_DRIFT_MS && hasSameValue(written, served);
}

export function hasSameValue(one: KeyCopy, other: KeyCopy): boolean {
  const reading = ({ entry, on }: KeyCopy) => ({ value: entry?.value, node: on.dataset.run });
  return one.entry?.value === other.entry?.value || valueDifferenceOf(reading(one), reading(other)) === null;
}

function copyOn(on: TrackedMaster, id: KeyId): KeyCopy {
  return { on, entry: valueWithExpiryOn(on.dataset.run, id) };
}
