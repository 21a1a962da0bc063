/** Finds the hooks of a test runner, whose names differ between runners. */
import { throwInvalidArgument } from '../base/arguments.js';
import type { ClusterSnapshot } from '../index.js';
import { hooksOfBun } from '../runners/bun.js';
import type { TestHooks } from '../runners/hook-functions.js';
import { type HookRegistrar, hookRegistrarOf } from '../runners/registration.js';

export type { TestHooks };

/** What is done before each test. */
export type BetweenTests = 'reset' | 'rollback' | 'flush' | 'nothing' | ClusterSnapshot;

/** Whether a value has the hooks of a runner, as the function `test` of node:test does too. */
export function areHooks(given: unknown): given is TestHooks {
  const hooks = Object(given) as TestHooks;
  return ['beforeAll', 'before', 'afterAll', 'after', 'beforeEach'].some(
    (name) => typeof hooks[name as keyof TestHooks] === 'function',
  );
}

/** The options in an object such as `{ beforeAll, afterAll, version }`. Whatever else a runner's module exports is ignored. */
export function optionsBesideHooks(hooks: TestHooks | undefined, names: readonly string[]): object {
  if (typeof hooks !== 'object' || hooks === globalThis) return {};
  return Object.fromEntries(
    names.filter((name) => Object.hasOwn(hooks, name)).map((name) => [name, Reflect.get(hooks, name)]),
  );
}

/**
 * Finds and checks the runner's hooks.
 * @param example a sample call that passes the hooks, for the error message.
 * @param hooks the hooks that the user has passed. The default is the global ones.
 * @throws RedisTestClusterError INVALID_ARGUMENT when some are missing.
 */
export function resolveTestHooks(
  call: string,
  example: string,
  hooks: TestHooks | undefined,
  betweenTests: BetweenTests,
): HookRegistrar {
  const found = hooks ?? hooksOfBun() ?? (globalThis as TestHooks);
  const { beforeEach } = found;
  const before = found.beforeAll ?? found.before;
  const after = found.afterAll ?? found.after;
  if (typeof before !== 'function' || typeof after !== 'function')
    throwInvalidArgument(
      call,
      `no test hooks: call it at the top of a test file, or pass your runner's hooks, as in ${example} with { beforeAll, afterAll, beforeEach }`,
    );
  if (betweenTests !== 'nothing' && typeof beforeEach !== 'function')
    throwInvalidArgument(call, "no beforeEach among the hooks. Pass it, or use betweenTests: 'nothing'");
  return hookRegistrarOf({
    before,
    after,
    beforeEach: typeof beforeEach === 'function' ? beforeEach : undefined,
    afterEach: afterEachOf(found),
    isLikeJest: found.beforeAll !== undefined,
  });
}

function afterEachOf(hooks: TestHooks): TestHooks['afterEach'] {
  const globals = globalThis as TestHooks;
  const isGlobal = hooks.afterEach === undefined && hooks.beforeEach === globals.beforeEach;
  const { afterEach } = isGlobal ? globals : hooks;
  return typeof afterEach === 'function' ? afterEach : undefined;
}
