/**
 * Moves the clock when everything inside is waiting. Each round lets the application run until it is quiet, then does the first
 * of these that applies: wait for real work, deliver bytes and fire timers, end a wait of the test, move the clock.
 */
import { debug } from '../../runtime/debug.js';
import { holdProcessFor, nextTurn, realNowMs, startRealTimer } from '../../runtime/natives.js';
import type { Application } from './application.js';
import { inside } from './context.js';
import type { DriverOptions } from './driver-options.js';
import { Hold } from './work-hold.js';
import type { NodeClocks } from './node-clocks.js';
import {
  areTimeoutsFaked,
  areTimersSelfAdvancing,
  BLOCKING_SLEEP,
  BUSY_WAIT,
  COMMAND_LOOP,
  CROWDED_TIMERS,
  EARLIER_TIMER,
  HeldTime,
  LONG_COMPUTATION,
  LONG_SCRIPT,
  MESSAGE_LOOP,
  RESTLESS_LOOP,
  Restlessness,
  SELF_ADVANCING_TIMERS,
  SlowReplies,
  SlowSleeps,
  USED_UP_TIMEOUT,
  WARN_AFTER_MS,
  WORK_LOOP,
} from './speed/totals.js';
import { CHILD_PROCESS, OPEN_PIPE, type Work } from '../waiting/real-work.js';
import { RECONNECT_MS } from './reconnect-timers.js';

/**
 * Turns of the event loop without a new callback before the clock moves. The second one runs the callbacks of closed handles: with
 * 1, a timer can overtake a 'close' event. Each further turn only makes every jump slower.
 */
const QUIET_TURNS = 2;
/**
 * A round ends after this many turns even if the application keeps scheduling callbacks. With half, replies arrive in the middle of
 * a chain of setImmediate() calls, which splits automatic pipelines. With double, a client beside a loop that never rests is half as fast.
 */
const MAX_TURNS = 8;
/**
 * Rounds that take no time: 1,000 commands in a row. With half, more tests that fill a server see their clock move. With double,
 * code that polls without sleeping spins twice as long before time starts to pass for it.
 */
const FREE_ROUNDS = 2000;
/**
 * After those, a round trip takes 0.1 ms, as on loopback. With half, a long series of commands outlives TTLs that it would not in
 * real time. With double, a loop that polls for a second costs twice the CPU.
 */
const ROUNDS_PER_MS = 20;
/**
 * After the free rounds and this many more with an attempt to connect, each attempt takes RECONNECT_MS. A busy test that opens a few
 * connections keeps its times.
 */
const FREE_ATTEMPTS = 200;
/** A port handles 1,000 messages in one turn, so a loop of them makes few rounds. This many take no time, like the free rounds. */
const FREE_MESSAGES = 100_000;
/** Beyond FREE_MESSAGES, this many messages take one virtual millisecond. A lower rate lets timeouts overtake them sooner. */
const MESSAGES_PER_MS = 100;
/**
 * The test's waits end after this many rounds beside such code. With half, advance() returns in the middle of a reaction of 50
 * round trips, such as a cluster client reconnecting. With double, each step of waitFor() beside a busy client costs twice the CPU.
 */
const RESTLESS_ROUNDS = 200;
/**
 * Real time in which something that cannot be seen from here may still wake an application that seems stuck. With half, such work
 * fails sooner on a loaded machine. With double, Mocha's timeout of 2 s comes before our report.
 */
const GRACE_MS = 1000;
/**
 * The first step while no timer is pending. Steps double, so that a hang is noticed early and a long TTL is still reached soon.
 * Half or double changes the number of steps by one, and the time at which a hang is reported.
 */
const FIRST_PROBE_MS = 1000;
/** A stretch at real speed up to this long, such as a query, can be one pass of a loop. A longer one is a wait of its own. */
const MAX_PASS_MS = 250;
/** After this many busy rounds without a command, the application is taken to be in a loop that never rests. It only affects warnings. */
const SPINNING_ROUNDS = 4;
/** After this many with commands, a warning blames a loop of commands instead of the work between two sleeps. */
const LOOPING_ROUNDS = 20;

