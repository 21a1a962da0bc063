/** The nodes, the clock and the tests of one file or suite. The setup entry, the hooks and the fixtures each configure one. */
import type { LazyDeployment } from '../kit/virtual-time/scope.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';
import { attachToTest } from './failure-report.js';
import type { FileVirtualTime } from './file-time.js';
import { UndoneSetUpWarning } from './lost-set-up.js';
import { endOutageAfter } from './outages.js';
import { ResetGuard } from './reset-guard.js';

export interface SuiteLifecycleOptions {
  /** The name that warnings use for the setup entry, hook or fixture, such as `useServer()`. */
  readonly call: string;
  /** Puts the hooks and tests in virtual time. */
  readonly time?: FileVirtualTime | null;
  /**
   * The clock and the seed of a deployment that starts at its first use. It is set only in virtual time,
   * while no deployment has started.
   */
  readonly lazyDeployment?: LazyDeployment | undefined;
  /** Runs before each test, unless another one is using the nodes. */
  readonly prepare?: ((test: RunningTest) => Promise<void>) | undefined;
  /** Whether a test's outage ends before the next `beforeAll` or `afterAll` hook. */
  readonly endsOutages?: boolean;
  /**
   * Runs before a test, or before the first of several concurrent tests.
   * @returns a function that runs after the last of them and its hooks.
   */
  readonly aroundTests?: () => () => Promise<void>;
}

type Handle = HandleWithKit & {
  readonly kit: { readonly isStopped?: boolean; readonly lifecycle?: { endUse(): void } };
};

export class SuiteLifecycle {
  readonly #handles: Handle[];
  readonly #options: SuiteLifecycleOptions;
  /** The running tests that began before there was a deployment. join() ties its pending calls to them. */
  readonly #tests = new Set<RunningTest>();
  /** The tests that are still running, or after which the nodes are still being repaired. */
  readonly #unfinished = new Set<RunningTest>();
  readonly #resetGuard: ResetGuard;
  #runningTests = 0;
  #afterTests: (() => Promise<void>) | undefined;

  /**
   * Creates the instance, and enters virtual time if the options ask for it.
   * @param handles the deployments. The others follow the first one's clock.
   */
  static async open(handles: readonly Handle[], options: SuiteLifecycleOptions): Promise<SuiteLifecycle> {
    await options.time?.open(handles, options.lazyDeployment);
    return new SuiteLifecycle(handles, options);
  }

  private constructor(handles: readonly Handle[], options: SuiteLifecycleOptions) {
    this.#handles = [...handles];
    this.#options = options;
    this.#resetGuard = ResetGuard.of(handles[0] ?? this);
  }

  /** Prevents a reset while a test is running. All suites that share a handle share its guard. */
  get resetGuard(): ResetGuard {
    return this.#resetGuard;
  }

  /** Adds a deployment that has started on first use, after open() was called without one. */
  join(handle: Handle): void {
    this.#handles.push(handle);
    this.#options.time?.join(handle);
    for (const test of this.#tests) void attachToTest(test, handle);
  }

  /** Lets the virtual clock jump from now on. Call it from a hook of the runner, before any `await`. */
  beginTests(): Promise<void> | undefined {
    this.#options.time?.beginTests();
    return this.#options.time?.finishImports();
  }

  /**
   * Prepares the nodes and the clock for a test, and ties the handles' pending calls to it.
   * @param isInHook false for a concurrent test of Jest.
   */
  async beginTest(test: RunningTest, isInHook = true): Promise<void> {
    const { call, time, prepare, aroundTests, endsOutages } = this.#options;
    for (const earlier of this.#unfinished) if (earlier.isAbandoned) await earlier.end();
    time?.beginTest(test);
    for (const handle of this.#handles) UndoneSetUpWarning.beginTest(handle, test);
    if (this.#handles.length === 0 && test.willEnd) {
      this.#tests.add(test);
      test.onEnd(() => this.#tests.delete(test));
    }
    for (const handle of this.#handles) if (handle.kit.isStopped !== true) await attachToTest(test, handle);
    if (endsOutages) for (const handle of this.#handles) endOutageAfter(test, handle);
    if (prepare !== undefined && isInHook) await this.resetGuard.begin(call, test, () => prepare(test));
    for (const handle of this.#handles) UndoneSetUpWarning.afterReset(handle, test);
    await time?.handOver(test, prepare !== undefined);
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

  /** Makes the virtual clock run at real speed again, after the last test. */
  endTests(): void {
    this.#options.time?.endTests();
  }

  /** Tells the deployments that the file's last test has ended. They may keep running for its clients. */
  endUse(): void {
    for (const { kit } of this.#handles) kit.lifecycle?.endUse();
  }

  /** Leaves virtual time, so that timers are real again. The nodes keep running. */
  async close(): Promise<void> {
    await this.#options.time?.close();
  }
}
