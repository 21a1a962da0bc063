/**
 * Moves the clock when all code in virtual time is waiting. Each round lets the application run until it is
 * idle, then does the first of these that applies: wait for real work, deliver bytes and fire timers, end a
 * wait of the test, move the clock.
 */
import {
  keepProcessAliveUntil,
  realNowMs,
  realSetImmediate,
  startRealTimer,
} from '../../../runtime/natives.js';
import { areTimeoutsFaked, areTimersSelfAdvancing } from '../../../server/io/fake-timers.js';
import { IN_FLIGHT_CAUSE } from '../../waiting/socket-end.js';
import type { Application } from '../application.js';
import { runInApplication } from '../context.js';
import { OtherProgramWait } from '../real-work/other-programs.js';
import { RealWorkHold } from '../real-work/work-hold.js';
import { RealWorkSeries } from '../real-work/work-series.js';
import { OwnRequestDelay } from '../sockets/own-requests.js';
import { LONG_SCRIPT_CAUSE, SELF_ADVANCING_TIMERS_CAUSE, type SlowCause } from '../speed/causes.js';
import { SpeedObserver } from '../speed/observer.js';
import { TimerStarvationGuard } from '../timers/late-timers.js';
import { RECONNECT_COST_MS } from '../timers/reconnect-timers.js';
import type { DriverOptions } from './driver-options.js';
import type { DriverState, JumpObstacles } from './driver-state.js';
import { InFlightCommands } from './in-flight-commands.js';
import { SlowLoopbackWait } from './loopback-wait.js';
import type { NodeClocks } from './node-clocks.js';

/**
 * Turns of the event loop without a new callback before the clock moves. The second one runs the callbacks of closed handles: with
 * 1, a timer can overtake a 'close' event. Each further turn only makes every jump slower.
 */
const QUIET_TURNS = 2;
/**
 * The most event loop turns in one round of the clock driver's loop, even if the application keeps scheduling
 * callbacks. With half this value, replies arrive in the middle of a chain of setImmediate() calls, which
 * splits automatic pipelines. With double, a client beside a busy loop is half as fast.
 */
const MAX_TURNS = 8;
/**
 * For how many rounds of the clock driver's loop the application can stay busy before virtual time passes:
 * enough for 1,000 commands in a row. With half this value, more tests that fill a server see their clock
 * move. With double, code that polls without sleeping spins twice as long before time starts to pass for it.
 */
const FREE_ROUNDS = 2000;
/**
 * Once an application has been busy for FREE_ROUNDS, the clock moves 1 ms per this many rounds of the
 * driver's loop, so that a Redis round trip takes 0.1 ms, as on loopback. With half this value, a long series
 * of commands outlives TTLs that it would not in real time. With double, a loop that polls for a second costs
 * twice the CPU.
 */
const ROUNDS_PER_MS = 20;
/**
 * How many connection attempts of a never-idle application take no virtual time, so that opening a few
 * connections does not move the clock. Each further one takes RECONNECT_COST_MS. Counting starts after
 * FREE_ROUNDS, with at most one attempt per iteration of the driver's loop.
 */
const FREE_ATTEMPTS = 200;
/**
 * How many postMessage() calls take no virtual time. They are counted separately, because a port handles
 * 1,000 messages in one turn of the event loop, so counting turns would miss a loop of them.
 */
const FREE_MESSAGES = 100_000;
/** Beyond FREE_MESSAGES, this many messages take one virtual millisecond. A lower rate lets timeouts overtake them sooner. */
const MESSAGES_PER_MS = 100;
/**
 * Calls such as advance() return after this many busy iterations of the driver's loop, even if the
 * application is never idle. With half this value, advance() returns in the middle of a reaction of 50 round
 * trips, such as a cluster client reconnecting. With double, each step of waitFor() beside a busy client
 * costs twice the CPU.
 */
