/**
 * The steps of one explore() call: record a run without faults, search for failing fault schedules, shrink
 * and confirm them, and report the findings.
 */
import { describeValue, throwInvalidArgument } from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import { keepProcessAliveUntil, realNowMs } from '../runtime/natives.js';
import { isAccepted } from './accept.js';
import { Diagnoser, type Diagnosis } from './diagnosis/diagnose.js';
import type { ResolvedExploreOptions } from './explore-options.js';
import { type FailureGroup, FailureGroups } from './failures.js';
import { needsSerialRun } from './faults.js';
import { commandCountOf, faultTargetsOf } from './generate.js';
import { type CallSiteHashes, callSiteHashesOf, mayHavePollingLoop } from './polling.js';
import { ProgressLine } from './report/progress.js';
import { ExploreReporter } from './report/reporter.js';
import type { ExplorationStatus } from './report/summary.js';
import { withAsyncOwnerTracking } from './run/async-owner.js';
import { MAX_TRACE_ENTRIES } from './run/recorder.js';
import type { CodeUnderTest, ScenarioRunOptions } from './run/scenario-run.js';
import { MAX_ATTEMPTS, ScheduleRunner } from './runner.js';
import type { FaultSchedule } from './schedule.js';
import { CoverageCounter, searchSchedules } from './search.js';
import { failsAgainOnReplay, shrink, shrinkLostWrites } from './shrink.js';
import type { RunTrace } from './trace.js';
import { TracedCommandLookup } from './traced-command-lookup.js';
import type { ExploreResult } from './types.js';
import { exploreUnderSetup } from './under-setup.js';

/** How many runs without faults check for a flaky scenario when a finding is in doubt. */
const CONTROL_RUNS = 20;
/** The search stops at this many causes: each one costs runs to confirm, and nobody reads more. */
const MAX_CAUSES = 50;

const hasFailed = ({ failure }: RunTrace): boolean => failure !== null;

/** Whether the trace leaves it unclear how the fault led to the failure. */
function isVague({ run, causes: [{ cause }] }: Diagnosis): boolean {
  return cause === 'unknown' || (cause === 'connection-error' && run.failure?.source !== 'action');
}

export function exploreScenario(options: unknown, scenario: unknown): Promise<ExploreResult> {
  if (typeof scenario !== 'function')
    throwInvalidArgument(
      'explore()',
      `needs a scenario function after the options, got ${describeValue(scenario)}`,
    );
  return exploreUnderSetup(options, (plan, onCluster) =>
    exploreCodeUnderTest(plan, {
      isProgram: false,
      run: (handle, tools) => {
        const context = { [plan.topology.handleName]: handle, ...tools };
        const get = (): unknown => {
          onCluster?.();
          return handle;
        };
        return scenario(onCluster === null ? context : Object.defineProperty(context, 'cluster', { get }));
      },
    }),
  );
}

export function exploreCodeUnderTest(
  plan: ResolvedExploreOptions,
  subject: CodeUnderTest,
): Promise<ExploreResult> {
  return keepProcessAliveUntil(withAsyncOwnerTracking(() => new Exploration(plan, subject).run()));
}

class Exploration {
  readonly #plan: ResolvedExploreOptions;
  readonly #subject: CodeUnderTest;
  readonly #tally: CoverageCounter;
  readonly #progress: ProgressLine;
  readonly #reporter: ExploreReporter;
  readonly #failures: FailureGroups;
  readonly #accepted: FailureGroups;
  readonly #unconfirmed: FailureGroup[] = [];
  readonly #runner: ScheduleRunner;
  readonly #diagnoser: Diagnoser;
  readonly #fewestLost = new Map<string, RunTrace>();
  #commands = 0;
  #hasConflicts = false;
  /** A fault has made a client of the application give up for good, so nothing more can be tried or confirmed. */
  #hasLostClient = false;
  #located: RunTrace | null = null;
  #stoppedBy: string | null = null;
  /** A limit that the user has not chosen has ended the search. */
  #isCutShort = false;

