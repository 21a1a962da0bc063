/**
 * Reports the writes that interrupted slot migrations lose. served-slot.ts finds the lost keys, and this file
 * finds the writes to them. A slot is watched from its first CLUSTER SETSLOT until a reset, because a replica
 * or a file can bring back a copy of a key long after the migration.
 */
import { hashSlotOfBytes } from '../../../../../fixtures/key-slot.js';
import { Contents, type KeyId, keyOf } from './contents.js';
import type { Dataset } from './dataset.js';
import { contains, type Line, type Lineage } from './lineage.js';
import type { LostList } from './lost-list.js';
import { OlderCopies } from './older-copies.js';
import type { RecentWrites } from './recent-writes.js';
import { type Step, slotOf, type Write } from './recorded-write.js';
import {
  type Copy,
  claims,
  hasSameValue,
  imports,
  isSame,
  type Loss,
  type Master,
  type Route,
  read,
  routeOf,
  ServedSlot,
  serves,
} from './served-slot.js';
import { withEffectUnseen } from './undone-writes.js';
import { idsOf, isFlush, keysOf, replacesItsKeys } from './written-keys.js';

/**
 * The most lost keys that are attributed to a write whose value has moved to an unknown key. The limit keeps
 * the comparison linear.
 */
const MAX_CAUSES = 16;

/** A lost key, with the copy that clients read instead. */
interface Finding {
  readonly loss: Loss;
  readonly served: Copy;
}

/** A write whose effect is missing from a key. It may already be in the list of lost writes. */
interface Suspect {
  readonly slot: number;
  readonly write: Write;
  readonly causes: readonly Finding[];
}

/** The recent writes that may have changed a slot, oldest first. */
type History = (slot: number) => readonly Write[];

export class StrandedKeys {
  readonly #lost: LostList;
  readonly #recent: RecentWrites;
  readonly #masters: () => readonly Master[];
  readonly #slots = new Map<number, ServedSlot>();
  /**
   * The sequence numbers of deletions on a migration's target while no client is redirected there. They come
   * from abort(), which deletes the keys that it cannot move back.
   */
  readonly #cleanups = new Set<number>();
  /**
   * Identifies the writes of former masters that went on accepting writes after a failover. The per-slot
   * check for lost keys has not seen those writes.
   */
  readonly #staleLines = new WeakSet<Line>();
  readonly #staleImports = new WeakMap<Dataset, Set<number>>();
  readonly #olderCopies = new OlderCopies();
  /** The lost keys of each lost write, by the write's sequence number. */
  readonly #blamed = new Map<number, Set<Loss>>();

  constructor(lost: LostList, recent: RecentWrites, masters: () => readonly Master[]) {
    this.#lost = lost;
    this.#recent = recent;
    this.#masters = masters;
  }

  onSlotSet(slot: number, atMs: number): void {
    const route = this.#slots.has(slot) ? undefined : routeOf(slot, this.#masters());
    if (route !== undefined) this.#slots.set(slot, new ServedSlot(slot, route));
    this.review(atMs, [slot]);
  }

