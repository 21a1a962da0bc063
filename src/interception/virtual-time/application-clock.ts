/**
 * The clock that the user's code sees in virtual time. It shows the nodes' time, except during freeze(), when
 * only the nodes' clock moves.
 */
import { ClockOffset } from '../../runtime/clocks/offset.js';
import { realMonotonicMs, realNowMs } from '../../runtime/natives.js';
import type { VirtualClock } from '../../server/time/virtual-clock.js';

/** A loop that waits by reading the clock gets one millisecond for this many reads, which is about real speed. */
const READS_PER_MS = 10_000;
/** Below this many clock reads per real millisecond, code counts as computing instead of busy-waiting. */
const WAITING_READS_PER_MS = 100;

/**
 * The limits for a busy-wait loop that reads the clock too rarely for READS_PER_MS to end it soon. After
 * MIN_READS reads and LOOP_TIMEOUT_MS of real time in one turn of the event loop, the clock follows real time
 * until the turn ends. Such a run does not repeat exactly, so both limits are generous.
 */
const MIN_READS = 32;
const LOOP_TIMEOUT_MS = 400;
/**
 * A busy loop that reads the clock advances it a little with each read. If that is this many times slower
 * than real time, the clock follows real time instead.
 */
const SLOWDOWN = 20;
/**
 * How far the clock may fall behind real time in a busy-wait, so that a long loop does not take a multiple of
 * its time.
 */
const MAX_LAG_MS = 1000;
/**
 * The real time after which a busy loop makes the clock follow real time, once that has happened before. It
 * is short, because the run is no longer repeatable anyway.
 */
const SHORT_LOOP_TIMEOUT_MS = 2;
/** Where performance.now() starts if it must be the same in every run. It is later than any value read before the call. */
const FIXED_START_MS = 86_400_000;

/**
 * The largest lag behind real time that keepRealTime() corrects. Such a lag comes from the start of the
 * nodes, while a larger one is intended by the test.
 */
const MAX_CAUGHT_UP_MS = 1000;

/**
 * If this much real time passes between two updates of a clock at real speed, the thread counts as having
 * been busy. Shorter gaps are normal.
 */
const MIN_GAP_MS = 10;

/** The real and the virtual monotonic time at the moment when the clock began to follow real time. */
interface RealTimeOrigin {
  readonly realMs: number;
  readonly monotonicMs: number;
}

/**
 * The highest monotonic time so far, so that performance.now() never goes back between inVirtualTime() calls.
 */
let latestMonotonicMs = 0;

