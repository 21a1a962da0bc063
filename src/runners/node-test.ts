/**
 * node:test. Its tests and hooks are async resources, so a hook can reach their classes. Where it cannot, as in
 * Deno, only the context of the test is used.
 */
import { executionAsyncResource } from 'node:async_hooks';
import { readFileSync, writeSync } from 'node:fs';
import * as timers from 'node:timers';
import { pathToFileURL } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import { importModule } from '../runtime/internals/import-module.js';
import { Patches } from '../runtime/patches.js';
import type { Handler } from '../runtime/registry.js';
import type { RunnerAdapter } from './adapter.js';
import type { TestHooks } from './hook-functions.js';
import { mainFile } from './main-file.js';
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

/** The class `Test` of Node.js, from which that of the hooks derives. */
interface NodeTest {
  readonly timeout?: number | null;
  readonly passed?: boolean;
  readonly hookType?: string;
  readonly error?: { readonly failureType?: string } | null;
  /** Of a hook: the test or suite that has it. The root of a file has no `parent`. */
  readonly parentTest?: {
    readonly parent: object | null;
    readonly activeSubtests?: number;
    readonly pendingSubtests?: readonly object[];
  };
  runInAsyncScope(fn: Callable, self: unknown, ...args: unknown[]): unknown;
}

/** By context: how to run the function of its test. */
const functions = new WeakMap<object, (resource: NodeTest, run: () => unknown) => unknown>();
const tests = new WeakMap<object, RunningTest>();
let ownsFunctions = false;
let heldHooks: Promise<unknown> | null = null;

/** The real setImmediate(), taken before mock.timers can replace it. A simulated browser has no global of that name. */
const unmockedImmediate = timers.setImmediate;

const IN_ONE_PROCESS = /^--(experimental-)?test-isolation[= ]none\b/m;
/** Matches an `await` in a line that is not indented, or before a test. */
const TOP_LEVEL_AWAIT = /^(\S.*)?\bawait\b|\bawait\s+(test|it|describe|suite)\b/m;

export const nodeTest: RunnerAdapter = {
  // The timers of its mocks are not the runner's.
  files: /^node:internal\/test_runner\/(?!mock)/,
  startsTimeout: /(^|\.)stopTest$/,
  // The timeout and the interval of t.waitFor(), and the option wait of t.plan().
  startsWait: /(^|\.)(waitFor|poller|#createTimeout)$/,
  find(given) {
    const context = process.env['NODE_TEST_CONTEXT'];
    const flags = process.execArgv.join(' ').replaceAll(' --', '\n--');
    const hasTestFlag = /^--test($| )/m.test(flags);
    if (!isMainThread && !IN_ONE_PROCESS.test(flags)) return undefined;
    if (hasTestFlag && context === undefined && !IN_ONE_PROCESS.test(flags)) return 'launcher';
    if (context === undefined && !hasTestFlag && !importsNodeTest(mainFile())) return undefined;
    // Loaded now, so that the clocks that it keeps are the real ones.
    const hooks = given ?? (process.getBuiltinModule('node:test') as TestHooks);
    return { hooks, folders: [process.cwd()], endsWithFile: false };
  },
  testOf: (_self, context) => (isNodeTestContext(context) ? nodeTestOf(context) : undefined),
};

/** Before Node.js 24, `--test-timeout` limits a whole file, and its timer is in the process that has started this one. */
export function fileTimeoutOfNodeTest(): number | null {
  if (process.env['NODE_TEST_CONTEXT'] === undefined || Number.parseInt(process.versions.node, 10) >= 24)
    return null;
  const flags = [...process.execArgv.join(' ').matchAll(/(?:^| )--test[-_]timeout[= ](\d+)/g)];
  return Number(flags.at(-1)?.[1]) || null;
}

/** Ends this process, as the one that has started it does after that timeout. */
export function endFileOfNodeTest(timeoutMs: number): void {
  writeSync(
    2,
    `redis-test-cluster: the test file timed out after ${timeoutMs} ms of virtual time (--test-timeout).\n`,
  );
  process.exit(1);
}

/** For `node --import ... a.test.js`, which runs the tests without `--test`. */
function importsNodeTest(file: string): boolean {
  return /['"]node:test['"]/.test(textOf(file));
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

function isNodeTestContext(given: unknown): given is NodeTestContext {
  return typeof Object(given).after === 'function';
}

/** Call it in a hook, before the first `await`. */
export function isInNodeTestHook(): boolean {
  return hookPrototype() !== undefined;
}

/** Makes later hooks tell `beforeSuiteHook`. Call it in a hook, before the first `await`. @returns false in other runners. */
export function watchNodeTestHooks(): boolean {
  ownFunctions();
  return isInNodeTestHook();
}

/** Call it in a beforeEach hook, before the first `await`. */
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
  // The error of a timeout is printed without its message's further lines.
  const print = (text: string): void => {
    for (const line of text === '' ? [] : text.split('\n')) context.diagnostic?.(line);
  };
  const noticeFailure = (): void => {
    // After a beforeEach hook has failed, the test's function never runs.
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
      if (!isOver) endAfterHooks();
      isOver = true;
    };
    context.signal?.addEventListener('abort', () => {
      // Node.js also aborts after the last hook, or in place of the rest when one has failed.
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
export function holdingNodeTestHooks(start: () => Promise<void>): Promise<void> {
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
  const hasTests = (): boolean => (root.activeSubtests ?? 0) + (root.pendingSubtests?.length ?? 0) > 0;
  // The module is in the loader's cache, so this only waits until it has been evaluated.
  await importModule(pathToFileURL(mainFile()).href).catch(() => undefined);
  // A test is queued a few microtasks after its definition.
  await new Promise((resolve) => unmockedImmediate(resolve));
  if (!hasTests()) return await end();
  // A hook that is defined within this one would run at once.
  unmockedImmediate(() => (hasTests() ? defineAgain() : void end()));
}

/** False wherever an import of the main file could evaluate it a second time. */
function mayAwaitAtTopLevel(): boolean {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  const isModule = process.mainModule === undefined && !/--(preserve-symlinks|test |test$)/.test(flags);
  return isModule && TOP_LEVEL_AWAIT.test(textOf(mainFile()));
}

function holdHooks(prototype: NodeTest, starting: Promise<unknown>): void {
  const patches = new Patches();
  let previous: Promise<unknown> = starting.catch(() => undefined);
  heldHooks = previous.then(() => {
    heldHooks = null;
    patches.undo();
  });
  const holding: Handler = (run, self, args) => {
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
  // Newer releases override the method, to find the test that an uncaught error belongs to.
  const isOverridden = Object.hasOwn(ofTests, 'runInAsyncScope');
  const owning: Handler = (next, resource, given) => {
    const [fn, self, ...args] = given as [Callable, unknown, ...unknown[]];
    const runTest = Object.getPrototypeOf(resource) === ofTests ? functions.get(Object(self)) : undefined;
    const run = runTest === undefined ? fn : () => runTest(resource as NodeTest, () => fn.apply(self, args));
    // The inherited method gets and loses a wrapper of its own later.
    const call = () => (isOverridden ? next : inherited.runInAsyncScope).call(resource, run, self, ...args);
    const { hookType } = resource as NodeTest;
    if (hookType !== 'before' && hookType !== 'after') return call();
    return beforeSuiteHook.before(`${hookType}All`, call, args);
  };
  new Patches().intercept('Test.runInAsyncScope', owning, ofTests);
}
