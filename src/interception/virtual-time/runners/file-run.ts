/** The random values and the dates with which the tests of a file in virtual time begin. */
import { seedOfText } from '../../../base/seed-variable.js';
import type { Kit } from '../../../kit/components/kit.js';
import type { SeededRun } from '../../../kit/components/repeat/repeat-hint.js';
import { TestStartDates } from '../../../kit/components/repeat/run-dates.js';
import { realNowMs } from '../../../runtime/natives.js';
import type { Application } from '../application.js';
import { SeededRandomness } from '../seeded-randomness.js';

/** By name, the number of each test's latest attempt. With a fixture, each attempt can have a scope of its own. */
const attempts = new WeakMap<Application, Map<string, number>>();

export class SeededFileRun implements SeededRun {
  readonly seed: number;
  readonly isSeedGiven: boolean;
  readonly strict: boolean;
  /** The start dates of the first deployment, whose date the application sees. */
  readonly dates: TestStartDates;
  readonly #kits: readonly Kit[];
  readonly #allDates: readonly TestStartDates[];
  readonly #application: Application;
  readonly #attempts: Map<string, number>;
  readonly #ownSeed: number | undefined;
  #exits: (() => void)[] = [];

  /** @param ownSeed the seed of the random values, if it is not that of the nodes. */
  constructor(first: SeededRun, kits: readonly Kit[], application: Application, ownSeed?: number) {
    this.seed = first.seed;
    this.isSeedGiven = first.isSeedGiven ?? false;
    this.strict = first.strict ?? false;
    this.dates = first.dates;
    this.#kits = kits;
    this.#allDates = [first.dates, ...kits.slice(1).map((kit) => TestStartDates.of(kit))];
    this.#application = application;
    this.#ownSeed = ownSeed;
    this.#attempts = attempts.get(application) ?? new Map();
    attempts.set(application, this.#attempts);
  }

  /**
   * Whether tests repeat exactly, which they do unless the clock keeps real time. A test is then affected neither by
   * real time nor by an earlier test's client that is still closing.
   */
  get isExact(): boolean {
    return !this.#application.clock.keepsRealTime;
  }

  hasMetRealClock(): boolean {
    return this.#application.sockets.noteOnFailure() !== null;
  }

  /**
   * Sets the start dates. Call it when the application has taken over the clocks, which have followed real
   * time until then.
   */
  open(): void {
    for (const { startContext, time } of this.#kits)
      if (this.isExact && startContext.startTimeMs != null) time.rewind();
    const { keepsRealTime } = this.#application.clock;
    this.#exits = this.#allDates.map((dates) => dates.enter(keepsRealTime, true));
  }

  /** Makes the hint about skipped time name the setup entry's option `rewind`. */
  recommendRewind(): void {
    for (const dates of this.#allDates) dates.needsRewindOption = true;
  }

  /**
   * Moves the virtual date forward by the real time that the test file's imports took, so that it agrees with
   * the date of other processes.
   */
  endImports(): void {
    if (this.dates.latest === null) return;
    const realMs = Math.floor(realNowMs());
    const { clock, timers } = this.#application;
    const beforeMs = clock.dateMs;
    for (const dates of this.#allDates) dates.endImports(realMs, clock.aheadMs);
    // The date has moved, but cron timers must still fire at their original dates. They are recognised by
    // being due at a whole second.
    if (clock.dateMs > beforeMs) timers.keepScheduledDates(clock.dateMs - beforeMs);
  }

  /** A test's random values depend only on its name and on the seed, so they repeat when it runs alone. */
  beginTest(name: string): void {
    this.#attempts.set(name, (this.#attempts.get(name) ?? -1) + 1);
    this.#drawFrom(this.isExact ? `before ${this.#keyOf(name)}` : this.#keyOf(name));
  }

  /**
   * Sets the date and random values with which a test begins. Call it when the previous test's bytes have
   * arrived, because they draw random delays.
   */
  handOver(name: string): void {
    const { clock, connections } = this.#application;
    const key = this.#keyOf(name);
    for (const dates of this.#allDates) dates.beginTest(key, clock);
    if (!this.isExact) return;
    this.#drawFrom(key);
    connections.roundTripDelay.restart();
  }

  close(): void {
    for (const exit of this.#exits.splice(0)) exit();
  }

  #keyOf(name: string): string {
    return `${this.#ownSeed ?? this.seed} ${this.#attempts.get(name)} ${name}`;
  }

  #drawFrom(key: string): void {
    this.#application.random = new SeededRandomness(
      seedOfText(key),
      this.isSeedGiven || this.#ownSeed !== undefined,
    );
  }
}
