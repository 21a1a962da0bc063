/** The nodes, the clock and the tests of one file or suite. The setup entry, the hooks and the fixtures each configure one. */
import type { BetweenTestsPlan } from '../api/between-tests-plan.js';
import type { Kit } from '../kit/components/kit.js';
import { attachToTest } from '../notes/failure-report.js';
import { UndoneSetUpWarning } from '../notes/lost-set-up.js';
import { UnmovedDate } from '../notes/unmoved-date.js';
import type { RunningTest } from '../runners/running-test.js';
import type { FileVirtualTime } from './file-time.js';
import { endOutageAfter } from './outages.js';
import { type Resettable, resetAndRestore } from './reset-and-restore.js';
import { ResetGuard } from './reset-guard.js';
import { isBuiltIn, Rollback } from './rollback.js';
import type { BetweenTests } from './test-hooks.js';

export interface SuiteLifecycleOptions {
  /** The name that warnings use for the setup entry, hook or fixture, such as `useServer()`. */
  readonly call: string;
  /** The virtual time of the hooks and tests. It must be open before a test begins. */
  readonly time?: FileVirtualTime | null;
  /** Whether a hook or fixture has no option `virtualTime`, so that its user may expect advance() to move Date. */
  readonly isPlain?: boolean;
  /** What each test finds. */
  readonly betweenTests: BetweenTests;
  /**
   * With it, beginTest() calls prepare(), unless another test is using the nodes. A fixture calls that itself, because
   * its suites and other fixtures need the nodes too.
   */
  readonly plan?: () => BetweenTestsPlan;
  /** Whether the nodes serve an application from the imports on. Its first test keeps their data, and it may stop some. */
  readonly servesImports?: boolean;
  /** Whether a test's outage ends before the next `beforeAll` or `afterAll` hook. */
  readonly endsOutages?: boolean;
  /**
   * Runs before a test, or before the first of several concurrent tests.
   * @returns a function that runs after the last of them and its hooks.
   */
  readonly aroundTests?: () => () => Promise<void>;
}

type Handle = Resettable & {
  readonly kit: { readonly isStopped?: boolean; readonly lifecycle?: { endUse(): void } };
};

export class SuiteLifecycle {
  /** Prevents a reset while a test is running. All suites that share a handle share its guard. */
  readonly resetGuard: ResetGuard;
  /** Null unless `betweenTests` is 'rollback'. */
  readonly rollback: Rollback | null;
  readonly #handles: Handle[];
  /** The deployments that have joined after the rollback saved the file's state. Each test finds them empty. */
  readonly #unsaved: Handle[] = [];
  readonly #options: SuiteLifecycleOptions;
  /** The running tests that began before there was a deployment. join() ties its pending calls to them. */
  readonly #tests = new Set<RunningTest>();
  /** The tests that are still running, or after which the nodes are still being repaired. */
  readonly #unfinished = new Set<RunningTest>();
  readonly #dates: readonly UnmovedDate[];
  #runningTests = 0;
  #hasHadTests = false;
  #afterTests: (() => Promise<void>) | undefined;

  /** @throws RedisTestClusterError UNSUPPORTED for a rollback of real servers or shared nodes. */
  constructor(handles: readonly Handle[], options: SuiteLifecycleOptions) {
    this.#handles = [...handles];
    this.#options = options;
    this.resetGuard = ResetGuard.of(handles[0] ?? this);
    this.rollback = options.betweenTests === 'rollback' ? new Rollback(options.call, this.#handles) : null;
    const plain = options.isPlain ? handles.filter(isBuiltIn) : [];
    this.#dates = plain.map(({ kit }) => new UnmovedDate(options.call, kit));
  }

  /** Adds a deployment that has started on first use, in a suite that had none. */
  join(handle: Handle): void {
    this.#handles.push(handle);
    if (this.#hasHadTests) this.#unsaved.push(handle);
    this.#options.time?.scope?.join(handle.kit as Kit);
    for (const test of this.#tests) void attachToTest(test, handle);
  }

  /** Lets the virtual clock jump from now on. Call it from a hook of the runner, before any `await`. */
  beginTests(): Promise<void> | undefined {
    this.#options.time?.beginTests();
    return this.#options.time?.scope?.finishImports();
  }

  /**
   * Prepares the nodes and the clock for a test, and ties the handles' pending calls to it.
   * @param isInHook false for a concurrent test of Jest.
   */
  async beginTest(test: RunningTest, isInHook = true): Promise<void> {
    const { call, time, betweenTests, aroundTests, endsOutages } = this.#options;
    const plan = betweenTests === 'nothing' ? undefined : this.#options.plan;
    for (const earlier of this.#unfinished) if (earlier.isAbandoned) await earlier.end();
    time?.beginTest(test);
    for (const date of this.#dates) date.beginTest(test);
    for (const handle of this.#handles) UndoneSetUpWarning.of(handle)?.beginTest(test);
    if (this.#handles.length === 0 && test.willEnd) {
      this.#tests.add(test);
      test.onEnd(() => this.#tests.delete(test));
    }
    for (const handle of this.#handles) if (handle.kit.isStopped !== true) await attachToTest(test, handle);
    if (endsOutages) for (const handle of this.#handles) endOutageAfter(test, handle);
    if (plan !== undefined && isInHook)
      await this.resetGuard.begin(call, test, () => this.prepare(test, plan()));
    for (const handle of this.#handles) UndoneSetUpWarning.of(handle)?.data.afterReset(test);
    await time?.scope?.handOver(test.name, plan !== undefined);
    if (!test.willEnd) return;
    if (this.#runningTests++ === 0) this.#afterTests = aroundTests?.();
    this.#unfinished.add(test);
    test.afterEnd(async () => {
      try {
        if (--this.#runningTests === 0) await this.#afterTests?.();
      } finally {
        this.#unfinished.delete(test);
      }
    });
  }

  /**
   * Resets or flushes the nodes, gives them the data of a snapshot, or rolls them back.
   * @param test undefined for a suite or a fixture, whose writes a rollback keeps.
   */
  async prepare(test: RunningTest | undefined, plan: BetweenTestsPlan): Promise<void> {
    const { betweenTests, servesImports } = this.#options;
    for (const handle of this.rollback === null ? this.#handles : this.#unsaved) {
      if (servesImports && (!this.#hasHadTests || handle.kit.isStopped)) continue;
      await (typeof betweenTests === 'object'
        ? resetAndRestore(handle, plan, betweenTests)
        : handle.betweenTests(plan));
    }
    if (test !== undefined) await this.rollback?.beginTest(test, plan);
    this.#hasHadTests = true;
  }

  /** Another file may use the same nodes. @param empties whether a rollback gives up the data of this file. */
  async endFile(plan: BetweenTestsPlan, empties: boolean): Promise<void> {
    this.#unsaved.length = 0;
    await this.rollback?.endFile(plan, empties);
  }

  /** Call it after the last test. The clock runs at real speed again, and the nodes may keep running for clients. */
  endTests(): void {
    this.#options.time?.endTests();
    for (const { kit } of this.#handles) kit.lifecycle?.endUse();
  }

  /** Leaves virtual time, so that timers are real again. The nodes keep running. */
  async close(): Promise<void> {
    await this.#options.time?.close();
  }
}
