/**
 * Loads CommonJS files into a test runner's sandbox (Jest, vitest's vmThreads) without the runner's require(), which mocks
 * modules, forgets them, and fails between tests and after the environment is torn down. The code still sees the globals of
 * the sandbox, so fake timers work and its arrays and errors are those that assertions expect. Only our own files and our
 * dependencies load this way. A package of the user, such as testcontainers, is left to Node.js, and so are those of our
 * files that outlive the sandbox.
 */
import { type Context, isContext, runInThisContext, type Script } from 'node:vm';
import { perRealm } from '../runtime/realm-state.js';
import { unstubbedFs } from '../runtime/unstubbed-fs.js';

type Wrapper = (
  exports: unknown,
  require: (id: string) => unknown,
  module: object,
  filename: string,
  folder: string,
) => void;
type GetBuiltin = NodeJS.Process['getBuiltinModule'];

// biome-ignore lint/security/noGlobalEval: node:vm cannot compile for the context of its caller, unless ownContext() finds that.
const evaluate: (code: string) => unknown = globalThis.eval;

/**
 * In a sandbox, each use of a global calls into Node.js, which takes many times as long as a variable. So a file gets these as
 * variables. Tests and fake timers do not replace them.
 */
const BUILT_INS =
  'Array, BigInt, Boolean, Float64Array, Infinity, Int32Array, JSON, Map, Math, NaN, Number, Object, Reflect, RegExp, Set, String, Symbol, Uint8Array, Uint16Array, Uint32Array, WeakMap, WeakSet';

export function isSandbox(): boolean {
  return runInThisContext('Object') !== Object;
}

export class SandboxLoader {
  readonly #entries: string;
  readonly #builtin: GetBuiltin;
  readonly #modules = new Map<string, { exports: unknown }>();
  readonly #context = ownContext();
  readonly #unstubbed: ReturnType<typeof unstubbedFs>;

  private constructor(entries: string, builtin: GetBuiltin) {
    this.#entries = entries;
    this.#builtin = builtin;
    this.#unstubbed = unstubbedFs(builtin('node:fs'));
  }

  /** @param entries the folder dist/src. @returns null if only the runner can load the files. */
  static open(entries: string): SandboxLoader | null {
    // The sandbox has a copy of `process`, whose modules may be mocks. Node.js 21 and 22.0 to 22.2 lack the function.
    const { getBuiltinModule: builtin } = runInThisContext('process') as Partial<NodeJS.Process>;
    if (builtin === undefined || (ownContext() === null && !canEvaluate())) return null;
    const isBuilt = builtin('node:fs').existsSync(builtin('node:path').join(entries, 'loader.cjs'));
    return isBuilt ? new SandboxLoader(entries, builtin) : null;
  }

  load(name: string): unknown {
    return this.#loadFile(this.#builtin('node:path').join(this.#entries, 'shared', name));
  }

  #loadFile(filename: string): unknown {
    const loaded = this.#modules.get(filename);
    if (loaded !== undefined) return loaded.exports;
    const { dirname, join } = this.#builtin('node:path');
    const folder = dirname(filename);
    const require = (id: string): unknown => {
      const builtin = this.#builtin(id);
      if (builtin !== undefined) return builtin;
      const isPerThread = id.startsWith('../thread/');
      if (/^\..*\.cjs$/.test(id) && !isPerThread) return this.#loadFile(join(folder, id));
      const requireOutside = this.#builtin('node:module').createRequire(filename);
      if (isPerThread) return this.#unstubbed(() => requireOutside(id));
      shareContainerSettings();
      return requireOutside(id);
    };
    const module = { exports: {} };
    this.#modules.set(filename, module);
    try {
      this.#unstubbed(() => this.#compile(filename)(module.exports, require, module, filename, folder));
    } catch (error) {
      this.#modules.delete(filename);
      throw error;
    }
    return module.exports;
  }

  #compile(filename: string): Wrapper {
    const wrapped = (): string =>
      `((${BUILT_INS}) => function (exports, require, module, __filename, __dirname) {${this.#builtin('node:fs').readFileSync(filename, 'utf8')}\n})(${BUILT_INS})`;
    if (this.#context !== null) {
      const scripts = scriptsOfThread();
      const script = scripts.get(filename) ?? new (this.#builtin('node:vm').Script)(wrapped(), filename);
      scripts.set(filename, script);
      return script.runInContext(this.#context) as Wrapper;
    }
    // V8 ignores a name that has spaces or quotes.
    const url = this.#builtin('node:url').pathToFileURL(filename).href.replaceAll("'", '%27');
    return evaluate(`${wrapped()}\n//# sourceURL=${url}`) as Wrapper;
  }
}

/** A script belongs to no sandbox, and keeps the functions that it has compiled, so later test files need not compile them again. */
function scriptsOfThread(): Map<string, Script> {
  return perRealm(runInThisContext('globalThis'), 'scripts', () => runInThisContext('new Map()'));
}

/** What node:vm needs to run a script in this sandbox. Node.js calls a getter of the globals with that object as `this`. */
function ownContext(): Context | null {
  const key = 'redis-test-cluster.context';
  const get = function (this: object): object[] {
    // Node.js would replace the object itself by the globals.
    return [this];
  };
  if (!Reflect.defineProperty(globalThis, key, { get, configurable: true })) return null;
  const [found = {}] = (Reflect.get(globalThis, key) ?? []) as object[];
  Reflect.deleteProperty(globalThis, key);
  return isContext(found) ? found : null;
}

/** Jest gives a test file a copy of `process.env`, which a package outside the sandbox does not see. */
function shareContainerSettings(): void {
  const { env } = runInThisContext('process') as NodeJS.Process;
  for (const [name, value] of Object.entries(process.env))
    if (/^(DOCKER|TESTCONTAINERS|RYUK)_/.test(name)) env[name] = value;
}

/** False with --disallow-code-generation-from-strings. */
function canEvaluate(): boolean {
  try {
    return evaluate('Object') === Object;
  } catch {
    return false;
  }
}
