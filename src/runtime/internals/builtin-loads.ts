/**
 * Tells when Node.js loads one of its own modules. However that is asked for, `compileForInternalLoader()` ends by appending its name
 * to `process.moduleLoadList`: lib/internal/bootstrap/realm.js, 20 to 26. The package loads this file outside the sandboxes of test runners.
 */
import { perThread, threadGlobals } from '../thread.js';

const LAST_KNOWN_MAJOR = 26;

/** Oldest first. */
const waiters = perThread('builtin-loads', () => new Set<{ readonly entries: string[]; run(): void }>());

/** Loaded, but missing from the list. */
const dropped = perThread('builtin-loads.dropped', () => new Set<string>());

/**
 * Runs a callback when the first of these modules has been loaded, before any other code gets it.
 * @returns a function that ends the wait; null if there is none, because one is loaded or this runtime would not tell.
 */
export function awaitBuiltin(ids: readonly string[], run: () => void): (() => void) | null {
  const list = loadList();
  const waiter = { entries: ids.map((id) => `NativeModule ${id}`), run };
  if (list === null || waiter.entries.some((entry) => list.includes(entry) || dropped.has(entry)))
    return null;
  if (waiters.size === 0) watch(list);
  waiters.add(waiter);
  return () => {
    waiters.delete(waiter);
    if (waiters.size === 0) Object.setPrototypeOf(list, Array.prototype);
  };
}

function loadList(): string[] | null {
  const { versions } = threadGlobals.process;
  const list: unknown = Reflect.get(threadGlobals.process, 'moduleLoadList');
  const isKnown =
    Number.parseInt(versions.node, 10) <= LAST_KNOWN_MAJOR && !('bun' in versions || 'deno' in versions);
  return isKnown && Array.isArray(list) && list.includes('NativeModule vm') ? list : null;
}

/** An assignment to a new index asks the prototype first. */
function watch(list: string[]): void {
  const set = (target: object, key: string | symbol, entry: string, receiver: unknown): boolean => {
    const isSet = Reflect.set(target, key, entry, receiver);
    const due = receiver === list ? [...waiters].filter(({ entries }) => entries.includes(entry)) : [];
    for (const waiter of due) waiters.delete(waiter);
    for (const waiter of due) waiter.run();
    // push() is going to set the length that it has computed, which drops the modules that the callbacks have loaded.
    if (due.length > 0) for (const nested of list.slice(Number(key) + 1)) dropped.add(nested);
    return isSet;
  };
  Object.setPrototypeOf(list, new Proxy(Object.create(Array.prototype), { set }));
}
