/** One exploration: record, search, shrink, confirm, report. */
import { invalid, show } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import { holdProcessFor, realNowMs } from '../../server/io/natives.js';
import { Application } from '../virtual-time/application.js';
import { isAccepted } from './accept.js';
import { targetsOf } from './generate.js';
import { type Plan, planOf } from './plan.js';
import { diagnose } from './report/diagnose.js';
import { Progress } from './report/progress.js';
import { Reporter } from './report/reporter.js';
import { MAX_ENTRIES } from './run/recorder.js';
import { ENDLESS_MS, type RunOptions, runSchedule, type Subject } from './run/scenario-run.js';
import { watchingStrayErrors } from './run/stray-errors.js';
import type { Schedule } from './schedule.js';
import { search, Tally } from './search.js';
import { Failures, type Group, repeats, shrink } from './shrink.js';
import type { Run, RunFailure } from './trace.js';
import type { ExploreResult } from './types.js';

const FIRST_RUN_MS = { scenario: 10_000, program: 120_000, virtual: 3_600_000 };
const LATER_RUN_MS = 5000;
const SLOWDOWN = 5;
/** Runs without faults that look for flakiness once a failure has not repeated. */
const CONTROL_RUNS = 20;
/** The search stops at this many causes: each one costs runs to confirm, and nobody reads more. */
const MAX_CAUSES = 50;

/** For a schedule whose clients cannot be told apart. */
const ATTEMPTS = 12;

const hasFailed = ({ failure }: Run): boolean => failure !== null;

/** The trace does not show how the fault led to the failure. */
function isVague(run: Run): boolean {
  const { cause } = diagnose(run);
  return cause === 'unknown' || (cause === 'connection-error' && run.failure?.source !== 'action');
}

export function exploreScenario(options: unknown, scenario: unknown): Promise<ExploreResult> {
  if (typeof scenario !== 'function')
    invalid('explore()', `needs a scenario function after the options, got ${show(scenario)}`);
  const plan = planOf(options);
  return exploreSubject(plan, {
    isProgram: false,
    run: (handle, tools) => scenario({ [plan.topology.handleName]: handle, ...tools }),
  });
}

export function exploreSubject(plan: Plan, subject: Subject): Promise<ExploreResult> {
  return holdProcessFor(watchingStrayErrors(() => new Exploration(plan, subject).run()));
}

class Exploration {
  readonly #plan: Plan;
  readonly #subject: Subject;
  readonly #tally: Tally;
  readonly #progress: Progress;
  readonly #reporter: Reporter;
  readonly #failures: Failures;
  readonly #accepted: Failures;
  readonly #unconfirmed: Group[] = [];
  /** With a fixed port and virtual time: it has the timers and connections of the clients that live across runs. */
  readonly #application: Application | undefined;
  #runs = 0;
  #commands = 0;
  #runTimeoutMs: number;
  #located: Run | null = null;
  #stoppedBy: string | null = null;