export class ApplicationClock {
  /** Whether the monotonic time is the same in every run. */
  isFixed = false;
  /**
   * While set, neither real time nor a synchronous wait moves the clock. A loop that reads it still does, or
   * that loop would never end.
   */
  ignoresRealTime = false;
  /** Whether the current test has read the date, which then must not go back. */
  wasDateRead = false;
  /** The total time that the clock has skipped by jumping. */
  skippedMs = 0;
  /**
   * How far the clock has moved in each turn of the event loop that a synchronous wait or a busy loop has
   * blocked.
   */
  readonly blocksMs: number[] = [];
  /**
   * Called before a blocking call, such as execSync(), or a busy loop advances the clock. `sinceMs` is the
   * monotonic time before that advance.
   */
  onBlocked: ((sinceMs: number) => void) | undefined;
  /**
   * Called before a clock at real speed catches up by MIN_GAP_MS or more, as after a long computation.
   * `sinceMs` is the monotonic time before it catches up.
   */
  onGap: ((sinceMs: number) => void) | undefined;
  /** Called after each jump. */
  onSkipped: ((durationMs: number) => void) | undefined;
  /** The total real time for which stop() has lasted. */
  stoppedMs = 0;
  /** Called at the end of stop(). */
  onStopped: ((durationMs: number) => void) | undefined;
  /**
   * The history of the virtual monotonic time since the real time `sinceMs`, for converting real timestamps.
   */
  #history = { sinceMs: 0, times: new ClockOffset(0, realMonotonicMs) };
  #nodes: VirtualClock | null = null;
  /** The application's monotonic time minus that of the nodes. */
  #offsetMs = 0;
  /** The nodes' date minus the application's: time that has passed while this clock was frozen. */
  #lagMs = 0;
  /** The time that the clock shows while it is frozen, or is attached to no nodes. */
  #still = { monotonicMs: 0, dateMs: 0 };
  #freezes = 0;
  #reads = 0;
  #wasRead = false;
  /**
   * The microseconds beyond the clock's whole milliseconds. Each read of the monotonic time
   * adds one. A clock jump keeps them, or a sleep would measure less than its delay.
   */
  #fractionUs = 0;
  /** The real time at which #fractionUs last added up to a millisecond. */
  #carriedAtMs = 0;
  /** The monotonic time from which this turn of the event loop has been blocked. */
  #blockedSinceMs: number | null = null;
  /**
   * The monotonic time to which a busy loop or the passing of real time has moved this clock. The nodes'
   * clock may still be behind it.
   */
  #reachedMs = 0;
  /** The monotonic time at which the latest synchronous wait ended. */
  #waitedUntilMs = 0;
  #followed: RealTimeOrigin | null = null;
  /** Whether the clock follows real time only because of a busy loop. */
  #isLooping = false;
  /** The monotonic time minus the real date while keepRealTime() is on; otherwise null. */
  #keptOffsetMs: number | null = null;
  /**
   * The real time at which a busy loop began to read the clock. Null if no loop has begun in this turn, or
   * the clock was following real time already.
   */
  #loopStartMs: number | null = null;
  #loopTimeoutMs = LOOP_TIMEOUT_MS;

