/** Runs the schedules of one exploration with timeouts, and repeats runs to rule out chance and slowness. */
import { Application } from '../interception/virtual-time/application.js';
import type { UndoneEffect } from './experiment.js';
import type { ResolvedExploreOptions } from './explore-options.js';
import { HANG_LIMIT_MS } from './run/hang-timers.js';
import { type CodeUnderTest, runSchedule, type ScenarioRunOptions } from './run/scenario-run.js';
import type { FaultSchedule } from './schedule.js';
import type { RunFailure, RunTrace } from './trace.js';

const FIRST_RUN_MS = { scenario: 10_000, program: 120_000, virtual: 3_600_000 };
const LATER_RUN_MS = 5000;
/** A run with faults may take this many times as long as one without. */
const SLOWDOWN = 5;
/**
 * How often a schedule is tried if clients send identical commands, so that a fault may hit the wrong one.
 */
export const MAX_ATTEMPTS = 12;
/**
 * How many times a rerun without a suspected cause must pass to confirm that cause. It applies only if the
 * order of the clients' commands depends on chance.
 */
const PROVING_PASSES = 3;

export class ScheduleRunner {
  runs = 0;
  /** How many of the runs were reruns to find the cause of a failure. */
  experiments = 0;
  /** Describes the first function passed to defer() that did not end. */
  stuckCleanup: string | null = null;
  readonly #plan: ResolvedExploreOptions;
  readonly #subject: CodeUnderTest;
  readonly #onStart: () => void;
  /**
   * Owns the timers and connections of clients that live across runs. Set only for such clients in virtual
   * time.
   */
  readonly #application: Application | undefined;
  /** The runs without faults: at most one with serial clients, and one in arrival order. */
  readonly #baselines: RunTrace[] = [];
  #timeoutMs: number;

  constructor(plan: ResolvedExploreOptions, subject: CodeUnderTest, onStart: () => void) {
    this.#plan = plan;
    this.#subject = subject;
    this.#onStart = onStart;
    this.#timeoutMs = FIRST_RUN_MS[subject.isProgram ? 'program' : plan.virtualTime ? 'virtual' : 'scenario'];
    if (plan.virtualTime && plan.sharesClients)
      this.#application = plan.redirection?.clock?.application ?? new Application('exploration');
  }

  /** The real time to spend on runs that only look for flakiness. */
  get spareMs(): number {
    return this.#plan.virtualTime ? 2 * LATER_RUN_MS : this.#timeoutMs;
  }

  /**
   * Runs `work`. Until it settles, clients that are shared by several runs stay in virtual time, also between
   * the runs.
   */
  async keepingClients<Result>(work: () => Promise<Result>): Promise<Result> {
    const kept = this.#application?.keep();
    try {
      return await work();
    } finally {
      kept?.[Symbol.dispose]();
    }
  }

  /** Adds a run without faults that later runs are compared with. The first one also sets their timeout. */
  addBaseline(baseline: RunTrace): void {
    const { virtualTime, concurrency } = this.#plan;
    if (this.#baselines.push(baseline) > 1) return;
    this.#timeoutMs = Math.max(
      virtualTime ? HANG_LIMIT_MS : LATER_RUN_MS,
      Math.ceil(SLOWDOWN * concurrency * baseline.durationMs),
    );
  }

  /** Doubles the timeout of later runs, to confirm that a hang is not just a slow run. */
  doubleTimeout(): void {
    this.#timeoutMs *= 2;
  }

  /**
   * Runs the scenario with a schedule of faults. If the order of the clients' commands depends on chance, the
   * run is repeated until `isDone` returns true, at most MAX_ATTEMPTS times.
   */
  async runUntil(
    schedule: FaultSchedule,
    isDone: (run: RunTrace) => boolean,
    options: ScenarioRunOptions = {},
  ): Promise<RunTrace> {
    for (let attempt = 1; ; attempt++) {
      const run = await this.run(schedule, options);
      if (!run.isAmbiguous || attempt === MAX_ATTEMPTS || isDone(run)) return run;
    }
  }

  /**
   * Reruns a failed scenario with a suspected cause removed. If the order of the clients' commands depends on
   * chance, the rerun is repeated until it has failed once or passed PROVING_PASSES times.
   */
  experiment(schedule: FaultSchedule, removals: readonly UndoneEffect[]): Promise<RunTrace> {
    let passes = 0;
    const isDone = ({ failure, hasRemoved }: RunTrace): boolean =>
      hasRemoved && (failure !== null || ++passes === PROVING_PASSES);
    return this.runUntil(schedule, isDone, { removals });
  }

  async run(schedule: FaultSchedule, options: ScenarioRunOptions = {}): Promise<RunTrace> {
    let run = await this.#runOnce(schedule, options);
    if (run.failure?.source === 'hang') {
      if (run.triggered.length > 0) run = await this.#explainHang(run, options);
      // A timeout before any fault is more likely a busy machine than a flaky scenario, so it gets a second chance.
      else if (this.runs > 1) run = await this.#runOnce(schedule, options);
    }
    this.stuckCleanup ??= run.stuckCleanup;
    const alike = this.#baselines.find((one) => one.schedule.isSerial === schedule.isSerial);
    return { ...run, baseline: alike ?? this.#baselines[0] ?? null };
  }

  /** Repeats in virtual time a run that ran out of real time, to tell a slow recovery from a hang. */
  async #explainHang(run: RunTrace, given: ScenarioRunOptions): Promise<RunTrace> {
    const { virtualTime, timers, sharesClients, runTimeoutMs, signal } = this.#plan;
    if (virtualTime || timers !== null || sharesClients || this.#subject.isProgram) return run;
    this.#count(given);
    const options = { ...given, isVirtual: true, realTimeoutMs: LATER_RUN_MS };
    // Ignore errors, because some scenarios cannot run in virtual time.
    const again = await runSchedule(this.#plan, this.#subject, run.schedule, HANG_LIMIT_MS, options).catch(
      () => null,
    );
    signal?.throwIfAborted();
    if (again === null || again.obstacle !== null || again.triggered.length < run.triggered.length)
      return run;
    const withNeeds = (needsMs: number): RunTrace => ({
      ...run,
      failure: { ...(run.failure as RunFailure), needsMs },
    });
    if (again.failure !== null)
      return again.failure.needsMs === undefined ? run : withNeeds(again.failure.needsMs);
    // If the rerun took little virtual time, the first run did not time out because of a long wait.
    if (again.durationMs < (runTimeoutMs ?? this.#timeoutMs) / 2) return run;
    return runTimeoutMs === null
      ? { ...again, recoveredAfterMs: again.durationMs }
      : withNeeds(again.durationMs);
  }

  #count({ removals }: ScenarioRunOptions): void {
    this.runs++;
    if (removals !== undefined) this.experiments++;
  }

  #runOnce(schedule: FaultSchedule, options: ScenarioRunOptions): Promise<RunTrace> {
    this.#plan.signal?.throwIfAborted();
    this.#count(options);
    this.#onStart();
    return runSchedule(this.#plan, this.#subject, schedule, this.#plan.runTimeoutMs ?? this.#timeoutMs, {
      ...options,
      application: this.#application,
    });
  }
}