export interface DriverHost {
  readonly options: DriverOptions;
  readonly isOpen: boolean;
  /** Virtual time until the first timeout; null: only the test's waits may move the clock. */
  readonly msToTimeout: number | null;
  /** The clock must not jump, whatever the application does. */
  readonly wantsRealSpeed: boolean;
  /** While it wants that: what completes "because of". */
  readonly whyRealSpeed: string;
  /** A limit in real time has passed, so the test's waits no longer give busy code many rounds. */
  readonly isOverdue: boolean;
  /** Called when all is quiet, before the clock moves. @returns true if it has ended an action. */
  check(): boolean;
  /** Fires a timeout of the runner that virtual time has reached. @returns false if there is none. */
  fireDueTimeout(): boolean;
  /** @param caughtUpMs the part of it that the application's clock had already passed. */
  onAdvanced(durationMs: number, caughtUpMs: number): void;
  /** The clock is about to move because bytes are on their way between clients and nodes. */
  beforeTransit(durationMs: number): void;
  onStuck(): void;
  onRealSpeed(reason: string, realMs: number): void;
}

/** What to blame for real speed. A child's pipes are named only if the child itself is unref()ed. */
function causeOf(
  holding: readonly Work[],
  work: readonly Work[],
  peers: readonly string[],
): string | undefined {
  const unintended = work.filter(({ isIntended }) => isIntended !== true);
  const program = unintended.find(({ what }) => what !== OPEN_PIPE);
  return holding[0]?.what ?? program?.what ?? peers[0] ?? unintended[0]?.what;
}

export class Driver {
  readonly #nodes: NodeClocks;
  readonly #application: Application;
  readonly #host: DriverHost;
  /** Since the application was last quiet. */
  #rounds = 0;
  /** The rounds among them in which a connection was attempted. */
  #connectingRounds = 0;
  #seenAttempts = 0;
  /** The busy rounds in a row that have exchanged nothing with the nodes. */
  #spinningRounds = 0;
  #seenMessages = 0;
  /** The count of messages up to which no more time is due. */
  #paidMessages: number;
  /** In real time: since when messages have moved the clock. */
  #messagingSinceMs: number | null = null;
  readonly #hold = new Hold();
  /** In real time. */
  #stuckSinceMs: number | null = null;
  /** In real time: since when the clock has run at real speed although the test has not asked for that. */
  #slowSinceMs: number | null = null;
  #flow: { readonly realMs: number; readonly steadyMs: number } | null = null;
  readonly #earlierTimers = new HeldTime();
  readonly #slowSleeps = new SlowSleeps((reason, totalMs) => this.#host.onRealSpeed(reason, totalMs));
  readonly #slowReplies = new SlowReplies((reason, totalMs) => this.#host.onRealSpeed(reason, totalMs));
  /** A loop around exec() that polls for a key to expire has neither a timer nor a blocked client. */
  readonly #slowExpiries = new SlowSleeps((reason, totalMs) => this.#host.onRealSpeed(reason, totalMs));
  #flowsForChild = false;
  /** The listeners of the nodes may use the handle while the clock is being moved. */
  #isMoving = false;
  /** Set after the free rounds, while the clock neither flows nor is held. */
  #restlessness: Restlessness | null = null;
  #probeMs = FIRST_PROBE_MS;
  /** The latest line for NODE_DEBUG, which is not repeated in every round. */
  #explanation = '';

  constructor(nodes: NodeClocks, application: Application, host: DriverHost) {
    this.#nodes = nodes;
    this.#application = application;
    this.#host = host;
    application.work.heldTime.clear();
    application.slowClock.clear();
    application.expiryPolls.clear();
    application.timers.reconnects.clear();
    this.#paidMessages = application.messages + FREE_MESSAGES;
  }

