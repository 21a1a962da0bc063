/** The hooks of test runners, by the names that each has for them. */
import { createRequire } from 'node:module';
import { type Cluster, type ClusterSnapshot, RedisTestClusterError } from '../index.js';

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

const CHOICES: readonly unknown[] = ['reset', 'flush', 'nothing'];

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function checkBetweenTests(call: string, given: unknown): void {
  if (CHOICES.includes(given) || typeof (given as ClusterSnapshot | null)?.format === 'string') return;
  refuse(call, `betweenTests must be 'reset', 'flush', 'nothing' or a snapshot, got '${String(given)}'`);
}

/** Does it, unless it is nothing. */
export async function prepareTest(
  cluster: Pick<Cluster, 'reset' | 'flush' | 'restore'>,
  betweenTests: BetweenTests,
): Promise<void> {
  if (betweenTests === 'flush') await cluster.flush();
  else if (betweenTests !== 'nothing') await cluster.reset();
  if (typeof betweenTests === 'object') await cluster.restore(betweenTests);
}

/** True for what has the hooks of a runner in it; the function `test` of node:test is such a thing too. */
export function areHooks(given: unknown): given is TestHooks {
  const hooks = Object(given) as TestHooks;
  return ['beforeAll', 'before', 'afterAll', 'after', 'beforeEach'].some(
    (name) => typeof hooks[name as keyof TestHooks] === 'function',
  );
}

/** The global ones; Bun has its own in a module that only it knows. */
function hooksOfRunner(): TestHooks {
  const hooks = globalThis as TestHooks;
  if (process.versions['bun'] === undefined || typeof hooks.beforeAll === 'function') return hooks;
  return createRequire(`${process.cwd()}/`)('bun:test') as TestHooks;
}

export interface FoundHooks {
  /** @param timeoutMs real time that it may take, where the runner would give up earlier. */
  before(run: () => Promise<void>, timeoutMs?: number): void;
  after(run: () => Promise<void>): void;
  /** Null when nothing is to be done between tests. */
  readonly beforeEach: ((run: () => Promise<void>) => void) | null;
}

/**
 * @param example how they are handed in.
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
    refuse(
      call,
      `no test hooks: call it at the top of a test file, or pass your runner's hooks, as in ${example} with { beforeAll, afterAll, beforeEach }`,
    );
  if (betweenTests !== 'nothing' && typeof beforeEach !== 'function')
    refuse(call, "no beforeEach among the hooks. Pass it, or use betweenTests: 'nothing'");
  return {
    before: (run, timeoutMs) => {
      if (timeoutMs === undefined) before(run);
      // vitest and Jest take a number; mocha has a method of the context; node:test waits for ever by itself.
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

export function refuse(call: string, message: string): never {
  throw new RedisTestClusterError('INVALID_ARGUMENT', `${call}: ${message}`);
}
