/** Reads and changes the configurations that Jest 29 and 30 have resolved from files, presets and flags. There is no public API for it. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { perRealm } from '../runtime/realm-state.js';
import { perThread, threadGlobals } from '../runtime/thread.js';

const JEST_CONFIG = /[\\/]jest-config[\\/]build[\\/]index\.js$/;
const JEST_RUNTIME = /[\\/]jest-runtime[\\/]build[\\/]index\.js$/;
const RUNNER = 'jest-runner';
/** The global through which the wrapper tells an entry in `setupFiles` where the options of its test file are. */
export const FOLDER_GLOBAL = '__redisTestClusterFolder__';

/** The fields of a project's configuration that are used here. */
export interface JestConfig {
  readonly rootDir?: string;
  readonly setupFiles?: readonly string[];
  readonly setupFilesAfterEnv?: readonly string[];
  readonly testRunner?: string;
  readonly injectGlobals?: boolean;
  readonly globals?: object;
  readonly globalSetup?: string | null;
  readonly globalTeardown?: string | null;
}

interface JestTestFile {
  readonly path: string;
  readonly context: { readonly config: JestConfig };
}

/** The Jest that is reading its configuration in this process. */
export interface ReadingJest {
  readonly major: number;
  /** Lets `change` replace the configuration of each test file, just before the files run. Only the first call counts. */
  beforeFiles(change: (config: JestConfig, path: string) => JestConfig): void;
}

interface Runtime {
  readonly _config?: JestConfig;
  /** Where the run's configuration is, in older and in newer releases. */
  readonly _globalConfig?: JestConfig;
  readonly jestGlobals?: { readonly globalConfig?: JestConfig };
  requireModule(...args: unknown[]): unknown;
}

const changedRunners = perThread('changed runners of Jest', (realm) => new realm.WeakSet<object>());

/** Undefined if another tool, such as a linter, loads the configuration. */
export function findReadingJest(): ReadingJest | undefined {
  const [file] = loadedFiles(JEST_CONFIG);
  if (file === undefined) return undefined;
  const require = createRequire(file);
  return {
    major: Number.parseInt(require(join(file, '../../package.json')).version, 10),
    beforeFiles(change) {
      const { prototype } = require(RUNNER).default;
      if (changedRunners.has(prototype)) return;
      changedRunners.add(prototype);
      const { runTests } = prototype;
      prototype.runTests = function (this: unknown, files: readonly JestTestFile[], ...rest: unknown[]) {
        const changed = files.map(({ context, ...one }) => ({
          ...one,
          context: { ...context, config: change(context.config, one.path) },
        }));
        return runTests.call(this, changed, ...rest);
      };
    },
  };
}

export function folderFromWrapper(): string | undefined {
  return Reflect.get(globalThis, FOLDER_GLOBAL);
}

/** Whether the run, or the project of this test file, has a global setup or teardown; undefined if Jest does not tell. */
export function hasJestGlobalSetup(): boolean | undefined {
  const runtime = runtimeOfThisFile();
  const configs = [runtime?._config, runtime?._globalConfig ?? runtime?.jestGlobals?.globalConfig];
  if (configs.some((one) => one?.globalSetup || one?.globalTeardown)) return true;
  return configs.includes(undefined) ? undefined : false;
}

/** Each require() in a sandbox is a call of its Runtime. */
function runtimeOfThisFile(): Runtime | undefined {
  const found: Runtime[] = [];
  const undos = loadedFiles(JEST_RUNTIME).map((file) => {
    const prototype: Runtime = moduleCache()[file]?.exports.default.prototype;
    const { requireModule } = prototype;
    prototype.requireModule = function (this: Runtime) {
      found.push(this);
    };
    return () => Object.assign(prototype, { requireModule });
  });
  try {
    // loading/package-loader has stored the require() of the sandbox.
    perRealm(globalThis, 'require', () => createRequire('/'))('node:module');
  } finally {
    for (const undo of undos) undo();
  }
  return found[0];
}

function loadedFiles(pattern: RegExp): string[] {
  return Object.keys(moduleCache()).filter((path) => pattern.test(path));
}

/** That of Node.js, also when this code runs in a sandbox. */
function moduleCache(): NodeJS.Require['cache'] {
  return threadGlobals.process.getBuiltinModule('node:module').createRequire(process.execPath).cache;
}
