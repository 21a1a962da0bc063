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
export function withSource<Callable extends object>(source: string, wrapper: Callable): Callable {
  return Object.assign(wrapper, { toString: () => source });
}

/** Routes extend() of a `test`, and of every `test` that is derived from it, through `define`. */
export function interceptExtend<Api extends object>(
  test: Api,
  define: (args: unknown[], extend: (...args: unknown[]) => Api) => Api,
): Api {
  const extend = Reflect.get(test, 'extend') as (...args: unknown[]) => Api;
  Reflect.set(test, 'extend', function (this: unknown, ...args: unknown[]): Api {
    return interceptExtend(define(args, extend.bind(this)), define);
  });
  return test;
}
