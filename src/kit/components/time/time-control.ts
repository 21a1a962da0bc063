/**
 * Fast-forwards the clock: it runs due timers in order, and lets clients react whenever sockets had traffic.
 */

import type { Socket } from 'node:net';
import { SUSPEND_MARGIN_MS } from '../../../api/advance-options.js';
import { assertNotCancelled } from '../../../api/calls/cancellation.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { keepProcessAliveUntil, nextLoopTurn, startRealTimer } from '../../../runtime/natives.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { sharedSocketOrder } from '../../../server/io/socket-order.js';
import type { BackendTime, SyncedFakeTimers } from '../../backends/backend.js';
import type { IdleTimeSkipper } from './idle-time.js';

/**
 * The number of event loop turns without traffic after which no data is in flight on loopback sockets. In
 * measurements, one was enough.
 */
const QUIET_TURNS = 2;
/**
 * The most turns of the event loop to wait for quiet sockets, since a client may never stop sending. Data
 * that was already sent needs one turn per 64 KiB, and each further round trip needs two. The limit counts
 * turns instead of time, so that it means the same on a slow machine. On a fast one, it amounts to 10 to 30
 * ms with a client that writes all the time.
 */
const MAX_TURNS = 200;
/** Replaces MAX_TURNS for the rest of a fast-forward, once a client has turned out never to be idle. */
const NEVER_IDLE_TURNS = 8;
/**
 * The number of clock steps after which a fast-forward yields to the event loop, even without socket traffic.
 */
const INSTANTS_PER_TURN = 500;
/** The longest virtual time between two checks of a condition. It is also checked after every timer. */
const CONDITION_POLL_MS = 100;
/** The maximum number of steps when the fake timers do not expose their next due time. */
const MAX_FIXED_STEPS = 1000;
/**
 * An advance with the option `suspend` lets the application run for a minute plus this time before it
 * suspends it. Periodic jobs often begin at exactly one minute, and this lets them finish.
 */
const GRACE_MS = 750;
/** The last moment that a Date can be, in the year 275760. */
const LAST_MS = 8.64e15;
/**
 * A shared promise for steps that need not wait. Awaiting `undefined` creates one more promise, and before
 * Node.js 24 each one runs the async hooks that track pending calls.
 */
const RESOLVED = Promise.resolve();

/**
 * A driver that moves the clock in place of TimeControl, as in inVirtualTime(). Its waits resolve once the
 * clients have reacted.
 */
export interface ClockOwner {
  /** Whether several processes share this clock, as under the `run` command. */
  readonly isCommon?: boolean;
  /** Whether a pending sleep() is long enough for `suspend` to shorten it. */
  readonly couldSuspend: boolean;
  /**
   * Resolves after `durationMs` of virtual time.
   * @param endsAtTraffic whether it may end as soon as a node has written, before the client reacts.
   */
  sleep(durationMs: number, skipsIdle: boolean, endsAtTraffic?: boolean): Promise<void>;
  /** Like sleep(), but the application gets neither timers nor replies meanwhile. */
  suspend(durationMs: number, skipsIdle: boolean): Promise<void>;
  /** Resolves after the next timer of the nodes or the clients, or after `limitMs`. */
  nextInstant(limitMs: number): Promise<void>;
  /** Tells a common clock of a connection that this process opens to one of the others. Call it before the socket connects. */
  followClient?(socket: Socket): void;
  /** Throws if the clock cannot stand still. */
  assertCanPause?(): void;
}

/**
 * Waits return at their exact time, even with commands in flight. Those finish first only in advance(0), or if a
 * timer fires at the very end of an advance.
 */
export interface CommandCompletion {
  /** Whether commands or replies are in transit. A blocked command is not. */
  readonly hasCommandsUnderWay: boolean;
  /** Lets clients send their queued commands and receive the replies. It runs at the start of advance(0). */
  flush(): Promise<void>;
  /** @returns null if there is nothing to wait for. */
  afterAdvance(): Promise<void> | null;
}

/**
 * The driver of each clock that is in virtual time. TimeControl waits for it instead of moving the clock
 * itself.
 */
