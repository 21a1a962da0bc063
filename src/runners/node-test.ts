/**
 * The adapter for node:test. Its tests and hooks are async resources, so a hook can reach their classes.
 * Where it cannot, as in Deno, only the context of the test is used.
 */
import { executionAsyncResource } from 'node:async_hooks';
import { writeSync } from 'node:fs';
import { Module } from 'node:module';
import * as timers from 'node:timers';
import { pathToFileURL } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import { importModule } from '../runtime/internals/import-module.js';
import { Patches } from '../runtime/patches.js';
import type { PatchHandler } from '../runtime/registry.js';
import type { RunnerAdapter, TestRunnerInfo } from './adapter.js';
import type { TestHooks } from './hook-functions.js';
import { mainFile, readCodeWithoutComments } from './main-file.js';
import { RunningTest } from './running-test.js';
import { beforeSuiteHook } from './suite-hooks.js';

type Callable = (...args: unknown[]) => unknown;

interface NodeTestContext {
  readonly fullName?: string;
  readonly signal?: AbortSignal;
  readonly error?: NodeTest['error'];
  after(hook: () => Promise<void>): void;
  diagnostic?(message: string): void;
}

/** The internal class `Test` of node:test, which is also the base class of its hooks. */
interface NodeTest {
  readonly timeout?: number | null;
  readonly passed?: boolean;
  readonly hookType?: string;
  readonly error?: { readonly failureType?: string } | null;
  /** The test or suite that a hook belongs to. The root of a file has no `parent`. */
  readonly parentTest?: {
    readonly parent: object | null;
    readonly activeSubtests?: number;
    readonly pendingSubtests?: readonly object[];
    readonly hooks?: { readonly after?: readonly NodeTest[] };
  };
  runInAsyncScope(fn: Callable, self: unknown, ...args: unknown[]): unknown;
}

/** The wrapper that runs each test's function, by the test's context. */
const functions = new WeakMap<object, (resource: NodeTest, run: () => unknown) => unknown>();
const tests = new WeakMap<object, RunningTest>();
let ownsFunctions = false;
let heldHooks: Promise<unknown> | null = null;

/** The real setImmediate(), taken before mock.timers can replace it. A simulated browser has no global of that name. */
const unmockedImmediate = timers.setImmediate;

const IN_ONE_PROCESS = /^--(experimental-)?test-isolation[= ]"?none\b/m;
const GLOBAL_SETUP = /^--test-global-setup[= ]\S/m;
const USE_RUN = 'To guard the whole run, use "npx redis-test-cluster run -- npm test" in place of the entry.';
/** Matches an `await` in a line that is not indented, or before a test. */
const TOP_LEVEL_AWAIT = /^(\S.*)?\bawait\b|\bawait\s+(test|it|describe|suite)\b/m;

