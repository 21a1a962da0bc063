/** The time of a cluster, and waiting for what happens in it. */

import { assertCanSuspend, SUSPEND_MARGIN_MS } from '../../../api/advance-options.js';
import { assertNotCancelled, unlessCancelled } from '../../../api/calls/cancellation.js';
import type { AdvanceOptions, StepOptions, WaitOptions, WhenOptions } from '../../../api/types/time.js';
import { CLIENT_REPLY_TIMEOUT_MS, UserCondition } from '../../../api/user-condition.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { type Duration, toMilliseconds, toUnixMs } from '../../../base/duration.js';
import { isPromise } from '../../../base/sync-callback.js';
import { timeoutOptionMs } from '../../../base/timeout-option.js';
import type { ClockMode } from '../../../server/io/clock-controller.js';
import { FakeTimerStepper } from '../../../server/io/fake-timers.js';
import type { ActivityInProgress, BackendTime } from '../../backends/backend.js';
import { type DeploymentState, stoppedError } from '../deployment-state.js';
import { beginsOutage } from '../events/begins-outage.js';
import type { EventQueries } from '../events/events.js';
import { TestStartDates } from '../repeat/run-dates.js';
import { AbsoluteDeadlines } from './absolute-deadlines.js';
import { clientDeadlines } from './client-deadlines.js';
import { ClockSkewWarnings } from './clock-skew-warnings.js';
import { type AnyWaitCondition, extendedTimeoutMs, withPredicate } from './conditions.js';
import { IdleTimeSkipper } from './idle-time.js';
import { RealTimeWaits } from './real-time-waits.js';
import { SkippingClock } from './skipping-time.js';
import { type ClockOwner, type CommandCompletion, clockOwners, TimeControl } from './time-control.js';

const DEFAULT_WAIT_MS = 120_000;
/** A wait that has passed its limit goes on for this long at a time, and then checks its obstacles again. */
const EXTENSION_MS = 10_000;

const goalsOf = (noun: string) => ({
  ok: `the ${noun} to be ok`,
  converged: 'all views to agree',
  'in-sync': 'all replicas to be in sync',
});

type KitSubset = DeploymentState & { readonly events: EventQueries };

export class DeploymentTime {
  readonly idle: IdleTimeSkipper;
  readonly clockSkewWarnings: ClockSkewWarnings;
  readonly deadlines: AbsoluteDeadlines;
  /** The timers of the user's code while it runs in virtual time. */
  clientTimers: { readonly msToNext: number } | null = null;
  /** Lets commands in flight finish at the end of a test's wait; null outside virtual time, and in explore(). */
  completion: CommandCompletion | null = null;
  /** Whether the current test's latest advance() ended with commands in flight. */
  hasStoppedHalfway = false;
  /** Whether the user's code has run in virtual time since the latest outage began. That time may have ended. */
  wasOutageVirtual = false;
  /** Called before advance() or advanceTo() moves the clock without the option `timers`. It may throw. */
  beforeAdvance: ((call: string, durationMs: number) => void) | undefined;
  readonly #kit: KitSubset;
  readonly #virtual: TimeControl;
  /** Moves the nodes' time. It is #virtual, unless the nodes are real servers with a clock of their own. */
  readonly #control: BackendTime;
  readonly #waits = new RealTimeWaits();
  /** The pending advances outside virtual time that `suspend` would shorten, and the date it would begin at. */
  readonly #unsuspended = new Set<{ readonly fromMs: number }>();
  /** The clock mode before the first pause() or resume(); null until then. */
  #firstMode: ClockMode | null = null;
  /** Jumps to the clients' deadlines with `clock: 'skipping'`; null in other modes. */
  #skipping: SkippingClock | null = null;
  /** The clock mode to restore when virtual time ends; null unless handOver() is in effect. */
  #modeAfterHandOver: ClockMode | null = null;

