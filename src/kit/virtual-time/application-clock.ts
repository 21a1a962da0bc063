/** The time that code inside sees. It is the nodes' time, except while it is frozen. */
import { Offset } from '../../runtime/clocks/offset.js';
import { realMonotonicMs, realNowMs } from '../../runtime/natives.js';
import type { VirtualClock } from '../../server/time/virtual-clock.js';

/** A loop that waits by reading the clock gets one millisecond for this many reads, which is about real speed. */
const READS_PER_MS = 10_000;
/** Code that reads the clock less often than this in a real millisecond spends its time on something else. */
const WAITING_READS_PER_MS = 100;

/**
 * A loop that does work between its reads would need too long for that. After this many reads in one turn of the event loop, and
 * this much real time, the clock follows real time until the turn ends. Such a run does not repeat exactly, so both are generous.
 */
const MIN_READS = 32;
const PATIENCE_MS = 400;
/** How much slower than real time the count may make the clock. */
const SLOWDOWN = 20;
/** And how far behind it, so that a long loop does not take a multiple of its time. */
const MAX_LAG_MS = 1000;
/** The patience once it has run out, when the run is no longer repeatable anyway. */
const SHORT_PATIENCE_MS = 2;
/** Where performance.now() starts if it must be the same in every run. It is later than any value read before the call. */
const FIXED_START_MS = 86_400_000;

/** keepRealTime() makes up a lag below this, which comes from the start of the nodes. A larger one was asked for. */
const MAX_CAUGHT_UP_MS = 1000;

/** At real speed, a step of this size means that the thread was busy. Smaller ones are the ordinary time between two looks. */
const MIN_GAP_MS = 10;

/** Two readings of one moment. */
interface RealTimeOrigin {
  readonly realMs: number;
  readonly monotonicMs: number;
}

/** performance.now() never goes back from one scope to the next. */
let latestMonotonicMs = 0;

export class ApplicationClock {
  /** Its monotonic time is the same in every run. */
  isFixed = false;
  /** The option `strict`: each read of the monotonic time takes a microsecond. */
  isStrict = false;
  /** Neither real speed nor a synchronous wait moves it. A loop that reads it still does, or that loop would never end. */
  ignoresRealTime = false;
  /** The sum of its jumps. */
  skippedMs = 0;
  /** How far it has moved in each turn of the event loop that a synchronous wait or a busy loop has blocked. */
  readonly blocksMs: number[] = [];
  /** Called before it moves on from `sinceMs` within a turn of the event loop, for a synchronous wait or a busy loop. */
  onBlocked: ((sinceMs: number) => void) | undefined;
  /** Called before it makes up for real time that has passed unseen since `sinceMs`, as in a computation. */
  onGap: ((sinceMs: number) => void) | undefined;
  /** Called after each jump. */
  onSkipped: ((durationMs: number) => void) | undefined;
  /** The monotonic times since the real time `sinceMs`. */
  #history = { sinceMs: 0, times: new Offset(0, realMonotonicMs) };
  #nodes: VirtualClock | null = null;
  /** The monotonic time minus the nodes' steady time. */
  #offsetMs = 0;
  /** The nodes' date minus the application's: time that has passed while it was frozen. */
  #lagMs = 0;
  /** The time while it is frozen, or has no nodes. */
  #still = { monotonicMs: 0, dateMs: 0 };
  #freezes = 0;
  #reads = 0;
  #wasRead = false;
  /** What those reads have added since their last whole millisecond. A jump keeps it, or a sleep would measure less than its delay. */
  #fractionUs = 0;
  /** The real time at which they last completed a millisecond. */
  #carriedAtMs = 0;
  /** The monotonic time from which this turn of the event loop has been blocked. */
  #blockedSinceMs: number | null = null;
  /** The monotonic time that a busy loop or real time has reached. The nodes have yet to follow. */
  #reachedMs = 0;
  /** The monotonic time at which the latest synchronous wait ended. */
  #waitedUntilMs = 0;
  #followed: RealTimeOrigin | null = null;
  /** It follows real time only for a busy loop. */
  #isLooping = false;
  /** While it keeps real time: the monotonic time minus the real date. */
  #keptOffsetMs: number | null = null;
  /** In real time. Null if no loop has begun in this turn, or the clock was following real time already. */
  #loopStartMs: number | null = null;
  #patienceMs = PATIENCE_MS;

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

