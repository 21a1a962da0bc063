/** Turns failed runs into one minimal, repeatable run per cause. */
import { merged, patternOf } from './accept.js';
import { diagnose } from './diagnosis/diagnose.js';
import { failureIdOf } from './failure-id.js';
import {
  type ExploreFaultKind,
  FAULT_KINDS,
  needsNewMaster,
  type PlannedFault,
  type Schedule,
} from './schedule.js';
import type { Secrets } from './secrets.js';
import { isExchange, type Run, type RunFailure } from './trace.js';
import type { FindingPattern } from './types.js';

/** The entries for `accept` that a finding shows. */
const MAX_PATTERNS = 8;

type Rerun = (schedule: Schedule) => Promise<Run>;

/** The runs of one finding. */
export interface Group {
  /** The simplest one. */
  run: Run;
  count: number;
  readonly kinds: Set<ExploreFaultKind>;
  /** Together they match all its runs. */
  patterns: readonly FindingPattern[];
}

/** The runs that have the same failure and the same differences. */
interface Bucket extends Omit<Group, 'patterns'> {
  /** For each difference, the one that matters most first. */
  readonly patterns: Map<string, readonly FindingPattern[]>;
}

/** Failed runs, grouped by their failure, and within it by the difference that explains it. */
export class Failures {
  readonly #buckets = new Map<string, Bucket>();
  readonly #secrets: Secrets;
  #groups: Group[] | undefined;

  constructor(secrets: Secrets) {
    this.#secrets = secrets;
  }

  get size(): number {
    return this.groups.length;
  }

  /** A run with several differences joins the finding of one that breaks the same assertion with fewer beside it. */
  get groups(): Group[] {
    if (this.#groups !== undefined) return this.#groups;
    const groups = new Map<string, Group>();
    const isGuess = ({ run }: Bucket): number => Number(diagnose(run)[0].remedy === '');
    const buckets = [...this.#buckets.values()].sort(
      (one, other) =>
        isGuess(one) - isGuess(other) ||
        one.patterns.size - other.patterns.size ||
        bySimplicity(one.run, other.run),
    );
    for (const { run, count, kinds, patterns } of buckets) {
      const keys = [...patterns.keys()];
      const key = keys.find((one) => groups.has(one)) ?? (keys[0] as string);
      const group: Group = groups.get(key) ?? { run, count: 0, kinds: new Set(), patterns: [] };
      if (key === keys[0] && bySimplicity(run, group.run) < 0) group.run = run;
      group.count += count;
      group.patterns = merged([...group.patterns, ...(patterns.get(key) ?? [])], MAX_PATTERNS);
      for (const kind of kinds) group.kinds.add(kind);
      groups.set(key, group);
    }
    this.#groups = [...groups.values()].sort((one, other) => bySimplicity(one.run, other.run));
    return this.#groups;
  }

  /** @param from the group that the run stands for. */
  add(run: Run, from?: Group): void {
    const keys = keysOf(run);
    const bucket: Bucket = this.#buckets.get(keys.join()) ?? {
      run,
      count: 0,
      kinds: new Set(),
      patterns: new Map(),
    };
    if (bySimplicity(run, bucket.run) < 0) bucket.run = run;
    bucket.count += from?.count ?? 1;
    for (const [index, found] of diagnose(run).entries()) {
      const key = keys[index] as string;
      const isUnchanged = from !== undefined && keysOf(from.run)[0] === key;
      const patterns = isUnchanged ? from.patterns : [patternOf(run, found, this.#secrets)];
      bucket.patterns.set(key, merged([...(bucket.patterns.get(key) ?? []), ...patterns], MAX_PATTERNS));
    }
    for (const kind of from?.kinds ?? []) bucket.kinds.add(kind);
    const [only, ...others] = run.schedule.faults;
    if (only !== undefined && others.length === 0) bucket.kinds.add(only.kind);
    this.#buckets.set(keys.join(), bucket);
    this.#groups = undefined;
  }
}

function keysOf(run: Run): string[] {
  const failure = failureIdOf(run.failure as RunFailure);
  return diagnose(run).map(({ key }) => `${failure} ${key}`);
}

function failsAlike(one: Run, other: Run): boolean {
  return (
    one.failure !== null && other.failure !== null && failureIdOf(one.failure) === failureIdOf(other.failure)
  );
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

/** Removes faults for as long as the scenario still fails in the same way. */
export async function shrink(run: Run, rerun: Rerun): Promise<Run> {
  for (const faults of smallerThan(run.schedule.faults)) {
    const smaller = await rerun({ ...run.schedule, faults });
    if (failsAlike(smaller, run) && smaller.triggered.length > 0) return await shrink(smaller, rerun);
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
    diagnose(again).some(({ cause }) => cause === diagnose(run)[0].cause)
  );
}
