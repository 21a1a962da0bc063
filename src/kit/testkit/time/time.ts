/** The time of a cluster, and waiting for what happens in it. */

import { AWAKE_MS, assertCanSuspend } from '../../../api/advance-options.js';
import { assertNotCancelled, unlessCancelled } from '../../../api/calls/cancellation.js';
import type { AdvanceOptions, StepOptions, WaitOptions, WhenOptions } from '../../../api/types/time.js';
import { CLIENT_REPLY_TIMEOUT_MS, UserCondition } from '../../../api/user-condition.js';
import { invalid } from '../../../base/arguments.js';
import { isPromise } from '../../../base/at-once.js';
import { type Duration, toMilliseconds, toUnixMs } from '../../../base/duration.js';
import { limitOf } from '../../../base/limit.js';
import { TimersInStep } from '../../../server/io/fake-timers.js';
import type { ClockMode } from '../../../server/io/real-time-pump.js';
import type { BackendTime, UnderWay } from '../../backends/backend.js';
import { type Core, stopped } from '../core.js';
import { beginsOutage } from '../events/begins-outage.js';
import type { Events } from '../events/events.js';
import { RunDates } from '../repeat/run-dates.js';
import { clientDeadlines } from './client-deadlines.js';
import { type Condition, longerLimitMs, withPredicate } from './conditions.js';
import { IdleTime } from './idle-time.js';
import { RealTimeWaits } from './real-time-waits.js';
import { SkippingTime } from './skipping-time.js';
import { type ClockOwner, type CommandCompletion, clockOwners, TimeControl } from './time-control.js';
import { TwoClocks } from './two-clocks.js';

const DEFAULT_WAIT_MS = 120_000;
/** A wait that has passed its limit goes on for this long at a time, and then checks its obstacles again. */
const EXTENSION_MS = 10_000;

const goalsOf = (noun: string) => ({
  ok: `the ${noun} to be ok`,
  converged: 'all views to agree',
  'in-sync': 'all replicas to be in sync',
});

type Parts = Core & { readonly events: Events };

export class Time {
  readonly idle: IdleTime;
  readonly twoClocks: TwoClocks;
  /** The timers of the user's code while it runs in virtual time. */
  clientTimers: { readonly msToNext: number } | null = null;
  /** Lets commands in flight finish at the end of a test's wait; null outside virtual time. */
  completion: CommandCompletion | null = null;
  /**
   * Whether the current test's latest advance() ended with commands in flight. Only `strict: 'latest'` sets
   * it.
   */
  hasStoppedHalfway = false;
  /** Whether the user's code has run in virtual time since the latest outage began. That time may have ended. */
  wasOutageVirtual = false;
  readonly #kit: Parts;
  readonly #virtual: TimeControl;
  /** Moves the nodes' time. It is #virtual, unless the nodes are real servers with a clock of their own. */
  readonly #control: BackendTime;
  readonly #waits = new RealTimeWaits();
  /** The pending advances outside virtual time that `suspend` would shorten, and the date it would begin at. */
  readonly #unsuspended = new Set<{ readonly fromMs: number }>();
  /** The clock mode before the first pause() or resume(); null until then. */
  #firstMode: ClockMode | null = null;
  /** Jumps to the clients' deadlines with `clock: 'skipping'`; null in other modes. */
  #skipping: SkippingTime | null = null;
  /** The clock mode to restore when virtual time ends; null unless handOver() is in effect. */
  #modeAfterHandOver: ClockMode | null = null;