  /** How far a busy loop has run ahead of the nodes. */
  get aheadMs(): number {
    return this.monotonicMs - this.#baseMs;
  }

  get isRunning(): boolean {
    return this.#nodes !== null && this.#freezes === 0;
  }

  readMonotonicMs(): number {
    this.#countRead();
    if (this.isStrict && !this.ignoresRealTime && ++this.#fractionUs === 1000) this.#carryFraction();
    return this.monotonicMs + this.#fractionUs / 1000;
  }

  readDateMs(): number {
    this.#countRead();
    return this.dateMs;
  }

  monotonicMsAt(realMs: number): number {
    const { sinceMs, times } = this.#history;
    return realMs < sinceMs ? realMs : (times.before(realMs) ?? this.monotonicMs);
  }

  /**
   * @param skippedMs the part of the nodes' move that took no real time.
   * @param aheadMs how far this clock was ahead of them. The thread was blocked for that time, so it is no jump of this clock.
   */
  onMoved(skippedMs: number, aheadMs = 0): void {
    const { times } = this.#history;
    this.skippedMs += Math.max(0, skippedMs - aheadMs);
    times.add(this.monotonicMs - times.ms);
    if (skippedMs > 0) this.onSkipped?.(skippedMs);
  }

  /** A synchronous call has blocked the thread until then. */
  waitUntil(monotonicMs: number): void {
    if (!this.isRunning || this.ignoresRealTime) return;
    this.#noteBlock();
    this.#waitedUntilMs = monotonicMs;
    this.#reachedMs = Math.max(this.#reachedMs, monotonicMs);
    this.onMoved(0);
  }

  /** The nodes have yet to follow such a call, so they must not get the commands that came after it. */
  get areNodesBehindWait(): boolean {
    return this.#waitedUntilMs > 0 && this.isRunning && this.#baseMs < this.#waitedUntilMs;
  }

  /** The real time that a loop has spent reading the clock in this turn of the event loop. */
  get busyWaitMs(): number {
    return this.#loopStartMs === null || this.#reads < READS_PER_MS
      ? 0
      : realMonotonicMs() - this.#loopStartMs;
  }

  /** Whether most of that time went into work between the reads. */
  get isComputing(): boolean {
    return this.#reads < this.busyWaitMs * WAITING_READS_PER_MS;
  }

  /** Whether code has read it since the last call. */
  takeWasRead(): boolean {
    const wasRead = this.#wasRead;
    this.#wasRead = false;
    return wasRead;
  }

  /** The event loop has turned, so no loop is waiting for the clock. */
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

  /** While set, it follows real time without a break, so that it agrees with the clocks of other processes. */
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

  /** Moves to the real time, if it follows that. */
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
      this.#history = { sinceMs: realMonotonicMs(), times: new Offset(startMs, realMonotonicMs) };
    }
    this.#reachedMs = 0;
    this.#loopStartMs = null;
    this.#waitedUntilMs = 0;
    this.#blockedSinceMs = null;
    this.#patienceMs = PATIENCE_MS;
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

  /** The date, the timers and the nodes get that millisecond too, so that the clocks never drift apart. */
  #carryFraction(): void {
    this.#fractionUs = 0;
    if (this.isRunning) this.#noteBlock();
    this.#reachedMs = this.monotonicMs + 1;
    // At real speed, a loop of quicker reads must not overtake the clocks of other processes.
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
    // A loop that only reads keeps up by the count, and stays repeatable.
    if (nowMs - this.#loopStartMs < this.#patienceMs + Math.min(SLOWDOWN * countedMs, countedMs + MAX_LAG_MS))
      return;
    this.#patienceMs = SHORT_PATIENCE_MS;
    this.#isLooping = true;
    this.followRealTime();
  }
}
