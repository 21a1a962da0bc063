/**
 * Reads the internal state of jest-circus 29 and 30 from the globals of a test file. There is no public API
 * for it.
 */
import { symbolOf } from '../runtime/internals/symbols.js';

type Callable = (...args: unknown[]) => unknown;

export interface JestBlock {
  readonly name: string;
  readonly parent?: JestBlock;
  readonly hooks: { fn: Callable; readonly type: string }[];
  readonly children: readonly (JestBlock | JestTest)[];
}

export interface JestTest extends Omit<JestBlock, 'hooks' | 'children'> {
  fn: Callable;
  readonly concurrent: boolean;
  readonly failing?: boolean;
  readonly errors: unknown[];
}

interface JestState {
  readonly rootDescribeBlock: JestBlock;
  readonly testTimeout: number;
  readonly hasStarted: boolean;
  readonly testNamePattern?: RegExp | null;
  readonly hasFocusedTests: boolean;
  readonly unhandledErrors: unknown[];
  readonly currentDescribeBlock: JestBlock;
  readonly currentlyRunningTest: JestTest | null;
}

/** Matches the name of the function that starts the timeout of a test or a hook. */
export const STARTS_JEST_TIMEOUT = /(^|\.)callAsyncCircusFn$/;

export function isInJest(globals: object = globalThis): boolean {
  return Symbol.for('jest-native-promise') in globals;
}

export function stateOfJest(globals: object = globalThis): JestState | undefined {
  const key = symbolOf(globals, 'JEST_STATE_SYMBOL');
  return key && Reflect.get(globals, key);
}

/** Returns the test that is running; null if there is none, also after the file has ended. */
export function runningJestTest(globals: object): object | null {
  return dataOf(stateOfJest(globals), 'currentlyRunningTest') ?? null;
}

/** Returns the path of Jest's current test file; undefined in other runners, and while `setupFiles` run. */
export function jestTestPath(globals: object = globalThis): string | undefined {
  return dataOf(dataOf(Reflect.get(globals, Symbol.for('$$jest-matchers-object')), 'state'), 'testPath');
}

/** After a file, Jest 30 turns the properties of its globals into getters that print a warning. */
function dataOf<Value = object>(owner: object | undefined, name: string): Value | undefined {
  return Object.getOwnPropertyDescriptor(owner ?? {}, name)?.value;
}