  constructor(kit: KitSubset, inProgress: () => ActivityInProgress | null) {
    const { clockController, network, events } = kit;
    this.#kit = kit;
    const idleTime = new IdleTimeSkipper(kit);
    this.idle = idleTime;
    this.clockSkewWarnings = new ClockSkewWarnings(kit);
    this.deadlines = new AbsoluteDeadlines(kit);
    this.#virtual = new TimeControl(clockController);
    this.#virtual.idleTime = idleTime;
    this.#virtual.isHeld = () => this.clockSkewWarnings.hold.check();
    this.#control = kit.backend.createTime?.(inProgress) ?? this.#virtual;
    kit.log.onEvent((entry) => {
      if (beginsOutage(entry)) this.wasOutageVirtual = clockOwners.has(clockController);
    });
    clockController.advanceSync = (targetMs) => idleTime.advanceSync(targetMs);
    clockController.onShift = (byMs) => {
      network.shiftTime(byMs);
      events.shiftTimeline(byMs);
    };
    clockController.afterWork = () => {
      this.#waits.check();
      if (this.#modeAfterHandOver === null) this.#skipping?.check();
    };
  }

  get hasCommonClock(): boolean {
    return clockOwners.get(this.#kit.clockController)?.isCommon === true;
  }

  /** Whether `suspend` would have kept a command at this date of the nodes out of a pending advance(). */
  wouldSuspendAt(timeMs: number): boolean {
    return [...this.#unsuspended].some(({ fromMs }) => timeMs > fromMs);
  }

  now(): number {
    this.#kit.clockController.sync();
    return this.#control.nowMs;
  }

  /** Advances the clock for the library's own operations, without waiting for clients' commands in flight. */
  async advance(duration: Duration, options: AdvanceOptions = {}): Promise<void> {
    await this.#advanceBy(toMilliseconds(duration, 'advance(duration)'), options);
  }

  /** Implements the public advance(), which in virtual time also lets commands in flight finish. */
  async advanceAndComplete(duration: Duration, options: AdvanceOptions): Promise<void> {
    assertCanSuspend('advance()', options);
    const durationMs = toMilliseconds(duration, 'advance(duration)');
    // advance(0) ends once the clients' pending commands have completed. It does not wait for quiet sockets too,
    // because that would move the clock if a client never stops sending.
    if (durationMs === 0 && this.completion !== null) {
      await this.completion.flush();
      this.#kit.assertRunning();
    } else {
      this.#announce('advance()', durationMs, options);
      await this.#advanceBy(durationMs, options);
      await this.completion?.afterAdvance();
    }
    this.#noteEndOfAdvance();
  }

  async advanceTo(time: number | Date, options: AdvanceOptions = {}): Promise<void> {
    const call = 'advanceTo()';
    assertCanSuspend(call, options);
    const nowMs = this.now();
    // toUnixMs() rejects a number that looks like seconds instead of milliseconds. Use it only for a past
    // time, because a small number is valid if the clock began in 1970.
    const targetMs = Number(time) >= nowMs ? Number(time) : toUnixMs(call, 'its argument', time);
    if (!(targetMs >= nowMs)) {
      const skips = TestStartDates.of(this.#kit).noteOnSkips(nowMs - targetMs);
      throwInvalidArgument(
        call,
        `takes Unix milliseconds or a Date that is not in the past (now is ${nowMs}); virtual time never goes back; got ${String(time)}${skips === null ? '' : `. ${skips}`}`,
      );
    }
    if (targetMs === nowMs && this.completion !== null) return await this.advanceAndComplete(0, options);
    this.#announce(call, targetMs - nowMs, options);
    await this.#advanceBy(targetMs - nowMs, options);
    await this.completion?.afterAdvance();
    this.#noteEndOfAdvance();
  }

  #announce(call: string, durationMs: number, { timers }: AdvanceOptions): void {
    if (this.beforeAdvance === undefined || durationMs === 0 || timers !== undefined) return;
    this.#kit.clockController.sync();
    this.beforeAdvance(call, durationMs);
  }

  #noteEndOfAdvance(): void {
    this.hasStoppedHalfway = this.completion?.hasCommandsUnderWay === true;
  }

  async #advanceBy(durationMs: number, options: AdvanceOptions): Promise<void> {
    const skipsIdle = options.skipIdle ?? true;
    const hasOwner = clockOwners.has(this.#kit.clockController);
    const canSuspend =
      durationMs > 2 * SUSPEND_MARGIN_MS && options.timers === undefined && (hasOwner || this.#movesOwnClock);
    const advance = () =>
      options.suspend && canSuspend
        ? this.#virtual.advanceSuspended(durationMs, skipsIdle)
        : this.#control.advanceBy(durationMs, inStep(options), skipsIdle);
    const unsuspended = { fromMs: this.#control.nowMs + SUSPEND_MARGIN_MS };
    if (canSuspend && !hasOwner && !options.suspend) this.#unsuspended.add(unsuspended);
    try {
      await (durationMs > 0 && options.timers === undefined
        ? this.clockSkewWarnings.during(advance)
        : advance());
    } finally {
      this.#unsuspended.delete(unsuspended);
    }
    this.#kit.assertRunning();
  }

  /** False for real servers, and with `clock: 'follow'`, also while that clock is paused. */
  get #movesOwnClock(): boolean {
    return (
      this.#control === this.#virtual && (this.#firstMode ?? this.#kit.clockController.mode) !== 'follow'
    );
  }

  async next(): Promise<number> {
    const startMs = this.now();
    await this.#virtual.next();
    this.#kit.assertRunning();
    return this.#control.nowMs - startMs;
  }

  /** @param limit the limit of the wait. It grows if the wait goes on for news that is still spreading. */
  async runUntil(
    condition: AnyWaitCondition | UserCondition,
    options: WaitOptions = {},
    limit = limitFor('runUntil()', options),
  ): Promise<boolean> {
    const isUsers = condition instanceof UserCondition;
    // Only a user's own condition is checked before the clock moves. A built-in one such as 'in-sync' must
    // wait for the commands in flight to reach the nodes.
    const isExact = isUsers && this.completion !== null;
    const advance = (limitMs: number) =>
      withPredicate(this.#kit, isUsers ? condition.holds : condition, (holds) =>
        isExact
          ? this.#virtual.advanceUntil(cancellable(holds, isUsers), limitMs, inStep(options), isExact)
          : this.#control.advanceUntil(cancellable(holds, isUsers), limitMs, inStep(options)),
      );
    const advanceBy = (limitMs: number) =>
      options.timers === undefined
        ? this.clockSkewWarnings.during(
            () => this.deadlines.during(() => advance(limitMs)),
            () => isUsers && condition.isAsync,
          )
        : advance(limitMs);
    let held = await advanceBy(limit.ms);
    this.#kit.assertRunning();
    if (isUsers) return held || (await condition.holdsAfterAll());
    while (!held && limit.ms < extendedTimeoutMs(this.#kit, condition, limit.isGiven)) {
      limit.ms += EXTENSION_MS;
      held = await advanceBy(EXTENSION_MS);
      this.#kit.assertRunning();
    }
    return held;
  }

  /**
   * Wraps a user's async condition, so that time can pass while its promise is pending. The library's own
   * conditions are not wrapped, so a fast-forward waits for their result before it goes on.
   */
  userCondition(
    call: string,
    condition: () => boolean | Promise<boolean>,
    options: WaitOptions,
  ): UserCondition {
    const kit = this.#kit;
    const isVirtual = this.#control === this.#virtual;
    const read = (): number => {
      if (kit.clockController.mode !== 'manual') kit.clockController.sync();
      return isVirtual ? kit.clockController.clock.steadyMs() : this.#control.nowMs;
    };
    const startMs = read();
    // Clients that were blocked before this wait are not what the condition waits for, so their deadlines are
    // ignored.
    const earlierDeadlines = isVirtual ? clientDeadlines(kit).length : 0;
    const isNeeded = (pendingMs: number): boolean =>
      kit.isStopped ||
      options.timers !== undefined ||
      kit.topology.problem('ok') !== null ||
      clientDeadlines(kit).length > earlierDeadlines ||
      (pendingMs > CLIENT_REPLY_TIMEOUT_MS && kit.members.some(({ state }) => state === 'paused'));
    return new UserCondition(condition, timeoutOptionMs(call, options) ?? DEFAULT_WAIT_MS, {
      elapsedMs: () => read() - startMs,
      fastForward:
        isVirtual && !clockOwners.has(kit.clockController)
          ? { eventCount: () => kit.log.total, isNeeded, nextTurn: kit.clockController.socketDelivery.next }
          : null,
    });
  }

  pause(): void {
    clockOwners.get(this.#kit.clockController)?.assertCanPause?.();
    this.#firstMode ??= this.#modeAfterHandOver ?? this.#kit.clockController.mode;
    this.#skipping?.stop();
    this.#setMode('manual');
  }

  /** Whether pause() has stopped a clock that would otherwise move by itself. */
  get isPaused(): boolean {
    if (this.#firstMode === null) return false;
    if (this.#skipping !== null) return !this.#skipping.isOn;
    return (
      this.#firstMode !== 'manual' && (this.#modeAfterHandOver ?? this.#kit.clockController.mode) === 'manual'
    );
  }

  resume(): void {
    this.#firstMode ??= this.#modeAfterHandOver ?? this.#kit.clockController.mode;
    if (this.#skipping !== null) this.#skipping.start();
    else this.#setMode(this.#firstMode === 'follow' ? 'follow' : 'flowing');
  }

  #setMode(mode: ClockMode): void {
    if (this.#modeAfterHandOver !== null) this.#modeAfterHandOver = mode;
    else if (mode !== this.#kit.clockController.mode) this.#kit.clockController.setMode(mode);
  }

  /**
   * Lets only `owner` move the clock from now on.
   * @returns a function that ends this, and switches the clock to `mode`.
   */
  handOver(owner: ClockOwner, mode: ClockMode = this.#kit.clockController.mode): () => void {
    const { clockController } = this.#kit;
    this.#setMode('manual');
    this.#modeAfterHandOver = mode;
    clockOwners.set(clockController, owner);
    clockController.hasOwner = true;
    this.wasOutageVirtual = true;
    this.idle.expireOnTime(true);
    return () => {
      const nextMode = this.#modeAfterHandOver ?? mode;
      this.#modeAfterHandOver = null;
      this.clientTimers = null;
      this.completion = null;
      clockOwners.delete(clockController);
      clockController.hasOwner = false;
      if (clockController.isStopped) return;
      this.idle.expireOnTime(false);
      this.#setMode(nextMode);
      this.#skipping?.check();
    };
  }

  /** Starts `clock: 'skipping'`. */
  skip(): void {
    this.#skipping = new SkippingClock(this.#kit, this.#virtual);
  }

  /** Restores the clock mode from before the first pause() or resume(). */
  restoreFlow(): void {
    this.clockSkewWarnings.endOutage();
    if (this.#firstMode !== null) this.#setMode(this.#firstMode);
    this.#kit.clockController.returnToDate();
    this.#firstMode = null;
    this.#skipping?.start();
  }

  /** Sets the date to that of a new deployment. Timers and timeouts keep their remaining time. */
  rewind(): void {
    this.#control.forgetSkippedTime?.();
    const dates = TestStartDates.of(this.#kit);
    this.#kit.clockController.setDate(this.#kit.startContext.startTimeMs ?? dates.replayedAnchorMs);
    dates.onRewound();
    this.deadlines.onRewound();
  }

  async waitFor(
    condition: AnyWaitCondition | UserCondition,
    options: WaitOptions = {},
    explain?: () => string | undefined,
  ): Promise<number> {
    const startedAtMs = this.#control.nowMs;
    const limit = limitFor('waitFor()', options);
    if (await this.runUntil(condition, options, limit)) return this.#control.nowMs - startedAtMs;
    const limitMs = limit.ms;
    const isNamed = typeof condition === 'string';
    const what = options.what ?? (isNamed ? goalsOf(this.#kit.noun)[condition] : 'a condition');
    const reason = isNamed ? `: ${this.#kit.topology.problem(condition) ?? ''}` : '';
    const kind = this.#control === this.#virtual ? 'virtual' : 'real';
    const details = isNamed ? this.#kit.topology.longerWait?.(condition, limitMs) : explain?.();
    throw this.#kit.events.timeout(
      `waited ${limitMs} ms of ${kind} time for ${what}${reason}`,
      details ?? this.#kit.topology.obstacle?.(),
    );
  }

  async when(condition: () => boolean | Promise<boolean>, options: WhenOptions = {}): Promise<void> {
    await this.waitInRealTime(
      condition,
      () => options.what ?? 'a condition',
      timeoutOptionMs('when()', options),
    );
  }

  /**
   * Waits for a condition without a fast-forward.
   * @param what describes the condition for the timeout error.
   */
  async waitInRealTime(
    condition: () => boolean | Promise<boolean>,
    what: () => string,
    timeoutMs: number = this.#control.clientWaitTimeoutMs,
  ): Promise<void> {
    this.#kit.assertRunning();
    // The clock of idle nodes catches up with real time only when it is read.
    const read = (): number => (this.#modeAfterHandOver === null ? this.now() : this.#control.nowMs);
    const startedAtMs = read();
    if (await this.#waits.wait(condition, timeoutMs)) return;
    const virtualMs = read() - startedAtMs;
    const waited = `${timeoutMs} ms of real time (${virtualMs} ms of virtual time)`;
    throw this.#kit.events.timeout(
      `waited ${this.#modeAfterHandOver === null ? waited : `${virtualMs} ms of virtual time`} for ${what()}`,
    );
  }

  /** Rejects the pending waitInRealTime() calls, because the nodes have stopped. */
  endWaits(): void {
    this.clockSkewWarnings.endOutage();
    this.#waits.failAll(stoppedError(this.#kit));
  }

  /** Waits until the sockets have no more traffic. */
  settle(): Promise<void> {
    return this.#control.settle();
  }

  /**
   * Adds a round trip to another process to every turn of settle().
   * @returns a function that removes it.
   */
  settleWith(turn: () => Promise<void>): () => void {
    this.#virtual.turnsElsewhere.add(turn);
    return () => void this.#virtual.turnsElsewhere.delete(turn);
  }
}

/**
 * Wraps a condition so that it throws once the call is cancelled. Every backend checks it after each step, so
 * that ends the wait.
 * @param cancelsItself whether the condition's promise already rejects on cancellation.
 */
function cancellable(
  holds: () => boolean | Promise<boolean>,
  cancelsItself: boolean,
): () => boolean | Promise<boolean> {
  return () => {
    assertNotCancelled();
    const answer = holds();
    return isPromise(answer) && !cancelsItself ? unlessCancelled(answer) : answer;
  };
}

function limitFor(call: string, options: WaitOptions): { ms: number; readonly isGiven: boolean } {
  const givenMs = timeoutOptionMs(call, options);
  return { ms: givenMs ?? DEFAULT_WAIT_MS, isGiven: givenMs !== undefined };
}

function inStep({ timers }: StepOptions): FakeTimerStepper | null {
  return timers === undefined ? null : new FakeTimerStepper(timers);
}
