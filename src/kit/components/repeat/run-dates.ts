/**
 * The dates at which the tests on one clock begin in virtual time. A failed run prints them, and its replay
 * returns to them.
 */
import { launchers } from '../../../api/launcher.js';
import { readSeedVariable, seedOfText, type TestDates } from '../../../base/seed-variable.js';
import type { VirtualClock } from '../../../server/time/virtual-clock.js';
import type { DeploymentState } from '../deployment-state.js';

/**
 * The least skipped time that a failure mentions. Less comes from round trips and reconnects, and explains
 * nothing.
 */
const NOTABLE_SKIP_MS = 1000;

/** A date counts as round if it is a multiple of this, as the delays that people write usually are. */
const ROUND_MS = 10;

const byClock = new WeakMap<VirtualClock, TestStartDates>();

export class TestStartDates {
  /** Whether this clock has ever been in virtual time. */
  wasVirtual = false;
  /**
   * Whether these nodes are reset by the setup entry, which returns to `startTime` only with its option
   * `rewind`.
   */
  needsRewindOption = false;
  /**
   * The dates that are needed to replay the latest test. Null before virtual time begins, and if a replay
   * needs no dates, as with the option `startTime`.
   */
  latest: TestDates | null = null;
  /**
   * The virtual time that earlier tests had skipped when the latest test began. It restarts at 0 when a reset
   * sets the date back.
   */
  #skippedMs = 0;
  readonly #clock: VirtualClock;
  #kit: DeploymentState | undefined;
  #entries = 0;
  /** The dates from REDIS_TEST_CLUSTER_SEED, while a replay is in virtual time. */
  #replayed: TestDates | null = null;
  /**
   * How far the nodes' date was moved to replay a failed run. The move is undone when virtual time ends,
   * because the application then reads the real date again.
   */
  #movedMs = 0;
  /**
   * The total time that the application's clock had skipped when the first test after the last rewind began.
   */
  #firstSkippedMs: number | undefined;
  #calls = 0;
  #testOfCall: number | null = null;

  /**
   * Returns the TestStartDates of a clock, and creates it on first use.
   * @param nodes a deployment, or the clock of a server that starts at its first use.
   */
  static of(nodes: DeploymentState | VirtualClock): TestStartDates {
    const clock = 'clockController' in nodes ? nodes.clockController.clock : nodes;
    const dates = byClock.get(clock) ?? new TestStartDates(clock);
    byClock.set(clock, dates);
    if ('clockController' in nodes) dates.join(nodes);
    return dates;
  }

  private constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  /** Sets the deployment that runs on this clock. */
  join(kit: DeploymentState): void {
    this.#kit = kit;
  }

  /**
   * The start date of the run being replayed, which a rewind uses instead of the real date; null outside a
   * replay.
   */
  get replayedAnchorMs(): number | null {
    return this.#replayed?.anchorMs ?? null;
  }

