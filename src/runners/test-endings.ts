/**
 * Adds notes to the errors of failed tests in a file without our hooks. Only vitest and Jest 30 allow that.
 */

import { addToError } from './add-to-error.js';
import { addJestNote } from './jest-notes.js';
import type { JestTest } from './jest-state.js';
import { vitestWorker } from './vitest-worker.js';

/**
 * A function that is called after each test, and can add a note to its error.
 * @param printed the messages of the test's errors, or null if it has passed.
 * @returns the text to add.
 */
type Listener = (printed: string | null) => string;

export interface VitestTask {
  readonly type: string;
  readonly file: VitestTask;
  readonly result?: {
    readonly startTime?: number;
    readonly errors?: readonly unknown[];
    readonly hooks?: { readonly beforeEach?: string };
  };
  /**
   * The callbacks of onTestFinished(). They run after the hooks and fixtures, and the first one runs last.
   */
  onFinished?: (() => void)[];
}

type VitestHook = (context: { readonly task: VitestTask }) => void;

interface VitestSuites {
  getCurrentSuite(): { on(name: 'beforeEach', hook: VitestHook): void };
  getSuiteHooks(suite: object): { readonly afterEach: VitestHook[] };
}

const watched = new WeakSet<object>();

/**
 * Calls `listener` after the running test and the later ones of its file. Each call must pass the same
 * listener.
 * @returns false if the runner offers no way.
 */
export function watchTestEndings(listener: Listener): boolean {
  const task = vitestWorker()?.current as VitestTask | undefined;
  const handlers: unknown = Reflect.get(globalThis, Symbol.for('EVENT_HANDLERS'));
  if (task?.file !== undefined) watchVitest(task, listener);
  else if (Array.isArray(handlers)) watchJest(handlers, listener);
  else return false;
  return true;
}

/** Calls `run` after the hooks, fixtures and onTestFinished() callbacks of a running test. */
export function afterVitestTest(task: VitestTask, run: () => void): void {
  task.onFinished ??= [];
  task.onFinished.unshift(run);
}

function watchVitest(current: VitestTask, listener: Listener): void {
  const watchTest: VitestHook = ({ task }) => {
    afterVitestTest(task, () => {
      const errors = task.result?.errors ?? [];
      addToError(errors[0], listener(messagesOf(errors)));
    });
  };
  const { file } = current;
  // Vitest 3 lacks `TestRunner`, so only the running test can be reached there.
  const suites: VitestSuites | undefined = Reflect.get(globalThis, '__vitest_index__')?.TestRunner;
  if (suites === undefined) {
    if (current.type === 'test') watchTest({ task: current });
  } else if (file.result?.startTime === undefined) suites.getCurrentSuite().on('beforeEach', watchTest);
  else if (isNew(file)) suites.getSuiteHooks(file).afterEach.push(watchTest);
}

function watchJest(handlers: unknown[], listener: Listener): void {
  if (!isNew(handlers)) return;
  handlers.push(({ name, test }: { readonly name: string; readonly test: JestTest }) => {
    if (name === 'test_done') addJestNote(test.errors, listener(messagesOf(test.errors.flat())));
  });
}

function isNew(subject: object): boolean {
  return !watched.has(subject) && Boolean(watched.add(subject));
}

function messagesOf(errors: readonly unknown[]): string | null {
  return errors.length === 0 ? null : errors.map((error) => Object(error).message).join('\n');
}
