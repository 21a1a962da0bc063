/** What a file- or worker-scoped fixture starts is its own, although vitest sets the fixture up during the first test that needs it. */
import { currentCaller, runAs, trackCallers } from '../api/calls/caller.js';
import type { FileCaller } from '../api/calls/pending-call.js';

export class FixtureLifetime implements FileCaller {
  readonly kind = 'file';
  readonly #endings: (() => Promise<void>)[] = [];
  #stopTracking: (() => void) | null = trackCallers();

  /** That of the fixture whose code is running. */
  static current(): FixtureLifetime | undefined {
    const caller = currentCaller();
    return caller instanceof FixtureLifetime && caller.#stopTracking !== null ? caller : undefined;
  }

  run<Result>(fixture: () => Result): Result {
    return runAs(this, fixture);
  }

  onEnd(ending: () => Promise<void>): void {
    this.#endings.push(ending);
  }

  async end(): Promise<void> {
    this.#stopTracking?.();
    this.#stopTracking = null;
    await Promise.all(this.#endings.splice(0).map((ending) => ending()));
  }
}

/** For nodes that outlive the calling test: their timers and sockets must not count as its code. */
export function outsideTests<Result>(run: () => Result): Result {
  const stopTracking = trackCallers();
  try {
    return runAs(undefined, run);
  } finally {
    stopTracking();
  }
}

type Callable = (...args: never[]) => unknown;
type ObjectForm = (context: unknown, use: unknown) => unknown;
type BuilderForm = (context: unknown, helpers: { onCleanup(cleanup: () => unknown): void }) => unknown;

/** Gives a lifetime to the scoped fixtures of a `test` of vitest, and of every `test` that is derived from it. */
export function watchScopedFixtures(test: object): void {
  for (const name of ['extend', 'override', 'scoped']) {
    const define = Reflect.get(test, name) as ((...args: unknown[]) => unknown) | undefined;
    if (define === undefined || 'isWatched' in define) continue;
    const watched = function (this: unknown, ...args: unknown[]): unknown {
      const result = define.apply(this, withLifetimes(args));
      if (typeof result === 'function') watchScopedFixtures(result);
      return result;
    };
    Reflect.set(test, name, Object.assign(watched, { isWatched: true }));
  }
}

/** @param args `({ name: [fixture, options] })`, or `(name, options, fixture)`. */
function withLifetimes(args: readonly unknown[]): unknown[] {
  const [first, options, fixture] = args;
  if (typeof first === 'string')
    return isScoped(fixture, options) ? [first, options, inBuilderForm(fixture as BuilderForm)] : [...args];
  if (typeof first !== 'object' || first === null) return [...args];
  const entries = Object.entries(first).map(([name, value]: [string, unknown]) => [
    name,
    Array.isArray(value) && isScoped(value[0], value[1]) ? [inObjectForm(value[0]), value[1]] : value,
  ]);
  return [Object.fromEntries(entries), ...args.slice(1)];
}

function isScoped(fixture: unknown, options: unknown): boolean {
  return typeof fixture === 'function' && ['file', 'worker'].includes(Object(options).scope);
}

function inObjectForm(fixture: ObjectForm): ObjectForm {
  return withSourceOf(fixture, async (context, use) => {
    const lifetime = new FixtureLifetime();
    try {
      return await lifetime.run(() => fixture(context, use));
    } finally {
      await lifetime.end();
    }
  });
}

function inBuilderForm(fixture: BuilderForm): BuilderForm {
  return withSourceOf(fixture, async (context, helpers) => {
    const lifetime = new FixtureLifetime();
    let hasCleanup = false;
    const onCleanup = (cleanup: () => unknown): void => {
      hasCleanup = true;
      helpers.onCleanup(async () => {
        try {
          await lifetime.run(cleanup);
        } finally {
          await lifetime.end();
        }
      });
    };
    try {
      const value = await lifetime.run(() => fixture(context, { ...helpers, onCleanup }));
      if (!hasCleanup) helpers.onCleanup(() => lifetime.end());
      return value;
    } catch (error) {
      await lifetime.end();
      throw error;
    }
  });
}

/** Vitest finds the dependencies of a fixture in its source text. */
function withSourceOf<Fixture extends Callable>(fixture: Fixture, wrapper: Fixture): Fixture {
  return Object.assign(wrapper, { toString: () => fixture.toString() });
}
