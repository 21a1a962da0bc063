/** Support for Bun's test runner, in which virtual time is not available. */
import { createRequire } from 'node:module';
import type { TestHooks } from './hook-functions.js';
import { RunningTest } from './running-test.js';
import { vitestWorker } from './vitest-worker.js';

export function isInBun(): boolean {
  return 'bun' in process.versions && vitestWorker() === undefined;
}

/** Returns the hooks of `bun:test`; undefined in another runtime, and where the hooks are globals. */
export function hooksOfBun(): TestHooks | undefined {
  if (!('bun' in process.versions) || typeof (globalThis as TestHooks).beforeAll === 'function')
    return undefined;
  return createRequire(`${process.cwd()}/`)('bun:test') as TestHooks;
}

/**
 * Defines a hook after the others of its describe block. Bun runs after-hooks in the order of their
 * definition, and the microtasks of a block before it leaves the block.
 */
export function defineLastInBun(define: () => void): void {
  void Promise.resolve().then(define);
}

/**
 * Tracks running tests by counting their beginnings and ends, because Bun does not tell a hook which test it
 * runs for.
 */
export function trackTestsByCount(
  afterEach: TestHooks['afterEach'],
  defineLast: (define: () => void) => void,
): () => RunningTest {
  if (afterEach === undefined) return () => Object.assign(new RunningTest(), { willEnd: false });
  const running: RunningTest[] = [];
  let ended: RunningTest[] = [];
  const endOne = async (): Promise<void> => {
    const test = running.pop();
    if (test === undefined) return;
    test.release();
    ended.push(test);
    // Bun does not tell which of the concurrent tests has ended. So wait for the last one before ending any
    // test's pending calls, such as waitFor().
    if (running.length > 0) return;
    const all = ended;
    ended = [];
    for (const one of all) await one.end();
  };
  defineLast(() => afterEach(endOne));
  return () => {
    // Bun gives a hook no test id. The number of tests that are already running serves as one, since it is
    // the same in every hook of one test.
    const test = new RunningTest(running.length);
    running.push(test);
    return test;
  };
}