  /** The clock of timers and of performance.now(), in whole milliseconds. */
  get monotonicMs(): number {
    return Math.max(this.#reachedMs, this.#baseMs);
  }

  get dateMs(): number {
    const baseMs = this.isRunning ? (this.#nodes?.nowMs() ?? 0) - this.#lagMs : this.#still.dateMs;
    return baseMs + this.aheadMs;
  }

  get originMs(): number {
    return this.dateMs - this.monotonicMs;
  }

  /**
   * How far the application's clock is ahead of the nodes' clock, as after a busy loop or a blocking call.
   */
  get aheadMs(): number {
    return this.monotonicMs - this.#baseMs;
  }

  get isRunning(): boolean {
    return this.#nodes !== null && this.#freezes === 0;
  }

  readMonotonicMs(): number {
    this.#countRead();
    if (!this.ignoresRealTime && ++this.#fractionUs === 1000) this.#carryFraction();
    return this.monotonicMs + this.#fractionUs / 1000;
  }

  readDateMs(): number {
    this.wasDateRead = true;
    this.#countRead();
    return this.dateMs;
  }

  monotonicMsAt(realMs: number): number {
    const { sinceMs, times } = this.#history;
    return realMs < sinceMs ? realMs : (times.before(realMs) ?? this.monotonicMs);
  }

  /**
   * Records a move of the nodes' clock.
   * @param skippedMs the part of the move that took no real time.
   * @param aheadMs how far the application's clock was ahead of the nodes' before the move. The thread was
   * blocked for that time, so it does not count as skipped.
   */
  onMoved(skippedMs: number, aheadMs = 0): void {
    const { times } = this.#history;
    this.skippedMs += Math.max(0, skippedMs - aheadMs);
    times.add(this.monotonicMs - times.ms);
    if (skippedMs > 0) this.onSkipped?.(skippedMs);
  }

  /** Moves the clock to the time until which a synchronous call has blocked the thread. */
  waitUntil(monotonicMs: number): void {
    if (!this.isRunning || this.ignoresRealTime) return;
    this.#noteBlock();
    this.#waitedUntilMs = monotonicMs;
    this.#reachedMs = Math.max(this.#reachedMs, monotonicMs);
    this.onMoved(0);
  }

  /**
   * Whether the nodes have yet to catch up with a synchronous wait. Until then they must not get the commands
   * that came after it.
   */
  get areNodesBehindWait(): boolean {
    return this.#waitedUntilMs > 0 && this.isRunning && this.#baseMs < this.#waitedUntilMs;
  }

  /** The real time that a loop has spent reading the clock in this turn of the event loop. */
  get busyWaitMs(): number {
    return this.#loopStartMs === null || this.#reads < READS_PER_MS
      ? 0
      : realMonotonicMs() - this.#loopStartMs;
  }

  /**
   * Whether the current busy loop reads the clock so rarely that it counts as computing instead of waiting.
   */
  get isComputing(): boolean {
    return this.#reads < this.busyWaitMs * WAITING_READS_PER_MS;
  }

  /** Whether code has read the clock since the last call. */
  takeWasRead(): boolean {
    const wasRead = this.#wasRead;
    this.#wasRead = false;
    return wasRead;
  }

  /**
   * Called after each turn of the event loop, and before a test. Any busy-wait loop has ended by then, so its
   * state is reset.
   */
  onTurn(): void {
    const blockedMs = this.#reachedMs - (this.#blockedSinceMs ?? this.#reachedMs);
    if (blockedMs > 0) this.blocksMs.push(blockedMs);
    this.#blockedSinceMs = null;
    this.#reads = 0;
    this.#loopStartMs = null;
    if (this.#isLooping) this.leaveRealTime();
  }

  get followsRealTime(): boolean {
    return this.#followed !== null;
  }

  /** Lets real time pass within a turn of the event loop too, so that a timer that is set after a long import is not early. */
  followRealTime(): void {
    if (this.ignoresRealTime && !this.#isLooping) return;
    this.#followed ??= { realMs: realMonotonicMs(), monotonicMs: this.monotonicMs };
    this.syncWithRealTime();
  }

  get keepsRealTime(): boolean {
    return this.#keptOffsetMs !== null;
  }

  /**
   * While set, the clock follows real time without a break, so that it agrees with the clocks of other
   * processes.
   */
  keepRealTime(isKept: boolean): void {
    if (isKept === (this.#keptOffsetMs !== null)) return;
    this.leaveRealTime();
    this.#keptOffsetMs = null;
    if (!isKept) return;
    const realMs = Math.floor(realNowMs());
    const lagMs = realMs - this.dateMs;
    this.#keptOffsetMs = this.monotonicMs - realMs + (lagMs > 0 && lagMs < MAX_CAUGHT_UP_MS ? lagMs : 0);
    this.followRealTime();
  }

  leaveRealTime(): void {
    this.syncWithRealTime();
    if (this.#keptOffsetMs !== null) return;
    this.#followed = null;
    this.#isLooping = false;
  }

  /**
   * Keeps real time from passing while the thread is blocked.
   * @returns a function to call afterwards, with the real time that it was blocked for.
   */
  stop(): (durationMs: number) => void {
    this.syncWithRealTime();
    return (durationMs) => {
      this.#followed &&= { ...this.#followed, realMs: this.#followed.realMs + durationMs };
      if (this.#keptOffsetMs !== null) this.#keptOffsetMs -= durationMs;
      this.stoppedMs += durationMs;
      this.onStopped?.(durationMs);
    };
  }

  /** Adds the elapsed real time, if the clock is following real time. */
  syncWithRealTime(): void {
    if (this.#followed === null) return;
    const { realMs, monotonicMs } = this.#followed;
    const reachedMs =
      this.#keptOffsetMs === null
        ? monotonicMs + Math.floor(realMonotonicMs() - realMs)
        : Math.floor(realNowMs()) + this.#keptOffsetMs;
    if (this.isRunning && reachedMs - this.monotonicMs >= MIN_GAP_MS) this.onGap?.(this.monotonicMs);
    this.#reachedMs = Math.max(this.#reachedMs, reachedMs);
  }

  /**
   * Ties this clock to the nodes' clock.
   * @param continues true: timers are pending, so the monotonic time goes on from where it stopped.
   * @param fixedStartMs the date from which the monotonic time counts; null: it goes on from the real one.
   */
  attach(nodes: VirtualClock, continues: boolean, fixedStartMs: number | null): void {
    let startMs = this.monotonicMs;
    if (!continues) {
      this.isFixed = fixedStartMs !== null;
      this.#fractionUs = 0;
      startMs =
        fixedStartMs === null
          ? Math.max(Math.ceil(realMonotonicMs()), latestMonotonicMs)
          : FIXED_START_MS + Math.max(0, nodes.nowMs() - fixedStartMs);
      this.#history = { sinceMs: realMonotonicMs(), times: new ClockOffset(startMs, realMonotonicMs) };
    }
    this.#reachedMs = 0;
    this.#loopStartMs = null;
    this.#waitedUntilMs = 0;
    this.#blockedSinceMs = null;
    this.#loopTimeoutMs = LOOP_TIMEOUT_MS;
    this.#offsetMs = startMs - nodes.steadyMs();
    this.#lagMs = 0;
    this.#freezes = 0;
    this.#nodes = nodes;
  }

  detach(): void {
    this.keepRealTime(false);
    this.leaveRealTime();
    this.#holdStill();
    this.#nodes = null;
    latestMonotonicMs = Math.max(latestMonotonicMs, this.monotonicMs + Math.ceil(this.#fractionUs / 1000));
  }

  /** Stops this clock while the nodes' clock goes on. @returns a function that restarts it. */
  freeze(): () => void {
    const nodes = this.#nodes;
    this.#holdStill();
    this.#freezes++;
    return () => {
      if (nodes === null || nodes !== this.#nodes || --this.#freezes > 0) return;
      this.#offsetMs = this.#still.monotonicMs - nodes.steadyMs();
      this.#lagMs = nodes.nowMs() - this.#still.dateMs;
    };
  }

  /** Sets the date to that of the nodes, as a time service does. Timers and the monotonic time do not move. */
  catchUp(): void {
    this.#lagMs = 0;
    if (this.#nodes !== null) this.#still.dateMs = this.#nodes.nowMs();
  }

  get #baseMs(): number {
    return this.isRunning ? (this.#nodes?.steadyMs() ?? 0) + this.#offsetMs : this.#still.monotonicMs;
  }

  #holdStill(): void {
    this.#still = { monotonicMs: this.monotonicMs, dateMs: this.dateMs };
  }

  #noteBlock(): void {
    this.#blockedSinceMs ??= this.monotonicMs;
    this.onBlocked?.(this.monotonicMs);
  }

  /**
   * Advances the clock by 1 ms once its reads, which take a microsecond each, have added up to that. The
   * date, the timers and the nodes thus stay in step with performance.now().
   */
  #carryFraction(): void {
    this.#fractionUs = 0;
    if (this.isRunning) this.#noteBlock();
    this.#reachedMs = this.monotonicMs + 1;
    // At real speed, wait until a real millisecond has passed, so that a loop of clock reads cannot get ahead
    // of the clocks of other processes.
    const earliestMs = this.followsRealTime ? this.#carriedAtMs + 1 : 0;
    do this.#carriedAtMs = realMonotonicMs();
    while (this.#carriedAtMs < earliestMs);
  }

  #countRead(): void {
    const reads = ++this.#reads;
    this.#wasRead = true;
    if ((this.#isLooping || reads % READS_PER_MS === 0) && this.isRunning) this.#noteBlock();
    if (this.#followed !== null) this.syncWithRealTime();
    else if (reads % READS_PER_MS === 0) this.#reachedMs = this.monotonicMs + 1;
    else if (reads % MIN_READS === 0) this.#watchLoop(reads);
  }

  #watchLoop(reads: number): void {
    const nowMs = realMonotonicMs();
    this.#loopStartMs ??= nowMs;
    const countedMs = reads / READS_PER_MS;
    // Do not fall back to real time while the loop's clock reads alone advance the clock fast enough, so that
    // the run stays repeatable.
    if (
      nowMs - this.#loopStartMs <
      this.#loopTimeoutMs + Math.min(SLOWDOWN * countedMs, countedMs + MAX_LAG_MS)
    )
      return;
    this.#loopTimeoutMs = SHORT_LOOP_TIMEOUT_MS;
    this.#isLooping = true;
    this.followRealTime();
  }
}
