/**
 * Replaces properties of Node.js, and puts the originals back. A property has one wrapper, however many handlers use it. They
 * leave in any order, and the last one restores the property. The package loads this file outside the sandboxes of test runners.
 */
import { perThread, unpatchedFunctions, unpatchedOf } from './thread.js';

export { whenLoaded } from './internals/builtin-loads.js';

type Callable = (...args: unknown[]) => unknown;

/** @param next the handler that was added before this one, or the original function. */
export type PatchHandler = (next: Callable, self: unknown, args: unknown[]) => unknown;

interface Wrapping {
  readonly real: Callable;
  readonly wrapped: Callable;
  /** Undefined if the function was inherited. */
  readonly original: PropertyDescriptor | undefined;
  /** Oldest first. Each is in an object of its own, since one function can be added twice. */
  readonly uses: { readonly handler: PatchHandler }[];
  /** The newest handler, and what it calls. */
  first: PatchHandler | undefined;
  next: Callable;
}

interface Replacements {
  readonly original: PropertyDescriptor | undefined;
  /** The last one applies. */
  readonly descriptors: PropertyDescriptor[];
}

type ByProperty<Entry> = WeakMap<object, Map<string, Entry>>;

const { wrappings, replacements } = perThread('registry', () => ({
  wrappings: new WeakMap() as ByProperty<Wrapping>,
  replacements: new WeakMap() as ByProperty<Replacements>,
}));

/**
 * Makes every call of a method pass the handler. A module may save the wrapper for good, which then keeps its last handler: so a
 * handler must also work after it has left.
 * @returns a function that makes it leave.
 */
export function addPatchHandler(owner: object, name: string, handler: PatchHandler): () => void {
  const present: unknown = Reflect.get(owner, name);
  if (typeof present !== 'function') return nothing;
  const entries = entriesOf(wrappings, owner);
  const wrapping = entries.get(name) ?? wrappingOf(owner, name, present as Callable);
  // Also if other code has put back the function that it found before ours.
  if (!entries.has(name) || present === wrapping.real)
    define(owner, name, { value: wrapping.wrapped, writable: true });
  entries.set(name, wrapping);
  const use = { handler };
  wrapping.uses.push(use);
  link(wrapping);
  return () => {
    if (!remove(wrapping.uses, use)) return;
    // It may have been renewed.
    const latest = entries.get(name) as Wrapping;
    const isLast = latest.uses.length === 0;
    if (isLast) entries.delete(name);
    // A spy or a fake timer that has replaced the wrapper in turn still calls it, and it then only passes the call on.
    if (isLast && Object.getOwnPropertyDescriptor(owner, name)?.value === latest.wrapped)
      restore(owner, name, latest.original);
    else link(latest);
  };
}

/**
 * Wraps a method again after other code has taken the wrapper away. A library that was loaded earlier does so when it puts back the
 * function that it had found.
 * @param bypassesWrapper whether the function that is there now does not call the wrapper, as a spy would.
 */
export function reinstallWrapper(
  owner: object,
  name: string,
  bypassesWrapper: (present: Callable) => boolean,
): void {
  const wrapping = wrappings.get(owner)?.get(name);
  const present: unknown = Object.getOwnPropertyDescriptor(owner, name)?.value;
  if (wrapping === undefined || present === wrapping.wrapped || typeof present !== 'function') return;
  if (present !== wrapping.real && !bypassesWrapper(present as Callable)) return;
  // The former wrapper only passes calls on from now on, in case that function reaches it after all.
  const fresh = Object.assign(wrappingOf(owner, name, present as Callable), { uses: wrapping.uses });
  Object.assign(wrapping, { first: undefined, next: wrapping.real });
  wrappings.get(owner)?.set(name, fresh);
  link(fresh);
  define(owner, name, { value: fresh.wrapped, writable: true });
}

/** Gives a property another value or getter. @returns a function that ends this. */
export function addReplacement(owner: object, name: string, given: PropertyDescriptor): () => void {
  const entries = entriesOf(replacements, owner);
  const entry = entries.get(name) ?? {
    original: Object.getOwnPropertyDescriptor(owner, name),
    descriptors: [],
  };
  const descriptor = { ...given };
  if (!define(owner, name, descriptor)) return nothing;
  entries.set(name, entry);
  entry.descriptors.push(descriptor);
  return () => {
    if (!remove(entry.descriptors, descriptor)) return;
    const earlier = entry.descriptors.at(-1);
    if (earlier === undefined) entries.delete(name);
    const present = Object.getOwnPropertyDescriptor(owner, name);
    // A later replacement applies, ours or that of a spy.
    if (present?.value !== descriptor.value || present?.get !== descriptor.get) return;
    if (earlier === undefined) restore(owner, name, entry.original);
    else define(owner, name, earlier);
  };
}

function wrappingOf(owner: object, name: string, present: Callable): Wrapping {
  const own = Object.getOwnPropertyDescriptor(owner, name);
  // A spy has put back a wrapper whose handlers had left meanwhile.
  const real = own === undefined ? present : unpatchedOf(present);
  function wrapped(this: unknown, ...args: unknown[]): unknown {
    const { first, next } = wrapping;
    return first === undefined ? next.apply(this, args) : first(next, this, args);
  }
  const original = real === present ? own : { ...own, value: real };
  const wrapping: Wrapping = { real, wrapped, original, uses: [], first: undefined, next: real };
  // Outside strict mode, these two describe a running call, and cannot be redefined.
  for (const key of Reflect.ownKeys(real))
    if (key !== 'arguments' && key !== 'caller')
      Object.defineProperty(wrapped, key, Object.getOwnPropertyDescriptor(real, key) as PropertyDescriptor);
  unpatchedFunctions.set(wrapped, real);
  return wrapping;
}

function link(wrapping: Wrapping): void {
  wrapping.first = wrapping.uses.at(-1)?.handler;
  wrapping.next = wrapping.uses.slice(0, -1).reduce(
    (next, { handler }) =>
      function wrapped(this: unknown, ...args: unknown[]): unknown {
        return handler(next, this, args);
      },
    wrapping.real,
  );
}

function entriesOf<Entry>(table: ByProperty<Entry>, owner: object): Map<string, Entry> {
  const entries = table.get(owner) ?? new Map<string, Entry>();
  table.set(owner, entries);
  return entries;
}

function define(owner: object, name: string, descriptor: PropertyDescriptor): boolean {
  const enumerable = Object.getOwnPropertyDescriptor(owner, name)?.enumerable ?? false;
  return Reflect.defineProperty(owner, name, { ...descriptor, enumerable, configurable: true });
}

function restore(owner: object, name: string, original: PropertyDescriptor | undefined): void {
  if (original === undefined) Reflect.deleteProperty(owner, name);
  else Object.defineProperty(owner, name, original);
}

function remove<Item>(list: Item[], item: Item): boolean {
  const index = list.indexOf(item);
  if (index >= 0) list.splice(index, 1);
  return index >= 0;
}

function nothing(): void {
  // This runtime lacks the property, or does not let it change.
}
