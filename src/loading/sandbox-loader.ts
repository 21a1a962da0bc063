/**
 * Loads CommonJS files into a test runner's sandbox (Jest, vitest's vmThreads) without the runner's require(), which mocks
 * modules, forgets them, and fails between tests and after the environment is torn down. The code still sees the globals of
 * the sandbox, so fake timers work and its arrays and errors are those that assertions expect. Only our own files and our
 * dependencies load this way. A package of the user, such as testcontainers, is left to Node.js, and so are those of our
 * files that outlive the sandbox.
 */
import { runInThisContext } from 'node:vm';

type Wrapper = (
  exports: unknown,
  require: (id: string) => unknown,
  module: object,
  filename: string,
  folder: string,
) => void;
type GetBuiltin = NodeJS.Process['getBuiltinModule'];

// biome-ignore lint/security/noGlobalEval: node:vm cannot compile for the context that its caller runs in.
const evaluate: (code: string) => unknown = globalThis.eval;

/** These create values that reach the user's assertions. They are plain CommonJS. */
const DEPENDENCIES = /^(redis-parser|redis-errors|wasmoon-lua5\.1)(\/|$)/;

export function isSandbox(): boolean {
  return runInThisContext('Object') !== Object;
}

export class SandboxLoader {
  readonly #entries: string;
  readonly #builtin: GetBuiltin;
  readonly #modules = new Map<string, { exports: unknown }>();

  private constructor(entries: string, builtin: GetBuiltin) {
    this.#entries = entries;
    this.#builtin = builtin;
  }

  /** @param entries the folder dist/src. @returns null if only the runner can load the files. */
  static open(entries: string): SandboxLoader | null {
    // The sandbox has a copy of `process`, whose modules may be mocks. Node.js 21 and 22.0 to 22.2 lack the function.
    const { getBuiltinModule: builtin } = runInThisContext('process') as Partial<NodeJS.Process>;
    if (builtin === undefined || !canEvaluate()) return null;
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
      if (isPerThread) return requireOutside(id);
      if (id.startsWith('.') || DEPENDENCIES.test(id)) return this.#loadFile(requireOutside.resolve(id));
      shareContainerSettings();
      return requireOutside(id);
    };
    const module = { exports: {} };
    this.#modules.set(filename, module);
    try {
      this.#compile(filename)(module.exports, require, module, filename, folder);
    } catch (error) {
      this.#modules.delete(filename);
      throw error;
    }
    return module.exports;
  }

  #compile(filename: string): Wrapper {
    const source = this.#builtin('node:fs').readFileSync(filename, 'utf8');
    // V8 ignores a name that has spaces or quotes.
    const url = this.#builtin('node:url').pathToFileURL(filename).href.replaceAll("'", '%27');
    return evaluate(
      `(function (exports, require, module, __filename, __dirname) {${source}\n})\n//# sourceURL=${url}`,
    ) as Wrapper;
  }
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