const NEVER_IDLE_ROUNDS = 200;
/**
 * Where round trips take time, calls such as kill() wait for this many of them. With half this value, they
 * return before a client has connected and subscribed. With double, each of them takes twice as long beside a
 * client that is never idle.
 */
const SETTLING_ROUND_TRIPS = 10;
/**
 * How much real time to wait before reporting that the application hangs, since work that we cannot observe
 * may still wake it. With half this value, such work fails sooner on a loaded machine. With double, Mocha's
 * timeout of 2 s comes before our report.
 */
const GRACE_MS = 1000;
/**
 * The size of the clock's first jump while no timer is pending. Each further jump is twice as long, so that a
 * hang is noticed early and a long TTL is still reached soon. Halving or doubling this value changes the
 * number of jumps by one, and the time at which a hang is reported.
 */
const FIRST_PROBE_MS = 1000;

/**
 * The rules for moving the clock when a whole test file is in virtual time. They apply while no call such as
 * inVirtualTime(), advance() or waitFor() is running.
 */
export interface FileClockPolicy {
  readonly demandForRealSpeed: SlowCause | null;
  readonly msToLimit: number;
  onAdvanced(durationMs: number): void;
  /** The clock is about to move because bytes are on their way between clients and nodes. */
  beforeTransit(durationMs: number): void;
  onDateSetBack(byMs: number): void;
  /**
   * Called when the application is idle.
   * @returns true if this check has ended a test.
   */
  check(): boolean;
  /** Fires a timeout of the runner that virtual time has reached. @returns false if there is none. */
  fireDueTimeout(): boolean;
  onStuck(): void;
}

export interface ClockDriverHost {
  readonly options: DriverOptions;
  readonly isOpen: boolean;
  /** Undefined unless a whole file is in virtual time and its rules apply now. */
  readonly filePolicy: FileClockPolicy | undefined;
  /**
   * The virtual time until the earliest timeout. Null if the clock may move only during a call such as
   * advance().
   */
  readonly msToTimeout: number | null;
  /** Why the clock must not jump, whatever the application does. */
  readonly demandForRealSpeed: SlowCause | null;
  /**
   * Whether a real-time limit has passed, so that the test's waits end without waiting for busy code to
   * become idle.
   */
  readonly isOverdue: boolean;
  /**
   * Called when the application is idle, before the clock moves. Returns true if it has ended an
   * inVirtualTime() call or a test.
   */
  check(): boolean;
  /**
   * Called after the nodes' clock has moved.
   * @param caughtUpMs the part of the move that the application's clock had already passed.
   */
  onAdvanced(durationMs: number, caughtUpMs: number): void;
  onStuck(): void;
}

export class ClockDriver implements DriverState {
  readonly observer: SpeedObserver;
  readonly completion: InFlightCommands;
  rounds = 0;
  readonly #nodes: NodeClocks;
  readonly #application: Application;
  readonly #host: ClockDriverHost;
  readonly #hold = new RealWorkHold();
  readonly #otherPrograms: OtherProgramWait;
  readonly #series: RealWorkSeries;
  /** Detects timers that a busy loop delays. Null unless a whole file is in virtual time. */
  readonly #lateTimers: TimerStarvationGuard | null;
  /**
   * How many rounds of the driver's loop have had a connection attempt since the application was last idle.
   */
  #connectingRounds = 0;
  #seenAttempts = 0;
  /** The count of postMessage() calls that is already accounted for. Only later ones move the clock. */
  #countedMessages: number;
  /** Whether postMessage() calls have moved the clock since the application was last idle. */
  #isMessaging = false;
  /** The real time since which nothing is left that could wake the application; null if something is. */
  #stuckSinceMs: number | null = null;
  #flow: { readonly realMs: number; readonly steadyMs: number } | null = null;
  /**
   * True while the clock is being moved. It prevents a nested move when an event listener calls a method of
   * the cluster or server meanwhile.
   */
  #isMoving = false;
  #probeMs = FIRST_PROBE_MS;
  /** Waits for late loopback packets. Null where the loopback interface delivers at once. */
  readonly #loopback: SlowLoopbackWait | null;

