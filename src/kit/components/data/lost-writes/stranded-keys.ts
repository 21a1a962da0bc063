/**
 * Reports the writes that interrupted slot migrations lose. migrated-slot.ts finds the lost keys, and this
 * file finds the writes to them. A slot is watched from its first CLUSTER SETSLOT until a reset, because a
 * replica or a file can bring back a copy of a key long after the migration.
 */
import { hashSlotOfBytes } from '../../../../../fixtures/key-slot.js';
import { type KeyId, keyOfKeyId, NodeContents } from './contents.js';
import type { TrackedDataset } from './dataset.js';
import type { LostWriteList } from './lost-write-list.js';
import {
  claimsSlot,
  hasSameValue,
  importsSlot,
  isOnRoute,
  isSameCopy,
  type KeyCopy,
  type LostKey,
  MigratedSlot,
  readThroughRoute,
  type SlotRoute,
  slotRouteOf,
  type TrackedMaster,
} from './migrated-slot.js';
import { OutdatedKeyCopies } from './outdated-copies.js';
import type { RecentWrites } from './recent-writes.js';
import { type RecordedWrite, slotOfWrite, type WriteStep } from './recorded-write.js';
import { writesHiddenByMigration } from './undone-writes.js';
import { containsWrite, type WriteSeries, type WriteSet } from './write-set.js';
import { isFlush, overwritesKeys, writtenKeyIdsOf, writtenKeysOf } from './written-keys.js';

/**
 * The most lost keys that are attributed to a write whose value has moved to an unknown key. The limit keeps
 * the comparison linear.
 */
const MAX_CAUSES = 16;

/** A lost key, with the copy that clients read instead. */
interface Finding {
  readonly loss: LostKey;
  readonly served: KeyCopy;
}

/** A write whose effect is missing from a key. It may already be in the list of lost writes. */
interface Suspect {
  readonly slot: number;
  readonly write: RecordedWrite;
  readonly causes: readonly Finding[];
}

/** The recent writes that may have changed a slot, oldest first. */
type History = (slot: number) => readonly RecordedWrite[];

export class MigrationLosses {
  readonly #lost: LostWriteList;
  readonly #recent: RecentWrites;
  readonly #masters: () => readonly TrackedMaster[];
  readonly #slots = new Map<number, MigratedSlot>();
  /**
   * The sequence numbers of deletions on a migration's target while no client is redirected there. They come
   * from abort(), which deletes the keys that it cannot move back.
   */
  readonly #cleanups = new Set<number>();
  /**
   * Identifies the writes of former masters that went on accepting writes after a failover. The per-slot
   * check for lost keys has not seen those writes.
   */
  readonly #staleLines = new WeakSet<WriteSeries>();
  readonly #staleImports = new WeakMap<TrackedDataset, Set<number>>();
  readonly #olderCopies = new OutdatedKeyCopies();
  /** The lost keys of each lost write, by the write's sequence number. */
  readonly #blamed = new Map<number, Set<LostKey>>();

  constructor(lost: LostWriteList, recent: RecentWrites, masters: () => readonly TrackedMaster[]) {
    this.#lost = lost;
    this.#recent = recent;
    this.#masters = masters;
  }

  onSlotSet(slot: number, atMs: number): void {
    const route = this.#slots.has(slot) ? undefined : slotRouteOf(slot, this.#masters());
    if (route !== undefined) this.#slots.set(slot, new MigratedSlot(slot, route));
    this.review(atMs, [slot]);
  }

