/** What a file- or worker-scoped fixture starts is its own, although vitest sets the fixture up during the first test that needs it. */
import { currentCaller, runAs, trackCallers } from '../api/calls/caller.js';
import type { FileCaller } from '../api/calls/pending-call.js';
import { mapFixtures, withSource } from './fixture-definitions.js';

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

/** Called when a scoped fixture in the object form, the only one in vitest 3, has been set up. */
export const afterScopedFixture = new Set<() => Promise<void>>();

type ObjectForm = (context: unknown, use: (value: unknown) => unknown) => unknown;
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

function withLifetimes(args: readonly unknown[]): unknown[] {
  return mapFixtures(args, (fixture, { scope, form }) => {
    if (scope === 'test') return fixture;
    return form === 'object' ? inObjectForm(fixture as ObjectForm) : inBuilderForm(fixture as BuilderForm);
  });
}

function inObjectForm(fixture: ObjectForm): ObjectForm {
  return withSource(String(fixture), async (context, use) => {
    const lifetime = new FixtureLifetime();
    const provide = async (value: unknown): Promise<unknown> => {
      for (const listener of afterScopedFixture) await listener();
      return await use(value);
    };
    try {
      return await lifetime.run(() => fixture(context, provide));
    } finally {
      await lifetime.end();
    }
  });
}

function inBuilderForm(fixture: BuilderForm): BuilderForm {
  return withSource(String(fixture), async (context, helpers) => {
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
