/**
 * Finds out why virtual time passes slowly, for the warning that a failed test gets. It only observes the loop
 * that moves the clock, so a warning cannot change a run.
 */

import { speedUpAdviceFor } from '../../../kit/components/time/remedies.js';
import { debugTrace } from '../../../runtime/debug.js';
import { localNodeUsage, realNowMs } from '../../../runtime/natives.js';
import { CHILD_PROCESS_CAUSE } from '../../waiting/real-work.js';
import type { Application } from '../application.js';
import type { DriverState, JumpObstacles } from '../driver/driver-state.js';
import type { NodeClocks } from '../driver/node-clocks.js';
import {
  BLOCKING_SLEEP_CAUSE,
  BUSY_WAIT_CAUSE,
  COMMAND_LOOP_CAUSE,
  CROWDED_TIMERS_CAUSE,
  causeGroupOf,
  describeRealSpeed,
  EARLIER_TIMER_CAUSE,
  IMMEDIATE_LOOP_CAUSE,
  LONG_COMPUTATION_CAUSE,
  MESSAGE_LOOP_CAUSE,
  RECONNECT_LOOP_CAUSE,
  type SlowCause,
  TRAFFIC_LOOP_CAUSE,
  WORK_LOOP_CAUSE,
} from './causes.js';
import { BusyPeriod, HeldTimeTotal, SlowReplyTotal, SlowSleepTotals, StallTotal } from './totals.js';

/**
 * The real time after which a slow clock can explain a failure. It is shorter than most runners' timeouts, which
 * say nothing about the cause.
 */
const WARN_AFTER_MS = 2500;
/**
 * After this much time at real speed, the detection of loops that poll for an expiry starts over. A shorter
 * period, as for a database query, can be part of such a loop.
 */
const MAX_PASS_MS = 250;
/**
 * After this many rounds of the clock driver's loop with commands, a slow-clock warning blames a loop of
 * commands instead of the work between two sleeps.
 */
const LOOPING_ROUNDS = 20;
/**
 * Commands count as endless traffic after this many rounds of the clock driver's loop without idling. A burst
 * such as a reconnect is shorter.
 */
const TRAFFIC_ROUNDS = 2000;
/**
 * How many rounds of the clock driver's loop pass between two checks whether a busy loop delays a client.
 * Each check visits every client.
 */
const ROUNDS_PER_CHECK = 200;

