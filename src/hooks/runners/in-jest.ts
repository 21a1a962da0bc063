/** The running test in Jest, from the events of jest-circus. Its hooks get no argument that names the test. */
import { RunningTest } from './running-test.js';

type Callable = (...args: unknown[]) => unknown;

interface JestTest {
  fn: Callable;
  readonly concurrent: boolean;
  readonly errors: unknown[];
}

interface JestEvent {
  readonly name: string;
  readonly test?: JestTest;
  readonly error?: unknown;
  readonly describeBlock?: { readonly hooks: { readonly fn: object }[] };
}

const tests = new Map<JestTest, { readonly test: RunningTest; readonly fn: Callable }>();
const lastHooks = new WeakSet<object>();
/** Jest runs no beforeEach hook for a concurrent test. These are called instead. */
export const onConcurrentJestTest = new Set<(test: RunningTest) => Promise<void>>();

/** Call it before the tests begin. @returns false outside of Jest 30. */
export function followJest(): boolean {
  const handlers: unknown = Reflect.get(globalThis, Symbol.for('EVENT_HANDLERS'));
  if (!Array.isArray(handlers)) return false;
  if (!handlers.includes(onEvent)) handlers.push(onEvent);
  return true;
}

/** The test whose beforeEach hooks are running. */
export function currentJestTest(): RunningTest | undefined {
  return [...tests].findLast(([{ concurrent }]) => !concurrent)?.[1].test;
}

/** Jest runs the afterAll hooks of a block in the order of their definition. This one goes behind the others. */
export function runLastInJest(hook: object): void {
  lastHooks.add(hook);
}

/** Whether the calling code belongs to a concurrent test. */
export function isInConcurrentJestTest(): boolean {
  type State = { currentTestIdentity?(): { readonly concurrent?: boolean } | undefined };
  const { expect } = globalThis as { expect?: { getState?(): State | undefined } };
  return (
    'JEST_WORKER_ID' in process.env && expect?.getState?.()?.currentTestIdentity?.()?.concurrent === true
  );
}

function onEvent({ name, test, error, describeBlock }: JestEvent): Promise<void> | undefined {
  if (name === 'run_describe_start')
    describeBlock?.hooks.sort(
      (one, other) => Number(lastHooks.has(one.fn)) - Number(lastHooks.has(other.fn)),
    );
  if (test === undefined) return undefined;
  if (name === 'test_fn_failure' || name === 'hook_failure') onFailure(test, error);
  if (name === 'test_started') return begin(test);
  return name === 'test_done' ? end(test) : undefined;
}

async function begin(entry: JestTest): Promise<void> {
  const test = new RunningTest();
  const { fn } = entry;
  tests.set(entry, { test, fn });
  // Jest looks at the function's length and kind.
  entry.fn = new Proxy(fn, {
    apply: (target, self, args) => test.run(() => Reflect.apply(target, self, args)),
  });
  if (entry.concurrent) for (const listener of onConcurrentJestTest) await listener(test);
}

function onFailure(entry: JestTest, error: unknown): void {
  const isTimeout = /^Exceeded timeout of /.test(typeof error === 'string' ? error : Object(error).message);
  const text = tests.get(entry)?.test.fail(isTimeout) ?? '';
  // The error of a timeout is a string, which Jest prints in quotes.
  if (text !== '') entry.errors.push(Object.assign(new Error(text), { stack: text }));
}

async function end(entry: JestTest): Promise<void> {
  const running = tests.get(entry);
  if (running === undefined) return;
  tests.delete(entry);
  entry.fn = running.fn;
  await running.test.end();
}
