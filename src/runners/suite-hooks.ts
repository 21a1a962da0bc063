/** Work that is needed only if a `beforeAll` or `afterAll` hook comes next. Each adapter runs it before such a hook. */
import { runAs } from '../api/calls/caller.js';

export type SuiteHook = 'beforeAll' | 'afterAll';

class DueWork {
  /**
   * Listeners that are called before each `beforeAll` or `afterAll` hook, keyed by whoever added them. A
   * listener may return a function, which runs after the functions passed to set().
   */
  readonly watchers = new Map<object, (hook: SuiteHook) => (() => Promise<void>) | undefined>();
  /**
   * The function to run before the next suite hook, for each owner, such as a deployment. A later set() with
   * the same owner replaces it.
   */
  readonly #due = new Map<object, () => Promise<void>>();
  #running: Promise<void> | undefined;

  /** Runs `work` once, before the next hook. Its errors are ignored, because they are not the hook's. */
  set(owner: object, work: () => Promise<void>): void {
    this.#due.set(owner, work);
  }

  cancel(owner: object): void {
    this.#due.delete(owner);
  }

  /**
   * Runs the work that is due before a suite hook.
   * @returns undefined if there is nothing to wait for. Hooks that run in parallel wait for the same work.
   */
  run(hook?: SuiteHook): Promise<void> | undefined {
    if (hook !== undefined && this.#running === undefined)
      for (const [owner, watcher] of this.watchers) {
        const work = watcher(hook);
        if (work !== undefined) this.set(owner, work);
      }
    if (this.#due.size > 0) this.#running ??= runAs(undefined, () => this.#runAll());
    return this.#running;
  }

  /**
   * Calls `hook` after the due work, and at once if there is none.
   * @param args the hook's arguments. If the last is the callback `done`, the hook must return no promise.
   */
  before(kind: SuiteHook, hook: () => unknown, args: readonly unknown[] = []): unknown {
    const done = args.at(-1);
    const running = this.run(kind);
    if (running === undefined) return hook();
    if (typeof done !== 'function') return running.then(hook);
    running.then(hook).catch((error: unknown) => done(error));
    return undefined;
  }

  async #runAll(): Promise<void> {
    for (const [owner, work] of this.#due) {
      this.#due.delete(owner);
      await work().catch(() => undefined);
    }
    this.#running = undefined;
  }
}

export const beforeSuiteHook = new DueWork();
