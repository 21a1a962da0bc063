/**
 * The types that let file- and worker-scoped fixtures depend on the nodes. vitest's types use marker fields
 * such as `$__file` to list what such a fixture may depend on. We add the markers only for
 * `extend(name, fixture)`, the builder form. With `extend({ ... })`, they would hide the fixtures from
 * `test.beforeAll()`.
 */
import type { TestAPI, TestContext } from 'vitest';

type Scope = 'test' | 'file' | 'worker';

/** A fixture's function in the builder form, or its value. */
type Builder<Context, Value> =
  | ((context: Context, helpers: { onCleanup: (cleanup: () => unknown) => void }) => Value | Promise<Value>)
  | (Value extends (...args: never) => unknown ? never : Value);

/**
 * The type of `test` after extend() has added a fixture. TypeScript compares overloads with `any` as Name.
 * The first branch keeps every `test` assignable to ours.
 */
type Extended<Nodes, Name extends string, Value, Of extends Scope> = unknown extends Name
  ? Name
  : TestAPI<
      Nodes &
        Record<Name, Value> & { readonly $__worker?: Nodes } & {
          readonly [Field in `$__${Of}`]?: Record<Name, Value>;
        }
    >;

/** vitest's `test`, whose fixtures of any scope can depend on the nodes. */
export type TestWithNodes<Nodes> = ScopedBuilders<Nodes> & TestAPI<Nodes>;

/** The builder form of `test.extend()`. */
export interface ScopedBuilders<Nodes> {
  /** Adds a fixture with options. It needs vitest 4.1. */
  extend<Name extends string, Value, Of extends Scope = 'test'>(
    name: Name,
    options: {
      /** How long the fixture's value lives: for a `'test'` (default), a `'file'` or a `'worker'`. */
      readonly scope?: Of;
      /** Sets the fixture up even if no test names it. Default false. */
      readonly auto?: boolean;
      /** Lets `provide` in the project's configuration replace the value. Default false. */
      readonly injected?: boolean;
    },
    fixture: Builder<Of extends 'test' ? Nodes & TestContext : Nodes, Value>,
  ): Extended<Nodes, Name, Value, Of>;
  /** Adds a test-scoped fixture. It needs vitest 4.1. */
  extend<Name extends string, Value>(
    name: Name,
    fixture: Builder<Nodes & TestContext, Value>,
  ): Extended<Nodes, Name, Value, 'test'>;
}