export const nodeTestAdapter: RunnerAdapter = {
  // The files of mock.timers are excluded, because their timers are not the runner's.
  files: /^node:internal\/test_runner\/(?!mock)/,
  startsTimeout: /(^|\.)stopTest$/,
  // These functions set the timeout and the interval of t.waitFor(), and the option wait of t.plan().
  startsWait: /(^|\.)(waitFor|poller|#createTimeout)$/,
  find(given) {
    const context = process.env['NODE_TEST_CONTEXT'];
    const flags = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ').replaceAll(' --', '\n--');
    const hasTestFlag = /^--test($| )/m.test(flags);
    if (!isMainThread && !IN_ONE_PROCESS.test(flags)) return undefined;
    // A configuration file can set the isolation too. A process that only starts test files evaluates the
    // modules of --require, but not those of --import.
    const isRequired = (Module.prototype as NodeJS.Module).isPreloading;
    if (hasTestFlag && context === undefined && isRequired && !IN_ONE_PROCESS.test(flags)) return 'launcher';
    if (context === undefined && !hasTestFlag && !importsNodeTest(mainFile())) return undefined;
    // node:test is loaded now, so that it captures the real timers and clocks.
    const hooks = given ?? (process.getBuiltinModule('node:test') as TestHooks);
    const afterTests: TestRunnerInfo['afterTests'] = (watch) => {
      // In watch mode, the parent process does not wait for this one to exit.
      if ('WATCH_REPORT_DEPENDENCIES' in process.env) return;
      (hooks.afterAll ?? hooks.after)?.(() => {
        const root = (executionAsyncResource() as NodeTest).parentTest;
        if (root?.parent === null) watch(() => hasFinished(root));
        return Promise.resolve();
      });
    };
    const globalSetup = { isPresent: () => GLOBAL_SETUP.test(flags), remedy: USE_RUN };
    return { hooks, folders: [process.cwd()], endsWithFile: false, afterTests, globalSetup };
  },
  testOf: (_self, context) => (isNodeTestContext(context) ? nodeTestOf(context) : undefined),
};

/**
 * Returns `--test-timeout` where it limits a whole file, which is before Node.js 24, and otherwise null. Its
 * timer is in the parent process.
 */
export function fileTimeoutOfNodeTest(): number | null {
  if (process.env['NODE_TEST_CONTEXT'] === undefined || Number.parseInt(process.versions.node, 10) >= 24)
    return null;
  const flags = [...process.execArgv.join(' ').matchAll(/(?:^| )--test[-_]timeout[= ](\d+)/g)];
  return Number(flags.at(-1)?.[1]) || null;
}

/** Exits with a message, as the parent process would end this one after `--test-timeout`. */
export function exitOnNodeTestTimeout(timeoutMs: number): void {
  writeSync(
    2,
    `redis-test-cluster: the test file timed out after ${timeoutMs} ms of virtual time (--test-timeout).\n`,
  );
  process.exit(1);
}

/**
 * Whether a file imports node:test. This detects `node --import ... a.test.js`, which runs the tests without
 * `--test`.
 */
function importsNodeTest(file: string): boolean {
  return /['"]node:test['"]/.test(readCodeWithoutComments(file));
}

function isNodeTestContext(given: unknown): given is NodeTestContext {
  return typeof Object(given).after === 'function';
}

/** Whether the caller is a hook of node:test. It works only before the hook's first `await`. */
export function isInNodeTestHook(): boolean {
  return hookPrototype() !== undefined;
}

/**
 * Makes later suite hooks of node:test wait for `beforeSuiteHook`. Call it in a hook, before the first
 * `await`.
 * @returns false in other runners.
 */
export function watchNodeTestHooks(): boolean {
  ownFunctions();
  return isInNodeTestHook();
}

/**
 * Returns the RunningTest for a context of node:test. Call it in a beforeEach hook, before the first `await`.
 */
function nodeTestOf(context: NodeTestContext): RunningTest {
  const known = tests.get(context);
  if (known !== undefined) return known;
  const test = new RunningTest();
  test.path = context.fullName;
  test.name = context.fullName ?? '';
  tests.set(context, test);
  ownFunctions();
  test.watchSuiteHooks = () => ownsFunctions;
  let resource: NodeTest | undefined;
  // Notes are printed as diagnostics, because node:test prints only the first line of a timeout's error.
  const print = (text: string): void => {
    for (const line of text === '' ? [] : text.split('\n')) context.diagnostic?.(line);
  };
  const noticeFailure = (): void => {
    // The error is on the context if a beforeEach hook has failed, since the test's function then never runs.
    const { error } = resource ?? context;
    if (!error) return;
    test.isAbandoned = error.failureType === 'cancelledByParent';
    print(test.fail(error.failureType === 'testTimeoutFailure', error));
  };
  context.signal?.addEventListener('abort', noticeFailure);
  // The hooks of t.after() run in the order of their definition, so ours is defined again when the test's function is over.
  let lastHook = 0;
  const endAfterHooks = (): void => {
    const own = ++lastHook;
    context.after(async () => {
      noticeFailure();
      if (own !== lastHook) return;
      if (test.outcome !== 'passing') print(await test.writeReports());
      await test.end();
    });
  };
  functions.set(context, (own, run) => {
    resource = own;
    if (Number.isFinite(own.timeout)) test.onTimeoutStarted?.(() => Boolean(own.passed || own.error));
    let isOver = false;
    const onOver = (): void => {
      test.onFunctionEnd();
      if (!isOver) endAfterHooks();
      isOver = true;
    };
    context.signal?.addEventListener('abort', () => {
      // Node.js also aborts the signal after the test's last hook, or after a failed hook, when it skips the
      // rest.
      if (isOver) void test.end();
      onOver();
    });
    const result = test.run(run);
    Promise.resolve(result).then(onOver, onOver);
    return result;
  });
  try {
    endAfterHooks();
  } catch {
    // Other runtimes implement only a part of node:test.
    test.willEnd = false;
  }
  return test;
}

/**
 * At the top of a file, node:test starts a before() hook when it is defined, without waiting for the previous one. This makes the
 * hooks that are defined meanwhile wait. Call it in a hook, before the first `await`.
 */
export function withNodeTestHooksHeld(start: () => Promise<void>): Promise<void> {
  const prototype = hookPrototype();
  const starting = start();
  if (prototype !== undefined && heldHooks === null) holdHooks(prototype, starting);
  return starting;
}

/**
 * node:test runs the after hooks of a file as soon as no test is waiting, and so before the tests that follow a top-level `await`.
 * This calls `end` only after those tests. Call it in an after hook, before the first `await`.
 * @param defineAgain defines that hook once more. node:test runs new after hooks when it has run out of tests again.
 */
export async function endAfterNodeTests(end: () => Promise<void>, defineAgain: () => void): Promise<void> {
  const root = (executionAsyncResource() as NodeTest).parentTest;
  if (root?.parent !== null || !mayAwaitAtTopLevel()) return await end();
  // The module is in the loader's cache, so this only waits until it has been evaluated.
  await importModule(pathToFileURL(mainFile()).href).catch(() => undefined);
  // A test is queued a few microtasks after its definition.
  await new Promise((resolve) => unmockedImmediate(resolve));
  if (!hasTests(root)) return await end();
  // The hook is defined in a later turn, because one defined inside a running after hook would run at once.
  unmockedImmediate(() => (hasTests(root) ? defineAgain() : void end()));
}

function hasTests({
  activeSubtests = 0,
  pendingSubtests = [],
}: NonNullable<NodeTest['parentTest']>): boolean {
  return activeSubtests + pendingSubtests.length > 0;
}

/** Whether all tests and after hooks of the file have ended. A hook that fails skips the later ones. */
function hasFinished(root: NonNullable<NodeTest['parentTest']>): boolean {
  const after = root.hooks?.after;
  if (after === undefined || hasTests(root)) return false;
  return after.every(({ passed }) => passed) || after.some(({ error }) => error);
}

/**
 * Whether the main file may have a top-level `await`. It is false wherever an import of the main file could
 * evaluate it a second time.
 */
function mayAwaitAtTopLevel(): boolean {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  const isModule = process.mainModule === undefined && !/--(preserve-symlinks|test |test$)/.test(flags);
  return isModule && TOP_LEVEL_AWAIT.test(readCodeWithoutComments(mainFile()));
}

function holdHooks(prototype: NodeTest, starting: Promise<unknown>): void {
  const patches = new Patches();
  let previous: Promise<unknown> = starting.catch(() => undefined);
  heldHooks = previous.then(() => {
    heldHooks = null;
    patches.undo();
  });
  const holding: PatchHandler = (run, self, args) => {
    if (heldHooks === null || (self as NodeTest).hookType !== 'before') return run.apply(self, args);
    const ran = previous.then(() => run.apply(self, args));
    previous = ran.catch(() => undefined);
    return ran;
  };
  patches.intercept('TestHook.run', holding, prototype);
}

function hookPrototype(): NodeTest | undefined {
  const resource = executionAsyncResource() as object | undefined;
  return resource?.constructor?.name === 'TestHook' ? Object.getPrototypeOf(resource) : undefined;
}

function ownFunctions(): void {
  const ofHooks = hookPrototype();
  if (ownsFunctions || ofHooks === undefined) return;
  ownsFunctions = true;
  const ofTests = Object.getPrototypeOf(ofHooks) as NodeTest;
  const inherited = Object.getPrototypeOf(ofTests) as NodeTest;
  // Newer releases of Node.js override runInAsyncScope(), to find the test that an uncaught error belongs to.
  const isOverridden = Object.hasOwn(ofTests, 'runInAsyncScope');
  const owning: PatchHandler = (next, resource, given) => {
    const [fn, self, ...args] = given as [Callable, unknown, ...unknown[]];
    const runTest = Object.getPrototypeOf(resource) === ofTests ? functions.get(Object(self)) : undefined;
    const run = runTest === undefined ? fn : () => runTest(resource as NodeTest, () => fn.apply(self, args));
    // The inherited method is looked up on each call, because it is patched and restored later.
    const call = () => (isOverridden ? next : inherited.runInAsyncScope).call(resource, run, self, ...args);
    const { hookType } = resource as NodeTest;
    if (hookType !== 'before' && hookType !== 'after') return call();
    return beforeSuiteHook.before(`${hookType}All`, call, args);
  };
  new Patches().intercept('Test.runInAsyncScope', owning, ofTests);
}
