/**
 * Reads and rewrites the arguments of vitest's test.extend(): `({ name: fixture })`,
 * `({ name: [fixture, options] })` or `(name, options?, fixture)`.
 */

/**
 * The function of a vitest fixture.
 * @param helpers `use` in the object form, and `{ onCleanup }` in the builder form.
 */
export type Fixture = (context: object, helpers: never) => unknown;

interface Definition {
  readonly name: string;
  readonly scope: 'test' | 'file' | 'worker';
  readonly form: 'object' | 'builder';
}

/** Returns the arguments of test.extend() with each fixture function replaced. */
export function mapFixtures(
  args: readonly unknown[],
  replace: (fixture: Fixture, definition: Definition) => Fixture,
): unknown[] {
  const replaced = (name: string, value: unknown, options: unknown, form: Definition['form']): unknown =>
    typeof value === 'function'
      ? replace(value as Fixture, { name, scope: Object(options).scope ?? 'test', form })
      : value;
  const [first, ...rest] = args;
  if (typeof first === 'string') return args.map((arg) => replaced(first, arg, rest[0], 'builder'));
  if (typeof first !== 'object' || first === null) return [...args];
  const entries = Object.entries(first).map(([name, value]: [string, unknown]) => [
    name,
    hasOptions(value)
      ? [replaced(name, value[0], value[1], 'object'), value[1]]
      : replaced(name, value, {}, 'object'),
  ]);
  return [Object.fromEntries(entries), ...rest];
}

/** Whether a definition has the form `[fixture, options]`. Any other array is the fixture's value. */
function hasOptions(value: unknown): value is [unknown, object] {
  return Array.isArray(value) && ['auto', 'injected', 'scope'].some((name) => name in Object(value[1]));
}

/**
 * Makes a wrapper's toString() return `source`, from which vitest reads the fixtures that a function needs.
 */
export function withSourceText<Callable extends object>(source: string, wrapper: Callable): Callable {
  return Object.assign(wrapper, { toString: () => source });
}

/** What runs in place of a method of a `test`. It gets the original method, bound to the `test` of the call. */
type Replacement<Api> = (args: unknown[], original: (...args: unknown[]) => Api, test: Api) => Api;

/** Replaces a method of a `test`, and of its variants such as `test.concurrent`, which copy the methods of `test.fn`. */
export function replaceMethod<Api extends object>(
  test: Api,
  name: string,
  replacement: Replacement<Api>,
): Api {
  const original = Reflect.get(test, name) as (...args: unknown[]) => Api;
  const method = function (this: Api | undefined, ...args: unknown[]): Api {
    // The method may have been taken from its `test`, or copied to a user's wrapper, which lacks the getter `only`.
    const self = this !== undefined && 'only' in this ? this : test;
    return replacement(args, original.bind(self), self);
  };
  for (const owner of [test, Reflect.get(test, 'fn') as object]) Reflect.set(owner, name, method);
  return test;
}

/** Routes extend() of a `test`, and of every `test` that is derived from it, through `define`. */
export function interceptExtend<Api extends object>(test: Api, define: Replacement<Api>): Api {
  return replaceMethod(test, 'extend', (...call) => interceptExtend(define(...call), define));
}
