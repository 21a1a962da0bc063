/** Runs a scenario once, on a new cluster, under one schedule. */
import { describeValue, throwInvalidArgument } from '../../base/arguments.js';
import { Application } from '../../interception/virtual-time/application.js';
import { runInApplication } from '../../interception/virtual-time/context.js';
import { VirtualTimeScope } from '../../interception/virtual-time/scope.js';
import type { Deployment } from '../../kit/topologies/deployment.js';
import { realNowMs, startRealTimer } from '../../runtime/natives.js';
import type { FakeTimerStepper } from '../../server/io/fake-timers.js';
import type { UndoneEffect } from '../experiment.js';
import type { ResolvedExploreOptions } from '../explore-options.js';
import type { FaultSchedule } from '../schedule.js';
import type { RunFailure, RunTrace } from '../trace.js';
import type { ScenarioTools } from '../types.js';
import { AsyncOwner } from './async-owner.js';
import { Cleanups } from './cleanups.js';
import { START_MARKER, STOP_MARKER } from './command-facts.js';
import { CommandScheduler } from './command-scheduler.js';
import { FaultActions } from './fault-actions.js';
import { faultsDurationMs, startHangTimers } from './hang-timers.js';
import { FaultInjector } from './injector.js';
import type { InterceptedConnection, InterceptedRequest } from './intercepted-connection.js';
import { TraceRecorder } from './recorder.js';
import { createRunClock, type RunClock } from './run-clock.js';
import { SourceLineLocator } from './source-lines.js';

/** The code under test. */
export interface CodeUnderTest {
  run(handle: Deployment, tools: ScenarioTools): unknown;
  /**
   * Whether the code under test is a separate program (`--exec`), which cannot call withFaults(). Faults then
   * hit all its commands, or those between its start and stop marker commands.
   */
  readonly isProgram: boolean;
}

export interface ScenarioRunOptions {
  /**
   * The effects of faults to undo, in a rerun that tests a suspected cause of a failure. If this is set, the
   * run does not count towards `maxRuns`.
   */
  readonly removals?: readonly UndoneEffect[];
  /** Finds the source line of each command, which is slow. */
  readonly locatesCommands?: boolean;
  /**
   * Whether the scenario and its timeout use virtual time. Default: the option `virtualTime` of explore().
   */
  readonly isVirtual?: boolean;
  /** The virtual-time context that owns the timers and connections of clients kept from earlier runs. */
  readonly application?: Application | undefined;
  /** In virtual time: the real time after which the run is given up. */
  readonly realTimeoutMs?: number;
}

/**
 * The most that fake timers advance per real millisecond, so that real I/O can finish before a faked timeout.
 */
const FAKE_STEP_MS = 50;
const REAL_TIMEOUT_MS = 60_000;

/**
 * The latest run of each explore() call. If clients are kept across runs, code that an earlier run started
 * (such as a job queue's worker) counts as part of the latest run.
 */
const latestRuns = new WeakMap<ResolvedExploreOptions, ScenarioRun>();

export async function runSchedule(
  plan: ResolvedExploreOptions,
  subject: CodeUnderTest,
  schedule: FaultSchedule,
  timeoutMs: number,
  options: ScenarioRunOptions = {},
): Promise<RunTrace> {
  const handle = await plan.start(schedule.seed);
  handle.kit.clients.faults.failsIfUnmatched = false;
  // Keep the scan order stable: a stored replay string names a command by its first key, which can come from
  // a page of a scan.
  handle.kit.network.keepsCommonScanOrder = true;
  let scope: VirtualTimeScope | null = null;
  try {
    if (options.isVirtual ?? plan.virtualTime)
      scope = await VirtualTimeScope.open(handle.kit, {
        ...plan.redirection?.clock,
        application: options.application ?? new Application(),
      });
    return await new ScenarioRun(plan, subject, schedule, options.removals ?? [], handle, scope).run(
      timeoutMs,
      options,
    );
  } finally {
    plan.redirection?.use(null);
    scope?.close();
    await handle.stop();
  }
}