  constructor(plan: ResolvedExploreOptions, subject: CodeUnderTest) {
    this.#plan = plan;
    this.#subject = subject;
    this.#failures = new FailureGroups(plan.secrets);
    this.#accepted = new FailureGroups(plan.secrets);
    this.#tally = new CoverageCounter(plan.kinds);
    this.#progress = new ProgressLine(plan.progress, process.stderr);
    this.#runner = new ScheduleRunner(plan, subject, () =>
      this.#progress.update(this.#runner.runs, this.#tally.coverage, this.#failures.size),
    );
    this.#diagnoser = new Diagnoser(
      plan.replay === null ? (schedule, removals) => this.#runner.experiment(schedule, removals) : null,
    );
    this.#reporter = new ExploreReporter(plan, subject.isProgram, () => ({
      runs: this.#runner.runs,
      commands: this.#commands,
      coverage: this.#tally.coverage,
      obstacle: this.#tally.obstacle,
      stoppedBy: this.#stoppedBy,
      dropped: this.#tally.dropped,
      untriedRace: this.#untriedRace,
      stuckCleanup: this.#runner.stuckCleanup,
      hasUnseenCommands: this.#tally.hasUnseenCommands,
      slowRunsMs: this.#tally.slowRunsMs,
      unconfirmed: this.#unconfirmed,
      accepted: this.#accepted.groups,
      located: this.#located,
    }));
  }

  async run(): Promise<ExploreResult> {
    const { replay, requireComplete } = this.#plan;
    const found = await this.#runner
      .keepingClients(() => (replay === null ? this.#explore() : this.#replay(replay)))
      .catch((error: unknown) => (this.#hasLostClient ? this.#failures.groups : Promise.reject(error)))
      .finally(() => this.#progress.clear());
    if (found.length > 0) throw this.#reporter.findings(found);
    const result = this.#reporter.result();
    const { complete, covered } = result.coverage;
    const mustTry = requireComplete === undefined && replay === null;
    if (requireComplete === true ? !complete : mustTry && (covered === 0 || this.#isCutShort))
      throw this.#reporter.incomplete(result);
    const remarks = result.accepted.length + result.unconfirmed.length + this.#tally.slowRunsMs.length;
    if (!this.#subject.isProgram)
      this.#progress.finish(result.summary, !complete || remarks > 0 || this.#runner.stuckCleanup !== null);
    return result;
  }

  /**
   * Explains why the search has tried no race although several commands use the same keys; otherwise null.
   */
  get #untriedRace(): ExplorationStatus['untriedRace'] {
    const { kinds } = this.#plan;
    if (!this.#hasConflicts || this.#tally.hasTriedRace || this.#stoppedBy !== null) return null;
    if (kinds.includes('slow-task'))
      return this.#tally.coverage.notTriggered === 0 ? 'nothing overlaps' : 'not triggered';
    return kinds.includes('reorder') ? 'needs slow-task' : null;
  }

  async #replay(schedule: FaultSchedule): Promise<readonly FailureGroup[]> {
    const run = await this.#runner.runUntil(schedule, hasFailed);
    this.#commands = commandCountOf(run);
    this.#tally.schedules = 1;
    this.#tally.count(schedule, run);
    if (run.failure !== null) await this.#onFailure(run);
    else if (this.#commands === 0) throw this.#reporter.noCommands(run);
    return this.#failures.groups;
  }

  async #explore(): Promise<readonly FailureGroup[]> {
    const { kinds, maxRuns, timeoutMs, mayStopAt } = this.#plan;
    const startMs = realNowMs();
    const baseline = await this.#record();
    const baselines: [RunTrace, ...RunTrace[]] = [baseline];
    const usedRuns = (): number => this.#runner.runs - this.#runner.experiments;
    // Runs are saved only for a limit that ends with a pass. Otherwise a busy machine would get a weaker search.
    const hasSpareRuns = (): boolean =>
      !(mayStopAt.maxRuns && usedRuns() >= maxRuns / 2) &&
      !(mayStopAt.timeout && realNowMs() - startMs >= timeoutMs / 2);
    while (baseline.isAmbiguous && baselines.length < MAX_ATTEMPTS && hasSpareRuns())
      baselines.push(await this.#runWithoutFaults(baseline.schedule));
    const needsSites = mayHavePollingLoop(faultTargetsOf(baseline)) && hasSpareRuns();
    const sites = needsSites ? await this.#findCallSites(baseline.schedule) : new Map();
    // `reorder` and `stall` make clients run one after the other. The other faults are then tried in both
    // orders, so that selecting those two loses no coverage.
    const hasTwoOrders = !kinds.every(needsSerialRun) && baselines.some((run) => run.leftArrivalOrder);
    const arrivals =
      hasTwoOrders && usedRuns() < maxRuns ? await this.#recordArrivalOrder(baseline, hasSpareRuns) : [];
    const race = arrivals.find(hasFailed);
    if (race === undefined) baselines.push(...arrivals);
    await searchSchedules(baselines, this.#plan, this.#tally, {
      sites,
      run: (schedule) =>
        this.#runner.runUntil(
          schedule,
          (run) => hasFailed(run) || run.triggered.length === schedule.faults.length || !hasSpareRuns(),
        ),
      onFailure: (run) => this.#onFailure(run),
      mayContinue: () => {
        if (usedRuns() >= maxRuns) this.#stop(`maxRuns (${maxRuns})`, mayStopAt.maxRuns);
        if (realNowMs() - startMs >= timeoutMs)
          this.#stop(`timeout (${timeoutMs / 1000} s)`, mayStopAt.timeout);
        if (this.#failures.size >= MAX_CAUSES) this.#stop(`the limit of ${MAX_CAUSES} findings`, false);
        return this.#stoppedBy === null;
      },
    });
    // `race` is a run that failed without any fault, just from the order in which commands arrived. Report it
    // only if the search found nothing, because a finding of the search would explain the race better.
    if (race !== undefined && this.#failures.size + this.#accepted.size === 0) await this.#onFailure(race);
    return await this.#confirm(baseline.schedule);
  }

  #stop(limit: string, mayPass: boolean): void {
    if (this.#stoppedBy !== null) return;
    this.#stoppedBy = limit;
    this.#isCutShort = !mayPass;
  }

  /**
   * Runs the scenario without faults, and executes commands as they arrive instead of one client after the
   * other. A search without `reorder` and `stall` uses that order too. If the order depends on chance, the
   * run is repeated.
   * @returns the runs, of which only the last can have failed.
   */
  async #recordArrivalOrder(serial: RunTrace, hasSpareRuns: () => boolean): Promise<RunTrace[]> {
    let run = await this.#runner.run({ ...serial.schedule, isSerial: false, order: [] });
    const runs = [run];
    const { schedule } = run;
    if (!hasFailed(run)) this.#runner.addBaseline(run);
    while (!hasFailed(run) && run.isAmbiguous && runs.length < MAX_ATTEMPTS && hasSpareRuns()) {
      run = await this.#runner.run(schedule);
      runs.push(run);
    }
    return runs;
  }

  /**
   * Records the baseline by running the scenario twice without faults. The second run shows which keys are
   * random, and whether the scenario can be repeated at all.
   */
  async #record(): Promise<RunTrace> {
    const { seed, isStrict, kinds, maxRuns } = this.#plan;
    const first = await this.#runWithoutFaults({
      seed,
      faults: [],
      isSerial: kinds.some(needsSerialRun),
      hasMarkers: false,
      isStrict,
      order: [],
      known: null,
    });
    if (first.entries.length >= MAX_TRACE_ENTRIES)
      throwInvalidArgument(
        'explore()',
        `the scenario must send fewer than ${MAX_TRACE_ENTRIES} commands inside withFaults(). Move its setup outside.`,
      );
    const schedule = {
      ...first.schedule,
      known: [...new Set(faultTargetsOf(first).flatMap(({ signatures }) => signatures))],
    };
    const baseline =
      maxRuns > 2 && schedule.known.length > 0
        ? await this.#runWithoutFaults(schedule)
        : { ...first, schedule };
    this.#commands = commandCountOf(baseline);
    this.#tally.hasUnseenCommands = baseline.hasUnseenCommands;
    if (this.#commands === 0) throw this.#reporter.noCommands(baseline);
    this.#hasConflicts = new TracedCommandLookup(faultTargetsOf(baseline)).hasConflicts;
    this.#runner.addBaseline(baseline);
    return baseline;
  }

  /**
   * Runs the scenario once to find the code that sends each command. That run delivers replies one at a time,
   * which alone can break the scenario, so its failure is ignored.
   */
  async #findCallSites(schedule: FaultSchedule): Promise<CallSiteHashes> {
    if (this.#subject.isProgram) return new Map();
    const run = await this.#runner.run(schedule, { locatesCommands: true });
    if (!hasFailed(run)) this.#located = run;
    return callSiteHashesOf(faultTargetsOf(run));
  }

  /**
   * Shrinks and repeats each failure, and returns those that fail again. The runs are sequential, so a
   * failure that only comes from concurrent runs is not confirmed.
   */
  async #confirm(withoutFaults: FaultSchedule): Promise<readonly FailureGroup[]> {
    const rerun = (schedule: FaultSchedule): Promise<RunTrace> => this.#runner.runUntil(schedule, hasFailed);
    const shrunk = new FailureGroups(this.#plan.secrets);
    for (const group of this.#failures.groups) {
      const run = await shrink(group.run, rerun);
      for (const diagnosis of run === group.run ? [group] : await this.#diagnose(run))
        (isAccepted(this.#plan.accept, diagnosis) ? this.#accepted : shrunk).add(diagnosis, group);
    }
    this.#runner.doubleTimeout();
    const confirmed: FailureGroup[] = [];
    const late = new FailureGroups(this.#plan.secrets);
    let isSuspect = false;
    for (const group of shrunk.groups) {
      const { run } = group;
      const failedAgain = await failsAgainOnReplay(group, rerun);
      // Run without faults again, so that state left by earlier runs is not blamed on a fault.
      const locatesCommands = this.#located === null && !this.#subject.isProgram;
      const control = await this.#runWithoutFaults(withoutFaults, { locatesCommands });
      this.#located ??= control;
      isSuspect ||= !failedAgain || run.isAmbiguous || isVague(group);
      const isConfirmed =
        failedAgain || ((await failsAgainOnReplay(group, rerun)) && (await failsAgainOnReplay(group, rerun)));
      if (isConfirmed) confirmed.push(group);
      else {
        const diagnoses = await this.#diagnoseLateFailure(run);
        if (diagnoses.length === 0) this.#unconfirmed.push(group);
        for (const diagnosis of diagnoses)
          (isAccepted(this.#plan.accept, diagnosis) ? this.#accepted : late).add(diagnosis);
      }
    }
    const deadlineMs = realNowMs() + this.#runner.spareMs;
    for (let count = 0; isSuspect && count < CONTROL_RUNS && realNowMs() < deadlineMs; count++)
      await this.#runWithoutFaults(withoutFaults);
    if (late.size === 0) return confirmed;
    // Merge the confirmed findings with the errors that first looked like hangs, since they can be the same.
    for (const group of confirmed) late.add(group, group);
    return late.groups;
  }

  /** Repeats a hung run with the doubled timeout. If it now ends in an error, diagnoses that error. */
  async #diagnoseLateFailure(run: RunTrace): Promise<Diagnosis[]> {
    if (run.failure?.source !== 'hang') return [];
    const again = await this.#runner.runUntil(run.schedule, hasFailed);
    if (again.failure === null || again.failure.source === 'hang') return [];
    return again.triggered.length === run.triggered.length ? await this.#diagnose(again) : [];
  }

  /**
   * Finds the causes of a failed run. The run's first failure can hide further failures. Those are returned
   * only if the option `accept` matches the first. Otherwise the user sees them after fixing the first.
   */
  async #diagnose(run: RunTrace): Promise<Diagnosis[]> {
    const all = await this.#diagnoser.diagnose(run);
    const visible = all.filter(({ isMasked }) => !isMasked);
    return visible.every((one) => isAccepted(this.#plan.accept, one)) ? all : visible;
  }

  async #onFailure(run: RunTrace): Promise<void> {
    if (run.triggered.length > 0) {
      // Pass empty `removals`, so that these reruns count as diagnosis and not towards `maxRuns`. A replay
      // makes no such reruns.
      const rerun = (schedule: FaultSchedule): Promise<RunTrace> =>
        this.#runner.runUntil(schedule, hasFailed, { removals: [] });
      const simplest =
        this.#plan.replay === null ? await shrinkLostWrites(run, rerun, this.#fewestLost) : run;
      for (const diagnosis of await this.#diagnose(simplest))
        (isAccepted(this.#plan.accept, diagnosis) ? this.#accepted : this.#failures).add(diagnosis);
      return;
    }
    this.#hasLostClient = run.lacksClients && this.#failures.size > 0;
    this.#stoppedBy = this.#hasLostClient ? 'a client that never reconnected' : 'a failure without faults';
    throw this.#reporter.failsWithoutFaults(run);
  }

  async #runWithoutFaults(schedule: FaultSchedule, options: ScenarioRunOptions = {}): Promise<RunTrace> {
    const run = await this.#runner.run(schedule, options);
    if (run.failure !== null) await this.#onFailure(run);
    if (run.obstacle !== null)
      throw new RedisTestClusterError(
        'INTERNAL',
        `explore(): a run without faults broke off: ${run.obstacle}`,
      );
    return run;
  }
}
