/**
 * Warns when the reset before a test undoes a fault, an outage, a name or a topology change that a `beforeAll`
 * hook has set up. A block such as "while Redis is down" would otherwise pass silently against healthy nodes.
 * Lost data gets a note only if a test fails, because a hook may store it just for a snapshot().
 */
import { TOPOLOGIES } from '../api/topologies.js';
import type { Kit } from '../kit/components/kit.js';
import { reportSection } from '../kit/components/lifecycle/waiting-report.js';
import { jestTestPath } from '../runners/jest-state.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';
import { beforeSuiteHook, type SuiteHook } from '../runners/suite-hooks.js';
import { vitestWorker } from '../runners/vitest-worker.js';
import { warn } from '../runtime/warning.js';
import { DeletedDataHint } from './lost-data.js';

const LAYOUT = ' To start every test with other slots or nodes, use the option layout.';

const watches = new WeakMap<object, UndoneSetUpWarning>();
const warnedFiles = new Set<string | undefined>();

export class UndoneSetUpWarning {
  readonly data: DeletedDataHint;
  readonly #call: string;
  readonly #kit: Kit;
  /** While `beforeAll` hooks run: what was in effect before the first of them. Otherwise null. */
  #beforeHooks: ReadonlyMap<unknown, string> | null = null;
  /** The number of logged events when the latest `beforeAll` hooks began. */
  #sinceEvent = 0;
  /** What `beforeAll` hooks have set up since the last reset. */
  readonly #ofHooks = new Set<unknown>();
  /** What the reset has undone of that, until the next test has shown whether it is set up again. */
  readonly #undone: { readonly words: string; readonly isLayout: boolean }[] = [];
  /** The file of the latest test, if the nodes serve several files. */
  #sharedFile: string | undefined;

  /**
   * Watches nodes that are reset between tests. Call it before a file's `beforeAll` hooks can use them. It
   * ignores shared nodes, whose state is in another process.
   * @param call names the hook, fixture or setup entry in the warning.
   */
  static beginFile(call: string, { kit }: HandleWithKit): void {
    if (!('lifecycle' in kit)) return;
    const watch = watches.get(kit) ?? new UndoneSetUpWarning(call, kit as Kit);
    watches.set(kit, watch);
    watch.#ofHooks.clear();
    watch.data.beginFile();
    watch.#onHook('beforeAll');
    beforeSuiteHook.watchers.set(watch, (hook) => watch.#onHook(hook));
  }

  /** @returns undefined for nodes that are not watched. */
  static of({ kit }: HandleWithKit): UndoneSetUpWarning | undefined {
    return watches.get(kit);
  }

  private constructor(call: string, kit: Kit) {
    this.#call = call;
    this.#kit = kit;
    this.data = new DeletedDataHint(kit);
    kit.lifecycle.beforeResetBetweenTests = () => this.#beforeReset();
    kit.lifecycle.afterSetData = (dbIndex, entries) => {
      if (this.#beforeHooks !== null) this.data.add(dbIndex, entries);
    };
    kit.lifecycle.onLastUse(() => {
      beforeSuiteHook.watchers.delete(this);
      this.#warnOfLosses();
    });
  }

  /** @returns work that must follow the end of the last test's outage, and precede the hook. */
  #onHook(hook: SuiteHook): (() => Promise<void>) | undefined {
    // A hook can run beside a concurrent test, and node:test reports a test's own hooks as those of a suite.
    if (hook === 'afterAll' || this.#kit.calls.owners.size > 0) this.#endHooks();
    else if (this.#beforeHooks === null) {
      this.#sinceEvent = this.#kit.log.total;
      this.#beforeHooks = this.#inEffect;
      // The end of an outage closes the test's migrations, or lets them finish. That is not the hook's doing.
      if (this.#kit.lifecycle.hasOpenMigration)
        return () => {
          this.#beforeHooks = this.#inEffect;
          return Promise.resolve();
        };
    }
    return undefined;
  }

  /** Notes that the suite's hooks have ended. */
  beginTest(test: RunningTest): void {
    this.#sharedFile = test.sharedFile;
    this.#endHooks();
    test.watchSuiteHooks?.();
    test.onEnd(() => this.#warnOfLosses());
  }

  #endHooks(): void {
    this.#collect();
    this.#beforeHooks = null;
  }

  #collect(): void {
    const earlier = this.#beforeHooks;
    if (earlier === null) return;
    for (const identity of this.#inEffect.keys()) if (!earlier.has(identity)) this.#ofHooks.add(identity);
  }

  #beforeReset(): void {
    // Some runners do not report the end of a test.
    this.#warnOfLosses();
    this.data.beforeReset();
    // A fixture resets its nodes before its test begins.
    this.#collect();
    if (this.#ofHooks.size === 0) return;
    const layout = this.#kit.lifecycle.layoutChanges();
    for (const [identity, words] of this.#inEffect)
      if (this.#ofHooks.has(identity)) this.#undone.push({ words, isLayout: layout.has(identity) });
    this.#ofHooks.clear();
  }

  /** Leaves out what `beforeEach` or the test has set up again. */
  #warnOfLosses(): void {
    if (this.#undone.length === 0) return;
    const again = new Set(this.#inEffect.values());
    const lost = this.#undone.splice(0).filter(({ words }) => !again.has(words));
    const file = vitestWorker()?.filepath ?? jestTestPath() ?? this.#sharedFile;
    if (lost.length === 0 || warnedFiles.has(file)) return;
    warnedFiles.add(file);
    // Moved slots and added nodes share their descriptions.
    const lines = [...new Set(lost.map(({ words }) => words))];
    const hasLayout =
      TOPOLOGIES[this.#kit.topology.kind].hasClusterMode && lost.some(({ isLayout }) => isLayout);
    warn(
      `${this.#call}: the reset between tests has undone what beforeAll had set up, so tests run without it. Set it up in beforeEach, which runs after the reset.${hasLayout ? LAYOUT : ''}\n${reportSection(file === undefined ? 'undone' : `undone in ${file}`, lines)}`,
    );
  }

  get #inEffect(): ReadonlyMap<unknown, string> {
    const { isStopped, lifecycle } = this.#kit;
    return new Map(
      isStopped ? [] : [...lifecycle.undoneByReset(this.#sinceEvent), ...lifecycle.layoutChanges()],
    );
  }
}