  /**
   * Records the start date, or restores it in a replay, when the application enters virtual time on this
   * clock.
   * @param isReal whether the date must stay, to agree with the clocks of other processes.
   * @param avoidsRoundAnchor whether to add 1 ms to a round start date, from which an ordinary timer could be due
   * at a whole second, like a cron timer.
   * @returns a function to call when virtual time ends.
   */
  enter(isReal: boolean, avoidsRoundAnchor = false): () => void {
    this.wasVirtual = true;
    if (isReal || launchers.length > 0 || this.#kit?.startContext.startTimeMs != null) return () => undefined;
    if (this.#entries === 0) {
      this.#replayed = readSeedVariable()?.dates ?? null;
      if (this.latest !== null) this.#shift(this.#movedMs);
      else {
        const nowMs = this.#clock.nowMs();
        const firstMs = avoidsRoundAnchor && nowMs % ROUND_MS === 0 ? nowMs + 1 : nowMs;
        this.#moveTo(this.replayedAnchorMs ?? firstMs);
        this.#anchor();
      }
    }
    this.#entries++;
    return () => {
      if (--this.#entries > 0) return;
      this.#replayed = null;
      this.#shift(-this.#movedMs);
    };
  }

  /**
   * Moves the nodes' date up to the real date after a test file's imports, which took no virtual time. The
   * replay of a failed run uses that run's date instead. Timers and TTLs keep their remaining time.
   * @param aheadMs how far the application's clock is ahead of the nodes.
   */
  endImports(realMs: number, aheadMs: number): void {
    if (this.latest === null) return;
    const { anchorMs } = this.latest;
    const replayed = this.#replayed;
    if (replayed === null) this.#shift(Math.max(0, realMs - aheadMs - this.#clock.nowMs()));
    else if (replayed.importsMs === undefined) return;
    else this.#moveTo(anchorMs + replayed.importsMs - aheadMs);
    this.latest = { ...this.latest, importsMs: this.#clock.nowMs() + aheadMs - anchorMs };
  }

  /**
   * Moves the date to agree with another clock, which also ends a replay of dates. Timers and TTLs keep their
   * remaining time.
   */
  followOtherClock(byMs: number): void {
    this.#shift(byMs);
    this.#replayed = null;
    this.#movedMs = 0;
    this.onRewound();
  }

  onRewound(): void {
    this.latest = null;
    this.#skippedMs = 0;
    this.#firstSkippedMs = undefined;
    if (this.#entries > 0) this.#anchor();
    else this.#movedMs = 0;
  }

  /**
   * Records the date at which a test begins. In a replay, it moves the clock to the recorded date.
   * @param name identifies the test, and must be the same in a replay.
   * @param application the application's clock, which can be ahead of the nodes'.
   */
  beginTest(name: string, application: { readonly aheadMs: number; readonly skippedMs: number }): void {
    this.#firstSkippedMs ??= application.skippedMs;
    this.#skippedMs = application.skippedMs - this.#firstSkippedMs;
    if (this.latest === null) return;
    const test = seedOfText(name);
    const { anchorMs } = this.latest;
    // The date is set again, because imports and earlier tests at real speed take a different time in each
    // run.
    if (this.#replayed?.test === test) this.#moveTo(anchorMs + this.#replayed.leadMs - application.aheadMs);
    this.latest = {
      ...this.latest,
      test,
      leadMs: Math.max(0, this.#clock.nowMs() + application.aheadMs - anchorMs),
    };
  }

  /**
   * Records a test's first inVirtualTime() call as the beginning of that test.
   * @param testNumber null if tests cannot be told apart.
   */
  beginCall(testNumber: number | null, skippedMs: number): void {
    if (testNumber !== null && testNumber === this.#testOfCall) return;
    this.#testOfCall = testNumber;
    if (testNumber === null) this.#firstSkippedMs = undefined;
    this.beginTest(`${this.#kit?.startContext.seed} ${this.#calls++}`, { aheadMs: 0, skippedMs });
  }

  /**
   * Returns a note for a failure on how much time earlier tests have skipped; null if it is less than
   * `leastMs`.
   * @param needsRealDate whether the test has used another program's clock, which `startTime` would not set.
   */
  noteOnSkips(leastMs = NOTABLE_SKIP_MS, needsRealDate = false): string | null {
    if (this.#skippedMs < leastMs) return null;
    const skips = `Earlier tests have skipped ${this.#skippedMs} ms, and the date was not rewound.`;
    if (needsRealDate) return skips;
    const ofEntry = this.needsRewindOption
      ? ' For that, the setup entry needs rewind: true as well as startTime.'
      : '';
    return `${skips} With the option startTime, the reset of a hook or fixture begins every test at the same date.${ofEntry}`;
  }

  #anchor(): void {
    this.latest = { anchorMs: this.#clock.nowMs(), test: 0, leadMs: 0 };
  }

  #moveTo(dateMs: number): void {
    const byMs = dateMs - this.#clock.nowMs();
    this.#movedMs += byMs;
    this.#shift(byMs);
  }

  #shift(byMs: number): void {
    if (byMs === 0 || this.#kit?.isStopped) return;
    if (this.#kit !== undefined) shiftExpiries(this.#kit, byMs);
    (this.#kit?.clockController ?? this.#clock).shift(byMs);
  }
}

/**
 * Shifts the expiry times of all keys and hash fields, so that their TTLs stay the same when the date moves.
 * Clients are not notified.
 */
function shiftExpiries({ members }: DeploymentState, byMs: number): void {
  const databases = members.flatMap(({ backendNode: { builtIn } }) =>
    builtIn?.isRunning ? builtIn.node.keyspace.databases : [],
  );
  for (const database of databases) database.shiftExpiries(byMs);
}
