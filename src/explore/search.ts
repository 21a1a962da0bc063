/** Runs schedules breadth first, the most promising first, and counts what was covered. */
import { Random } from '../server/time/random.js';
import { needsSerialRun } from './faults.js';
import {
  type CandidateFaults,
  candidateFaultsOf,
  type FaultSelection,
  faultTargetsOf,
  longerDelayVariant,
  shorterDelayVariants,
  withMovingDate,
} from './generate.js';
import type { CallSiteHashes } from './polling.js';
import { LAST_RANK, rankFaults } from './priority.js';
import { commandIdText, type ExploreFaultKind, type FaultSchedule, type PlannedFault } from './schedule.js';
import type { RunTrace } from './trace.js';
import type { ExploreCoverage } from './types.js';

export interface SearchLimits extends FaultSelection {
  readonly depth: number;
  readonly maxRuns: number;
  readonly concurrency: number;
}

export interface SearchHost {
  readonly sites: CallSiteHashes;
  run(schedule: FaultSchedule): Promise<RunTrace>;
  mayContinue(): boolean;
  onFailure(run: RunTrace): Promise<void>;
}

export class CoverageCounter {
  schedules = 0;
  equivalent = 0;
  /** How many schedules were left out because too many commands could be reordered. They count as not run. */
  dropped = 0;
  /** The first reason why a fault could not be carried out. */
  obstacle: string | null = null;
  hasUnseenCommands = false;
  /** The virtual duration of each run that timed out in real time, but passed in virtual time. */
  readonly slowRunsMs: number[] = [];
  #covered = 0;
  #notTriggered = 0;
  readonly #byFault: Partial<Record<ExploreFaultKind, number>>;

  constructor(selected: readonly ExploreFaultKind[]) {
    this.#byFault = Object.fromEntries(selected.map((kind) => [kind, 0]));
  }

  /**
   * Adds a run to the coverage.
   * @returns whether every fault of the schedule triggered.
   */
  count({ faults }: FaultSchedule, run: RunTrace): boolean {
    this.obstacle ??= run.obstacle;
    if (run.obstacle !== null || run.triggered.length < faults.length) {
      this.#notTriggered++;
      return false;
    }
    this.#covered++;
    if (run.recoveredAfterMs !== undefined) this.slowRunsMs.push(run.recoveredAfterMs);
    for (const kind of new Set(faults.map((fault) => fault.kind)))
      this.#byFault[kind] = (this.#byFault[kind] ?? 0) + 1;
    return true;
  }

