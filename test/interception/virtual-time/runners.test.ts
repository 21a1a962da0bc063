import { expect, it } from 'vitest';
import type { RunnerTimerKind } from '../../../src/runners/adapter.js';
import { runnerTimerKindOf } from '../../../src/runners/runners.js';
import type { CallSites } from '../../../src/runtime/call-sites.js';

const CHUNKS = '/app/node_modules/vitest/dist/chunks';
const PROMISE = 'Promise@';
const NODE_TEST = 'node:internal/test_runner/test';

/** @param frames as `function@file`, from the caller of setTimeout() outwards. */
function sitesOf(frames: readonly string[]): CallSites {
  return ['Timeout@node:internal/timers', 'setTimeout@node:timers', ...frames].map((frame) => {
    const at = frame.indexOf('@');
    return { getFunctionName: () => frame.slice(0, at), getFileName: () => frame.slice(at + 1) };
  }) as unknown as CallSites;
}

// These are the stack traces of runner releases that this repository does not install.
it.for<[string, RunnerTimerKind | null, string[]]>([
  [
    'the timeout of vitest 5',
    'timeout',
    [`TaskDeadline@${CHUNKS}/run.a.js`, `@${CHUNKS}/run.a.js`, PROMISE, `runWithTimeout@${CHUNKS}/run.a.js`],
  ],
  [
    'expect.poll() of vitest 5',
    null,
    [
      `@${CHUNKS}/source-map.a.js`,
      PROMISE,
      `delay@${CHUNKS}/source-map.a.js`,
      `promise@${CHUNKS}/index.a.js`,
    ],
  ],
  [
    'a call to the main process of vitest 3',
    'other',
    [`@${CHUNKS}/index.a.js`, PROMISE, `sendCall@${CHUNKS}/index.a.js`],
  ],
  [
    'the timeout of Mocha 8 on Windows',
    'timeout',
    ['Runnable.resetTimeout@C:\\app\\node_modules\\mocha\\lib\\runnable.js'],
  ],
  [
    'the timeout of Jest in jsdom',
    'timeout',
    [
      'timerInitializationSteps@/app/node_modules/jsdom/lib/Window.js',
      '@/app/node_modules/jest-circus/build/utils.js',
      PROMISE,
      'callAsyncCircusFn@/app/node_modules/jest-circus/build/utils.js',
    ],
  ],
  [
    'a timer of a test that a runner has called',
    null,
    ['@/app/a.test.js', `runWithTimeout@${CHUNKS}/run.a.js`],
  ],
  ['the retry delay of vitest 5', null, [`@${CHUNKS}/run.a.js`, PROMISE, `runTest@${CHUNKS}/run.a.js`]],
  [
    'a throttled report of vitest 5',
    'other',
    [`call@${CHUNKS}/run.a.js`, `updateTask@${CHUNKS}/run.a.js`, `runTest@${CHUNKS}/run.a.js`],
  ],
  ['the timeout of t.waitFor()', null, [`waitFor@${NODE_TEST}`]],
  ['the interval of t.waitFor()', null, [`poller@${NODE_TEST}`]],
  ['the wait of t.plan()', null, [`#createTimeout@${NODE_TEST}`, `check@${NODE_TEST}`]],
  ['a timer of a package with a similar name', null, ['@/app/node_modules/workerpool-redis/index.js']],
])('a timer that is set by %s is classified as the runner timer kind %s', ([, kind, frames]) => {
  expect(runnerTimerKindOf(sitesOf(frames))).toBe(kind);
});