export class SpeedObserver {
  readonly #nodes: NodeClocks;
  readonly #application: Application;
  readonly #driver: DriverState;
  readonly #report = (cause: SlowCause, realMs: number): void => {
    if (realMs >= WARN_AFTER_MS) this.warnOf(cause);
  };
  readonly #earlierTimers = new HeldTimeTotal();
  /**
   * The real time for which continuous Redis commands have kept the clock from jumping during a call such as
   * advance().
   */
  readonly #traffic = new HeldTimeTotal();
  /** How many commands the nodes had received when that traffic began. Without more, it consists of connection attempts. */
  #commandsBeforeLoop = 0;
  /** The real time for which all code has waited, and only another clock has kept this one from jumping. */
  readonly #tied = new HeldTimeTotal();
  readonly #stalls = new StallTotal();
  readonly #slowSleeps = new SlowSleepTotals(this.#report);
  readonly #slowReplies = new SlowReplyTotal(this.#report);
  /**
   * Adds up the real time spent waiting for expiries. A loop around exec() that polls for a key to expire has
   * neither a timer nor a blocked client.
   */
  readonly #slowExpiries = new SlowSleepTotals(this.#report);
  /** Why the clock is running at real speed now, although the test has not asked for that. */
  #cause: SlowCause | undefined;
  /** The real time since which the clock has run at real speed without the test asking for that. */
  #slowSinceMs: number | null = null;
  /** The real time since which postMessage() calls have moved the clock. */
  #messagingSinceMs: number | null = null;
  #seenMessages = 0;
  #busyPeriod: BusyPeriod | null = null;
  /** Whether no bytes were in flight before the present move of the clock. */
  #wasSilent = false;
  #toExpiryMs: number | null = null;
  /** The latest line printed for NODE_DEBUG, kept to avoid printing it twice in a row. */
  #explanation = '';

  constructor(nodes: NodeClocks, application: Application, driver: DriverState) {
    this.#nodes = nodes;
    this.#application = application;
    this.#driver = driver;
    application.heldTime.clear();
    application.expiryPolls.clear();
    application.slowClock.warnings.held.clear();
  }

  warnOf(cause: SlowCause): void {
    // The wait for an outage to end between tests gets no warning: no test has asked for it, and it has its
    // own limit.
    if (this.#nodes.kits.some(({ lifecycle }) => lifecycle.isEndingOutage)) return;
    const { slowClock } = this.#application;
    slowClock.isExplained = true;
    slowClock.warnings.add(causeGroupOf(cause), () => {
      // Do not suggest options such as `suspend` while the clock runs at real speed. They would not remove the
      // cause, for which the warning has its own advice.
      const remedies = this.#driver.isFlowing ? [] : speedUpAdviceFor(this.#nodes.kits);
      const text = [describeRealSpeed(cause), ...remedies].join(' ');
      return `${this.#driver.options.isWholeFile ? 'virtual time' : 'inVirtualTime()'}: ${text}`;
    });
    // That is a timeout too, and a runner that has none would never end the test.
    if (cause.kind === 'used-up-timeout') slowClock.warnings.print();
  }

  /** A turn of the event loop has ended. */
  onTurn(): void {
    const { clock, slowClock } = this.#application;
    const { busyWaitMs, isComputing } = clock;
    if (isComputing) this.#report(LONG_COMPUTATION_CAUSE, busyWaitMs);
    else if (busyWaitMs > 0) {
      slowClock.busyWaitsMs += busyWaitMs;
      this.#report(BUSY_WAIT_CAUSE, slowClock.busyWaitsMs);
    }
    if (slowClock.blockingSleepsMs < WARN_AFTER_MS) return;
    this.warnOf(BLOCKING_SLEEP_CAUSE);
    slowClock.blockingSleepsMs = 0;
  }

  /**
   * Called in each iteration of the clock driver's loop, once it has decided whether the clock stops, jumps
   * or runs at real speed.
   * @param isSpinning whether the application is in a busy loop.
   */
  onRound(obstacles: JumpObstacles, isSpinning: boolean): void {
    this.#cause = blame(obstacles);
    this.#watchHold(obstacles);
    this.#watchRealSpeed();
    // In a whole file, the note on a timeout names the other clock.
    if (this.#driver.options.isWholeFile) this.#attributeRound(obstacles, isSpinning);
    else this.#watchTie(obstacles);
    this.#slowReplies.onRound(this.#cause);
    if (debugTrace.enabled) this.#explain(obstacles);
  }

  onHoldEnded(): void {
    this.#stalls.end();
  }

  /** Called repeatedly while the clock runs at real speed, with the time for which it has done so. */
  onFlow(realMs: number): void {
    if (realMs > MAX_PASS_MS) this.#application.expiryPolls.clear();
  }

  beforeTimers({ demand }: JumpObstacles): void {
    const cause = demand?.kind === 'used-up-timeout' ? demand : this.#cause;
    if (cause === undefined && this.#slowSleeps.isEmpty) return;
    this.#slowSleeps.onRound(cause, this.#application.clock.monotonicMs, this.#driver.msToNextWakeUp);
  }

  onExchange(): void {
    const { expiryPolls } = this.#application;
    if (this.#driver.isFlowing) expiryPolls.clear();
    else this.#report(COMMAND_LOOP_CAUSE, expiryPolls.onExchange(this.#nodes));
    const isLooping = this.#driver.rounds > TRAFFIC_ROUNDS && !this.#driver.isFlowing;
    const { commandCount } = localNodeUsage;
    if (!isLooping) this.#commandsBeforeLoop = commandCount;
    this.#report(
      commandCount > this.#commandsBeforeLoop ? TRAFFIC_LOOP_CAUSE : RECONNECT_LOOP_CAUSE,
      this.#traffic.count(isLooping && Number.isFinite(this.#nodes.msToNextWait)),
    );
  }

  /**
   * Warns if a whole file has spent too much real time waiting for the clock. Called after each measurement.
   */
  onWaited(): void {
    const { slowClock } = this.#application;
    if (slowClock.isExplained || !slowClock.hasWaitedTooLong) return;
    const { cause, slowMs, lateMs } = slowClock;
    if (cause.kind !== 'work-loop' || slowMs > this.#driver.options.maxHoldMs)
      this.#report(cause, Math.max(slowMs, lateMs));
  }

  /**
   * Called for each round of the clock driver's loop in which the application was busy.
   * @param movesInSmallSteps whether the clock moves only by the steps that the driver adds for busy code.
   */
  onBusyRound(movesInSmallSteps: boolean, hasExchanged: boolean): void {
    this.#busyPeriod = movesInSmallSteps ? (this.#busyPeriod ?? new BusyPeriod()) : null;
    if (this.#busyPeriod === null) return;
    this.#busyPeriod.onRound(hasExchanged);
    if (this.#driver.rounds % ROUNDS_PER_CHECK === 0 && this.#driver.isTimeAwaited)
      this.#report(IMMEDIATE_LOOP_CAUSE, this.#busyPeriod.realMs);
  }

  /** Called when a loop of postMessage() calls moves the clock. */
  onMessageTime(): void {
    this.#messagingSinceMs ??= realNowMs();
    if (this.#driver.isTimeAwaited) this.#report(MESSAGE_LOOP_CAUSE, realNowMs() - this.#messagingSinceMs);
  }

  onQuiet(): void {
    this.#messagingSinceMs = null;
    this.#traffic.clear();
  }

  /**
   * Called after a jump of the clock.
   * @param toWakeUpMs the time from the start of the jump until the next timer or the end of a wait.
   * @param toWaitMs the time from the start of the jump until a wait such as advance() ends.
   */
  onJumped(durationMs: number, toWakeUpMs: number, toWaitMs: number): void {
    this.#application.expiryPolls.clear();
    if (!debugTrace.enabled) return;
    const goal = Number.isFinite(toWakeUpMs)
      ? `${toWakeUpMs === toWaitMs ? 'a wait of the handle ends' : 'the next timer is due'} in ${toWakeUpMs} ms`
      : 'no timer is pending, so only the nodes can go on';
    debugTrace('the clock jumped %d ms, because all code was waiting: %s', durationMs, goal);
  }

  beforeAdvance(): void {
    this.#wasSilent = !this.#application.connections.hasPending;
    this.#toExpiryMs = this.#flowsForChild || !this.#slowExpiries.isEmpty ? this.#nodes.msToNextExpiry : null;
  }

  onAdvanced(startMs: number, passedMs: number): void {
    const { connections, heldTime } = this.#application;
    if (this.#wasSilent) this.#slowReplies.onAdvanced(passedMs, connections.hasPending);
    if (this.#toExpiryMs !== null) {
      this.#slowExpiries.onRound(
        this.#flowsForChild ? CHILD_PROCESS_CAUSE : undefined,
        startMs,
        this.#toExpiryMs,
      );
      this.#slowExpiries.onRound(undefined, startMs + passedMs, this.#toExpiryMs - passedMs);
    }
    heldTime.onAdvanced(passedMs);
  }

  get #flowsForChild(): boolean {
    return this.#cause?.kind === 'child';
  }

  #watchHold({ holding, isHeld, demand }: JumpObstacles): void {
    const { connections, heldTime } = this.#application;
    const { maxHoldMs } = this.#driver.options;
    if (
      demand === null &&
      holding.length > 0 &&
      (connections.hasPending || this.#driver.msToNextWakeUp < maxHoldMs)
    )
      this.#report(WORK_LOOP_CAUSE, this.#stalls.onDelay(holding, isHeld));
    // Warn if many short stops of the clock for I/O add up. `maxHold` does not limit them, because it starts
    // anew after each Redis command or sleep in between.
    if (isHeld && holding.some(({ kind, isIntended }) => isIntended !== true && kind !== 'earlier-timer'))
      this.#report(WORK_LOOP_CAUSE, heldTime.lagMs - maxHoldMs);
    heldTime.count(isHeld);
    this.#report(
      EARLIER_TIMER_CAUSE,
      this.#earlierTimers.count(isHeld && holding.some(({ kind }) => kind === 'earlier-timer')),
    );
  }

  #watchTie({ demand, work, peers }: JumpObstacles): void {
    const isTied = demand?.kind === 'other-clock';
    const isIdle =
      this.#driver.rounds === 0 && work.length === 0 && peers.every(({ kind }) => kind !== 'database');
    const realMs = this.#tied.count(isTied && isIdle);
    if (isTied) this.#report(demand, realMs);
  }

  #watchRealSpeed(): void {
    if (this.#cause === undefined) {
      this.#slowSinceMs = null;
      return;
    }
    this.#slowSinceMs ??= realNowMs();
    if (realNowMs() - this.#slowSinceMs < WARN_AFTER_MS) return;
    this.warnOf(this.#cause);
    // Restart the measurement, so that the next cause of a slow clock is not blamed for this period.
    this.#slowSinceMs = null;
  }

  /** Chooses the cause that the slow-clock warning blames for the real time until the next call. */
  #attributeRound({ isHeld }: JumpObstacles, isSpinning: boolean): void {
    const { slowClock, messages } = this.#application;
    if (this.#cause !== undefined) slowClock.onRound(this.#cause);
    else if (isHeld) slowClock.onRound(WORK_LOOP_CAUSE);
    else if (isSpinning)
      slowClock.onRound(messages > this.#seenMessages ? MESSAGE_LOOP_CAUSE : IMMEDIATE_LOOP_CAUSE);
    else slowClock.onRound(this.#driver.rounds > LOOPING_ROUNDS ? COMMAND_LOOP_CAUSE : CROWDED_TIMERS_CAUSE);
    this.#seenMessages = messages;
  }

  #explain({ demand, holding, work, peers, isHeld }: JumpObstacles): void {
    const cause = demand ?? holding[0] ?? work[0] ?? peers[0];
    const explanation =
      cause === undefined
        ? ''
        : `${isHeld ? 'stands still' : 'runs at real speed'}, because of ${cause.what}`;
    if (explanation !== this.#explanation && explanation !== '') debugTrace('the clock %s', explanation);
    this.#explanation = explanation;
  }
}

/**
 * Chooses the cause that a warning names when the clock runs at real speed. A child process's pipes are named
 * only if the child itself is unref()ed.
 */
function blame({ holding, work, peers, demand, isHeld }: JumpObstacles): SlowCause | undefined {
  if (isHeld || demand !== null || work.length + peers.length === 0) return undefined;
  const unintended = work.filter(({ isIntended }) => isIntended !== true);
  return holding[0] ?? unintended.find(({ kind }) => kind !== 'pipe') ?? peers[0] ?? unintended[0];
}
