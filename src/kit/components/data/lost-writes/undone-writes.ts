/**
 * Decides which of the writes that a failover or restart has undone are really missing from the data. A SET
 * is not lost if its key was deleted or evicted, or has expired since. Neither is a DEL whose key is still
 * absent. A value that was moved, as by RENAME, is looked for under its last key.
 */

import { hashSlotOfBytes } from '../../../../../fixtures/key-slot.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { dbOfKeyId, type KeyId, keyOfKeyId, type NodeContents } from './contents.js';
import { type ValueDifference, valueDifferenceOf } from './differences.js';
import { hasIndexReappeared, isIndexChangeUndone } from './index-changes.js';
import { isTooLongToRecord, type RecordedWrite, type ScriptStep, type WriteStep } from './recorded-write.js';
import {
  changesOnlyNamedMembers,
  isFlush,
  isScript,
  writtenKeyIdsOf,
  writtenKeysOf,
} from './written-keys.js';

/**
 * If a key's values have moved to more keys than this, all its undone writes count as lost. That keeps the
 * comparison linear.
 */
const MAX_TARGETS = 16;
const NO_MEMBERS: ValueDifference = new Set();

/**
 * Selects the undone writes whose loss is visible in the data.
 * @param undone the writes that `before` has and `after` lacks, oldest first.
 * @param diverged the writes that only `after` has.
 * @param imported slots that `before` was importing until its demotion closed them.
 * @returns those of `undone` whose effect is gone.
 */
export function visiblyLostWrites(
  undone: readonly RecordedWrite[],
  diverged: readonly RecordedWrite[],
  before: NodeContents,
  after: NodeContents,
  imported?: ReadonlySet<number>,
): RecordedWrite[] {
  return new Comparison(undone, diverged, before, after, (slot) => imported?.has(slot) !== true).select(
    undone,
  );
}

/**
 * Selects the writes to a migrated slot whose effect is in `written`, but not in what clients read
 * (`served`).
 */
export function writesHiddenByMigration(
  writes: readonly RecordedWrite[],
  written: NodeContents,
  served: NodeContents,
): RecordedWrite[] {
  return new Comparison(writes, [], written, served, () => false).select(writes);
}

/** Leaves out the writes whose keys were migrated afterwards. @param received the writes of the migration's target. */
export function withoutMigratedWrites(
  writes: readonly RecordedWrite[],
  received: readonly RecordedWrite[],
): RecordedWrite[] {
  const restores = received.filter(({ command }) => command.fullName === 'restore-asking');
  const restoredAt = new Map(restores.map((write) => [writtenKeyIdsOf(write)[0], write.sequence]));
  return writes.filter((write) => {
    const ids = writtenKeyIdsOf(write);
    return ids.length === 0 || ids.some((id) => (restoredAt.get(id) ?? 0) < write.sequence);
  });
}

/**
 * Compares the data before and after a loss to find the lost writes. It goes from the newest write to the
 * oldest, so it knows at each write what became of its keys later.
 */
class Comparison {
  readonly #before: NodeContents;
  readonly #after: NodeContents;
  /**
   * Selects the slots for which #hasMoved() checks whether another shard now owns them. If one does, a key of
   * that slot that exists only in `#after` does not count as a difference.
   */
  readonly #followsSlot: (slot: number) => boolean;
  readonly #named: ReadonlySet<KeyId>;
  readonly #diverged: ReadonlySet<KeyId>;
  /**
   * The keys whose last write was a MIGRATE to another node. If such a key is back, that is no sign of a lost
   * FLUSHALL or FLUSHDB, because the flush did not delete it.
   */
  readonly #migrated = new Set<KeyId>();
  readonly #differences = new Map<KeyId, ValueDifference | null>();
  /** For each key, the differences found in the other keys to which its values were moved or copied. */
  readonly #carried = new Map<KeyId, Set<ValueDifference>>();
  readonly #rewrittenMembers = new Map<KeyId, Set<ByteString>>();
  /**
   * Caches whether flushed keys or indexes have come back, by database index; -1 stands for all databases.
   */
  readonly #revived = new Map<number, boolean>();
  #hasUnnamedDifference: boolean | undefined;
  /**
   * The keys that were deleted, have expired or were moved away by MIGRATE, so that earlier writes to them do
   * not count as lost. `#flushed` is the same for whole databases.
   */
  readonly #ended = new Set<KeyId>();
  readonly #flushed = new Set<number>();
  /** Where SWAPDB has put the keys that were written to a database. */
  readonly #swapped = new Map<number, number>();

