/** Groups failed runs into findings. */
import { acceptPatternOf, mergePatterns } from './accept.js';
import type { Diagnosis } from './diagnosis/diagnose.js';
import { failureIdOf } from './failure-id.js';
import { EXPLORE_FAULT_KINDS, type ExploreFaultKind, needsNewMaster } from './schedule.js';
import type { Secrets } from './secrets.js';
import type { RunFailure, RunTrace } from './trace.js';
import type { FindingPattern } from './types.js';

/** The maximum number of `accept` entries that a finding shows. */
const MAX_PATTERNS = 8;

/** The runs of one finding, with the diagnosis of the simplest one. */
export interface FailureGroup extends Diagnosis {
  readonly count: number;
  /** The kind of the last fault of each run. The run passed without that fault. */
  readonly kinds: ReadonlySet<ExploreFaultKind>;
  /** The `accept` patterns that, together with `kinds`, match all runs of the finding. */
  readonly patterns: readonly FindingPattern[];
}

/** The runs that have the same failure and the same causes. */
interface Bucket {
  simplest: Diagnosis;
  count: number;
  readonly kinds: Set<ExploreFaultKind>;
  /** The `accept` patterns for each cause, with the main cause first. */
  readonly patterns: Map<string, readonly FindingPattern[]>;
}

/** Failed runs, grouped by their failure, and within it by their cause. */
export class FailureGroups {
  readonly #buckets = new Map<string, Bucket>();
  readonly #secrets: Secrets;
  #groups: FailureGroup[] | undefined;

  constructor(secrets: Secrets) {
    this.#secrets = secrets;
  }

  get size(): number {
    return this.groups.length;
  }

  /**
   * The failed runs, in one group per finding, simplest first. A run with several causes can join a run with
   * fewer. For example, a run with causes A and B joins one that fails the same assertion with only A.
   */
  get groups(): FailureGroup[] {
    if (this.#groups !== undefined) return this.#groups;
    const groups = new Map<string, FailureGroup>();
    const buckets = [...this.#buckets.values()].sort(
      (one, other) => one.patterns.size - other.patterns.size || byClarity(one.simplest, other.simplest),
    );
    for (const { simplest, count, kinds, patterns } of buckets) {
      const keys = [...patterns.keys()];
      const key = keys.find((one) => groups.has(one)) ?? (keys[0] as string);
      const group = groups.get(key);
      const isBetter = group === undefined || (key === keys[0] && byClarity(simplest, group) < 0);
      groups.set(key, {
        ...(isBetter ? simplest : group),
        count: (group?.count ?? 0) + count,
        kinds: new Set([...(group?.kinds ?? []), ...kinds]),
        patterns: mergePatterns([...(group?.patterns ?? []), ...(patterns.get(key) ?? [])], MAX_PATTERNS),
      });
    }
    this.#groups = [...groups.values()].sort((one, other) => bySimplicity(one.run, other.run));
    return this.#groups;
  }

  /**
   * Adds a failed run.
   * @param from the group that the run represents, whose count, faults and patterns are carried over.
   */
  add(diagnosis: Diagnosis, from?: FailureGroup): void {
    const { run, causes } = diagnosis;
    const keys = keysOf(diagnosis);
    const bucket: Bucket = this.#buckets.get(keys.join()) ?? {
      simplest: diagnosis,
      count: 0,
      kinds: new Set(),
      patterns: new Map(),
    };
    if (byClarity(diagnosis, bucket.simplest) < 0) bucket.simplest = diagnosis;
    bucket.count += from?.count ?? 1;
    for (const [index, found] of causes.entries()) {
      const key = keys[index] as string;
      const isUnchanged = from !== undefined && keysOf(from)[0] === key;
      const own = acceptPatternOf(run, found, this.#secrets);
      // Keep the `accept` patterns that the group already has. After unneeded faults were removed from this
      // run, it may blame a different command, but the rest of the group still blames the original one.
      const before = from?.patterns.filter((one) => one.cause === own.cause && one.failure === own.failure);
      const patterns = isUnchanged ? from.patterns : [own, ...(before ?? [])];
      bucket.patterns.set(
        key,
        mergePatterns([...(bucket.patterns.get(key) ?? []), ...patterns], MAX_PATTERNS),
      );
    }
    for (const kind of from?.kinds ?? []) bucket.kinds.add(kind);
    for (const { fault } of run.triggered.slice(-1)) bucket.kinds.add(fault.kind);
    this.#buckets.set(keys.join(), bucket);
    this.#groups = undefined;
  }
}

function keysOf({ run, causes }: Diagnosis): string[] {
  const failure = failureIdOf(run.failure as RunFailure);
  return causes.map(({ key }) => `${failure} ${key}`);
}

/**
 * Compares diagnoses to choose the one that a finding shows. A diagnosis whose cause was confirmed by a rerun
 * comes first. In a tie, the simpler run comes first.
 */
function byClarity(one: Diagnosis, other: Diagnosis): number {
  const lacksProof = ({ causes: [{ proof }] }: Diagnosis): number => Number(proof === null);
  return lacksProof(one) - lacksProof(other) || bySimplicity(one.run, other.run);
}

function bySimplicity(one: RunTrace, other: RunTrace): number {
  const weight = ({ triggered }: RunTrace): number =>
    triggered.reduce(
      (sum, { fault }) =>
        sum +
        EXPLORE_FAULT_KINDS.indexOf(fault.kind) +
        (needsNewMaster(fault) || fault.stage === 'after' ? 0.5 : 0),
      0,
    );
  const position = ({ entries, triggered }: RunTrace): number =>
    Math.min(...triggered.map(({ tracedCommand }) => entries.indexOf(tracedCommand)));
  return (
    one.triggered.length - other.triggered.length ||
    Number(other.schedule.isSerial) - Number(one.schedule.isSerial) ||
    weight(one) - weight(other) ||
    position(one) - position(other)
  );
}
