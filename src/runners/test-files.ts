/** Tells which test file a call belongs to, where a runner gives one thread several files, and only some use the setup entry. */
import { captureCallSites } from '../runtime/call-sites.js';
import type { Patches } from '../runtime/patches.js';
import { threadGlobals } from '../runtime/thread.js';
import { isInJest, jestTestPath, stateOfJest } from './jest-state.js';
import { vitestWorker } from './vitest-worker.js';

/**
 * The number of stack frames to capture: enough to get from a connection through nested imports to the test
 * file.
 */
const IMPORT_FRAMES = 200;
/**
 * The number of vm contexts to track before the list is pruned. Tests create contexts too, so the newest need
 * not be a test file's.
 */
const MAX_CONTEXTS = 1000;

/**
 * Maps calls to the test files that have loaded the setup entry.
 * @template Guarded the state that is kept for each such file.
 */
export class TestFileRegistry<Guarded> {
  /** The state of the last file that loaded the setup entry. */
  latest: Guarded | undefined;
  readonly #patches: Patches;
  /** The state of each test file, by the `Object.prototype` of its sandbox. */
  readonly #bySandbox = new WeakMap<object, Guarded>();
  /**
   * The vm contexts that were created since the latest file began, newest first; null until a file has had a
   * sandbox.
   */
  #contexts: WeakRef<object>[] | null = null;
  /**
   * vitest's `setupFiles` for the latest file. A different list shows that a file of another project is
   * running.
   */
  #setupFiles: string | undefined;

  constructor(patches: Patches) {
    this.#patches = patches;
  }

  add(globals: typeof globalThis, guarded: Guarded): void {
    this.latest = guarded;
    this.#setupFiles = setupFilesOf(globals);
    if (globals.Object === threadGlobals.Object) return;
    this.#bySandbox.set(globals.Object.prototype, guarded);
    if (this.#contexts === null) this.#watchContexts();
    this.#contexts = [];
  }

  /**
   * Returns the state of the test file that is calling. A client of an ended file still belongs to that file.
   * @param args the call's arguments. An object among them shows the sandbox that has created it.
   * @returns undefined for a later file that does not use the setup entry.
   */
  ofCaller(args: readonly unknown[]): Guarded | undefined {
    const sandbox = this.#contexts === null ? undefined : sandboxOf(args);
    const own = sandbox && this.#bySandbox.get(sandbox);
    return own ?? (this.#isLaterFile(sandbox !== undefined) ? undefined : this.latest);
  }

  /** Whether the test files have sandboxes, and none of these has made the call's arguments. */
  isOutsideOfSandboxes(args: readonly unknown[]): boolean {
    return this.#contexts !== null && sandboxOf(args) === undefined;
  }

  #isLaterFile(isCalledInSandbox: boolean): boolean {
    const globals = this.#contexts?.find(isOfFile)?.deref() ?? threadGlobals;
    const setupFiles = setupFilesOf(globals);
    if (setupFiles !== undefined) return this.#setupFiles !== undefined && setupFiles !== this.#setupFiles;
    if (!isInJest(globals)) return false;
    // Attribute the call to a later test file only once Jest is loading or running that file. Until then, the
    // file may still load the setup entry, and the call may come from code that the previous file has left
    // running.
    if (isCalledInSandbox || stateOfJest(globals)?.rootDescribeBlock.children.length) return true;
    const path = jestTestPath(globals);
    return captureCallSites(this.ofCaller, IMPORT_FRAMES).some((site) => site.getFileName() === path);
  }

  #watchContexts(): void {
    this.#patches.apply((patches) =>
      patches.intercept('vm.createContext', (real, self, args) => {
        const context = real.apply(self, args) as object;
        const known = this.#contexts ?? [];
        known.unshift(new WeakRef(context));
        if (known.length > MAX_CONTEXTS)
          this.#contexts = known.filter((one, index) => index === 0 || isOfFile(one));
        return context;
      }),
    );
  }
}

function isOfFile(reference: WeakRef<object>): boolean {
  const context = reference.deref();
  return context !== undefined && (isInJest(context) || vitestWorker(context) !== undefined);
}

function setupFilesOf(globals: object): string | undefined {
  const config = vitestWorker(globals)?.config;
  return config && String(config.setupFiles);
}

/** The `Object.prototype` of the sandbox that has created one of these values. */
export function sandboxOf(args: readonly unknown[]): object | undefined {
  for (const arg of args) {
    let root: object | null = Object(arg) === arg ? Object.getPrototypeOf(arg) : null;
    while (root !== null && Object.getPrototypeOf(root) !== null) root = Object.getPrototypeOf(root);
    if (root !== null && root !== threadGlobals.Object.prototype) return root;
  }
  return undefined;
}
