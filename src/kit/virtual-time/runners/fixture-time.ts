/**
 * Controls the clock before and after each test of a vitest fixture with the option `virtualTime`. The
 * reset, each hook and each fixture run in virtual time, and are called steps here.
 * Between two steps, the clock and the application's timers stand still.
 */
import type { VirtualTimeOptions } from '../../../api/types/time.js';
import { isCancellation } from '../../../base/error.js';
import { seedOfText } from '../../../base/seed-variable.js';
import type { RunningTest } from '../../../runners/running-test.js';
import { areTimersFaked } from '../../../runtime/natives.js';
import type { Kit } from '../../testkit/kit.js';
import { TestStartDates } from '../../testkit/repeat/run-dates.js';
import { applicationOf, setUpBeforeVirtualTime, VirtualTimeScope } from '../scope.js';
import { hasGlideClient } from '../sockets/destinations.js';
import { FixtureClockPause } from './fixture-clock-pause.js';

/**
 * The function of a hook or a fixture. A fixture that does not return until its teardown must call `finish`
 * when its set-up is done.
 */
export type SetUpFunction = (finish: () => Promise<void>) => unknown;

export class FixtureClock {
  readonly #kit: Kit;
  readonly #options: VirtualTimeOptions;
  readonly #isSetUpVirtual: boolean;
  /** The functions that end the running set-ups. */
  readonly #setUps = new Set<() => void>();
  /** By the name of a test, how many of its resets, hooks and fixtures have drawn a seed. */
  readonly #draws = new Map<string, number>();
  #testName = '';
  #runningSteps = 0;
  #clockPause: FixtureClockPause | null = null;

  constructor(kit: Kit, options: VirtualTimeOptions) {
    this.#kit = kit;
    this.#options = options;
    this.#isSetUpVirtual = options.outsidePeers !== 'always-real-time';
    if (this.#isSetUpVirtual) TestStartDates.of(kit).enter(false);
    kit.lifecycle.onStop(async () => this.#clockPause?.end());
  }

  /** Runs `work`, such as a reset, between two tests. Clients that outlive a test can reconnect meanwhile. */
  async betweenTests<Result>(work: () => Promise<Result>): Promise<Result> {
    return await (this.#canRunSteps ? this.#inScope(work, this.#options) : work());
  }

  /** Prepares the clock for a test. Call it right after the reset. */
  beginTest(test: Pick<RunningTest, 'name'>): void {
    const { startContext, time, events } = this.#kit;
    this.#testName = test.name;
    applicationOf(this.#kit).tie.betweenTests();
    if (this.#isSetUpVirtual || startContext.startTimeMs == null) return;
    this.#standStill().watch();
    // Rewind again, because a millisecond may have passed since the reset set the date.
    time.rewind();
    events.beginTimeline();
  }

  /** Ends the running set-ups, so that one that has timed out does not keep virtual time open. */
  endTest(): void {
    for (const end of this.#setUps) end();
  }

  /** Runs a hook or a fixture, whose clients and timers the test takes over. */
  async setUp(run: SetUpFunction): Promise<unknown> {
    if (!this.#canRunSteps) return await setUpBeforeVirtualTime(this.#kit, () => run(async () => undefined));
    let outcome: Promise<unknown> | undefined;
    const untilFinished = (): Promise<void> =>
      new Promise((resolve) => {
        const end = (): void => {
          // Advance the nodes' clock to the application's, which can be ahead at real speed. The next hook or
          // test starts at the nodes' date.
          if (this.#setUps.delete(end)) this.#kit.clockController.reachOwner();
          resolve();
        };
        const finish = (): Promise<void> => {
          end();
          return step;
        };
        this.#setUps.add(end);
        outcome = (async () => await run(finish))();
        outcome.then(end, end);
      });
    const step = this.#inScope(untilFinished, this.#setUpOptions);
    await step;
    return await outcome;
  }

  /** Runs the test's function. `call` wraps it in inVirtualTime(). */
  async test<Result>(call: () => Promise<Result>): Promise<Result> {
    if (this.#isSetUpVirtual) return await this.#step(call);
    const standstill = this.#clockPause;
    standstill?.unwatch();
    return await call().finally(() => standstill?.end());
  }

  get #setUpOptions(): VirtualTimeOptions {
    const { startTimeMs } = this.#kit.startContext;
    // With `startTime`, the commands of hooks and fixtures take no time, so that the test begins exactly at
    // that time.
    return startTimeMs == null ? this.#options : { ...this.#options, roundTrip: 0 };
  }

  /**
   * Whether hooks and fixtures can run in virtual time. If something prevents that, the test's own
   * inVirtualTime() reports it.
   */
  get #canRunSteps(): boolean {
    return this.#isSetUpVirtual && !this.#kit.isStopped && !areTimersFaked() && !hasGlideClient(this.#kit);
  }

  async #inScope<Result>(work: () => Promise<Result>, options: VirtualTimeOptions): Promise<Result> {
    const count = this.#draws.get(this.#testName) ?? 0;
    this.#draws.set(this.#testName, count + 1);
    const seed = seedOfText(`${options.seed ?? this.#kit.startContext.seed} ${count} ${this.#testName}`);
    const isSeedGiven = options.seed !== undefined || this.#kit.startContext.isSeedGiven === true;
    let outcome: Promise<Result> | undefined;
    const start = (): Promise<Result> => {
      outcome = work();
      return outcome;
    };
    await this.#step(async () => {
      const scope = await VirtualTimeScope.open(this.#kit, {
        ...options,
        seed,
        isSeedGiven,
        isAroundTest: true,
      });
      try {
        await scope.run(start, undefined, options);
      } catch (error) {
        // A TIMEOUT means that the hook or fixture waits for something outside virtual time. Unlike a test,
        // it cannot call hold() for that, so it continues in real time instead of failing.
        if (Object(error).code !== 'TIMEOUT') throw error;
      } finally {
        scope.close();
        await scope.closed;
      }
    });
    return await (outcome as Promise<Result>);
  }

  async #step<Result>(run: () => Promise<Result>): Promise<Result> {
    this.#standStill().unwatch();
    this.#runningSteps++;
    try {
      return await run();
    } catch (error) {
      // The timers of a test that has timed out return to real time, where they cannot slow down the next one.
      if (isCancellation(error)) this.#clockPause?.end();
      throw error;
    } finally {
      if (--this.#runningSteps === 0) this.#clockPause?.watch();
    }
  }

  #standStill(): FixtureClockPause {
    if (this.#clockPause !== null) return this.#clockPause;
    const timers = this.#isSetUpVirtual ? applicationOf(this.#kit).keep() : null;
    this.#clockPause = new FixtureClockPause(this.#kit.clockController, !this.#isSetUpVirtual, () => {
      this.#clockPause = null;
      timers?.[Symbol.dispose]();
    });
    return this.#clockPause;
  }
}
