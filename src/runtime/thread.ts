/** State that every copy of this package in one thread shares. Jest and vitest's vm pools evaluate a copy for each test file. */
import { runInThisContext } from 'node:vm';
import { RedisTestClusterError } from '../base/error.js';
import { VERSION } from '../base/version.js';
import { perRealm } from './realm-state.js';

type Realm = typeof globalThis;

/** The globals of Node.js itself, also when this code runs in a test runner's sandbox. */
export const threadGlobals = runInThisContext('globalThis') as Realm;

/**
 * @param create runs once in a thread. Whatever a sandbox has created keeps that sandbox in memory, so code that can run in one
 *   uses only the constructors that it is given.
 */
export function perThread<State>(name: string, create: (realm: Realm) => State): State {
  return perRealm(threadGlobals, name, () => create(threadGlobals));
}

/**
 * Versions cannot share this state, and with a state of its own, one could bypass the guard of the other.
 * @param own null for sources that were not built.
 * @throws RedisTestClusterError UNSUPPORTED
 */
export function refuseOtherVersions(own: string | null): void {
  // Releases before 0.15 leave no version, but each leaves the original functions.
  const hasOlder = Symbol.for('redis-test-cluster.originals') in threadGlobals.Reflect;
  const first = perThread('version', () => (hasOlder ? 'an earlier one' : own));
  if (first !== own && first !== null && own !== null)
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      `Version ${own} of redis-test-cluster cannot be loaded, because this thread has another version (${first}). Install one version for the tests and for the command "redis-test-cluster run". "npm ls redis-test-cluster" lists the copies.`,
    );
}

refuseOtherVersions(VERSION);

/** For each wrapper of the registry, the function that it has replaced. */
export const unpatchedFunctions = perThread('originals', (realm) => new realm.WeakMap<object, unknown>());

/** The function that a wrapper of ours has replaced, or else the function itself. */
export function unpatchedOf<Callable extends object>(callable: Callable): Callable {
  return (unpatchedFunctions.get(callable) as Callable | undefined) ?? callable;
}
