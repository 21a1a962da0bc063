/** Methods that move virtual time or wait for a condition. */
import * as v from 'valibot';
import type { Methods } from '../method.js';
import {
  callback,
  customSchema,
  duration,
  flag,
  integer,
  named,
  node,
  nullish,
  oneOf,
  optional,
  realTimeoutOptionSchemas,
  slot,
  text,
  time,
  timeoutOptionSchemas,
} from '../schema.js';
import type { FakeTimers } from '../types/time.js';
import { eventKindSchema } from './events.js';
import { nodeStateSchema, roleSchema } from './results.js';

const timers = () =>
  optional(
    customSchema<FakeTimers>(
      'timers',
      "the fake timers of the test: vi, jest, a sinon clock, or node:test's mock.timers",
      (value) =>
        ['advanceTimersByTimeAsync', 'tickAsync', 'tick'].some(
          (name) => typeof Object(value)[name] === 'function',
        ),
    ),
  );

const advanceOptions = () => ({
  skipIdle: nullish(flag(), 'Skip heartbeats while nothing else happens. Default true.'),
  suspend: nullish(flag(), 'Run the application only in the first and the last minute. Default false.'),
  timers: timers(),
});

const health = () => oneOf('ok', 'converged', 'in-sync');
const what = () => nullish(text(), 'Describes the condition in the timeout error.');

const wait = {
  acceptsRemovedNodes: true as const,
  params: () => ({
    condition: named(
      'Condition',
      v.union([
        health(),
        v.strictObject({ role: roleSchema(), node: node() }),
        v.strictObject({ state: nodeStateSchema(), node: node() }),
        v.strictObject({ slot: slot(), node: optional(node()), not: nullish(node()) }),
        v.strictObject({ event: eventKindSchema(), node: optional(node()), times: optional(integer(0)) }),
        callback(),
      ]),
    ),
  }),
  options: () => ({
    ...timeoutOptionSchemas('Virtual time to wait. Default 120s.'),
    what: what(),
    timers: timers(),
  }),
};

export const TIME_METHODS = {
  now: {
    summary: 'Returns the virtual time in Unix milliseconds.',
    result: () => v.number(),
    form: 'sync',
    effect: 'none',
    worksStopped: true,
  },
  inVirtualTime: {
    summary:
      "Runs a function, with its clients and timers, on the nodes' clock, which jumps whenever everything waits.",
    params: () => ({ action: callback() }),
    options: () => ({
      timeout: optional(
        duration(),
        'Virtual time. Default: 1h more than the longest timer and all advances.',
      ),
      maxHold: optional(duration(), 'Real time for which real work stops the clock. Default 2s.'),
      outsidePeers: optional(
        oneOf('real-time', 'replies-only', 'databases', 'always-real-time'),
        'Whether sleeps are skipped beside a database or another program.',
      ),
      roundTrip: optional(
        duration(),
        'Virtual time from a command to its reply, which varies up to twice that. Default 0.2 ms.',
      ),
      seed: optional(integer(0), 'The seed of the random values inside.'),
    }),
    result: () => v.unknown(),
    needs: ['virtual-time'],
    only: 'process',
  },
  advance: {
    summary: 'Moves virtual time forward, firing every timer on the way in order.',
    params: () => ({ duration: duration() }),
    options: advanceOptions,
    skipsTime: true,
  },
  advanceTo: {
    summary: 'Moves virtual time forward to a timestamp.',
    params: () => ({ time: time() }),
    options: advanceOptions,
    skipsTime: true,
  },
  next: {
    summary: 'Advances to the next timer or message. Returns the virtual milliseconds that passed.',
    result: () => v.number(),
    needs: ['virtual-time'],
    skipsTime: true,
  },
  pause: {
    summary: 'Stops the clock, so that only advance and waits move it.',
    form: 'sync',
    needs: ['virtual-time'],
  },
  resume: { summary: 'Lets the clock run again.', isCleanup: true, form: 'sync' },
  problem: {
    summary: 'Explains why a condition does not hold, or returns null if it holds.',
    params: () => ({ condition: health() }),
    result: () => v.nullable(text()),
    form: 'sync',
    effect: 'none',
    worksStopped: true,
  },
  waitFor: {
    summary:
      'Fast-forwards until a condition holds. Returns the virtual milliseconds that passed, or fails with TIMEOUT.',
    ...wait,
    result: () => v.number(),
    skipsTime: true,
  },
  runUntil: {
    summary: 'Fast-forwards until a condition holds or the timeout expires. Returns whether it held.',
    ...wait,
    result: flag,
    skipsTime: true,
  },
  when: {
    summary: 'Waits in real time until a function returns true.',
    params: () => ({ condition: callback() }),
    options: () => ({ ...realTimeoutOptionSchemas(), what: what() }),
    effect: 'none',
    only: 'process',
  },
  state: {
    summary: 'Does nothing. Like every reply, its reply carries changes to the nodes.',
    effect: 'none',
    only: 'rpc',
  },
  step: {
    summary: 'Advances to the next instant, or to the next change that the caller could notice.',
    options: () => ({ until: optional(text()), limit: optional(duration()) }),
    result: () => v.number(),
    only: 'rpc',
    skipsTime: true,
  },
  steadyTime: {
    summary: 'Returns the milliseconds of a clock that changes of the date do not move.',
    result: () => v.number(),
    effect: 'none',
    only: 'rpc',
  },
  whenNews: {
    summary: 'Waits in real time for a change that the caller could notice.',
    options: () => ({ timeoutMs: optional(duration()), what: what() }),
    effect: 'none',
    only: 'rpc',
  },
} as const satisfies Methods;
