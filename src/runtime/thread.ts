/**
 * State that every copy of this package in one thread shares. Jest and vitest's vm pools evaluate a copy for each test file.
 * The copies can be of different versions, so the keys and the members of this state must keep their names.
 */
import { runInThisContext } from 'node:vm';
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

/** For each wrapper of the registry, the function that it has replaced. */
export const unpatchedFunctions = perThread('originals', (realm) => new realm.WeakMap<object, unknown>());

/** The function that a wrapper of ours has replaced, or else the function itself. */
export function unpatchedOf<Callable extends object>(callable: Callable): Callable {
  return (unpatchedFunctions.get(callable) as Callable | undefined) ?? callable;
}
