/** Tells which test runner has loaded the setup entry, and gets its hooks. No test file has been loaded yet. */
import { readFileSync, realpathSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { RedisTestClusterError } from '../../base/error.js';
import type { TestHooks } from '../test-hooks.js';
import { INHERITED } from './child.js';
import { ENTRY } from './options.js';

/** Mocha's root hook plugin, which it takes from the exports of a file that `--require` names. */
export type MochaHooks = Record<'beforeAll' | 'beforeEach' | 'afterAll', (() => Promise<void>)[]>;

export interface Runner {
  readonly hooks: TestHooks;
  /** Its config file is there. */
  readonly folder: string;
  /** The file that is about to run, if the setup runs again for each. */
  readonly file?: string | undefined;
  /** The application's modules, and so its clients and timers, do not survive the file. */
  readonly endsWithFile: boolean;
  readonly isJest?: true;
}

interface VitestGlobals {
  readonly __vitest_index__?: TestHooks;
  readonly __vitest_worker__?: {
    readonly filepath?: string;
    readonly config: { readonly root: string; readonly isolate?: boolean };
    readonly ctx: { readonly pool: string };
  };
}

const MOCHA = /[\\/]node_modules[\\/]mocha[\\/]/;
const IN_ONE_PROCESS = /^--(experimental-)?test-isolation[= ]none\b/m;

/**
 * @param mochaHooks gets the hooks that are registered for Mocha.
 * @returns 'child' in a process or thread that a test has started, 'launcher' in one that only starts test files, and null for an
 *   unknown runner.
 */
export function findRunner(
  given: TestHooks | undefined,
  mochaHooks: MochaHooks,
): Runner | 'child' | 'launcher' | null {
  const { __vitest_worker__: worker, __vitest_index__: vitest } = globalThis as VitestGlobals;
  if (worker !== undefined) {
    const { config, ctx, filepath: file } = worker;
    const endsWithFile = config.isolate !== false || ctx.pool.startsWith('vm');
    return { hooks: given ?? vitest ?? (globalThis as TestHooks), folder: config.root, file, endsWithFile };
  }
  const folder = process.cwd();
  if (Symbol.for('jest-native-promise') in globalThis)
    return {
      hooks: given?.beforeAll ? given : (globalThis as TestHooks),
      folder,
      endsWithFile: true,
      isJest: true,
    };
  const main = mainFile();
  if (isMainThread && MOCHA.test(main)) {
    const into = (name: keyof MochaHooks) => (hook: () => Promise<void>) => mochaHooks[name].push(hook);
    const hooks = { before: into('beforeAll'), after: into('afterAll'), beforeEach: into('beforeEach') };
    return { hooks, folder, endsWithFile: false };
  }
  const { NODE_TEST_CONTEXT: context, [INHERITED]: inherited } = process.env;
  const flags = process.execArgv.join(' ').replaceAll(' --', '\n--');
  const hasTestFlag = /^--test($| )/m.test(flags);
  if (inherited || (!isMainThread && !IN_ONE_PROCESS.test(flags))) return 'child';
  if (hasTestFlag && context === undefined && !IN_ONE_PROCESS.test(flags)) return 'launcher';
  if (context === undefined && !hasTestFlag && !importsNodeTest(main)) return null;
  // Loaded now, so that the clocks that it keeps are the real ones.
  return {
    hooks: given ?? (process.getBuiltinModule('node:test') as TestHooks),
    folder,
    endsWithFile: false,
  };
}

export function unknownRunner(): RedisTestClusterError {
  return new RedisTestClusterError(
    'UNSUPPORTED',
    `${ENTRY}: this test runner is not recognised, so its timeouts would run in virtual time. The entry knows vitest (setupFiles), Mocha (--require), node:test (node --import ... --test) and Jest (${ENTRY}/jest in setupFilesAfterEnv). Elsewhere set virtualTime: false, which only redirects the addresses.`,
  );
}

/** Jest 29 awaits only what `setupFiles` export, and defines its globals after them. The last of those is `expect`. */
export function whenJestHasHooks(hooks: TestHooks, run: () => void): void {
  if (typeof hooks.beforeAll === 'function') {
    run();
    return;
  }
  const define = (descriptor: PropertyDescriptor): object =>
    Object.defineProperty(globalThis, 'expect', { ...descriptor, configurable: true, enumerable: true });
  define({
    set(value: unknown) {
      define({ value, writable: true });
      run();
    },
  });
}

function mainFile(): string {
  try {
    return realpathSync(process.argv[1] ?? '');
  } catch {
    return process.argv[1] ?? '';
  }
}

/** For `node --import ... a.test.js`, which runs the tests without `--test`. */
function importsNodeTest(file: string): boolean {
  try {
    return /['"]node:test['"]/.test(readFileSync(file, 'utf8'));
  } catch {
    return false;
  }
}