  /** Resolves when the host has closed. While it has nothing to do, it does not keep the process alive. */
  run(): Promise<void> {
    const nodes = this.#nodes;
    const application = this.#application;
    let quiet = 0;
    let turns = 0;
    let before = 0;
    // Callbacks instead of an async loop: with async hooks enabled, its promises would cost more than the rest of a turn.
    return new Promise((resolve, reject) => {
      const awaitTurn = (): void => {
        nextTurn(onTurn);
        before = application.activity + nodes.traffic;
      };
      const onTurn = (): void => {
        if (!this.#host.isOpen) {
          resolve();
          return;
        }
        const { busyWaitMs, isComputing } = application.clock;
        if (isComputing) this.#host.onRealSpeed(LONG_COMPUTATION, busyWaitMs);
        else if (busyWaitMs > 0) {
          application.slowClock.busyWaitsMs += busyWaitMs;
          this.#host.onRealSpeed(BUSY_WAIT, application.slowClock.busyWaitsMs);
        }
        if (application.slowClock.blockingSleepsMs >= WARN_AFTER_MS) this.#reportBlockingSleeps();
        application.clock.onTurn();
        application.timers.earlyPhases.end();
        quiet = before === application.activity + nodes.traffic ? quiet + 1 : 0;
        if (quiet === 0) this.#stuckSinceMs = null;
        // Such a turn takes long, so replies and timers cannot wait for more of them.
        const isLong =
          application.clock.areNodesBehindWait ||
          application.connections.hasSetAside ||
          nodes.script === 'busy';
        // tickAsync() fires a fake timer in each turn, so timeouts would overtake a reply that waits for more turns.
        // So would a whole HTTP request, which must not happen where the test has asked for real time.
        const isUrgent =
          application.connections.hasPending &&
          (this.#host.options.outsidePeers === 'always-real-time' || areTimeoutsFaked());
        if (quiet === 0 && ++turns < MAX_TURNS && !isLong && !isUrgent && !this.#isRefusedInLoop()) {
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

  /** At real speed, time passes within a turn too, and a call of the handle must not find the nodes where the last round left them. */
  reachPresent(): void {
    if (this.#application.clock.followsRealTime) this.#withinTurn(() => this.#runSetAside());
  }

  /** The nodes run what clients have sent, without waiting for the next round. */
  runSentCommands(): void {
    if (this.#host.options.isWholeFile) this.#withinTurn(() => this.#runSent());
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
      inside(this.#application, move);
    } finally {
      this.#isMoving = false;
    }
  }

  #sleep(wake: () => void): void {
    const nap = new Promise<void>((end) => {
      startRealTimer(1, () => {
        inside(this.#application, wake);
        end();
      });
    });
    if (this.#nodes.msToNextWait !== Number.POSITIVE_INFINITY) void holdProcessFor(nap);
  }

  #round(quiet: number): 'again' | 'acted' | 'sleep' {
    const { clock, sockets, timers } = this.#application;
    const { isWholeFile } = this.#host.options;
    const { work, peers } = sockets.inspect();
    work.push(...this.#application.work.pending);
    // Each slice of a script counts as traffic. One that has made its node BUSY may end only when a client kills it.
    const script = quiet === 0 ? this.#nodes.script : null;
    if (script === 'running') work.push({ what: LONG_SCRIPT, isSelfContained: false });
    if (script === 'busy') peers.push(LONG_SCRIPT);
    // Fake timers that advance by themselves post messages, so the globals are read only if there are messages.
    if (this.#application.messages > 0 && areTimersSelfAdvancing()) peers.push(SELF_ADVANCING_TIMERS);
    // Their timers are real, so stopping ours would change the order of events.
    const holding = isWholeFile ? work.filter(({ hasOwnClock }) => hasOwnClock !== true) : work;
    // What has just ended may have closed a handle or written to a socket, so the quiet turns start again.
    const hasEnded = holding.length === 0 && this.#hold.hasWork;
    const { wantsRealSpeed } = this.#host;
    if (wantsRealSpeed) this.#hold.end();
    const isHeld = !wantsRealSpeed && this.#holds(holding, quiet);
    this.#application.work.heldTime.count(isHeld);
    // Otherwise each gap would end the flow before a millisecond has passed.
    if (holding.length === 0) work.push(...this.#hold.overdueWork);
    const cause =
      isHeld || wantsRealSpeed || work.length + peers.length === 0
        ? undefined
        : causeOf(holding, work, peers);
    if (isHeld || (work.length === 0 && peers.length === 0 && !wantsRealSpeed)) this.#endFlow();
    else this.#flowAtRealSpeed(cause);
    if (isWholeFile) this.#noteSlowCause(cause, isHeld ? holding : []);
    this.#slowReplies.onRound(cause);
    this.#flowsForChild = cause === CHILD_PROCESS;
    const waitedMs = this.#earlierTimers.count(isHeld && holding.some(({ what }) => what === EARLIER_TIMER));
    if (waitedMs > 0) this.#host.onRealSpeed(EARLIER_TIMER, waitedMs);
    if (debug.enabled) this.#explain(isHeld, work[0] && (holding[0] ?? work[0]).what, peers[0]);
    if (isHeld && holding.some(({ isSelfContained }) => isSelfContained)) {
      // A child can see the result of that work, such as a file.
      if (isWholeFile && sockets.remoteClients.areConnected) this.#runSent();
      return this.#hold.isBrief ? 'acted' : 'sleep';
    }

    if (this.#application.connections.deliverSetAside(this.#catchUp)) this.#catchUp(clock.monotonicMs);
    if (clock.aheadMs > 0 && clock.isRunning) this.#advance(clock.aheadMs);
    if (clock.areNodesBehindWait) return 'acted';
    this.#passTransitTime();
    // No round is quiet beside a script, and each takes long.
    const flowsBesideScript = script !== null && this.#flow !== null;
    if (flowsBesideScript) this.#advance(this.#allowedMs());
    this.#countSlowSleeps(
      wantsRealSpeed && this.#host.whyRealSpeed === USED_UP_TIMEOUT ? USED_UP_TIMEOUT : cause,
    );
    if (flowsBesideScript && (this.#nodes.endDueWaits() || this.#host.check())) return 'acted';
    // The runner has started its timeout before any timer of the test, so it wins a tie.
    if (clock.isRunning && timers.msToNext <= 0 && this.#host.fireDueTimeout()) return 'acted';
    const hasFired = clock.isRunning && timers.fireDue();
    const hasDelivered = this.#deliver();
    if (isWholeFile) this.#watchWaits(hasFired, !hasDelivered && quiet === 0);
    if (hasFired || hasDelivered || hasEnded || quiet === 0) {
      const isRefused = this.#isRefusedInLoop();
      this.#onBusyRound(isHeld);
      if (!hasFired && !hasDelivered) this.#passMessageTime(isHeld);
      this.#watchRestlessLoop(isHeld, hasDelivered || isRefused);
      return 'acted';
    }
    if (quiet < QUIET_TURNS) return 'again';
    this.#rounds = 0;
    this.#connectingRounds = 0;
    this.#paidMessages = this.#application.messages + FREE_MESSAGES;
    this.#messagingSinceMs = null;
    if (this.#nodes.endDueWaits() || this.#host.check()) return 'acted';
    return isHeld ? 'sleep' : this.#jump();
  }

  /** Moves the nodes to a time that the application has passed while its thread was blocked. */
  readonly #catchUp = (monotonicMs: number): void => {
    const { clock } = this.#application;
    const behindMs = (): number => clock.aheadMs - (clock.monotonicMs - monotonicMs);
    while (clock.isRunning && behindMs() > 0) this.#advance(behindMs());
  };

  #reportBlockingSleeps(): void {
    const { slowClock } = this.#application;
    this.#host.onRealSpeed(BLOCKING_SLEEP, slowClock.blockingSleepsMs);
    slowClock.blockingSleepsMs = 0;
  }

  #passMessageTime(isHeld: boolean): void {
    const dueMs = Math.floor((this.#application.messages - this.#paidMessages) / MESSAGES_PER_MS);
    if (dueMs <= 0) return;
    this.#paidMessages += dueMs * MESSAGES_PER_MS;
    if (this.#nodes.endDueWaits() || this.#host.check() || isHeld) return;
    this.#messagingSinceMs ??= realNowMs();
    if (this.#isTimeAwaited()) this.#host.onRealSpeed(MESSAGE_LOOP, realNowMs() - this.#messagingSinceMs);
    this.#advance(Math.min(dueMs, this.#allowedMs()));
  }

  /** @param cause of real speed. @param holding what stops the clock. */
  #noteSlowCause(cause: string | undefined, holding: readonly Work[]): void {
    const { slowClock, messages } = this.#application;
    // The test has asked for real speed.
    if (this.#flow !== null && cause === undefined) slowClock.clear();
    else if (cause !== undefined) slowClock.onRound(cause);
    else if (holding.length > 0) slowClock.onRound(WORK_LOOP);
    else if (this.#spinningRounds < SPINNING_ROUNDS)
      slowClock.onRound(this.#rounds > LOOPING_ROUNDS ? COMMAND_LOOP : CROWDED_TIMERS);
    else slowClock.onRound(messages > this.#seenMessages ? MESSAGE_LOOP : RESTLESS_LOOP);
    this.#seenMessages = messages;
  }

  /** Finds the waits that end without a jump: for a timer that is late or at real speed, and in or beside a loop that never rests. */
  #watchWaits(hasFired: boolean, isSpinning: boolean): void {
    const { clock, slowClock } = this.#application;
    const wasRead = clock.takeWasRead();
    if (
      hasFired &&
      this.#spinningRounds >= SPINNING_ROUNDS &&
      (this.#rounds > RESTLESS_ROUNDS || this.#messagingSinceMs !== null) &&
      !slowClock.isExplained
    ) {
      slowClock.onFiredInLoop();
      this.#host.onRealSpeed(slowClock.cause, slowClock.lateMs);
    }
    this.#spinningRounds = isSpinning ? this.#spinningRounds + 1 : 0;
    const isLoopWaiting = this.#spinningRounds >= SPINNING_ROUNDS && (wasRead || this.#isTimeAwaited());
    const isLate = slowClock.isLate(clock.monotonicMs, this.#msToNextWakeUp());
    if (isLoopWaiting || (this.#flow === null ? isLate : hasFired)) this.#onWait();
    // With slow turns, as when React renders, the free rounds outlast the test. Once that has been reported, a late timer waits no longer.
    if (isLoopWaiting && isLate && slowClock.isExplained && this.#flow === null && !this.#hold.hasWork)
      this.#advance(this.#allowedMs());
  }

  #onWait(): void {
    if (!this.#host.options.isWholeFile) return;
    const { slowClock } = this.#application;
    slowClock.onWait(this.#nodes.steadyMs, this.#spinningRounds < SPINNING_ROUNDS ? 1 : MAX_TURNS);
    if (slowClock.isExplained || slowClock.slowMs < WARN_AFTER_MS) return;
    const { cause, slowMs } = slowClock;
    if (cause !== WORK_LOOP || slowMs > this.#host.options.maxHoldMs) this.#host.onRealSpeed(cause, slowMs);
  }

  #countSlowSleeps(cause: string | undefined): void {
    if (cause === undefined && this.#slowSleeps.isEmpty) return;
    this.#slowSleeps.onRound(cause, this.#application.clock.monotonicMs, this.#msToNextWakeUp());
  }

  #explain(isHeld: boolean, work: string | undefined, peer: string | undefined): void {
    const cause = this.#host.wantsRealSpeed ? this.#host.whyRealSpeed : (work ?? peer);
    const explanation =
      cause === undefined ? '' : `${isHeld ? 'stands still' : 'runs at real speed'}, because of ${cause}`;
    if (explanation !== this.#explanation && explanation !== '') debug('the clock %s', explanation);
    this.#explanation = explanation;
  }

  /** Bytes take no time where the clock must not move: at real speed, and at the end of a wait, which they must not overshoot. */
  #passTransitTime(): void {
    const { clock, connections } = this.#application;
    if (!connections.hasPending) return;
    const { roundTripMs } = this.#host.options;
    const takesTime = roundTripMs > 0 && this.#flow === null && clock.isRunning && this.#msToLimit() > 0;
    connections.transit.roundTripMs = takesTime ? roundTripMs : 0;
    const durationMs = takesTime ? Math.min(connections.msToNextArrival, this.#allowedMs()) : 0;
    if (durationMs <= 0) return;
    this.#host.beforeTransit(durationMs);
    this.#advance(durationMs);
  }

  /** @returns whether bytes were delivered or are still on their way. */
  #deliver(): boolean {
    const { connections, expiryPolls, work } = this.#application;
    if (!connections.hasPending) return false;
    connections.exchange(work.takeShuffled());
    if (this.#flow === null) this.#host.onRealSpeed(COMMAND_LOOP, expiryPolls.onExchange(this.#nodes));
    else expiryPolls.clear();
    return true;
  }

  #holds(work: readonly Work[], quiet: number): boolean {
    const { maxHoldMs } = this.#host.options;
    const isHeld = this.#hold.onRound(work, quiet > 0, maxHoldMs);
    if (work.length > 0 && (this.#application.connections.hasPending || this.#msToNextWakeUp() < maxHoldMs))
      this.#host.onRealSpeed(WORK_LOOP, this.#hold.onDelay(work));
    // Holds with Redis commands or sleeps between them stay exact however many there are, so they only get a warning.
    if (isHeld && work.some(({ what, isIntended }) => isIntended !== true && what !== EARLIER_TIMER))
      this.#host.onRealSpeed(WORK_LOOP, this.#application.work.heldTime.lagMs - maxHoldMs);
    return isHeld;
  }

  /** @param reason undefined: real speed is intended. */
  #flowAtRealSpeed(reason: string | undefined): void {
    const { clock } = this.#application;
    // A flow that was ended within a turn starts anew.
    if (this.#host.options.isWholeFile && !clock.followsRealTime) this.#flow = null;
    this.#flow ??= { realMs: realNowMs(), steadyMs: this.#nodes.steadyMs };
    if (realNowMs() - this.#flow.realMs > MAX_PASS_MS) this.#application.expiryPolls.clear();
    if (this.#host.options.isWholeFile) clock.followRealTime();
    this.#slowSinceMs = reason === undefined ? null : (this.#slowSinceMs ?? realNowMs());
    if (reason === undefined) return;
    const slowMs = realNowMs() - (this.#slowSinceMs ?? 0);
    this.#host.onRealSpeed(reason, slowMs);
    // The next cause must not be blamed for this stretch. In a worker thread, printing the warning is itself such a cause.
    if (slowMs >= WARN_AFTER_MS) this.#slowSinceMs = null;
  }

  #endFlow(): void {
    this.#slowSinceMs = null;
    this.#flow = null;
    this.#application.clock.leaveRealTime();
  }

  get #attempts(): number {
    return this.#application.connections.allAttempts;
  }

  /** A rule refuses an attempt without a delivery, so a client that retries at once would make one in each turn of a round. */
  #isRefusedInLoop(): boolean {
    const { hasPending } = this.#application.connections;
    return this.#rounds > RESTLESS_ROUNDS && this.#attempts > this.#seenAttempts && !hasPending;
  }

  /** The commands of earlier tests must not make this one look like a loop that polls. */
  beginTest(): void {
    this.#rounds = 0;
  }

  #onBusyRound(isHeld: boolean): void {
    this.#probeMs = FIRST_PROBE_MS;
    const rounds = ++this.#rounds;
    const isPolling = rounds > FREE_ROUNDS;
    const attempts = this.#attempts;
    const isReconnecting =
      attempts > this.#seenAttempts && isPolling && ++this.#connectingRounds > FREE_ATTEMPTS;
    this.#seenAttempts = attempts;
    if (this.#host.isOverdue && this.#nodes.endDueWaits()) return;
    if (!isReconnecting && rounds % (isPolling ? ROUNDS_PER_MS : RESTLESS_ROUNDS) !== 0) return;
    if (this.#nodes.endDueWaits() || this.#host.check() || isHeld) return;
    if (this.#flow !== null) this.#advance(this.#allowedMs());
    else if (isPolling) this.#advance(Math.min(isReconnecting ? RECONNECT_MS : 1, this.#allowedMs()));
  }

  /** Following real time instead would be no faster, and the run would not repeat. */
  #watchRestlessLoop(isHeld: boolean, hasDelivered: boolean): void {
    if (this.#rounds <= FREE_ROUNDS || isHeld || this.#flow !== null) {
      this.#restlessness = null;
      return;
    }
    this.#restlessness ??= new Restlessness();
    this.#restlessness.onRound(hasDelivered);
    if (this.#rounds % RESTLESS_ROUNDS === 0 && this.#isTimeAwaited())
      this.#host.onRealSpeed(RESTLESS_LOOP, this.#restlessness.realMs);
  }

  #jump(): 'acted' | 'sleep' {
    let durationMs = this.#allowedMs();
    if (durationMs === 0) return 'sleep';
    if (this.#flow === null) this.#application.expiryPolls.clear();
    const startMs = this.#nodes.steadyMs;
    const goal = debug.enabled && this.#flow === null ? this.#describeGoal() : null;
    if (this.#flow === null && this.#msToNextWakeUp() === Number.POSITIVE_INFINITY) {
      if (this.#nodes.hasNothingAhead()) return this.#onStuck();
      this.#onWait();
      durationMs = Math.min(durationMs, this.#probeMs);
      if (this.#advance(durationMs)) this.#probeMs *= 2;
    } else {
      if (this.#flow === null) this.#onWait();
      this.#advance(durationMs);
    }
    if (goal !== null)
      debug('the clock jumped %d ms, because all code was waiting: %s', this.#nodes.steadyMs - startMs, goal);
    return 'acted';
  }

  #describeGoal(): string {
    const ms = this.#msToNextWakeUp();
    if (ms === Number.POSITIVE_INFINITY) return 'no timer is pending, so only the nodes can go on';
    return `${ms === this.#nodes.msToNextWait ? 'a wait of the handle ends' : 'the next timer is due'} in ${ms} ms`;
  }

  #onStuck(): 'sleep' {
    this.#stuckSinceMs ??= realNowMs();
    if (realNowMs() - this.#stuckSinceMs >= GRACE_MS) this.#host.onStuck();
    return 'sleep';
  }

  /** Whether a slow clock delays anyone. */
  #isTimeAwaited(): boolean {
    return this.#msToNextWakeUp() !== Number.POSITIVE_INFINITY || this.#nodes.hasWaitingClient;
  }

  #msToNextWakeUp(): number {
    const { clock, timers } = this.#application;
    return Math.min(this.#nodes.msToNextWait, clock.isRunning ? timers.msToNext : Number.POSITIVE_INFINITY);
  }

  /** Until the first wait ends or the first timeout comes. */
  #msToLimit(): number {
    const { msToTimeout } = this.#host;
    const { msToNextWait } = this.#nodes;
    if (msToTimeout !== null) return Math.min(msToTimeout, msToNextWait);
    return msToNextWait === Number.POSITIVE_INFINITY ? 0 : msToNextWait;
  }

  /** How far the clock may move now. */
  #allowedMs(): number {
    const allowedMs = Math.min(this.#msToNextWakeUp(), this.#msToLimit());
    if (this.#flow === null) return allowedMs;
    const realMs = Math.floor(realNowMs() - this.#flow.realMs);
    return Math.max(0, Math.min(allowedMs, this.#flow.steadyMs + realMs - this.#nodes.steadyMs));
  }

  /** Whether a step is one of a busy application, and ends no sleep. Only then do keys live through their last millisecond. */
  #isBetweenCommands(durationMs: number): boolean {
    if (durationMs === 0) return this.#nodes.clock.isRunning;
    const isShort = durationMs <= Math.max(1, this.#host.options.roundTripMs);
    return this.#rounds > 0 && isShort && durationMs < this.#msToNextWakeUp();
  }

  /** Runs the nodes until something happens that the application could notice. @returns whether all of the time has passed. */
  #advance(durationMs: number): boolean {
    const startMs = this.#nodes.steadyMs;
    const { connections } = this.#application;
    const wasSilent = !connections.hasPending;
    this.#application.requestTimeouts.look();
    const toExpiryMs = this.#flowsForChild || !this.#slowExpiries.isEmpty ? this.#nodes.msToNextExpiry : null;
    const { aheadMs } = this.#application.clock;
    // A wait that ends at traffic is gone after the step.
    const isAsked = this.#nodes.msToNextWait !== Number.POSITIVE_INFINITY;
    this.#application.renewDate();
    this.#nodes.advance(durationMs, this.#application, this.#isBetweenCommands(durationMs));
    const passedMs = this.#nodes.steadyMs - startMs;
    this.#application.clock.onMoved(this.#flow === null ? passedMs : 0, aheadMs);
    if (wasSilent) this.#slowReplies.onAdvanced(passedMs, connections.hasPending);
    if (toExpiryMs !== null) {
      this.#slowExpiries.onRound(this.#flowsForChild ? CHILD_PROCESS : undefined, startMs, toExpiryMs);
      this.#slowExpiries.onRound(undefined, startMs + passedMs, toExpiryMs - passedMs);
    }
    this.#application.work.heldTime.onAdvanced(passedMs);
    const caughtUpMs = Math.min(passedMs, aheadMs);
    this.#host.onAdvanced(isAsked ? caughtUpMs : passedMs, caughtUpMs);
    return passedMs >= durationMs;
  }
}
