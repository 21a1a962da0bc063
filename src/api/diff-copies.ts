/**
 * Makes handles, nodes, faults, migrations and counters work in the diff of a failed assertion. For that diff,
 * vitest copies the own properties of an object, and then reads the expected properties from the copy. A copy
 * has no private fields, so an inherited getter would throw.
 */

/**
 * An own property that is not enumerable. Its value is a function, because a copy shares functions. It is
 * writable only on a copy for a diff, because vitest makes all properties of its copies writable.
 */
export const ORIGINAL_PROPERTY = '_original';

interface Copyable {
  readonly [ORIGINAL_PROPERTY]?: () => object;
}

/**
 * The internal getter that waitFor() reads from every node after each step of the clock. No assertion names it,
 * and a wrapper would make a wait on 80 nodes a fifth slower.
 */
const UNWRAPPED = 'backendNode';

const preparedPrototypes = new WeakSet<object>();

/** Makes the getters of an object work on its copies. Call it in the constructor. */
export function supportDiffCopies(original: object): void {
  // It is configurable, so that a user's Proxy may return a bound function for it.
  Object.defineProperty(original, ORIGINAL_PROPERTY, { value: () => original, configurable: true });
  let prototype: object = Object.getPrototypeOf(original);
  while (prototype !== Object.prototype && !preparedPrototypes.has(prototype)) {
    preparedPrototypes.add(prototype);
    wrapGetters(prototype);
    prototype = Object.getPrototypeOf(prototype);
  }
}

/** Returns the object behind a copy or a wrapper, or the object itself if it is neither. */
export function originalOfCopy<Given extends object>(given: Given): Given {
  return ((given as Copyable)[ORIGINAL_PROPERTY]?.() as Given | undefined) ?? given;
}

function wrapGetters(prototype: object): void {
  for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    if (get === undefined || name === UNWRAPPED) continue;
    Object.defineProperty(prototype, name, {
      get(this: object): unknown {
        const original = originalOfCopy(this);
        const value = get.call(original);
        return original !== this && isForDiff(this) ? showIn(this, name, value) : value;
      },
    });
  }
}

/** False for a user's wrapper, such as a Proxy or the result of Object.create(), whose getters must stay live. */
function isForDiff(copy: object): boolean {
  return Object.getOwnPropertyDescriptor(copy, ORIGINAL_PROPERTY)?.writable === true;
}

/** Adds a property to a copy, so that the diff prints it in place of the summary of toJSON(). */
function showIn(copy: object, name: string, given: unknown): unknown {
  const value = copyOf(given);
  Object.defineProperties(copy, {
    [name]: { value, enumerable: true, writable: true, configurable: true },
    toJSON: { value: undefined, configurable: true },
  });
  return value;
}

/** Copies the result of a getter, because vitest writes into the objects that it compares. */
function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  const prototype: object | null = Object.getPrototypeOf(value);
  const original = (value as Copyable)[ORIGINAL_PROPERTY];
  if (original === undefined && prototype !== Object.prototype) return value;
  const copy = Object.fromEntries(Object.entries(value).map(([name, part]) => [name, copyOf(part)]));
  if (original === undefined) return copy;
  Object.defineProperty(copy, ORIGINAL_PROPERTY, { value: original, writable: true });
  return Object.setPrototypeOf(copy, prototype);
}