export const clockOwners = new WeakMap<ClockController, ClockOwner>();

/** How often a wait that runs at real speed checks its condition. */
const REAL_POLL_MS = 10;

export class TimeControl implements BackendTime {
  /** The default timeout, in real time, of waits for clients such as whenCommand(). */
  readonly clientWaitTimeoutMs: number = 5000;
  /** Skips idle time; null: every heartbeat runs. */
  idleTime: IdleTimeSkipper | null = null;
  /**
   * Functions that each wait for one turn of the event loop in another process or thread that has clients.
   */
  readonly turnsElsewhere = new Set<() => Promise<void>>();
  /** Asked before each step of advanceUntil(): whether that step must run at real speed. */
  isHeld: () => boolean = () => false;
  readonly #clockController: ClockController;
  #sinceTurn = 0;
  #mostTurns = MAX_TURNS;
  #advances = 0;
  /**
   * The monotonic time at which the pending advances end. An advance that begins during another continues
   * from there.
   */
  #targetMs = 0;

  constructor(clockController: ClockController) {
    this.#clockController = clockController;
  }

  get nowMs(): number {
    return this.#clockController.clock.nowMs();
  }

  /**
   * Moves virtual time forward, firing every timer on the way.
   * @param timers fake timers to advance in step.
   * @param skipsIdle whether to skip idle time.
   * @throws RedisTestClusterError INVALID_ARGUMENT if the target is beyond the range of Date.
   */
  async advanceBy(
    durationMs: number,
    timers: SyncedFakeTimers | null = null,
    skipsIdle = false,
  ): Promise<void> {
    this.#clockController.reachOwner();
    assertBeforeTheEnd(this.nowMs + this.#pendingMs, durationMs);
    const owner = clockOwners.get(this.#clockController);
    if (owner !== undefined && timers === null) return await owner.sleep(durationMs, skipsIdle);
    await this.#begin(timers);
    if (owner !== undefined && timers !== null)
      return void (await this.#sleepInStep(owner, Math.floor(durationMs), timers, undefined, skipsIdle));
    const targetMs = this.nowMs + this.#extendTarget(durationMs);
    await this.#withTimelyExpiry(() =>
      timers === null
        ? this.#advance(targetMs, skipsIdle, goesOnUnlessCancelled)
        : this.#advanceInStep(targetMs, timers, undefined, skipsIdle),
    );
    await this.settle(timers);
  }

  /** Like advanceBy(), but the application runs only in the first and the last minute. */
  advanceSuspended(durationMs: number, skipsIdle: boolean): Promise<void> {
    const owner = clockOwners.get(this.#clockController);
    return owner === undefined
      ? this.#suspendClients(durationMs, skipsIdle)
      : this.#suspendApplication(owner, durationMs, skipsIdle);
  }

  /**
   * Outside virtual time, the application's timers are real, and only the nodes' replies drive its polls. So
   * the nodes stop reading from their clients. The event loop keeps turning, so that the call can be
   * cancelled, and nodes that talk over sockets still hear each other.
   */
  async #suspendClients(durationMs: number, skipsIdle: boolean): Promise<void> {
    const clockController = this.#clockController;
    assertBeforeTheEnd(this.nowMs + this.#pendingMs, durationMs);
    await this.#begin(null);
    const endMs = clockController.clock.steadyMs() + this.#extendTarget(durationMs);
    const advanceTo = async (steadyMs: number): Promise<void> => {
      const leftMs = steadyMs - clockController.clock.steadyMs();
      if (leftMs > 0) await this.#advance(this.nowMs + leftMs, skipsIdle, goesOnUnlessCancelled);
      await this.settle();
    };
    await this.#withTimelyExpiry(async () => {
      await advanceTo(endMs - durationMs + SUSPEND_MARGIN_MS + GRACE_MS);
      await sharedSocketOrder(clockController).suspendDuring(() => advanceTo(endMs - SUSPEND_MARGIN_MS));
      await this.settle();
      await advanceTo(endMs);
    });
  }

  async #suspendApplication(owner: ClockOwner, durationMs: number, skipsIdle: boolean): Promise<void> {
    const clockController = this.#clockController;
    clockController.sync();
    assertBeforeTheEnd(this.nowMs, durationMs);
    // The remaining time is computed anew after each phase: a flowing clock can overshoot, and virtual time
    // can end.
    const endMs = clockController.clock.steadyMs() + durationMs;
    const leftMs = (): number =>
      clockController.isStopped || clockOwners.get(clockController) !== owner
        ? 0
        : endMs - clockController.clock.steadyMs();
    await owner.sleep(SUSPEND_MARGIN_MS + GRACE_MS, skipsIdle);
    if (leftMs() > SUSPEND_MARGIN_MS) await owner.suspend(leftMs() - SUSPEND_MARGIN_MS, skipsIdle);
    if (leftMs() > 0) await owner.sleep(leftMs(), skipsIdle);
  }