  constructor(kit: Parts, inProgress: () => UnderWay | null) {
    const { pump, network, events } = kit;
    this.#kit = kit;
    const idleTime = new IdleTime(kit);
    this.idle = idleTime;
    this.twoClocks = new TwoClocks(kit);
    this.#virtual = new TimeControl(pump);
    this.#virtual.idleTime = idleTime;
    this.#control = kit.backend.createTime?.(inProgress) ?? this.#virtual;
    kit.log.onEvent((entry) => {
      if (beginsOutage(entry)) this.wasOutageVirtual = clockOwners.has(pump);
    });
    pump.advanceSync = (targetMs) => idleTime.advanceSync(targetMs);
    pump.onShift = (byMs) => {
      network.shiftTime(byMs);
      events.shiftTimeline(byMs);
    };
    pump.afterWork = () => {
      this.#waits.check();
      if (this.#modeAfterHandOver === null) this.#skipping?.check();
    };
  }

  get hasCommonClock(): boolean {
    return clockOwners.get(this.#kit.pump)?.isCommon === true;
  }

  /** Whether `suspend` would have kept a command at this date of the nodes out of a pending advance(). */
  wouldSuspendAt(timeMs: number): boolean {
    return [...this.#unsuspended].some(({ fromMs }) => timeMs > fromMs);
  }

  now(): number {
    this.#kit.pump.sync();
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
    const flushing = durationMs === 0 ? this.completion?.flush() : null;
    if (flushing != null) await flushing;
    // Under `strict: 'latest'`, advance(0) ends once the clients' pending commands have completed. It does
    // not wait for quiet sockets too, because that would move the clock if a client never stops sending.
    if (flushing != null && this.completion?.isExact) this.#kit.assertRunning();
    else {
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
      const skips = RunDates.of(this.#kit).noteOnSkips(nowMs - targetMs);
      invalid(
        call,
        `takes Unix milliseconds or a Date that is not in the past (now is ${nowMs}); virtual time never goes back; got ${String(time)}${skips === null ? '' : `. ${skips}`}`,
      );
    }
    if (targetMs === nowMs && this.completion?.isExact) return await this.advanceAndComplete(0, options);
    await this.#advanceBy(targetMs - nowMs, options);
    await this.completion?.afterAdvance();
    this.#noteEndOfAdvance();
  }

  #noteEndOfAdvance(): void {
    this.hasStoppedHalfway = this.completion?.isExact === true && this.completion.hasCommandsUnderWay;
  }

  async #advanceBy(durationMs: number, options: AdvanceOptions): Promise<void> {
    const skipsIdle = options.skipIdle ?? true;
    const hasOwner = clockOwners.has(this.#kit.pump);
    const canSuspend =
      durationMs > 2 * AWAKE_MS && options.timers === undefined && (hasOwner || this.#movesOwnClock);
    const advance = () =>
      options.suspend && canSuspend
        ? this.#virtual.advanceSuspended(durationMs, skipsIdle)
        : this.#control.advanceBy(durationMs, inStep(options), skipsIdle);
    const unsuspended = { fromMs: this.#control.nowMs + AWAKE_MS };
    if (canSuspend && !hasOwner && !options.suspend) this.#unsuspended.add(unsuspended);
    try {
      await (durationMs > 0 && options.timers === undefined ? this.twoClocks.during(advance) : advance());
    } finally {
      this.#unsuspended.delete(unsuspended);
    }
    this.#kit.assertRunning();
  }

  /** False for real servers, and with `clock: 'follow'`, also while that clock is paused. */
  get #movesOwnClock(): boolean {
    return this.#control === this.#virtual && (this.#firstMode ?? this.#kit.pump.mode) !== 'follow';
  }

  async next(): Promise<number> {
    const startMs = this.now();
    await this.#virtual.next();
    this.#kit.assertRunning();
    return this.#control.nowMs - startMs;
  }

  /** @param limit the limit of the wait. It grows if the wait goes on for news that is still spreading. */
  async runUntil(
    condition: Condition | UserCondition,
    options: WaitOptions = {},
    limit = limitFor('runUntil()', options),
  ): Promise<boolean> {
    const isUsers = condition instanceof UserCondition;
    // Only a user's own condition is checked before the clock moves. A built-in one such as 'in-sync' must
    // wait for the commands in flight to reach the nodes.
    const isExact = isUsers && this.completion?.isExact === true;
    const advance = (limitMs: number) =>
      withPredicate(this.#kit, isUsers ? condition.holds : condition, (holds) =>
        isExact
          ? this.#virtual.advanceUntil(cancellable(holds, isUsers), limitMs, inStep(options), isExact)
          : this.#control.advanceUntil(cancellable(holds, isUsers), limitMs, inStep(options)),
      );
    const advanceBy = (limitMs: number) =>
      options.timers === undefined
        ? this.twoClocks.during(
            () => advance(limitMs),
            () => isUsers && condition.isAsync,
          )
        : advance(limitMs);
    let held = await advanceBy(limit.ms);
    this.#kit.assertRunning();
    if (isUsers) return held || (await condition.holdsAfterAll());
    while (!held && limit.ms < longerLimitMs(this.#kit, condition, limit.isGiven)) {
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
      if (kit.pump.mode !== 'manual') kit.pump.sync();
      return isVirtual ? kit.pump.clock.steadyMs() : this.#control.nowMs;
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
    return new UserCondition(condition, limitOf(call, options) ?? DEFAULT_WAIT_MS, {
      elapsedMs: () => read() - startMs,
      fastForward:
        isVirtual && !clockOwners.has(kit.pump)
          ? { eventCount: () => kit.log.total, isNeeded, nextTurn: kit.pump.socketTurns.next }
          : null,
    });
  }

  pause(): void {
    clockOwners.get(this.#kit.pump)?.assertCanPause?.();
    this.#firstMode ??= this.#modeAfterHandOver ?? this.#kit.pump.mode;
    this.#skipping?.stop();
    this.#setMode('manual');
  }

  /** Whether pause() has stopped a clock that would otherwise move by itself. */
  get isPaused(): boolean {
    if (this.#firstMode === null) return false;
    if (this.#skipping !== null) return !this.#skipping.isOn;
    return this.#firstMode !== 'manual' && (this.#modeAfterHandOver ?? this.#kit.pump.mode) === 'manual';
  }

  resume(): void {
    this.#firstMode ??= this.#modeAfterHandOver ?? this.#kit.pump.mode;
    if (this.#skipping !== null) this.#skipping.start();
    else this.#setMode(this.#firstMode === 'follow' ? 'follow' : 'flowing');
  }

  #setMode(mode: ClockMode): void {
    if (this.#modeAfterHandOver !== null) this.#modeAfterHandOver = mode;
    else if (mode !== this.#kit.pump.mode) this.#kit.pump.setMode(mode);
  }

  /**
   * Lets only `owner` move the clock from now on.
   * @returns a function that ends this, and switches the clock to `mode`.
   */
  handOver(owner: ClockOwner, mode: ClockMode = this.#kit.pump.mode): () => void {
    const { pump } = this.#kit;
    this.#setMode('manual');
    this.#modeAfterHandOver = mode;
    clockOwners.set(pump, owner);
    pump.hasOwner = true;
    this.wasOutageVirtual = true;
    this.idle.expireOnTime(true);
    return () => {
      const nextMode = this.#modeAfterHandOver ?? mode;
      this.#modeAfterHandOver = null;
      this.clientTimers = null;
      this.completion = null;
      clockOwners.delete(pump);
      pump.hasOwner = false;
      if (pump.isStopped) return;
      this.idle.expireOnTime(false);
      this.#setMode(nextMode);
      this.#skipping?.check();
    };
  }

  /** Starts `clock: 'skipping'`. */
  skip(): void {
    this.#skipping = new SkippingTime(this.#kit, this.#virtual);
  }

  /** Restores the clock mode from before the first pause() or resume(). */
  restoreFlow(): void {
    this.twoClocks.endOutage();
    if (this.#firstMode !== null) this.#setMode(this.#firstMode);
    this.#kit.pump.returnToDate();
    this.#firstMode = null;
    this.#skipping?.start();
  }

  /** Sets the date to that of a new deployment. Timers and timeouts keep their remaining time. */
  rewind(): void {
    this.#control.forgetSkippedTime?.();
    const dates = RunDates.of(this.#kit);
    this.#kit.pump.setDate(this.#kit.foundation.startTimeMs ?? dates.replayedAnchorMs);
    dates.onRewound();
  }

  async waitFor(
    condition: Condition | UserCondition,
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
    await this.waitInRealTime(condition, () => options.what ?? 'a condition', limitOf('when()', options));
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
    this.twoClocks.endOutage();
    this.#waits.failAll(stopped(this.#kit));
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
  const givenMs = limitOf(call, options);
  return { ms: givenMs ?? DEFAULT_WAIT_MS, isGiven: givenMs !== undefined };
}

function inStep({ timers }: StepOptions): TimersInStep | null {
  return timers === undefined ? null : new TimersInStep(timers);
}
