/** Turns failed runs into one minimal, repeatable run per cause. */
import { merged, patternOf } from './accept.js';
import { diagnose } from './report/diagnose.js';
import {
  type ExploreFaultKind,
  FAULT_KINDS,
  needsNewMaster,
  type PlannedFault,
  type Schedule,
} from './schedule.js';
import type { Secrets } from './secrets.js';
import { isExchange, type Run } from './trace.js';
import type { FindingPattern } from './types.js';

/** The entries for `accept` that a finding shows. */
const MAX_PATTERNS = 8;

type Rerun = (schedule: Schedule) => Promise<Run>;

export interface Group {
  /** The simplest one. */
  run: Run;
  count: number;
  readonly kinds: Set<ExploreFaultKind>;
  /** Together they match all its runs. */
  patterns: readonly FindingPattern[];
}

/** Failed runs, grouped by cause. */
export class Failures {
  readonly #groups = new Map<string, Group>();
  readonly #secrets: Secrets;

  constructor(secrets: Secrets) {
    this.#secrets = secrets;
  }

  get size(): number {
    return this.#groups.size;
  }

  get groups(): Group[] {
    return [...this.#groups.values()].sort((one, other) => bySimplicity(one.run, other.run));
  }

  /** @param from the group that the run stands for. */
  add(run: Run, from?: Group): void {
    const { key } = diagnose(run);
    const group: Group = this.#groups.get(key) ?? { run, count: 0, kinds: new Set(), patterns: [] };
    if (bySimplicity(run, group.run) < 0) group.run = run;
    group.count += from?.count ?? 1;
    const isUnchanged = from !== undefined && diagnose(from.run).key === key;
    const patterns = isUnchanged ? from.patterns : [patternOf(run, this.#secrets)];
    group.patterns = merged([...group.patterns, ...patterns], MAX_PATTERNS);
    for (const kind of from?.kinds ?? []) group.kinds.add(kind);
    const [only, ...others] = run.schedule.faults;
    if (only !== undefined && others.length === 0) group.kinds.add(only.kind);
    this.#groups.set(key, group);
  }
}

function bySimplicity(one: Run, other: Run): number {
  const weight = ({ triggered }: Run): number =>
    triggered.reduce(
      (sum, { fault }) => sum + FAULT_KINDS.indexOf(fault.kind) + (needsNewMaster(fault) ? 0.5 : 0),
      0,
    );
  const position = ({ entries, triggered }: Run): number =>
    Math.min(...triggered.map(({ exchange }) => entries.indexOf(exchange)));
  return (
    one.triggered.length - other.triggered.length ||
    weight(one) - weight(other) ||
    position(one) - position(other)
  );
}

/** Removes faults for as long as the scenario still fails. */
export async function shrink(run: Run, rerun: Rerun): Promise<Run> {
  for (const faults of smallerThan(run.schedule.faults)) {
    const smaller = await rerun({ ...run.schedule, faults });
    if (smaller.failure !== null && smaller.triggered.length > 0) return await shrink(smaller, rerun);
  }
  return run;
}

function* smallerThan(faults: readonly PlannedFault[]): Generator<readonly PlannedFault[]> {
  // The schedule without its last fault has passed, or it would not have been extended.
  for (let index = 0; index < faults.length - 1; index++) {
    const before = faults.slice(0, index);
    const after = faults.slice(index + 1);
    yield [...before, ...after];
    // The retry that the removed fault caused is gone too, which renumbers the later commands.
    if (after.some(({ at }) => at.nth > 1))
      yield [
        ...before,
        ...after.map((fault) => ({ ...fault, at: { ...fault.at, nth: Math.max(1, fault.at.nth - 1) } })),
      ];
  }
}

/** The schedule of a run with only the signatures that its faults depend on, which keeps a replay string short. */
export function minimalSchedule({ schedule, triggered, entries }: Run): Schedule {
  const known = new Set(schedule.faults.map(({ at }) => at.signature));
  for (const { fault } of triggered) {
    // A general signature means "none of the more specific ones".
    for (const entry of entries)
      if (isExchange(entry) && entry.id !== null && entry.signatures.includes(fault.at.signature))
        known.add(entry.id.signature);
  }
  return { ...schedule, known: [...known] };
}

/** Whether what a user would replay fails again, for the same cause. */
export async function repeats(run: Run, rerun: Rerun): Promise<boolean> {
  const again = await rerun(minimalSchedule(run));
  return (
    again.failure !== null &&
    again.triggered.length === run.triggered.length &&
    diagnose(again).cause === diagnose(run).cause
  );
}
