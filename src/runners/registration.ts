/** Registers hooks so that they behave alike in every runner: the nodes start before the user's later hooks and stop after all. */

import { AsyncResource } from 'node:async_hooks';
import { defineLastInBun, isInBun, trackTestsByCount } from './bun.js';
import { boundToCallingFile } from './calling-file.js';
import { onConcurrentJestTest, runLastInJest, subscribeToJestEvents, trackJest29Tests } from './jest.js';
import { isInJest } from './jest-state.js';
import { isMochaContext, measureMochaRunnables, runLastInMocha } from './mocha.js';
import { endAfterNodeTests, isInNodeTestHook, withNodeTestHooksHeld } from './node-test.js';
import { runningTestOf } from './runners.js';
import type { RunningTest } from './running-test.js';
import { vitestSuiteAmong, willRunSuiteCleanups, wrapVitestTestFunctions } from './vitest-adapter.js';
import { ensureTeardown } from './vitest-suites.js';

type Hook = (run: () => Promise<void>, ...rest: never[]) => unknown;
type Work = () => Promise<void>;

interface RunnerHooks {
  readonly before: Hook;
  readonly after: Hook;
  readonly beforeEach: Hook | undefined;
  readonly afterEach: Hook | undefined;
  /**
   * Whether the runner's hooks are named as in Jest, vitest and Bun, and take a timeout as their second
   * argument.
   */
  readonly isLikeJest: boolean;
}

export interface HookRegistrar {
  /**
   * Runs `begin` before the tests of the file or suite, and `end` after its other after-hooks.
   * @param timeoutMs replaces the runner's timeout for `begin`.
   */
  around(begin: Work, end: Work, timeoutMs?: number): void;
  /**
   * Calls `run` before each test. It does nothing if no beforeEach hook was passed.
   * @param run `isInHook` is false for a concurrent test of Jest, which has no hooks.
   */
  beforeEach(run: (test: RunningTest, isInHook: boolean) => Promise<void>): void;
}

// Wraps a runner's hooks so that they behave alike everywhere. The registered functions declare no parameter:
// Jest and Mocha would pass `done`, and vitest would look for fixtures in it.
export function hookRegistrarOf(hooks: RunnerHooks): HookRegistrar {
  const isJest = hooks.isLikeJest && subscribeToJestEvents();
  wrapVitestTestFunctions();
  const isBun = hooks.isLikeJest && !isJest && isInBun();
  const defineLast = (define: () => void): void => (isBun ? defineLastInBun(define) : define());
  const afterHooks: (() => void)[] = [];
  return {
    around: (begin, end, timeoutMs) => {
      const defineAgain = registerAround(hooks, boundToCallingFile(begin), end, timeoutMs);
      afterHooks.push(defineAgain);
      if (isBun) defineLast(defineAgain);
    },
    beforeEach: (run) => {
      const { beforeEach } = hooks;
      if (beforeEach === undefined) return;
      const { afterEach } = hooks;
      const ofJest29 = isJest || afterEach === undefined ? undefined : trackJest29Tests(afterEach);
      const counted = trackTestsByCount(
        isJest || ofJest29 !== undefined || !hooks.isLikeJest ? undefined : afterEach,
        defineLast,
      );
      let isFirst = true;
      if (isJest) onConcurrentJestTest.add((test) => run(test, false));
      beforeEach(function (this: unknown) {
        // Our after-hooks are defined again to stay last, because a file with a top-level await may have
        // added hooks since.
        if (isFirst && isInNodeTestHook()) for (const defineAgain of afterHooks) defineAgain();
        isFirst = false;
        // biome-ignore lint/complexity/noArguments: a declared parameter would be taken for `done`.
        return run(ofJest29?.() ?? runningTestOf(this, arguments[0]) ?? counted(), true);
      });
    },
  };
}

/**
 * Registers `begin` before the tests of a suite, and `teardown` after its other hooks.
 * @returns a function that defines the after-hook again, for runners that run them in the order of their
 * definition.
 */
function registerAround(
  hooks: RunnerHooks,
  begin: Work,
  teardown: Work,
  timeoutMs: number | undefined,
): () => void {
  const { before, after, isLikeJest } = hooks;
  // node:test adds a hook to the suite of the async resource that defines it. Jest would list that resource as an open handle.
  const suite = isInJest() ? undefined : new AsyncResource('redis-test-cluster');
  let latestHook = 0;
  let end = teardown;
  const defineAfterHook = (): void => {
    const own = ++latestHook;
    const hook = async function (this: unknown): Promise<void> {
      // biome-ignore lint/complexity/noArguments: a declared parameter would be taken for `done`.
      if (own !== latestHook || willRunSuiteCleanups(vitestSuiteAmong([...arguments]))) return;
      if (isInNodeTestHook()) await endAfterNodeTests(end, defineAfterHook);
      else if (!(isMochaContext(this) && runLastInMocha(this, end))) await end();
    };
    runLastInJest(hook);
    if (suite === undefined) after(hook);
    else suite.runInAsyncScope(() => after(hook));
  };
  const beforeHook = async function (
    this: { timeout?(ms: number): unknown } | undefined,
  ): Promise<Work | undefined> {
    // Mocha takes the timeout through `this`. node:test needs none, since it has no default timeout.
    if (timeoutMs !== undefined && !isLikeJest && typeof this?.timeout === 'function')
      this.timeout(timeoutMs);
    if (isMochaContext(this)) measureMochaRunnables(this);
    const isNodeTest = isInNodeTestHook();
    // biome-ignore lint/complexity/noArguments: a declared parameter would be taken for `done`.
    const vitestSuite = vitestSuiteAmong([...arguments]);
    if (vitestSuite !== undefined) end = ensureTeardown(vitestSuite, teardown);
    await withNodeTestHooksHeld(begin);
    if (isNodeTest) defineAfterHook();
    return vitestSuite === undefined ? undefined : end;
  };
  const timeout = timeoutMs !== undefined && isLikeJest ? [timeoutMs] : [];
  (before as (...args: unknown[]) => unknown)(beforeHook, ...timeout);
  defineAfterHook();
  return defineAfterHook;
}