class ScenarioRun {
  readonly #plan: ResolvedExploreOptions;
  readonly #subject: CodeUnderTest;
  readonly #schedule: FaultSchedule;
  readonly #handle: Deployment;
  readonly #scope: VirtualTimeScope | null;
  readonly #clock: RunClock;
  readonly #recorder: TraceRecorder;
  readonly #scheduler: CommandScheduler;
  readonly #injector: FaultInjector;
  readonly #owner = new AsyncOwner(
    (stray) => this.#onStray(stray),
    () => this.#recorder.step,
  );
  readonly #cleanups = new Cleanups();
  readonly #actionErrors = new Set<unknown>();
  #state: 'running' | 'cleaning' | 'over' = 'running';
  #failure: RunFailure | null = null;
  #obstacle: string | null = null;
  #realTimeoutMs = REAL_TIMEOUT_MS;
  #windows = 0;
  #hasMarkers: boolean;
  /** Ends the wait for the user's code. */
  #interrupt = (): void => undefined;

  constructor(
    plan: ResolvedExploreOptions,
    subject: CodeUnderTest,
    schedule: FaultSchedule,
    removals: readonly UndoneEffect[],
    handle: Deployment,
    scope: VirtualTimeScope | null,
  ) {
    this.#scope = scope;
    this.#plan = plan;
    this.#subject = subject;
    this.#schedule = schedule;
    this.#handle = handle;
    this.#hasMarkers = schedule.hasMarkers;
    const { secrets, timers } = plan;
    const actions = new FaultActions(handle, plan);
    const clock = createRunClock(plan, actions, scope);
    this.#clock = clock;
    this.#recorder = new TraceRecorder(actions, secrets, schedule.known);
    this.#scheduler = new CommandScheduler(handle, schedule, this.#recorder, secrets, clock, {
      onTarget: (connection, request) => this.#injector.onTarget(connection, request),
      onOther: (connection, request) => this.#pass(connection, request),
      onPush: (connection, facts, frame) => this.#injector.onPush(connection, facts, frame),
      onIdle: () => this.#injector.onIdle(),
      onTurn: () => (timers?.msToNext() === 0 ? timers.advance(0) : undefined),
      onError: (error) => {
        this.#obstacle ??= secrets.redact(String(error)).replace(/\n.*/s, '');
        this.#interrupt();
      },
    });
    this.#injector = new FaultInjector(schedule.faults, removals, {
      actions,
      clock,
      recorder: this.#recorder,
      scheduler: this.#scheduler,
    });
  }

  async run(timeoutMs: number, { locatesCommands, realTimeoutMs }: ScenarioRunOptions): Promise<RunTrace> {
    if (this.#plan.sharesClients) await this.#takeOverClients();
    this.#realTimeoutMs = realTimeoutMs ?? Math.max(REAL_TIMEOUT_MS, this.#plan.runTimeoutMs ?? 0);
    const sourceLines = locatesCommands === true ? this.#locateCommands() : null;
    const stopSlowTasks = this.#allowSlowTasks();
    try {
      return await (this.#scope === null
        ? this.#run(timeoutMs)
        : this.#runInVirtualTime(this.#scope, timeoutMs));
    } finally {
      sourceLines?.stop();
      stopSlowTasks();
    }
  }

  /**
   * Runs the scenario in virtual time.
   * @throws RedisTestClusterError UNSUPPORTED, after the cleanup, if the scenario cannot run in virtual time.
   */
  async #runInVirtualTime(scope: VirtualTimeScope, timeoutMs: number): Promise<RunTrace> {
    scope.isBusy = () => !this.#scheduler.isIdle;
    const running = runInApplication(scope.application, () => this.#run(timeoutMs));
    try {
      return await scope.run(() => running, Number.MAX_SAFE_INTEGER);
    } catch (error) {
      this.#fail({ source: 'scenario', error });
      await scope.run(() => running, Number.MAX_SAFE_INTEGER).catch(() => undefined);
      throw error;
    } finally {
      scope.isOverdue = false;
    }
  }

  /**
   * Moves the clients that live across runs to this run's nodes. A client that connected while the nodes were
   * starting is not intercepted, so it has to connect again.
   */
  async #takeOverClients(): Promise<void> {
    latestRuns.set(this.#plan, this);
    this.#plan.redirection?.use(this.#handle);
    this.#handle.resetConnections();
    await this.#scheduler.settle();
  }

  /**
   * Waits for the application's clients to reconnect, so that every run begins with them connected and leaves
   * no queued commands for the next one. Returns false on a timeout.
   */
  async #untilClientsAreBack(): Promise<boolean> {
    const { redirection } = this.#plan;
    if (redirection === null) return true;
    const areBack = (): boolean => this.#scheduler.connections.size >= redirection.connections;
    await this.#scheduler.until(areBack, this.#clock.reconnectMs);
    await this.#scheduler.settle();
    return areBack();
  }

  /** Whether the running code belongs to the scenario. If clients live across runs, all code does. */
  get #isOwnCode(): boolean {
    return this.#plan.sharesClients || this.#owner.isCurrent;
  }

  /**
   * Watches timers and promises for the `slow-task` fault.
   * @returns a function that stops watching.
   */
  #allowSlowTasks(): () => void {
    const timers = this.#scope?.application.timers;
    if (timers === undefined || !this.#plan.kinds.includes('slow-task')) return () => undefined;
    return this.#injector.slowTasks.watch(timers, this.#owner, () => this.#isOwnCode);
  }

  #locateCommands(): SourceLineLocator {
    const sourceLines = new SourceLineLocator(() => this.#isOwnCode);
    this.#injector.onReply = (connection, tracedCommand) => {
      if (this.#recorder.phase !== 'during') return;
      const release = connection.holdOutput();
      void this.#scheduler.exclusively(async () => {
        const { next } = this.#handle.kit.clockController.socketDelivery;
        Object.assign(tracedCommand, await sourceLines.locate(release, this.#clock.settle, next));
      });
    };
    return sourceLines;
  }

  async #run(timeoutMs: number): Promise<RunTrace> {
    const lacksClients = !(await this.#untilClientsAreBack());
    const nowMs = this.#scope === null ? realNowMs : this.#clock.nowMs;
    const startedAtMs = nowMs();
    const { timers, signal } = this.#plan;
    const driving = timers === null ? null : this.#drive(timers);
    const abort = (): void => this.#fail({ source: 'scenario', error: signal?.reason });
    signal?.addEventListener('abort', abort);
    if (this.#subject.isProgram && !this.#hasMarkers) this.#recorder.phase = 'during';
    const tools: ScenarioTools = {
      withFaults: (action) => this.#withFaults(action),
      defer: (cleanup) => this.#cleanups.add(cleanup, this.#state === 'over'),
    };
    if (signal?.aborted !== true)
      await this.#attempt('scenario', timeoutMs, this.#owner, () => this.#subject.run(this.#handle, tools));
    const isWindowOpen = this.#windows > 0 && this.#failure === null && this.#obstacle === null;
    await this.#closeWindow();
    const entries = [...this.#recorder.entries];

    const { connections, keys, disruptedAtMs } = this.#recorder;
    const hadTimeToReconnect = this.#clock.nowMs() - disruptedAtMs >= this.#clock.reconnectMs;
    const keysWithoutTtl = new Set(keys.keysWithoutTtl);
    const stuckCleanup = await this.#cleanUp(timeoutMs);
    await this.#scheduler.settle();
    const durationMs = nowMs() - startedAtMs;
    if (this.#schedule.faults.length > 0) await this.#untilClientsAreBack();
    else if (this.#plan.redirection !== null && this.#failure === null)
      this.#plan.redirection.connections = this.#scheduler.connections.size;
    this.#state = 'over';
    await driving;
    await this.#scheduler.stop();
    signal?.removeEventListener('abort', abort);
    signal?.throwIfAborted();
    if (isWindowOpen && this.#schedule.faults.length === 0)
      throwInvalidArgument('explore()', 'the scenario returned before withFaults() had settled. Await it.');

    const { triggered, unmetHolds, gap } = this.#injector;
    // Discard a failure if no command overtook the one that a `reorder` delayed. It then comes from the delay
    // alone, such as a client timeout, and not from a race.
    if (unmetHolds > 0 && this.#failure !== null && this.#plan.replay === null)
      this.#obstacle ??= 'the scenario failed while a command waited for another one that did not come';
    return {
      schedule: {
        ...this.#schedule,
        faults: triggered.map(({ fault }) => fault),
        order: this.#scheduler.order,
        hasMarkers: this.#hasMarkers,
      },
      entries,
      triggered,
      connections,
      keysWithoutTtl,
      hadTimeToReconnect,
      failure: this.#obstacle === null ? this.#failure : null,
      lacksClients,
      stuckCleanup,
      leftArrivalOrder: this.#scheduler.leftArrivalOrder,
      baseline: null,
      obstacle: this.#obstacle ?? (this.#failure === null ? gap : null),
      hasRemoved: this.#injector.undoer.hasRemoved,
      isAmbiguous: this.#scheduler.isAmbiguous,
      hasUnseenCommands: this.#scheduler.hasUnseenCommands,
      durationMs,
    };
  }

  /**
   * Runs the functions passed to defer().
   * @returns a sentence about the first cleanup that did not end.
   */
  async #cleanUp(timeoutMs: number): Promise<string | null> {
    this.#state = 'cleaning';
    // Ignore cleanup failures after an `app-crash`. A crashed application cleans nothing up, and its cleanup
    // may wait for one of the timers that were dropped.
    const { hasHappened: hasCrashed } = this.#injector.appCrash;
    const failure = this.#failure;
    const stuck = await this.#cleanups.run({
      owner: this.#owner,
      isVirtual: this.#scope !== null,
      timeoutMs,
      isBroken: () => (this.#failure ?? this.#obstacle) !== null || hasCrashed,
      attempt: (limitMs, owner, code) => this.#attempt('cleanup', limitMs, owner, code),
    });
    if (hasCrashed) this.#failure = failure;
    // Cancel the timers of a hung scenario, which would keep the process alive, unless its clients are needed
    // again.
    if (failure?.source === 'hang' && !this.#plan.sharesClients) this.#owner.stopLater();
    return hasCrashed ? null : stuck;
  }

  /** Waits until the user's code ends, fails or times out. @returns false if it has timed out. */
  async #attempt(
    source: 'scenario' | 'cleanup',
    timeoutMs: number,
    owner: AsyncOwner,
    code: () => unknown,
  ): Promise<boolean> {
    let isInTime = true;
    const limits = {
      what: source === 'scenario' ? 'The scenario' : 'A function passed to defer()',
      timeoutMs,
      extraMs:
        source === 'scenario' ? faultsDurationMs(this.#schedule.faults, this.#clock, this.#plan.topology) : 0,
      realTimeoutMs: this.#realTimeoutMs,
    };
    const timers = startHangTimers(limits, this.#clock, this.#scope, (failure) => {
      isInTime = false;
      this.#fail(failure);
    });
    await new Promise<void>((resolve) => {
      this.#interrupt = resolve;
      owner
        .run(async () => await code())
        .then(
          () => resolve(),
          (error: unknown) => {
            this.#failure ??= {
              source: this.#actionErrors.has(error) ? 'action' : source,
              error,
              ...(this.#hasMarkers && this.#recorder.phase === 'during' && { hasExitedEarly: true }),
            };
            resolve();
          },
        );
    });
    for (const timer of timers) timer.cancel();
    return isInTime;
  }

  /**
   * Fails the run on an unhandled error. Errors during cleanup are ignored, because closing a client rejects
   * its pending commands.
   */
  #onStray(stray: RunFailure): void {
    const latest = latestRuns.get(this.#plan) ?? this;
    if (this.#injector.appCrash.isRefusing) return;
    if (this.#state === 'running') this.#fail(stray);
    else if (latest !== this && latest.#injector.triggered.length > 0) latest.#onStray(stray);
  }

  #fail(failure: RunFailure): void {
    this.#failure ??= failure;
    this.#interrupt();
  }

  async #withFaults<T>(action: () => T): Promise<Awaited<T>> {
    if (typeof action !== 'function')
      throwInvalidArgument(
        'withFaults()',
        `needs a function, such as () => redis.incr('n'), got ${describeValue(action)}`,
      );
    this.#windows++;
    try {
      // Clients finish connecting first, so that every run starts from the same state.
      await this.#scheduler.settle();
      const opening = this.#state === 'running' ? this.#open() : undefined;
      if (opening !== undefined) await opening;
      if (!this.#schedule.faults.some(({ kind }) => kind === 'app-crash')) return await action();
      return await this.#injector.appCrash.run(this.#owner.newPart(), action);
    } catch (error) {
      this.#actionErrors.add(error);
      for (const tracedCommand of this.#recorder.delayed) tracedCommand.isAbandoned = true;
      throw error;
    } finally {
      // Wait for commands that the action sent without awaiting them.
      await this.#scheduler.settle();
      if (this.#windows === 1) await this.#injector.untilOver();
      if (--this.#windows === 0) {
        await this.#closeWindow();
        await this.#injector.untilReconnected();
      }
    }
  }

  #open(): Promise<unknown> | undefined {
    if (this.#recorder.phase === 'during') return undefined;
    this.#recorder.phase = 'during';
    return this.#injector.open();
  }

  async #closeWindow(): Promise<void> {
    await this.#scheduler.exclusively(() => this.#heal());
    await this.#catchUp();
    await this.#scheduler.settle();
  }

  /**
   * Gives the nodes and the clients the same date again. This needs its own exclusively() call, because the
   * time by which the previous call advanced the nodes is measured only when that call ends.
   */
  async #catchUp(): Promise<void> {
    if (this.#schedule.faults.length > 0) await this.#scheduler.exclusively(() => this.#clock.catchUp());
  }

  async #heal(): Promise<void> {
    if (this.#recorder.phase === 'during') this.#recorder.phase = 'after';
    await this.#injector.heal();
  }

  #pass(connection: InterceptedConnection, { facts: { text } }: InterceptedRequest): void {
    const { isProgram } = this.#subject;
    // Delay the reply to the stop marker until the nodes have healed, which can close this very connection.
    const release = isProgram && text === STOP_MARKER ? connection.holdOutput() : null;
    this.#injector.send(connection);
    if (release !== null)
      void this.#scheduler
        .exclusively(() => this.#heal())
        .then(() => this.#catchUp())
        .then(release);
    if (!isProgram || text !== START_MARKER) return;
    if (!this.#hasMarkers) this.#recorder.restart();
    this.#hasMarkers = true;
    void this.#open();
  }

  /** Advances the fake timers and the cluster together whenever nothing else is happening. */
  async #drive(timers: FakeTimerStepper): Promise<void> {
    while (this.#state !== 'over') {
      await new Promise<void>((resolve) => startRealTimer(1, resolve));
      await this.#scheduler.settle();
      const stepMs = Math.min(timers.msToNext() ?? FAKE_STEP_MS, FAKE_STEP_MS);
      await this.#scheduler.exclusively(async () => {
        if (this.#handle.kit.clockController.mode !== 'follow') await this.#handle.advance(stepMs);
        // Advance the fake timers in the scenario's async context, so that their callbacks count as its code.
        await this.#owner
          .run(() => timers.advance(stepMs))
          .catch((error: unknown) => this.#onStray({ source: 'uncaughtException', error }));
      });
    }
  }
}