  onWrite(dataset: TrackedDataset, write: RecordedWrite): void {
    const by = { node: write.node, dataset };
    if (flushes(write)) {
      this.#survey(this.#slots.keys(), write.atMs, (watched, route) => watched.onFlushed(by, route));
    }
    const slot = slotWrittenBy(write);
    if (!this.#slots.has(slot)) return;
    for (const [watched, route] of this.#routes([slot])) {
      const isServing = isOnRoute(route, dataset);
      // Skip a write on a master that a failover has already replaced. WriteLedger reports such writes as
      // lost when that master learns of the failover.
      if (!isServing && !(importsSlot(by, slot) && this.#isMaster(dataset))) {
        this.#staleLines.add(write.line);
        if (importsSlot(by, slot))
          this.#staleImports.set(dataset, new Set(this.staleImportsOf(dataset)).add(slot));
        return;
      }
      if (!isServing && write.command.fullName === 'del') this.#cleanups.add(write.sequence);
      const isMove = isMigration(write) || this.#cleanups.has(write.sequence);
      const ids = writtenKeyIdsOf(write).filter((id) => hashSlotOfBytes(keyOfKeyId(id)) === slot);
      const known = new Set(
        ids.filter((id) => isMove || !watched.holdsLost(id, by)).map((id) => watched.losses.get(id)),
      );
      for (const id of ids) {
        const loss = watched.losses.get(id);
        if (loss !== undefined && isMigration(write)) this.#olderCopies.onMigration(loss, dataset, write);
        else if (loss !== undefined && !isMove) this.#olderCopies.onWritten(loss, dataset);
        if (isMove) watched.onMoved(id, by, route);
        else watched.onWritten(id, by, route, overwritesKeys(write));
      }
      const found = ids.flatMap((id) => watched.losses.get(id) ?? []).filter((loss) => !known.has(loss));
      if (isMove) this.#listNew(this.#suspects(watched, route, found, this.#history()), write.atMs);
      // If clients cannot read a write right after it has run, that write itself is lost.
      else
        for (const one of this.#suspects(watched, route, found, () => [write]))
          this.#list(one, true, write.atMs);
    }
  }

  /**
   * Checks the migrated slots, and records the writes that no client can read any more as lost, unless they
   * are recorded already.
   */
  review(atMs: number, slots: Iterable<number> = this.#slots.keys()): void {
    this.#survey(slots, atMs, (watched, route) => watched.reroute(route));
  }

  /**
   * Whether this dataset holds the write only in a stale copy of its key, left over from a slot migration.
   * Losing the dataset then does not lose the write.
   */
  isLeftOver(write: RecordedWrite, dataset: TrackedDataset): boolean {
    return (
      this.#slots.get(slotWrittenBy(write))?.reliesOn(dataset) === false && !this.#staleLines.has(write.line)
    );
  }

  /** The slots that this dataset was importing when it took writes to them as a stale master. */
  staleImportsOf(dataset: TrackedDataset): ReadonlySet<number> | undefined {
    return this.#staleImports.get(dataset);
  }

  /**
   * Whether a lost write stays lost although it has turned up in `dataset`. That is so if another shard now
   * owns the slot, and a client has modified the key since the loss.
   */
  staysLost(sequence: number, dataset: TrackedDataset): boolean {
    return [...(this.#blamed.get(sequence) ?? [])].some(
      ({ state, slot }) => state === 'final' && !claimsSlot({ dataset }, slot),
    );
  }

  #survey(
    slots: Iterable<number>,
    atMs: number,
    update: (watched: MigratedSlot, route: SlotRoute) => void,
  ): void {
    const history = this.#history();
    const suspects = [...this.#routes(slots)].flatMap(([watched, route]) => {
      update(watched, route);
      return this.#suspects(watched, route, [...watched.losses.values()], history);
    });
    this.#listNew(suspects, atMs);
  }

  *#routes(slots: Iterable<number>): Iterable<readonly [MigratedSlot, SlotRoute]> {
    const masters = this.#masters();
    for (const slot of slots) {
      const watched = this.#slots.get(slot);
      const route = watched && slotRouteOf(slot, masters);
      if (watched !== undefined && route !== undefined) yield [watched, route];
    }
  }

  #isMaster(dataset: TrackedDataset): boolean {
    return this.#masters().some((one) => one.dataset === dataset);
  }

  /**
   * Returns a lookup of the recent writes by slot. Unpacking the recent writes is costly, so it is done at
   * most once, and only if something is lost.
   */
  #history(): History {
    let bySlot: Map<number, RecordedWrite[]> | undefined;
    return (slot) => {
      bySlot ??= grouped(this.#recent.all(), (write) => (flushes(write) ? -1 : slotWrittenBy(write)));
      return [...(bySlot.get(slot) ?? []), ...(bySlot.get(-1) ?? []).filter(flushes)].sort(
        (one, other) => one.sequence - other.sequence,
      );
    };
  }

