/** Finds the contexts of node:vm, each of which has globals of its own. */
import { requireBuiltin } from './catalogue.js';
import type { Patches } from './patches.js';

/**
 * @param onRealm gets the globals of each context that has its own Date, before any more of its code runs.
 * @param seen the contexts that are left out, to which each is added.
 */
export function watchRealms(
  patches: Patches,
  onRealm: (realm: typeof globalThis) => void,
  seen = new WeakSet<object>(),
): void {
  const { isContext, Script } = requireBuiltin('node:vm');
  const look = (context: object): void => {
    if (seen.has(context)) return;
    seen.add(context);
    // A context that is given a Date has that of its creator. One of vm.constants.DONT_CONTEXTIFY is its own globals.
    const realm = new Script('this').runInContext(context);
    if (realm === context || !('Date' in context) || hasOwnDate(realm, context)) onRealm(realm);
  };
  patches.intercept('vm.createContext', (real, self, args) => {
    const context = real.apply(self, args) as object;
    look(context);
    return context;
  });
  // runInNewContext() calls createContext() directly, and then this method.
  patches.intercept('vm.Script.prototype.runInContext', (real, self, args) => {
    const [context] = args;
    if (typeof context === 'object' && context !== null && isContext(context)) look(context);
    return real.apply(self, args);
  });
}

/** jsdom copies the classes of a window's context to the object behind it. */
function hasOwnDate(realm: typeof globalThis, context: object): boolean {
  const found: unknown = Reflect.get(context, 'Date');
  const ofRealm = new (requireBuiltin('node:vm').Script)('Object.getPrototypeOf(() => {})').runInContext(
    context,
  );
  return (
    typeof found === 'function' &&
    found === realm.Date &&
    Object.getPrototypeOf(found) === ofRealm &&
    isNative(found)
  );
}

function isNative(callable: object): boolean {
  return Function.prototype.toString.call(callable).startsWith('function Date() { [native code]');
}