  onWrite(dataset: Dataset, write: Write): void {
    const by = { node: write.node, dataset };
    if (flushes(write)) {
      this.#survey(this.#slots.keys(), write.atMs, (watched, route) => watched.onFlushed(by, route));
    }
    const slot = slotWrittenBy(write);
    if (!this.#slots.has(slot)) return;
    for (const [watched, route] of this.#routes([slot])) {
      const isServing = serves(route, dataset);
      // Skip a write on a master that a failover has already replaced. WriteLedger reports such writes as
      // lost when that master learns of the failover.
      if (!isServing && !(imports(by, slot) && this.#isMaster(dataset))) {
        this.#staleLines.add(write.line);
        if (imports(by, slot))
          this.#staleImports.set(dataset, new Set(this.staleImportsOf(dataset)).add(slot));
        return;
      }
      if (!isServing && write.command.fullName === 'del') this.#cleanups.add(write.sequence);
      const isMove = isMigration(write) || this.#cleanups.has(write.sequence);
      const ids = idsOf(write).filter((id) => hashSlotOfBytes(keyOf(id)) === slot);
      const known = new Set(
        ids.filter((id) => isMove || !watched.holdsLost(id, by)).map((id) => watched.losses.get(id)),
      );
      for (const id of ids) {
        const loss = watched.losses.get(id);
        if (loss !== undefined && isMigration(write)) this.#olderCopies.onMigration(loss, dataset, write);
        else if (loss !== undefined && !isMove) this.#olderCopies.onWritten(loss, dataset);
        if (isMove) watched.onMoved(id, by, route);
        else watched.onWritten(id, by, route, replacesItsKeys(write));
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
  isLeftOver(write: Write, dataset: Dataset): boolean {
    return (
      this.#slots.get(slotWrittenBy(write))?.reliesOn(dataset) === false && !this.#staleLines.has(write.line)
    );
  }

  /** The slots that this dataset was importing when it took writes to them as a stale master. */
  staleImportsOf(dataset: Dataset): ReadonlySet<number> | undefined {
    return this.#staleImports.get(dataset);
  }

  /**
   * Whether a lost write stays lost although it has turned up in `dataset`. That is so if another shard now
   * owns the slot, and a client has modified the key since the loss.
   */
  staysLost(sequence: number, dataset: Dataset): boolean {
    return [...(this.#blamed.get(sequence) ?? [])].some(
      ({ state, slot }) => state === 'final' && !claims({ dataset }, slot),
    );
  }

  #survey(slots: Iterable<number>, atMs: number, update: (watched: ServedSlot, route: Route) => void): void {
    const history = this.#history();
    const suspects = [...this.#routes(slots)].flatMap(([watched, route]) => {
      update(watched, route);
      return this.#suspects(watched, route, [...watched.losses.values()], history);
    });
    this.#listNew(suspects, atMs);
  }

  *#routes(slots: Iterable<number>): Iterable<readonly [ServedSlot, Route]> {
    const masters = this.#masters();
    for (const slot of slots) {
      const watched = this.#slots.get(slot);
      const route = watched && routeOf(slot, masters);
      if (watched !== undefined && route !== undefined) yield [watched, route];
    }
  }

  #isMaster(dataset: Dataset): boolean {
    return this.#masters().some((one) => one.dataset === dataset);
  }

  /**
   * Returns a lookup of the recent writes by slot. Unpacking the recent writes is costly, so it is done at
   * most once, and only if something is lost.
   */
  #history(): History {
    let bySlot: Map<number, Write[]> | undefined;
    return (slot) => {
      bySlot ??= grouped(this.#recent.all(), (write) => (flushes(write) ? -1 : slotWrittenBy(write)));
      return [...(bySlot.get(slot) ?? []), ...(bySlot.get(-1) ?? []).filter(flushes)].sort(
        (one, other) => one.sequence - other.sequence,
      );
    };
  }

  #suspects(watched: ServedSlot, route: Route, losses: readonly Loss[], history: History): Suspect[] {
    const { slot, servers } = watched;
    // Skip a key that is on the losing one of two masters that both claim the slot. WriteLedger reports it
    // later, when that master deletes the slot's keys.
    const isDisputed = ({ on, entry }: Copy): boolean =>
      entry !== undefined &&
      on.dataset !== route.owner.dataset &&
      claims(on, slot) &&
      this.#isMaster(on.dataset);
    const findings = losses
      .filter(({ written }) => !isDisputed(written))
      .map((loss) => ({ loss, served: read(route, loss.id) }));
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
  #lasts(loss: Loss, write: Write): boolean {
    const { slot, id, written, state } = loss;
    if (state !== 'open') return state === 'final' && !this.#olderCopies.hasCarried(loss, write);
    const route = routeOf(slot, this.#masters());
    if (route === undefined) return true;
    const served = read(route, id);
    return !isSame(written, served) && !this.#olderCopies.hasCarried(loss, write, served.on.dataset);
  }
}

/** Finds the writes whose effects are missing from the lost keys, and maps each write to those keys. */
function blame(findings: readonly Finding[], writes: readonly Write[]): Map<Write, Finding[]> {
  const blamed = new Map<Write, Finding[]>();
  const unexplained = new Set(findings);
  const byKey = grouped(
    writes.flatMap((write) => idsOf(write).map((id) => ({ id, write }))),
    ({ id }) => id,
  );
  const writesOf = (id: KeyId): Write[] => (byKey.get(id) ?? []).map(({ write }) => write);
  const lastDeletions = new Map(
    findings
      .filter(isRevived)
      .map(({ loss: { id } }) => [id, writesOf(id).findLast((write) => mayDelete(write, id))]),
  );
  const add = (write: Write, causes: readonly Finding[]): void => {
    if (!blamed.has(write)) blamed.set(write, []);
    for (const one of causes) blamed.get(write)?.push(one);
  };
  for (const [holder, held] of grouped(findings, ({ loss }) => loss.written.on.dataset)) {
    for (const [server, group] of grouped(held, ({ served }) => served.on.dataset)) {
      const byId = new Map(group.map((one) => [one.loss.id, one]));
      const [had, has] = [holder.content, server.content];
      const unseen = withEffectUnseen(
        writes.filter((write) => contains(had, write) && !contains(has, write)),
        new Contents(holder.run, new Map(group.map(({ loss }) => [loss.id, loss.written.entry]))),
        new Contents(
          server.run,
          new Map(group.flatMap(({ loss, served }) => (served.entry ? [[loss.id, served.entry]] : []))),
        ),
      );
      for (const write of unseen) {
        const own = flushes(write)
          ? group.filter(isRevived)
          : idsOf(write).flatMap((id) => byId.get(id) ?? []);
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
        if (replacesItsKeys(write) && own.length > 0 && own.every(wasDeletedLater)) continue;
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
function hasOriginal(content: Lineage, restore: Write, writes: readonly Write[]): boolean {
  return writes.every((write) =>
    write.sequence < restore.sequence
      ? contains(content, write)
      : !(isMigration(write) && contains(content, write)),
  );
}

/**
 * Returns the writes that were lost when another node's copy of a key overwrote its value. Only the writes
 * since the key's previous migration count.
 * @param writes all writes to the key.
 */
function overwritten({ loss: { id, written }, served }: Finding, writes: readonly Write[]): Write[] {
  if (written.entry === undefined || served.entry === undefined) return [];
  const before = writes.slice(0, writes.findLastIndex((write) => !isMigration(write)) + 1);
  const { content, run } = written.on.dataset;
  return withEffectUnseen(
    before.slice(before.findLastIndex(isMigration) + 1).filter((write) => contains(content, write)),
    new Contents(run, new Map([[id, written.entry]])),
    new Contents(served.on.dataset.run, new Map([[id, served.entry]])),
  );
}

function mayDelete(write: Write, id: KeyId): boolean {
  const steps: readonly Step[] = write.steps ?? [write];
  return steps.some((step) => {
    const { removed, drawn } = keysOf(step, (db) => db);
    return removed.includes(id) || drawn.includes(id);
  });
}

function isRevived({ loss }: Finding): boolean {
  return loss.written.entry === undefined;
}

function isMigration({ command }: Write): boolean {
  return command.fullName === 'migrate' || command.fullName === 'restore-asking';
}

function flushes(write: Write): boolean {
  return write.steps?.some(isFlush) ?? isFlush(write);
}

/** Returns the slot that a write changed. A script need not declare its keys, so its last write decides. */
function slotWrittenBy(write: Write): number {
  return slotOf(write.steps?.at(-1) ?? write);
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