  #suspects(
    watched: MigratedSlot,
    route: SlotRoute,
    losses: readonly LostKey[],
    history: History,
  ): Suspect[] {
    const { slot, servers } = watched;
    // Skip a key that is on the losing one of two masters that both claim the slot. WriteLedger reports it
    // later, when that master deletes the slot's keys.
    const isDisputed = ({ on, entry }: KeyCopy): boolean =>
      entry !== undefined &&
      on.dataset !== route.owner.dataset &&
      claimsSlot(on, slot) &&
      this.#isMaster(on.dataset);
    const findings = losses
      .filter(({ written }) => !isDisputed(written))
      .map((loss) => ({ loss, served: readThroughRoute(route, loss.id) }));
    if (findings.length === 0) return [];
    const writes = history(slot).filter((write) =>
      flushes(write) ? servers.has(write.node) : !this.#cleanups.has(write.sequence),
    );
    return [...blame(findings, writes)]
      .map(([write, causes]) => ({ slot, write, causes }))
      .sort((one, other) => one.write.sequence - other.write.sequence);
  }

  #listNew(suspects: readonly Suspect[], atMs: number): void {
    if (suspects.length === 0) return;
    // Without this, a write that was recovered and is now lost again would be listed twice.
    this.#lost.dropRecovered();
    const unlisted = new Set(this.#lost.unlisted(suspects.map(({ write }) => write)));
    // A flush can be lost in several slots, but is listed only once.
    for (const one of suspects) this.#list(one, unlisted.delete(one.write), atMs);
  }

  #list({ slot, write, causes }: Suspect, isNew: boolean, atMs: number): void {
    const losses = this.#blamed.get(write.sequence) ?? new Set();
    this.#blamed.set(write.sequence, losses);
    for (const { loss } of causes) {
      losses.add(loss);
      this.#olderCopies.onBlamed(loss, write);
    }
    if (!isNew) return;
    const { served } = causes[0] as Finding;
    const instead =
      served.entry === undefined
        ? `clients are sent to ${served.on.node.name}, which does not have the key`
        : `${served.on.node.name} serves another copy of the key`;
    const why = `${write.node.name} executed it, but after an interrupted migration of slot ${slot} ${instead}`;
    // The write gets a new history id (`line`) that no dataset has, so it stays lost even if a replica with
    // its keys is promoted.
    this.#lost.add({ ...write, line: {} }, atMs, 'stranded', why, () =>
      [...losses].some((loss) => this.#lasts(loss, write)),
    );
  }

  /**
   * Whether the write is still lost. As long as no client has modified the key since the loss, the write also
   * stops counting as lost when the key expires.
   */
  #lasts(loss: LostKey, write: RecordedWrite): boolean {
    const { slot, id, written, state } = loss;
    if (state !== 'open') return state === 'final' && !this.#olderCopies.hasCarried(loss, write);
    const route = slotRouteOf(slot, this.#masters());
    if (route === undefined) return true;
    const served = readThroughRoute(route, id);
    return !isSameCopy(written, served) && !this.#olderCopies.hasCarried(loss, write, served.on.dataset);
  }
}