  constructor(nodes: NodeClocks, application: Application, host: ClockDriverHost) {
    this.#nodes = nodes;
    this.#application = application;
    this.#host = host;
    this.#otherPrograms = new OtherProgramWait(nodes, application);
    this.observer = new SpeedObserver(nodes, application, this);
    this.completion = new InFlightCommands(nodes, application.connections, this);
    application.timers.onDue = () => this.completion.onEvent();
    application.timers.httpServers = application.requestTimeouts;
    this.#lateTimers = host.options.isWholeFile
      ? new TimerStarvationGuard(application, this, MAX_TURNS)
      : null;
    this.#series = new RealWorkSeries(nodes, application, (deliver) => {
      if (host.isOpen && !host.options.isExploration) this.#withinTurn(deliver);
    });
    application.sockets.requestDelay = new OwnRequestDelay(application.connections.roundTripDelay, {
      roundTripMs: () => (host.isOpen ? this.#roundTripMs : 0),
      pass: (durationMs) => this.#withinTurn(() => this.#advance(Math.min(durationMs, this.#allowedMs()))),
    });
    application.slowClock.clear();
    application.timers.reconnects.clear();
    this.#countedMessages = application.messages + FREE_MESSAGES;
    this.#loopback = SlowLoopbackWait.start(nodes, application);
  }

  /** Stops watching sockets. Called once, when the period of virtual time ends. */
  close(): void {
    this.#loopback?.stop();
  }

  get options(): DriverOptions {
    return this.#host.options;
  }

  get steadyMs(): number {
    return this.#nodes.steadyMs;
  }

  get isFlowing(): boolean {
    return this.#flow !== null;
  }

  get isNeverIdle(): boolean {
    return this.rounds > NEVER_IDLE_ROUNDS || this.#isMessaging;
  }

  /**
   * Runs the driver's loop until the host has closed. While it has nothing to do, it does not keep the
   * process alive.
   */
  run(): Promise<void> {
    const nodes = this.#nodes;
    const application = this.#application;
    let quiet = 0;
    let turns = 0;
    let before = 0;
    // Callbacks instead of an async loop: with async hooks enabled, its promises would cost more than the rest of a turn.
    return new Promise((resolve, reject) => {
      const awaitTurn = (): void => {
        realSetImmediate(onTurn);
        before = application.activity + nodes.traffic;
      };
      const onTurn = (): void => {
        if (!this.#host.isOpen) {
          resolve();
          return;
        }
        if (this.#loopback?.postpones(this.#mayJumpOrEndWait(quiet + 1), onTurn)) return;
        this.observer.onTurn();
        application.clock.onTurn();
        application.timers.earlyPhases.end();
        quiet = before === application.activity + nodes.traffic ? quiet + 1 : 0;
        if (quiet === 0) this.#stuckSinceMs = null;
        if (quiet === 0 && ++turns < MAX_TURNS && !this.#needsRoundNow()) {
          awaitTurn();
          return;
        }
        turns = 0;
        this.#isMoving = true;
        try {
          const outcome = this.#round(quiet);
          if (outcome !== 'again') quiet = 0;
          if (outcome === 'sleep') this.#sleep(awaitTurn);
          else awaitTurn();
        } catch (error) {
          reject(error);
        } finally {
          this.#isMoving = false;
        }
      };
      awaitTurn();
    });
  }

  /**
   * Whether the driver may skip time, or end a wait of the test, after that many idle turns of the event
   * loop.
   */
  #mayJumpOrEndWait(quiet: number): boolean {
    return quiet >= QUIET_TURNS && (!this.isFlowing || this.#nodes.msToNextWait <= 0);
  }

  /**
   * Whether the driver must deliver bytes and fire timers now, without waiting for the application to become
   * idle.
   */
  #needsRoundNow(): boolean {
    const { clock, connections } = this.#application;
    // A blocking call or a busy script makes each turn of the event loop slow, so replies and timers must not
    // wait for several turns.
    if (clock.areNodesBehindWait || connections.hasSetAside || this.#nodes.script === 'busy') return true;
    if (!connections.hasPending) return this.#isRefusedInLoop();
    // Deliver replies at once in two cases. Under fake timers, tickAsync() fires a timer in each turn of the
    // event loop, so a timeout could come before the reply. On a clock that keeps real time, an HTTP request
    // could otherwise overtake the reply.
    return clock.keepsRealTime || areTimeoutsFaked();
  }

  /**
   * Moves the nodes' clock to the application's current time. At real speed, in a blocking call or in a busy
   * loop, the application's clock also advances within a turn of the event loop. A method of the cluster or
   * server must not find the nodes at an earlier time. An exploration keeps the order of its stored runs.
   */
  reachPresent(): void {
    const { clock } = this.#application;
    if (clock.followsRealTime || (clock.aheadMs > 0 && !this.options.isExploration))
      this.#withinTurn(() => this.#runSetAside());
  }

  /**
   * Makes the nodes run the commands that clients have sent right now. It applies only with a whole file in
   * virtual time.
   */
  runSentCommands(): void {
    if (this.options.isWholeFile) this.#withinTurn(() => this.#runSent());
  }

  #runSent(): void {
    const { clock, connections } = this.#application;
    connections.completeExchange();
    this.#nodes.runReceived();
    connections.setAsideSent(clock.monotonicMs);
    if (connections.hasSetAside) this.#runSetAside();
  }

  #runSetAside(): void {
    const { clock, connections } = this.#application;
    if (connections.deliverSetAside(this.#catchUp)) this.#nodes.runReceived();
    this.#catchUp(clock.monotonicMs);
  }

  #withinTurn(move: () => void): void {
    if (this.#isMoving || this.#nodes.isHandling) return;
    this.#application.clock.syncWithRealTime();
    this.#isMoving = true;
    try {
      runInApplication(this.#application, move);
    } finally {
      this.#isMoving = false;
    }
  }

  #sleep(wake: () => void): void {
    const sleeping = new Promise<void>((end) => {
      startRealTimer(1, () => {
        runInApplication(this.#application, wake);
        end();
      });
    });
    if (this.#nodes.msToNextWait !== Number.POSITIVE_INFINITY) void keepProcessAliveUntil(sleeping);
  }

  #round(quiet: number): 'again' | 'acted' | 'sleep' {
    const { clock, connections, sockets, timers } = this.#application;

    // Decide whether the clock stands still, runs at real speed or may jump. Look for a running Lua script
    // only if the event loop has had no idle turn, because a script keeps every turn busy.
    const script = quiet === 0 ? this.#nodes.script : null;
    const hadWork = this.#hold.hasWork;
    const obstacles = this.#findObstacles(quiet, script);
    const { holding, isHeld } = obstacles;
    this.#setSpeed(obstacles);
    this.observer.onRound(obstacles, this.#lateTimers?.isSpinning === true);

    // Hold back Redis traffic and timers during work that can finish without the nodes, such as a file read.
    if (isHeld && holding.some(({ isSelfContained }) => isSelfContained)) {
      // If a child process is connected to the nodes, run the commands sent so far. Otherwise, after a SET
      // and then a file write, the child could see the file but not yet the key.
      if (this.options.isWholeFile && sockets.remoteClients.areConnected) this.#runSent();
      return this.#hold.isBrief ? 'acted' : 'sleep';
    }

    // During advance() with `suspend`, run only the nodes. Wait for the application to be idle before
    // suspending it, because a command in flight would time out.
    if (this.#nodes.isSuspending && !isHeld && !this.isFlowing && (this.rounds === 0 || this.isNeverIdle)) {
      this.#passSuspension();
      return 'acted';
    }

    // Let the nodes' clock catch up with the application's, and then advance it until the next bytes in
    // flight arrive.
    if (connections.deliverSetAside(this.#catchUp)) this.#catchUp(clock.monotonicMs);
    if (clock.aheadMs > 0 && clock.isRunning) this.#advance(clock.aheadMs);
    if (clock.areNodesBehindWait || this.#passTransitTime()) return 'acted';
    const flowsBesideScript = script !== null && this.isFlowing;
    if (flowsBesideScript) this.#advance(this.#allowedMs());
    this.observer.beforeTimers(obstacles);
    if (flowsBesideScript && this.#endWaits()) return 'acted';

    // Fire timers and deliver bytes. If the runner's timeout is due together with a timer of the test, the
    // timeout fires first, because it was started first.
    if (clock.isRunning && timers.msToNext <= 0 && this.#host.filePolicy?.fireDueTimeout()) return 'acted';
    // Timers count whole milliseconds, so one of 1 ms can be due a microsecond after it was set. Bytes that take time
    // therefore come before the timers of their millisecond.
    const areBytesFirst = connections.roundTripDelay.roundTripMs > 0;
    let hasDelivered = areBytesFirst && this.#deliver();
    const hasFired = clock.isRunning && timers.fireDue();
    if (!areBytesFirst) hasDelivered = this.#deliver();
    const isTimerLate = this.#lateTimers?.onRound(hasFired, !hasDelivered && quiet === 0) === true;
    this.observer.onWaited();
    if (isTimerLate && !this.isFlowing && !this.#hold.hasWork) this.#advance(this.#allowedMs());

    // While the application is busy, advance the clock only in small steps. It also counts as busy right
    // after real work has ended, whose callback may have closed a handle or written to a socket.
    if (hasFired || hasDelivered || (hadWork && holding.length === 0) || quiet === 0) {
      const isRefused = this.#isRefusedInLoop();
      this.#onBusyRound(isHeld, hasDelivered);
      if (!hasFired && !hasDelivered) this.#passMessageTime(isHeld);
      this.observer.onBusyRound(
        this.rounds > FREE_ROUNDS && !isHeld && !this.isFlowing,
        hasDelivered || isRefused,
      );
      return 'acted';
    }

    // Jump once the application is idle.
    if (quiet < QUIET_TURNS) return 'again';
    this.#onQuiet();
    if (this.#endWaits()) return 'acted';
    return isHeld ? 'sleep' : this.#jump();
  }

  #findObstacles(quiet: number, script: NodeClocks['script']): JumpObstacles {
    const { isExploration, maxHoldMs } = this.options;
    this.#application.tie.onRound(this.#nodes.demandOfWaits);
    const { work, peers } = this.#otherPrograms.inspect(this.options);
    if (this.#loopback?.isUnsettled && !this.isFlowing)
      work.push({ ...IN_FLIGHT_CAUSE, isSelfContained: false });
    if (script === 'running') work.push({ ...LONG_SCRIPT_CAUSE, isSelfContained: false });
    // A script that has made its node BUSY may end only when a client kills it.
    if (script === 'busy') peers.push(LONG_SCRIPT_CAUSE);
    // Fake timers that advance by themselves post messages, so the globals are read only if there are messages.
    if (this.#application.messages > 0 && areTimersSelfAdvancing()) peers.push(SELF_ADVANCING_TIMERS_CAUSE);
    // The timers of child processes and workers are real, so stopping ours would change the order of events.
    // They stop the clock only in an exploration, whose stored runs must replay.
    const holding = isExploration ? work : work.filter(({ hasOwnClock }) => hasOwnClock !== true);
    const demand = this.#host.demandForRealSpeed;
    if (demand !== null) this.#hold.end();
    const isHeld = demand === null && this.#hold.onRound(holding, quiet > 0, maxHoldMs);
    if (!this.#hold.isOpen) this.observer.onHoldEnded();
    // A series of I/O operations that has exceeded `maxHold` counts as pending even between two operations.
    // Otherwise the clock would leave real speed in each gap, before a millisecond has passed.
    const overdue = this.#hold.overdueWork;
    return {
      work: holding.length === 0 && overdue.length > 0 ? [...work, ...overdue] : work,
      holding,
      peers,
      demand,
      isHeld,
    };
  }

  #setSpeed({ work, holding, peers, demand, isHeld }: JumpObstacles): void {
    const { clock, slowClock } = this.#application;
    const { isWholeFile } = this.options;
    if (isHeld || (work.length === 0 && peers.length === 0 && demand === null)) {
      this.#flow = null;
      clock.leaveRealTime();
      return;
    }
    // Restart the measurement of real time if the clock has stopped following it since the last call. It never
    // does during imports, where a call such as inVirtualTime() must still be able to wait at real speed.
    const isAskedInImports = clock.ignoresRealTime && demand === null;
    if (isWholeFile && !clock.followsRealTime && !isAskedInImports) this.#flow = null;
    this.#flow ??= { realMs: this.#realMs, steadyMs: this.steadyMs };
    this.observer.onFlow(this.#realMs - this.#flow.realMs);
    if (!isWholeFile) return;
    clock.followRealTime();
    // Real time that the test requested does not count as a slow clock.
    if (
      demand !== null ||
      (holding.length + peers.length === 0 && work.every(({ isIntended }) => isIntended))
    )
      slowClock.clear();
  }

  /** Real time, without the waits for other clocks. */
  get #realMs(): number {
    return realNowMs() - this.#application.clock.stoppedMs;
  }

  /** Ends the test's waits and inVirtualTime() calls that are due, and returns whether there were any. */
  #endWaits(): boolean {
    return this.#nodes.endDueWaits() || this.#host.check();
  }

  #onQuiet(): void {
    this.rounds = 0;
    this.#connectingRounds = 0;
    this.#countedMessages = this.#application.messages + FREE_MESSAGES;
    this.#isMessaging = false;
    this.observer.onQuiet();
  }

  /**
   * Advances the nodes' clock to `monotonicMs`, after a blocked thread has left it behind the application's
   * clock.
   */
  readonly #catchUp = (monotonicMs: number): void => {
    const { clock } = this.#application;
    const behindMs = (): number => clock.aheadMs - (clock.monotonicMs - monotonicMs);
    while (clock.isRunning && behindMs() > 0) this.#advance(behindMs());
  };

  #passSuspension(): void {
    if (!this.#endWaits()) this.#advance(Math.min(this.#nodes.msToNextWait, this.#msToTimeout()));
    // After a suspension, deliver the nodes' replies before the overdue timers, which include command
    // timeouts.
    else if (!this.#nodes.isSuspending) this.#deliver();
  }

  #passMessageTime(isHeld: boolean): void {
    const dueMs = Math.floor((this.#application.messages - this.#countedMessages) / MESSAGES_PER_MS);
    if (dueMs <= 0) return;
    this.#countedMessages += dueMs * MESSAGES_PER_MS;
    if (this.#endWaits() || isHeld) return;
    this.#isMessaging = true;
    this.observer.onMessageTime();
    this.#advance(Math.min(dueMs, this.#allowedMs()));
  }

  /**
   * The present length of a round trip. Bytes take no virtual time at real speed, on a frozen clock, after a
   * timeout, or while a returning advance() lets commands finish.
   */
  get #roundTripMs(): number {
    const { roundTripMs } = this.options;
    const takesTime =
      roundTripMs > 0 && !this.isFlowing && this.#application.clock.isRunning && this.#msToTimeout() > 0;
    return takesTime && !this.completion.isActive ? roundTripMs : 0;
  }

  /**
   * Advances the clock towards the arrival of the next bytes in flight.
   * @returns true if a call such as advance() was due first, and has been ended instead.
   */
  #passTransitTime(): boolean {
    const { connections, timers } = this.#application;
    const { roundTripMs } = this.options;
    connections.roundTripDelay.roundTripMs = this.#roundTripMs;
    if (!connections.hasPending) return false;
    const { msToNextArrival } = connections;
    if (msToNextArrival === 0 || timers.msToNext <= 0) return false;
    this.#nodes.prolongSettling(msToNextArrival, Math.ceil(SETTLING_ROUND_TRIPS * roundTripMs));
    if (this.#nodes.endDueWaits()) return true;
    const durationMs = Math.min(msToNextArrival, this.#allowedMs());
    this.#host.filePolicy?.beforeTransit(durationMs);
    this.#advance(durationMs);
    return false;
  }

  /** @returns whether bytes were delivered or are still on their way. */
  #deliver(): boolean {
    const { connections, work } = this.#application;
    this.#series.onGap();
    if (!connections.hasPending) return false;
    connections.exchange(work.takeShuffled());
    this.observer.onExchange();
    return true;
  }

  get #attempts(): number {
    return this.#application.connections.allAttempts;
  }

  /**
   * Whether a client retries a refused connection in a tight loop. The router refuses an attempt without any
   * I/O, so such a client would make one in every turn of the event loop.
   */
  #isRefusedInLoop(): boolean {
    const { hasPending } = this.#application.connections;
    return this.rounds > NEVER_IDLE_ROUNDS && this.#attempts > this.#seenAttempts && !hasPending;
  }

  /**
   * Resets the count of busy rounds, so that the commands of earlier tests do not make this test look like a
   * polling loop.
   */
  beginTest(): void {
    this.rounds = 0;
  }

  #onBusyRound(isHeld: boolean, hasDelivered: boolean): void {
    this.#probeMs = FIRST_PROBE_MS;
    const rounds = ++this.rounds;
    const isPolling = rounds > FREE_ROUNDS;
    const attempts = this.#attempts;
    const isReconnecting =
      attempts > this.#seenAttempts && isPolling && ++this.#connectingRounds > FREE_ATTEMPTS;
    this.#seenAttempts = attempts;
    const completion = this.completion.onBusyRound();
    if (completion === 'running') return;
    if ((completion === 'used-up' || this.#host.isOverdue) && this.#nodes.endDueWaits()) return;
    if (!isReconnecting && rounds % (isPolling ? ROUNDS_PER_MS : NEVER_IDLE_ROUNDS) !== 0) return;
    if (this.#endWaits() || isHeld) return;
    if (this.#flow !== null) this.#advance(this.#allowedMs());
    else if (isReconnecting) this.#advance(Math.min(RECONNECT_COST_MS, this.#allowedMs()));
    else if (isPolling && !(hasDelivered && this.#isPacedByRoundTrips))
      this.#advance(Math.min(1, this.#allowedMs()));
  }

  /**
   * Whether the option `roundTrip` alone moves the clock fast enough for a polling client. If so, no extra
   * time is added per iteration of the driver's loop. That is preferable, because the number of iterations
   * varies with the test's calls of advance() and waitFor().
   */
  get #isPacedByRoundTrips(): boolean {
    return this.options.roundTripMs >= 2 / ROUNDS_PER_MS;
  }

  #jump(): 'acted' | 'sleep' {
    const durationMs = this.#allowedMs();
    if (durationMs === 0) return 'sleep';
    if (this.isFlowing) {
      this.#advance(durationMs);
      return 'acted';
    }
    const { steadyMs: startMs, msToNextWakeUp } = this;
    const { msToNextWait } = this.#nodes;
    const hasGoal = msToNextWakeUp !== Number.POSITIVE_INFINITY;
    if (!hasGoal && this.#nodes.hasNothingAhead()) return this.#onStuck();
    this.#lateTimers?.onWait();
    this.observer.onWaited();
    if (hasGoal) this.#advance(durationMs);
    else if (this.#advance(Math.min(durationMs, this.#probeMs))) this.#probeMs *= 2;
    this.observer.onJumped(this.steadyMs - startMs, msToNextWakeUp, msToNextWait);
    return 'acted';
  }

  #onStuck(): 'sleep' {
    this.#stuckSinceMs ??= realNowMs();
    if (realNowMs() - this.#stuckSinceMs >= GRACE_MS) this.#host.onStuck();
    return 'sleep';
  }

  get isTimeAwaited(): boolean {
    return this.msToNextWakeUp !== Number.POSITIVE_INFINITY || this.#nodes.hasWaitingClient;
  }

  get msToNextWakeUp(): number {
    const { clock, timers } = this.#application;
    return Math.min(this.#nodes.msToNextWait, clock.isRunning ? timers.msToNext : Number.POSITIVE_INFINITY);
  }

  /**
   * How far the clock may move before the earliest timeout. If the clock may move only during calls such as
   * advance(), the result is infinite during such a call, and otherwise 0.
   */
  #msToTimeout(): number {
    return (
      this.#host.msToTimeout ?? (Number.isFinite(this.#nodes.msToNextWait) ? Number.POSITIVE_INFINITY : 0)
    );
  }

  /** How far the clock may move now. */
  #allowedMs(): number {
    const allowedMs = Math.min(this.msToNextWakeUp, this.#msToTimeout());
    if (this.#flow === null) return allowedMs;
    const { clock } = this.#application;
    // Such a clock has caught up with the real date by itself, so the flow's own count would add its lag twice.
    if (clock.keepsRealTime && clock.followsRealTime && clock.isRunning) {
      clock.syncWithRealTime();
      return Math.max(0, Math.min(allowedMs, clock.aheadMs));
    }
    const realMs = Math.floor(this.#realMs - this.#flow.realMs);
    return Math.max(0, Math.min(allowedMs, this.#flow.steadyMs + realMs - this.#nodes.steadyMs));
  }

  /**
   * Whether this clock step is only the short time between two commands of a busy application, with no timer
   * due at its end. After such a step, a key still exists in the millisecond of its expiry time, as in Redis.
   */
  #isBetweenCommands(durationMs: number): boolean {
    if (durationMs === 0) return this.#nodes.clock.isRunning;
    const isShort = durationMs <= Math.max(1, this.options.roundTripMs);
    return this.rounds > 0 && isShort && durationMs < this.msToNextWakeUp;
  }

  /** Runs the nodes until something happens that the application could notice. @returns whether all of the time has passed. */
  #advance(durationMs: number): boolean {
    const startMs = this.#nodes.steadyMs;
    this.observer.beforeAdvance();
    this.#application.requestTimeouts.recordStarts();
    const { aheadMs } = this.#application.clock;
    // Check for a pending advance() or waitFor() before the clock moves, because traffic during the move can
    // end it.
    const isAsked = this.#nodes.msToNextWait !== Number.POSITIVE_INFINITY;
    if (!isAsked) this.#application.beforeAdvance?.(durationMs);
    this.#application.renewDate();
    this.#application.sharedDate.record();
    this.#nodes.advance(durationMs, this.#application, this.#isBetweenCommands(durationMs));
    const passedMs = this.#nodes.steadyMs - startMs;
    this.#application.clock.onMoved(this.#flow === null ? passedMs : 0, aheadMs);
    this.observer.onAdvanced(startMs, passedMs);
    const caughtUpMs = Math.min(passedMs, aheadMs);
    if (this.#flow === null && passedMs > caughtUpMs) this.#application.tie.onSkipped(passedMs - caughtUpMs);
    this.#application.sharedDate.record();
    this.#host.onAdvanced(isAsked ? caughtUpMs : passedMs, caughtUpMs);
    return passedMs >= durationMs;
  }
}