  get hasTriedRace(): boolean {
    return Boolean(this.#byFault.reorder || this.#byFault['slow-task']);
  }

  get coverage(): ExploreCoverage {
    const { schedules, equivalent } = this;
    const covered = this.#covered;
    const notTriggered = this.#notTriggered;
    return {
      schedules,
      covered,
      notTriggered,
      notRun: schedules - covered - notTriggered,
      equivalent,
      byFault: { ...this.#byFault },
      complete: schedules > 0 && covered === schedules && !this.hasUnseenCommands,
    };
  }
}

interface Candidate {
  readonly rank: number;
  readonly tieBreaker: number;
  readonly schedule: FaultSchedule;
  /**
   * Whether the search has already queued a copy of this schedule in which commands run as they arrive,
   * instead of one client after the other. A copy of a shorter schedule that this one extends counts too.
   */
  readonly hasForked: boolean;
}

/** Keeps only the schedules that will run first, so that memory is bounded. */
class Sample {
  readonly #size: number;
  #entries: Candidate[] = [];

  constructor(size: number) {
    this.#size = size;
  }

  add(candidate: Candidate): void {
    if (this.#entries.push(candidate) > 2 * this.#size) this.#entries = this.take();
  }

  take(): Candidate[] {
    return this.#entries
      .splice(0)
      .sort((one, other) => one.rank - other.rank || one.tieBreaker - other.tieBreaker)
      .slice(0, this.#size);
  }
}

/**
 * Runs schedules with one fault, then with two, up to `limits.depth`.
 * @param baselines runs without faults, from which the schedules are derived. They can differ in the order of
 * commands. Each adds only the schedules that the runs before it have not produced.
 */
export async function searchSchedules(
  baselines: readonly [RunTrace, ...RunTrace[]],
  limits: SearchLimits,
  tally: CoverageCounter,
  host: SearchHost,
): Promise<void> {
  let sample = new Sample(limits.maxRuns);
  // The random tie-breakers are seeded from the parent schedule, so the sample does not depend on which of
  // the concurrent runs ends first.
  const add = (
    to: Sample,
    parent: FaultSchedule,
    seed: number,
    { candidates, equivalent, dropped }: CandidateFaults,
    hasForked: boolean,
  ): void => {
    const random = new Random(seed);
    tally.schedules += candidates.length + dropped;
    tally.equivalent += equivalent;
    tally.dropped += dropped;
    // Schedules that run clients serially come first, because only they allow every kind of fault.
    const firstRank = parent.isSerial ? 0 : LAST_RANK + 1;
    for (const { fault, rank, tieBreaker } of rankFaults(candidates, () => random.nextUint32()))
      to.add({
        rank: firstRank + rank,
        tieBreaker,
        hasForked,
        schedule: { ...parent, faults: [...parent.faults, fault] },
      });
  };
  const seen = new Set<string>();
  const keyOf = (
    { kind, at, stage, nthKey, earliest, replica, wait }: PlannedFault,
    { schedule }: RunTrace,
  ): string =>
    `${schedule.isSerial} ${kind} ${commandIdText(at)} ${stage ?? nthKey ?? replica} ${earliest} ${wait?.commands} ${wait?.signature} ${wait?.companions}`;
  for (const [index, run] of baselines.entries()) {
    const all = candidateFaultsOf(run, limits, host.sites);
    const candidates = all.candidates.filter(({ fault }) => !seen.has(keyOf(fault, run)));
    add(
      sample,
      run.schedule,
      run.schedule.seed + index,
      baselines[index - 1]?.schedule.isSerial === run.schedule.isSerial
        ? { candidates, equivalent: 0, dropped: 0 }
        : all,
      run.leftArrivalOrder,
    );
    for (const { fault } of candidates) seen.add(keyOf(fault, run));
  }
  for (let depth = 1; depth <= limits.depth; depth++) {
    const deeper = new Sample(limits.maxRuns);
    const tryOne = async ({ rank, tieBreaker, schedule, hasForked }: Candidate): Promise<void> => {
      const first = await host.run(schedule);
      const corrected = withMovingDate(first);
      const run = corrected === null ? first : await host.run(corrected);
      if (run.failure !== null) await host.onFailure(run);
      const forks =
        run.leftArrivalOrder && !hasForked && !schedule.faults.some(({ kind }) => needsSerialRun(kind));
      if (forks) {
        tally.schedules++;
        sample.add({
          rank: LAST_RANK + 1 + rank,
          tieBreaker,
          hasForked: true,
          schedule: { ...schedule, isSerial: false },
        });
      }
      if (hadNoRival(schedule, run)) {
        tally.schedules--;
        tally.equivalent++;
      } else if (tally.count(schedule, run)) {
        add(
          sample,
          { ...schedule, faults: schedule.faults.slice(0, -1) },
          tieBreaker + 1,
          schedule.faults.at(-1)?.kind === 'reorder'
            ? longerDelayVariant(run)
            : shorterDelayVariants(run, host.sites),
          hasForked || forks,
        );
        if (run.failure === null && depth < limits.depth)
          add(
            deeper,
            run.schedule,
            tieBreaker,
            candidateFaultsOf(run, limits, host.sites),
            hasForked || forks,
          );
      }
    };
    for (let batch = sample.take(); batch.length > 0; batch = sample.take()) {
      const queue = batch.values();
      const work = async (): Promise<void> => {
        for (const candidate of queue) if (host.mayContinue()) await tryOne(candidate);
      };
      // Wait for all concurrent runs to clean up before an error is rethrown.
      for (const worker of await Promise.allSettled(Array.from({ length: limits.concurrency }, work)))
        if (worker.status === 'rejected') throw worker.reason;
    }
    sample = deeper;
  }
}

/**
 * Whether a planned reordering proved impossible. A fault delayed a command or task, but nothing overtook it,
 * because the competing commands were waiting for its result.
 */
function hadNoRival({ faults }: FaultSchedule, run: RunTrace): boolean {
  const last = faults.at(-1);
  const hit = run.triggered.find(({ fault }) => fault === last);
  if (run.obstacle !== null) return false;
  if (last?.kind === 'slow-task' && hit?.overtakers.length === 0) return run.failure === null;
  // Look at all faults that did not trigger, and not only the last, because a later `reorder` can delay the
  // command that an earlier one waits for.
  const unmet = faults.filter(({ at }) => !run.triggered.some(({ fault }) => fault.at === at));
  const sent = new Set(unmet.length === 0 ? [] : faultTargetsOf(run).map(({ id }) => commandIdText(id)));
  return unmet.length > 0 && unmet.every(({ kind, at }) => kind === 'reorder' && sent.has(commandIdText(at)));
}
