/** Finds the hooks of a test runner, whose names differ between runners. */
import { createRequire } from 'node:module';
import { invalid } from '../base/arguments.js';
import type { ClusterSnapshot } from '../index.js';

type Hook = (run: () => Promise<void>, ...rest: never[]) => unknown;

/**
 * The hooks of a test runner. You can pass `vitest`, `@vitest/runner`, `node:test`, or the globals of Jest or
 * Mocha.
 */
export interface TestHooks {
  /** Runs once before the tests: vitest and Jest. */
  readonly beforeAll?: Hook;
  /** The name of this hook in Mocha and node:test. */
  readonly before?: Hook;
  /** Runs once after the tests: vitest and Jest. */
  readonly afterAll?: Hook;
  /** The name of this hook in Mocha and node:test. */
  readonly after?: Hook;
  /** Runs before each test. */
  readonly beforeEach?: Hook;
}

/** What is done before each test. */
export type BetweenTests = 'reset' | 'flush' | 'nothing' | ClusterSnapshot;

/** Whether it has the hooks of a runner, as the function `test` of node:test does too. */
export function areHooks(given: unknown): given is TestHooks {
  const hooks = Object(given) as TestHooks;
  return ['beforeAll', 'before', 'afterAll', 'after', 'beforeEach'].some(
    (name) => typeof hooks[name as keyof TestHooks] === 'function',
  );
}

/** The options in an object such as `{ beforeAll, afterAll, version }`. Whatever else a runner's module exports is ignored. */
export function optionsAmong(hooks: TestHooks | undefined, names: readonly string[]): object {
  if (typeof hooks !== 'object' || hooks === globalThis) return {};
  return Object.fromEntries(
    names.filter((name) => Object.hasOwn(hooks, name)).map((name) => [name, Reflect.get(hooks, name)]),
  );
}

/** The global hooks, or those of Bun's own module. */
function hooksOfRunner(): TestHooks {
  const hooks = globalThis as TestHooks;
  if (process.versions['bun'] === undefined || typeof hooks.beforeAll === 'function') return hooks;
  return createRequire(`${process.cwd()}/`)('bun:test') as TestHooks;
}

export interface FoundHooks {
  /** @param timeoutMs replaces the runner's timeout for the hook. */
  before(run: () => Promise<void>, timeoutMs?: number): void;
  after(run: () => Promise<void>): void;
  /** Null when nothing is to be done between tests. */
  readonly beforeEach: ((run: () => Promise<void>) => void) | null;
}

/**
 * @param example shows in an error how to pass the hooks.
 * @param hooks default: the global ones.
 * @throws RedisTestClusterError INVALID_ARGUMENT when some are missing.
 */
export function hooksOf(
  call: string,
  example: string,
  hooks: TestHooks | undefined,
  betweenTests: BetweenTests,
): FoundHooks {
  const found = hooks ?? hooksOfRunner();
  const { beforeEach } = found;
  const before = found.beforeAll ?? found.before;
  const after = found.afterAll ?? found.after;
  if (typeof before !== 'function' || typeof after !== 'function')
    invalid(
      call,
      `no test hooks: call it at the top of a test file, or pass your runner's hooks, as in ${example} with { beforeAll, afterAll, beforeEach }`,
    );
  if (betweenTests !== 'nothing' && typeof beforeEach !== 'function')
    invalid(call, "no beforeEach among the hooks. Pass it, or use betweenTests: 'nothing'");
  return {
    before: (run, timeoutMs) => {
      if (timeoutMs === undefined) before(run);
      // vitest and Jest take a number; Mocha has a method on the context; node:test has no default timeout.
      else if (found.beforeAll !== undefined) (before as (...args: unknown[]) => unknown)(run, timeoutMs);
      else
        before(function (this: { timeout?(ms: number): unknown } | undefined) {
          if (typeof this?.timeout === 'function') this.timeout(timeoutMs);
          return run();
        });
    },
    after: (run) => void after(run),
    beforeEach: betweenTests === 'nothing' ? null : (run) => void beforeEach?.(run),
  };
}
