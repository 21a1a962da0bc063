/**
 * One deployment of a vitest fixture, with the clock and the lifecycle of a hook. Its virtual time lasts for a
 * suite that has only the fixture's tests, and otherwise for one test.
 */
import { type BetweenTestsPlan, betweenTestsPlanOf } from '../api/between-tests-plan.js';
import { checkValue } from '../api/check-value.js';
import { checkVirtualTimeOption } from '../api/file-time-options.js';
import { oneOf } from '../api/schema.js';
import type { Deployment } from '../index.js';
import { fileApplications, runInApplication } from '../interception/virtual-time/context.js';
import { UndoneSetUpWarning } from '../notes/lost-set-up.js';
import type { RunningTest } from '../runners/running-test.js';
import { clientWaitMs } from './client-wait.js';
import { type FileTimeOptions, FileVirtualTime } from './file-time.js';
import { SuiteLifecycle } from './suite-lifecycle.js';

export const FIXTURE_NAME = 'the fixture';

export interface FixtureOptions {
  readonly betweenTests?: 'reset' | 'rollback';
  readonly virtualTime?: boolean | FileTimeOptions;
}

/** The test, suite or scoped fixture that takes a deployment. */
export interface FixtureUser {
  readonly test?: RunningTest;
  readonly timeoutMs?: number;
  /** Registers the end of its virtual time. A scoped fixture has none of its own. */
  afterEnd?(end: () => Promise<void>): void;
}

/** A test file. With `keepsData`, a rollback keeps what the worker's fixtures have stored in earlier files. */
interface FixtureFile {
  readonly number: number;
  readonly keepsData: boolean;
}

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function checkFixtureOptions({ betweenTests = 'reset', virtualTime = false }: FixtureOptions): void {
  if (typeof virtualTime !== 'boolean') checkVirtualTimeOption(FIXTURE_NAME, virtualTime);
  if (betweenTests !== 'reset')
    checkValue(FIXTURE_NAME, oneOf('reset', 'rollback'), betweenTests, 'betweenTests');
}

/** Whether the setup entry, a hook or a fixture has put this thread in virtual time. */
export function isThreadTaken(): boolean {
  return fileApplications.length > 0;
}

export class FixtureDeployment {
  readonly handle: Deployment;
  readonly #time: FileVirtualTime | null;
  readonly #lifecycle: SuiteLifecycle;
  /** The number of suites and tests that keep virtual time open. */
  #timeUsers = 0;
  /** The number of the test file that has used the deployment last. */
  #file: number | undefined;

  /** Stops the nodes if they do not support the options. */
  static async of(handle: Deployment, options: FixtureOptions): Promise<FixtureDeployment> {
    try {
      return new FixtureDeployment(handle, options);
    } catch (error) {
      await handle.stop();
      throw error;
    }
  }

  private constructor(handle: Deployment, { betweenTests = 'reset', virtualTime }: FixtureOptions) {
    this.handle = handle;
    this.#time = FileVirtualTime.of(FIXTURE_NAME, virtualTime);
    this.#lifecycle = new SuiteLifecycle([handle], {
      call: FIXTURE_NAME,
      time: this.#time,
      isPlain: virtualTime === undefined,
      betweenTests,
      endsOutages: true,
    });
  }

  /** Puts the deployment in virtual time for its next user, and resets it or rolls it back. */
  async prepare({ test, timeoutMs, afterEnd }: FixtureUser, file: FixtureFile): Promise<void> {
    const time = this.#time;
    if (time !== null && afterEnd !== undefined) afterEnd(await this.#useTime(time, test));
    const plan = betweenTestsPlanOf(
      'reset',
      Math.min(clientWaitMs(), clientWaitMs(timeoutMs)),
      time !== null,
    );
    const clean = (): Promise<void> => this.#clean(file, plan, test);
    await (test?.enter(clean) ?? clean());
  }

  /** Call it after prepare(). */
  beginTest(test: RunningTest): Promise<void> {
    return this.#lifecycle.beginTest(test);
  }

  /** Runs a scoped fixture so that its clients and timers join virtual time, even if no test is running yet. */
  async setUp(fixture: () => unknown): Promise<unknown> {
    if (this.#time === null) return await fixture();
    const { FileScope } = await import('../interception/virtual-time/runners/file-scope.js');
    return await FileScope.setUpFixture(this.handle.kit, fixture);
  }

  /** Opens virtual time, unless it is open already. @returns a function that ends this use. */
  async #useTime(time: FileVirtualTime, test: RunningTest | undefined): Promise<() => Promise<void>> {
    if (time.scope === null) {
      await time.open([this.handle], { fixture: test?.isConcurrent ? 'concurrent' : 'alone' });
      time.beginTests();
    } else if (!test?.isConcurrent) time.scope.takeThread();
    const { scope } = time;
    if (test && scope) test.enter = (run) => runInApplication(scope.application, run);
    this.#timeUsers++;
    return async () => {
      if (--this.#timeUsers > 0) return;
      time.endTests();
      await time.close();
    };
  }

  async #clean(file: FixtureFile, plan: BetweenTestsPlan, test: RunningTest | undefined): Promise<void> {
    const { handle } = this;
    const isNewFile = file.number !== this.#file;
    handle.kit.assertRunning();
    if (isNewFile) UndoneSetUpWarning.beginFile(FIXTURE_NAME, handle);
    const { rollback } = this.#lifecycle;
    if (rollback !== null && isNewFile) {
      await (file.keepsData && this.#file !== undefined
        ? rollback.undoTests(plan)
        : handle.betweenTests(plan));
      rollback.close();
    }
    this.#file = file.number;
    await this.#lifecycle.prepare(test, plan);
  }
}