/** Finds the writes whose effects are missing from the lost keys, and maps each write to those keys. */
function blame(
  findings: readonly Finding[],
  writes: readonly RecordedWrite[],
): Map<RecordedWrite, Finding[]> {
  const blamed = new Map<RecordedWrite, Finding[]>();
  const unexplained = new Set(findings);
  const byKey = grouped(
    writes.flatMap((write) => writtenKeyIdsOf(write).map((id) => ({ id, write }))),
    ({ id }) => id,
  );
  const writesOf = (id: KeyId): RecordedWrite[] => (byKey.get(id) ?? []).map(({ write }) => write);
  const lastDeletions = new Map(
    findings
      .filter(isRevived)
      .map(({ loss: { id } }) => [id, writesOf(id).findLast((write) => mayDelete(write, id))]),
  );
  const add = (write: RecordedWrite, causes: readonly Finding[]): void => {
    if (!blamed.has(write)) blamed.set(write, []);
    for (const one of causes) blamed.get(write)?.push(one);
  };
  for (const [holder, held] of grouped(findings, ({ loss }) => loss.written.on.dataset)) {
    for (const [server, group] of grouped(held, ({ served }) => served.on.dataset)) {
      const byId = new Map(group.map((one) => [one.loss.id, one]));
      const [had, has] = [holder.content, server.content];
      const unseen = writesHiddenByMigration(
        writes.filter((write) => containsWrite(had, write) && !containsWrite(has, write)),
        new NodeContents(holder.run, new Map(group.map(({ loss }) => [loss.id, loss.written.entry]))),
        new NodeContents(
          server.run,
          new Map(group.flatMap(({ loss, served }) => (served.entry ? [[loss.id, served.entry]] : []))),
        ),
      );
      for (const write of unseen) {
        const own = flushes(write)
          ? group.filter(isRevived)
          : writtenKeyIdsOf(write).flatMap((id) => byId.get(id) ?? []);
        // Do not report a migration's RESTORE or MIGRATE as lost if clients still read the migrated value,
        // and miss only a later write.
        const isRead = (one: Finding): boolean =>
          isRevived(one) ||
          hasSameValue(one.loss.written, one.served) ||
          (one.served.entry !== undefined && hasOriginal(has, write, writesOf(one.loss.id)));
        if (isMigration(write) && own.length > 0 && own.every(isRead)) continue;
        // If a deleted key has come back, its deletion is lost, and not the write that had set it.
        const wasDeletedLater = (one: Finding): boolean =>
          (lastDeletions.get(one.loss.id)?.sequence ?? 0) > write.sequence;
        if (overwritesKeys(write) && own.length > 0 && own.every(wasDeletedLater)) continue;
        // If none of the write's own keys is lost, its value was moved to another key, which is lost.
        add(write, own.length > 0 ? own : group.slice(0, MAX_CAUSES));
        // A lost flush does not fully explain why a key is back: a deletion on another node before the flush
        // may be lost too.
        if (!flushes(write)) for (const one of own) unexplained.delete(one);
      }
    }
  }
  // No missing write explains the remaining lost keys: they were overwritten by a copy from another node.
  // Report the latest write of each as lost.
  const flush = writes.findLast(flushes);
  for (const one of unexplained) {
    const ofKey = writesOf(one.loss.id);
    const write = ofKey.findLast((each) => !isMigration(each)) ?? ofKey[0];
    const isFlushed = isRevived(one) && (flush?.sequence ?? 0) > (write?.sequence ?? 0);
    if (isFlushed && flush !== undefined) add(flush, [one]);
    if (write !== undefined && (!isFlushed || mayDelete(write, one.loss.id))) add(write, [one]);
    for (const earlier of overwritten(one, ofKey)) if (earlier !== write) add(earlier, [one]);
  }
  return blamed;
}

/**
 * Whether a node's data still has a key as it was before MIGRATE moved it: with all earlier writes, and
 * without the migration's own commands.
 * @param content the writes that the node's data contains.
 * @param writes the writes to the key.
 */
function hasOriginal(content: WriteSet, restore: RecordedWrite, writes: readonly RecordedWrite[]): boolean {
  return writes.every((write) =>
    write.sequence < restore.sequence
      ? containsWrite(content, write)
      : !(isMigration(write) && containsWrite(content, write)),
  );
}

/**
 * Returns the writes that were lost when another node's copy of a key overwrote its value. Only the writes
 * since the key's previous migration count.
 * @param writes all writes to the key.
 */
function overwritten(
  { loss: { id, written }, served }: Finding,
  writes: readonly RecordedWrite[],
): RecordedWrite[] {
  if (written.entry === undefined || served.entry === undefined) return [];
  const before = writes.slice(0, writes.findLastIndex((write) => !isMigration(write)) + 1);
  const { content, run } = written.on.dataset;
  return writesHiddenByMigration(
    before.slice(before.findLastIndex(isMigration) + 1).filter((write) => containsWrite(content, write)),
    new NodeContents(run, new Map([[id, written.entry]])),
    new NodeContents(served.on.dataset.run, new Map([[id, served.entry]])),
  );
}

function mayDelete(write: RecordedWrite, id: KeyId): boolean {
  const steps: readonly WriteStep[] = write.steps ?? [write];
  return steps.some((step) => {
    const { removed, drawn } = writtenKeysOf(step, (db) => db);
    return removed.includes(id) || drawn.includes(id);
  });
}

function isRevived({ loss }: Finding): boolean {
  return loss.written.entry === undefined;
}

function isMigration({ command }: RecordedWrite): boolean {
  return command.fullName === 'migrate' || command.fullName === 'restore-asking';
}

function flushes(write: RecordedWrite): boolean {
  return write.steps?.some(isFlush) ?? isFlush(write);
}

/** Returns the slot that a write changed. A script need not declare its keys, so its last write decides. */
function slotWrittenBy(write: RecordedWrite): number {
  return slotOfWrite(write.steps?.at(-1) ?? write);
}

function grouped<Item, Key>(items: readonly Item[], keyFor: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = keyFor(item);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)?.push(item);
  }
  return groups;
}