  constructor(
    undone: readonly RecordedWrite[],
    diverged: readonly RecordedWrite[],
    before: NodeContents,
    after: NodeContents,
    followsSlot: (slot: number) => boolean,
  ) {
    this.#followsSlot = followsSlot;
    this.#before = before;
    this.#after = after;
    this.#named = writtenBy(undone);
    this.#diverged = writtenBy(diverged);
    for (const write of undone) {
      if (write.command.fullName === 'migrate') for (const id of writtenBy([write])) this.#migrated.add(id);
      else if (this.#migrated.size > 0) for (const id of writtenBy([write])) this.#migrated.delete(id);
    }
  }

  select(writes: readonly RecordedWrite[]): RecordedWrite[] {
    return writes
      .toReversed()
      .filter((write) => this.#isGone(write))
      .reverse();
  }

  /** Whether the effect of a write is lost. It must be called for the writes from newest to oldest. */
  #isGone(write: RecordedWrite): boolean {
    return write.steps === null ? this.#isStepGone(write) : this.#isScriptGone(write.steps);
  }

  /**
   * Whether the effect of any of a script's writes is lost. A script can also move a value by taking it out
   * of one key and storing it in another, as it was or rewritten.
   */
  #isScriptGone(steps: readonly ScriptStep[]): boolean {
    const stored = new Map<ByteString, ValueDifference[]>();
    let isGone = false;
    for (const step of steps.toReversed()) {
      const { targets, drawn } = writtenKeysOf(step, (db) => this.#finalDb(db));
      const differences = targets.flatMap((id) => this.#differencesFrom(id));
      const feedsLoss = isGone;
      isGone = this.#isStepGone(step) || isGone;
      const members = changesOnlyNamedMembers(step.command) ? step.argv.slice(2) : [];
      const taken = [...step.taken, ...members];
      for (const id of feedsLoss ? drawn : []) {
        this.#carry(
          [id],
          taken.length === 0
            ? ['whole']
            : taken.flatMap((member) => stored.get(member) ?? this.#rewritten(id, member)),
        );
      }
      if (targets.length === 0) continue;
      for (const member of members)
        stored.set(member, [...new Set([...(stored.get(member) ?? []), ...differences])]);
    }
    return isGone;
  }

  /**
   * Records that a script has removed this member from a key and stored a value derived from it, which is now
   * lost.
   */
  #rewritten(id: KeyId, member: ByteString): ValueDifference[] {
    const members = this.#rewrittenMembers.get(id) ?? new Set();
    this.#rewrittenMembers.set(id, members.add(member));
    return [members];
  }

  #isStepGone(step: WriteStep): boolean {
    const name = step.command.fullName;
    if (name.startsWith('function|')) return this.#before.libraries !== this.#after.libraries;
    if (isIndexChangeUndone(step, this.#before, this.#after)) return true;
    if (isFlush(step)) return this.#isFlushGone(name === 'flushall' ? -1 : this.#finalDb(step.db));
    if (name === 'swapdb') return this.#isSwapGone(Number(step.argv[1]), Number(step.argv[2]));
    const keys = writtenKeysOf(step, (db) => this.#finalDb(db));
    const { written, targets } = keys;
    const moved = keys.sources.length === 0 ? [] : targets.flatMap((id) => this.#differencesFrom(id));
    for (const id of keys.removed) this.#end(id, name === 'migrate');
    const isVague = isScript(step.command) || written.length === 0;
    const isGone =
      written.some((id) => this.#differencesFrom(id).some((difference) => accountsFor(step, difference))) ||
      (isVague && this.#differsElsewhere(step.db));
    if (step.created && targets.length === 1 && !isVague) this.#end(targets[0] as KeyId, false);
    this.#carry(keys.sources, name === 'sort' && moved.length > 0 ? ['whole'] : moved);
    if (isGone && isScript(step.command)) this.#carry(written, ['whole']);
    return isGone;
  }

  /**
   * Records that a write has removed the key. Its earlier writes then no longer count as lost, unless the key
   * exists again in the data after the loss.
   */
  #end(id: KeyId, hasLeftNode: boolean): void {
    this.#carried.delete(id);
    if (hasLeftNode || !this.#after.has(id)) this.#ended.add(id);
  }

  #carry(ids: readonly KeyId[], differences: readonly ValueDifference[]): void {
    for (const id of differences.length === 0 ? [] : ids) {
      const all = new Set([...(this.#carried.get(id) ?? []), ...differences]);
      this.#carried.set(id, all.has('whole') || all.size > MAX_TARGETS ? new Set(['whole']) : all);
    }
  }

  /** The differences between the data before and after the loss that a write to this key may have caused. */
  #differencesFrom(id: KeyId): ValueDifference[] {
    const own = this.#hasEnded(id) ? null : this.#differenceAt(id);
    return [...(own === null ? [] : [own]), ...(this.#carried.get(id) ?? [])];
  }

  /**
   * Whether the data before and after the loss differ in a key that no recorded write names. If so, a write
   * whose keys are unknown counts as lost.
   */
  #differsElsewhere(db: number): boolean {
    if (this.#flushed.has(-1) || this.#flushed.has(this.#finalDb(db))) return false;
    this.#hasUnnamedDifference ??= this.#allIds.some(
      (id) => !this.#named.has(id) && !this.#diverged.has(id) && this.#differs(id),
    );
    return this.#hasUnnamedDifference;
  }

  #isFlushGone(db: number): boolean {
    this.#flushed.add(db);
    const isFlushed = (id: KeyId): boolean => db === -1 || dbOfKeyId(id) === db;
    for (const id of this.#carried.keys()) if (isFlushed(id)) this.#carried.delete(id);
    const isBack = (id: KeyId): boolean =>
      isFlushed(id) && !this.#migrated.has(id) && !this.#diverged.has(id) && this.#differs(id);
    // Only database 0 has indexes.
    const isGone =
      this.#revived.get(db) ??
      (this.#after.ids.some(isBack) || (db <= 0 && hasIndexReappeared(this.#before, this.#after)));
    this.#revived.set(db, isGone);
    return isGone;
  }

  #isSwapGone(one: number, other: number): boolean {
    const ends = [this.#finalDb(other), this.#finalDb(one)] as const;
    this.#swapped.set(one, ends[0]).set(other, ends[1]);
    const isSwapped = (id: KeyId): boolean => ends.includes(dbOfKeyId(id));
    return (
      [...this.#carried.keys()].some(isSwapped) ||
      this.#allIds.some((id) => isSwapped(id) && this.#differs(id))
    );
  }

  #finalDb(db: number): number {
    return this.#swapped.get(db) ?? db;
  }

  get #allIds(): KeyId[] {
    return [...this.#before.ids, ...this.#after.ids];
  }

  #hasEnded(id: KeyId): boolean {
    if (this.#ended.has(id)) return true;
    return (this.#flushed.has(-1) || this.#flushed.has(dbOfKeyId(id))) && !this.#after.has(id);
  }

  #differs(id: KeyId): boolean {
    return this.#differenceAt(id) !== null;
  }

  #differenceAt(id: KeyId): ValueDifference | null {
    if (!this.#differences.has(id)) this.#differences.set(id, this.#compare(id));
    return this.#differences.get(id) ?? null;
  }

  #compare(id: KeyId): ValueDifference | null {
    const before = this.#before.get(id);
    const after = this.#after.get(id);
    if (before === undefined && (after === undefined || this.#hasMoved(id))) return null;
    // A key that both masters have written counts as different even if its values are equal. For example, if
    // each ran one INCR, the values match, and yet one INCR is lost.
    if (before !== undefined && this.#diverged.has(id)) return 'whole';
    const difference = valueDifferenceOf(
      { value: before?.value, node: this.#before.node },
      { value: after?.value, node: this.#after.node },
    );
    const hasOtherTtl =
      before !== undefined && after !== undefined && before.expiresAtMs !== after.expiresAtMs;
    return difference ?? (hasOtherTtl ? NO_MEMBERS : null);
  }

  /**
   * Whether the key's slot has gone to another shard. A slot that is being imported has another owner too,
   * but its keys are served here.
   */
  #hasMoved(id: KeyId): boolean {
    const state = this.#before.node.cluster?.state;
    const slot = hashSlotOfBytes(keyOfKeyId(id));
    if (!this.#followsSlot(slot) || state?.slots.importingFrom.has(slot) === true) return false;
    const owner = state?.slots.ownerOf(slot);
    return owner != null && owner !== state?.myself && owner.id !== this.#after.node.cluster?.state.myself.id;
  }
}

/**
 * Whether a write can explain the difference in its key. An LPUSH whose element was popped since is not to
 * blame for the other elements of its list, and neither is that pop.
 */
function accountsFor({ command, argv, popped }: WriteStep, difference: ValueDifference): boolean {
  const members = changesOnlyNamedMembers(command) ? argv.slice(2) : popped;
  if (difference === 'whole' || members === undefined) return true;
  const differs = (argument: ByteString): boolean =>
    isTooLongToRecord(argument) ? difference.size > 0 : difference.has(argument);
  return members.some(differs);
}

function writtenBy(writes: readonly RecordedWrite[]): ReadonlySet<KeyId> {
  return new Set(writes.flatMap(writtenKeyIdsOf));
}