  constructor(plan: Plan, subject: Subject) {
    this.#plan = plan;
    this.#subject = subject;
    this.#failures = new Failures(plan.secrets);
    this.#accepted = new Failures(plan.secrets);
    this.#tally = new Tally(plan.kinds);
    this.#progress = new Progress(plan.progress, process.stderr);
    this.#runTimeoutMs =
      FIRST_RUN_MS[subject.isProgram ? 'program' : plan.virtualTime ? 'virtual' : 'scenario'];
    if (plan.virtualTime && plan.hasFixedPort)
      this.#application = new Application({ adoptsConnections: true });
    this.#reporter = new Reporter(plan, subject.isProgram, () => ({
      runs: this.#runs,
      commands: this.#commands,
      coverage: this.#tally.coverage,
      obstacle: this.#tally.obstacle,
      stoppedBy: this.#stoppedBy,
      hasUnseenCommands: this.#tally.hasUnseenCommands,
      slowRunsMs: this.#tally.slowRunsMs,
      unconfirmed: this.#unconfirmed,
      accepted: this.#accepted.groups,
      located: this.#located,
    }));
  }

  async run(): Promise<ExploreResult> {
    const { replay, requireComplete } = this.#plan;
    const kept = this.#application?.keep();
    const found = await (replay === null ? this.#explore() : this.#replay(replay)).finally(() => {
      kept?.[Symbol.dispose]();
      this.#progress.clear();
    });
    if (found.length > 0) throw this.#reporter.findings(found);
    const result = this.#reporter.result();
    const { complete, covered } = result.coverage;
    const mustTry = requireComplete === undefined && replay === null;
    if (requireComplete === true ? !complete : mustTry && covered === 0)
      throw this.#reporter.incomplete(result);
    const remarks = result.accepted.length + result.unconfirmed.length + this.#tally.slowRunsMs.length;
    if (!this.#subject.isProgram) this.#progress.finish(result.summary, !complete || remarks > 0);
    return result;
  }

  async #replay(schedule: Schedule): Promise<readonly Group[]> {
    const run = await this.#runUntil(schedule, hasFailed);
    this.#commands = targetsOf(run).length;
    this.#tally.schedules = 1;
    this.#tally.count(schedule, run);
    if (run.failure !== null) this.#onFailure(run);
    else if (this.#commands === 0) throw this.#reporter.noCommands(run);
    return this.#failures.groups;
  }

  async #explore(): Promise<readonly Group[]> {
    const { maxRuns, timeoutMs } = this.#plan;
    const deadlineMs = realNowMs() + timeoutMs;
    const baseline = await this.#record();
    const baselines: [Run, ...Run[]] = [baseline];
    const hasSpareRuns = (): boolean => this.#runs < maxRuns / 2 && realNowMs() < deadlineMs - timeoutMs / 2;
    while (baseline.isAmbiguous && baselines.length < ATTEMPTS && hasSpareRuns())
      baselines.push(await this.#runWithoutFaults(baseline.schedule));
    await search(baselines, this.#plan, this.#tally, {
      run: (schedule) =>
        this.#runUntil(
          schedule,
          (run) => hasFailed(run) || run.triggered.length === schedule.faults.length || !hasSpareRuns(),
        ),
      onFailure: (run) => this.#onFailure(run),
      mayContinue: () => {
        if (this.#runs >= maxRuns) this.#stoppedBy ??= `maxRuns (${maxRuns})`;
        if (realNowMs() >= deadlineMs) this.#stoppedBy ??= `timeout (${timeoutMs / 1000} s)`;
        if (this.#failures.size >= MAX_CAUSES) this.#stoppedBy ??= `the limit of ${MAX_CAUSES} findings`;
        return this.#stoppedBy === null;
      },
    });
    return await this.#confirm(baseline.schedule);
  }

  /** The second run shows which keys are random, and whether the scenario can be repeated at all. */
  async #record(): Promise<Run> {
    const { seed, kinds, maxRuns } = this.#plan;
    const first = await this.#runWithoutFaults({
      seed,
      faults: [],
      isSerial: kinds.includes('reorder') || kinds.includes('stall'),
      hasMarkers: false,
      order: [],
      known: null,
    });
    if (first.entries.length >= MAX_ENTRIES)
      invalid(
        'explore()',
        `the scenario must send fewer than ${MAX_ENTRIES} commands inside withFaults(). Move its setup outside.`,
      );
    const schedule = {
      ...first.schedule,
      known: [...new Set(targetsOf(first).flatMap(({ signatures }) => signatures))],
    };
    const baseline =
      maxRuns > 2 && schedule.known.length > 0
        ? await this.#runWithoutFaults(schedule)
        : { ...first, schedule };
    this.#commands = targetsOf(baseline).length;
    this.#tally.hasUnseenCommands = baseline.hasUnseenCommands;
    if (this.#commands === 0) throw this.#reporter.noCommands(baseline);
    this.#runTimeoutMs = Math.max(
      this.#plan.virtualTime ? ENDLESS_MS : LATER_RUN_MS,
      Math.ceil(SLOWDOWN * this.#plan.concurrency * baseline.durationMs),
    );
    return baseline;
  }

  /** Runs never overlap here, so a failure that only comes from overlapping is not confirmed. */
  async #confirm(withoutFaults: Schedule): Promise<readonly Group[]> {
    const rerun = (schedule: Schedule): Promise<Run> => this.#runUntil(schedule, hasFailed);
    const shrunk = new Failures(this.#plan.secrets);
    for (const group of this.#failures.groups) {
      const run = await shrink(group.run, rerun);
      (isAccepted(this.#plan.accept, run) ? this.#accepted : shrunk).add(run, group);
    }
    this.#runTimeoutMs *= 2;
    const confirmed: Group[] = [];
    let isSuspect = false;
    for (const group of shrunk.groups) {
      const { run } = group;
      const failedAgain = await repeats(run, rerun);
      // State that has built up since the first runs must not be blamed on a fault.
      const locatesCommands = this.#located === null && !this.#subject.isProgram;
      const control = await this.#runWithoutFaults(withoutFaults, { locatesCommands });
      this.#located ??= control;
      isSuspect ||= !failedAgain || run.isAmbiguous || isVague(run);
      const isConfirmed = failedAgain || ((await repeats(run, rerun)) && (await repeats(run, rerun)));
      (isConfirmed ? confirmed : this.#unconfirmed).push(group);
    }
    const deadlineMs = realNowMs() + (this.#plan.virtualTime ? 2 * LATER_RUN_MS : this.#runTimeoutMs);
    for (let count = 0; isSuspect && count < CONTROL_RUNS && realNowMs() < deadlineMs; count++)
      await this.#runWithoutFaults(withoutFaults);
    return confirmed;
  }

  #onFailure(run: Run): void {
    if (run.triggered.length > 0) {
      (isAccepted(this.#plan.accept, run) ? this.#accepted : this.#failures).add(run);
      return;
    }
    this.#stoppedBy = 'a failure without faults';
    throw this.#reporter.failsWithoutFaults(run);
  }

  async #runWithoutFaults(schedule: Schedule, options: RunOptions = {}): Promise<Run> {
    const run = await this.#run(schedule, options);
    if (run.failure !== null) this.#onFailure(run);
    if (run.obstacle !== null)
      throw new RedisTestClusterError(
        'INTERNAL',
        `explore(): a run without faults broke off: ${run.obstacle}`,
      );
    return run;
  }

  /** Tries again only if chance had a say in the order of the clients. */
  async #runUntil(schedule: Schedule, isDone: (run: Run) => boolean): Promise<Run> {
    for (let attempt = 1; ; attempt++) {
      const run = await this.#run(schedule);
      if (!run.isAmbiguous || attempt === ATTEMPTS || isDone(run)) return run;
    }
  }

  /** A timeout before any fault is more likely a busy machine than a flaky scenario, so it gets a second chance. */
  async #run(schedule: Schedule, options: RunOptions = {}): Promise<Run> {
    const run = await this.#runOnce(schedule, options);
    const isSlow = run.failure?.source === 'hang' && run.triggered.length === 0 && this.#runs > 1;
    if (isSlow) return await this.#runOnce(schedule, options);
    return run.failure?.source === 'hang' && run.triggered.length > 0 ? await this.#explainHang(run) : run;
  }

  /** Repeats in virtual time a run that ran out of real time, to tell a slow recovery from a hang. */
  async #explainHang(run: Run): Promise<Run> {
    const { virtualTime, timers, hasFixedPort, runTimeoutMs, signal } = this.#plan;
    if (virtualTime || timers !== null || hasFixedPort || this.#subject.isProgram) return run;
    this.#runs++;
    const options = { isVirtual: true, realTimeoutMs: LATER_RUN_MS };
    // Some scenarios cannot run in virtual time.
    const again = await runSchedule(this.#plan, this.#subject, run.schedule, ENDLESS_MS, options).catch(
      () => null,
    );
    signal?.throwIfAborted();
    if (again === null || again.obstacle !== null || again.triggered.length < run.triggered.length)
      return run;
    const withNeeds = (needsMs: number): Run => ({
      ...run,
      failure: { ...(run.failure as RunFailure), needsMs },
    });
    if (again.failure !== null)
      return again.failure.needsMs === undefined ? run : withNeeds(again.failure.needsMs);
    // If it is quick now, then something other than a long wait held it up.
    if (again.durationMs < (runTimeoutMs ?? this.#runTimeoutMs) / 2) return run;
    return runTimeoutMs === null
      ? { ...again, recoveredAfterMs: again.durationMs }
      : withNeeds(again.durationMs);
  }

  #runOnce(schedule: Schedule, options: RunOptions = {}): Promise<Run> {
    this.#plan.signal?.throwIfAborted();
    this.#progress.update(++this.#runs, this.#tally.coverage, this.#failures.size);
    const timeoutMs = this.#plan.runTimeoutMs ?? this.#runTimeoutMs;
    return runSchedule(this.#plan, this.#subject, schedule, timeoutMs, {
      ...options,
      application: this.#application,
    });
  }
}