  /**
   * Moves virtual time forward until the condition holds.
   * @param isExact in virtual time, keeps the clock from moving before the first check or after the limit.
   * @returns true when it held within `limitMs` of virtual time.
   */
  async advanceUntil(
    condition: () => boolean | Promise<boolean>,
    limitMs: number,
    timers: SyncedFakeTimers | null = null,
    isExact = false,
  ): Promise<boolean> {
    const clockController = this.#clockController;
    await (isExact ? clockOwners.get(clockController)?.nextInstant(0) : this.#begin(timers));
    const startMs = clockController.clock.steadyMs();
    if (await condition()) return true;
    const leftMs = limitMs - (clockController.clock.steadyMs() - startMs);
    const targetMs = Math.min(Math.floor(this.nowMs + leftMs), LAST_MS);
    if (timers !== null) {
      const owner = clockOwners.get(clockController);
      return await (owner === undefined
        ? this.#advanceInStep(targetMs, timers, condition)
        : this.#sleepInStep(owner, targetMs - this.nowMs, timers, condition));
    }
    const { clock } = clockController;
    const endMs = clock.steadyMs() + targetMs - this.nowMs;
    while (clock.steadyMs() < endMs && !clockController.isStopped) {
      if (this.isHeld()) {
        await keepProcessAliveUntil(new Promise<void>((wake) => startRealTimer(REAL_POLL_MS, wake)));
        clockController.sync();
        if (await condition()) return true;
        continue;
      }
      const { traffic } = clockController;
      // Check the condition at least every CONDITION_POLL_MS. It may depend on the time alone, and the nodes'
      // next timer can be up to a second away.
      const latestMs = this.nowMs + Math.min(endMs - clock.steadyMs(), CONDITION_POLL_MS);
      const owner = clockOwners.get(clockController);
      if (owner === undefined) clockController.jumpTo(Math.min(latestMs, clock.nextDueAtMs() ?? latestMs));
      await (owner?.nextInstant(latestMs - this.nowMs) ?? this.#afterInstant(traffic));
      let answer = condition();
      if (answer === false && owner === undefined && this.idleTime !== null)
        answer = this.idleTime.runUntil(condition, this.nowMs + endMs - clock.steadyMs());
      if (answer !== false && (await answer)) return true;
    }
    if (!isExact) await this.settle();
    return condition();
  }

  /** Advances towards `targetMs` for as long as `goesOn()` returns true. */
  async approach(targetMs: number, goesOn: () => boolean): Promise<void> {
    await this.#withTimelyExpiry(() => this.#advance(targetMs, true, goesOn));
    await this.settle();
  }

  /** Moves to the next virtual timer and runs all that is due then. @returns false when there is none. */
  async next(): Promise<boolean> {
    await this.#begin(null);
    const { traffic, clock } = this.#clockController;
    const owner = clockOwners.get(this.#clockController);
    if (owner !== undefined) {
      const dueAtMs = clock.nextDueAtMs();
      if (dueAtMs !== null) await owner.nextInstant(dueAtMs - this.nowMs);
      return dueAtMs !== null;
    }
    if (!this.#clockController.runNextInstant(Number.POSITIVE_INFINITY)) return false;
    await this.#afterInstant(traffic);
    return true;
  }

  /**
   * Waits until the sockets have no more traffic. It also waits if none is open, because a client may be
   * connecting.
   */
  async settle(timers: SyncedFakeTimers | null = null): Promise<void> {
    const owner = clockOwners.get(this.#clockController);
    if (owner !== undefined) return await owner.sleep(0, true);
    this.#sinceTurn = 0;
    let quietTurns = 0;
    let { traffic } = this.#clockController;
    let turns = 0;
    for (; quietTurns < QUIET_TURNS && turns < this.#mostTurns; turns++) {
      await this.#clockController.socketDelivery.next();
      for (const turn of this.turnsElsewhere) await turn();
      // Runs due fake timers, for a client that writes in a faked setImmediate. The check comes first,
      // because advancing them takes milliseconds.
      if (timers !== null && isDueNow(timers)) await timers.advance(0);
      quietTurns = this.#clockController.traffic === traffic ? quietTurns + 1 : 0;
      traffic = this.#clockController.traffic;
    }
    if (turns === MAX_TURNS) this.#mostTurns = NEVER_IDLE_TURNS;
    this.#clockController.sync();
  }

  async #begin(timers: SyncedFakeTimers | null): Promise<void> {
    this.#mostTurns = MAX_TURNS;
    await this.settle(timers);
    assertNotCancelled();
  }

  /**
   * Advances the nodes and the fake timers together. It runs the earlier of the two clocks' next events, and
   * lets sockets settle after traffic. Each move of fake time costs a loop turn, so it happens only when
   * observable: at a fake timer, after a client got data, and at the end.
   */
  async #advanceInStep(
    targetMs: number,
    timers: SyncedFakeTimers,
    condition?: () => boolean | Promise<boolean>,
    skipsIdle = false,
  ): Promise<boolean> {
    const startMs = this.nowMs;
    const totalMs = Math.floor(targetMs - startMs);
    const fixedStepMs = Math.max(1, Math.ceil(totalMs / MAX_FIXED_STEPS));
    let fakeMs = 0;
    for (let elapsedMs = 0; elapsedMs < totalMs && !this.#clockController.isStopped; ) {
      assertNotCancelled();
      const toFake = timers.msToNext();
      const fakeDueMs = toFake === null ? totalMs : fakeMs + (toFake ?? fixedStepMs);
      // A clock that follows the faked Date advances with it.
      const follows = this.#clockController.mode === 'follow';
      const stopMs = Math.min(totalMs, Math.max(elapsedMs + 1, Math.ceil(fakeDueMs)));
      const { traffic } = this.#clockController;
      if (follows || condition !== undefined) {
        const ownDueMs = (this.#clockController.clock.nextDueAtMs() ?? targetMs) - startMs;
        elapsedMs = Math.min(stopMs, Math.max(elapsedMs + 1, ownDueMs));
        if (!follows) this.#clockController.jumpTo(startMs + elapsedMs);
      } else {
        this.#step(startMs + stopMs, skipsIdle);
        elapsedMs = Math.min(stopMs, this.nowMs - startMs);
      }
      const isSeen = this.#clockController.traffic !== traffic;
      if (isSeen || follows || elapsedMs >= fakeDueMs || elapsedMs === totalMs) {
        await timers.advance(elapsedMs - fakeMs);
        fakeMs = elapsedMs;
        this.#clockController.sync();
        await this.settle(timers);
      }
      if (condition !== undefined && (await condition())) {
        if (fakeMs < elapsedMs) await timers.advance(elapsedMs - fakeMs);
        return true;
      }
    }
    return condition === undefined || (await condition());
  }

  /**
   * Advances the nodes and the test's fake timers together while `owner` moves the clock, as in
   * inVirtualTime(). The fake timers catch up with the nodes' clock before a client can react to a reply.
   */
  async #sleepInStep(
    owner: ClockOwner,
    totalMs: number,
    timers: SyncedFakeTimers,
    condition?: () => boolean | Promise<boolean>,
    skipsIdle = false,
  ): Promise<boolean> {
    const { clock } = this.#clockController;
    const startMs = clock.steadyMs();
    const fixedStepMs = Math.ceil(totalMs / MAX_FIXED_STEPS);
    for (let fakeMs = 0; fakeMs < totalMs && !this.#clockController.isStopped; ) {
      assertNotCancelled();
      const toFake = timers.msToNext();
      const stepMs = toFake === null ? totalMs : Math.max(1, Math.ceil(toFake ?? fixedStepMs));
      const stopMs = Math.min(totalMs, fakeMs + stepMs);
      // Compute what is left from the nodes' clock, which may have moved while the last advance of the fake
      // timers was awaited.
      const leftMs = startMs + stopMs - clock.steadyMs();
      if (leftMs > 0)
        await (condition === undefined
          ? owner.sleep(leftMs, skipsIdle, true)
          : owner.nextInstant(Math.min(leftMs, CONDITION_POLL_MS)));
      const reachedMs = Math.min(stopMs, clock.steadyMs() - startMs);
      if (reachedMs < stopMs) timers.skip(reachedMs - fakeMs);
      else await timers.advance(reachedMs - fakeMs);
      fakeMs = reachedMs;
      await this.settle();
      if (condition !== undefined && (await condition())) return true;
    }
    return condition === undefined;
  }

  /** Virtual time that advances in progress still have to cover. */
  get #pendingMs(): number {
    return Math.max(0, this.#targetMs - this.#clockController.clock.steadyMs());
  }

  /** Adds an advance to those in progress. @returns the time from now to its end. */
  #extendTarget(durationMs: number): number {
    const aheadMs = this.#pendingMs + durationMs;
    this.#targetMs = this.#clockController.clock.steadyMs() + aheadMs;
    return aheadMs;
  }

  async #withTimelyExpiry(advance: () => Promise<unknown>): Promise<void> {
    this.#advances++;
    this.idleTime?.expireOnTime(true);
    try {
      await advance();
    } finally {
      if (--this.#advances === 0) {
        this.idleTime?.expireOnTime(false);
        // Forget the target time. After a cancelled advance, the next one would otherwise count from it.
        this.#targetMs = 0;
      }
    }
  }

  async #advance(targetMs: number, skipsIdle: boolean, goesOn: () => boolean): Promise<void> {
    const clockController = this.#clockController;
    // The end is in monotonic time, because the date may be shifted meanwhile.
    const endMs = clockController.clock.steadyMs() + Math.floor(targetMs) - this.nowMs;
    while (goesOn() && !clockController.isStopped) {
      const { traffic } = clockController;
      this.#step(this.nowMs + endMs - clockController.clock.steadyMs(), skipsIdle);
      if (clockController.clock.steadyMs() >= endMs) return;
      await this.#afterInstant(traffic);
    }
  }

  #step(targetMs: number, skipsIdle: boolean): void {
    const { idleTime } = this;
    if (idleTime !== null) this.#clockController.jump(() => idleTime.step(targetMs, skipsIdle));
    else if (!this.#clockController.runNextInstant(targetMs)) this.#clockController.jumpTo(targetMs);
  }

  /**
   * Lets clients react if the last clock step sent them anything.
   * @param traffic the traffic counter before that step.
   */
  #afterInstant(traffic: number): Promise<void> {
    if (this.#clockController.traffic !== traffic) return this.settle();
    if (++this.#sinceTurn < INSTANTS_PER_TURN) return RESOLVED;
    this.#sinceTurn = 0;
    return nextLoopTurn();
  }
}

function goesOnUnlessCancelled(): boolean {
  assertNotCancelled();
  return true;
}

function assertBeforeTheEnd(fromMs: number, durationMs: number): void {
  if (fromMs + durationMs <= LAST_MS) return;
  const days = Math.floor((LAST_MS - fromMs) / 86_400_000);
  throw new RedisTestClusterError(
    'INVALID_ARGUMENT',
    `virtual time ends with the range of Date, in the year 275760: it can advance by at most ${days} more days, got ${durationMs} ms`,
  );
}

/** Whether a fake timer is already due, or the fakes do not expose their timers. */
function isDueNow(timers: SyncedFakeTimers): boolean {
  const toNext = timers.msToNext();
  return toNext === 0 || toNext === undefined;
}
