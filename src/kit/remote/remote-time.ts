import { clearTimeout, setTimeout } from 'node:timers';
import { assertCanSuspend } from '../../api/advance-options.js';
import { unlessCancelled } from '../../api/calls/cancellation.js';
import type { HelloResult } from '../../api/protocol.js';
import type { AdvanceOptions, WhenOptions } from '../../api/types/time.js';
import { UserCondition } from '../../api/user-condition.js';
import { throwInvalidArgument } from '../../base/arguments.js';
import { type Duration, toMilliseconds } from '../../base/duration.js';
import { RedisTestClusterError } from '../../base/error.js';
import { timeoutOptionMs } from '../../base/timeout-option.js';
import { nextLoopTurn, realNowMs } from '../../runtime/natives.js';
import { assertSocketsCanWork, FakeTimerStepper } from '../../server/io/fake-timers.js';
import type { RemoteCall } from './forward.js';

const DEFAULT_LIMIT_MS = 120_000;
const DEFAULT_TIMEOUT_MS = 5000;
/**
 * How often when() checks its condition again. It may depend on this process, whose changes the cluster's
 * process does not see.
 */
const RECHECK_MS = 20;
/** The longest delay that Node.js timers accept. */
const LONGEST_DELAY_MS = 2 ** 31 - 1;
/** How many recent events a timeout error lists. */
const SHOWN_EVENTS = 25;

interface RemoteTimeOwner {
  readonly welcome: HelloResult;
  readonly call: RemoteCall;
  holdTimeouts(): (() => void) | undefined;
}

/** A condition whose function is already bound to its cluster. */
type Condition = string | Readonly<Record<string, unknown>> | (() => boolean | Promise<boolean>);

export class RemoteTime {
  readonly #owner: RemoteTimeOwner;

  constructor(owner: RemoteTimeOwner) {
    this.#owner = owner;
  }

  async advance(duration: Duration, options: AdvanceOptions = {}): Promise<void> {
    assertSocketsCanWork('advance()');
    assertCanSuspend('advance()', options);
    const { timers, ...others } = options;
    if (timers === undefined) await this.#owner.call('advance', { duration, ...others });
    else
      await this.#advanceInStep(toMilliseconds(duration, 'advance(duration)'), new FakeTimerStepper(timers));
  }

  async waitFor(condition: Condition, options: WhenOptions = {}): Promise<number> {
    refuseTimers('waitFor()', options);
    if (typeof condition !== 'function') return await this.#owner.call('waitFor', { condition, ...options });
    const limitMs = timeoutOptionMs('waitFor()', options) ?? DEFAULT_LIMIT_MS;
    const tookMs = await this.#stepUntil(condition, limitMs);
    if (tookMs !== null) return tookMs;
    const kind = this.#owner.welcome.hasVirtualTime ? 'virtual' : 'real';
    throw await this.#timeout(`waited ${limitMs} ms of ${kind} time for ${options.what ?? 'a condition'}`);
  }

  async runUntil(condition: Condition, options: WhenOptions = {}): Promise<boolean> {
    refuseTimers('runUntil()', options);
    if (typeof condition !== 'function') return await this.#owner.call('runUntil', { condition, ...options });
    const limitMs = timeoutOptionMs('runUntil()', options) ?? DEFAULT_LIMIT_MS;
    return (await this.#stepUntil(condition, limitMs)) !== null;
  }

  async when(condition: () => boolean | Promise<boolean>, options: WhenOptions = {}): Promise<void> {
    const { what = 'a condition' } = options;
    const limitMs = timeoutOptionMs('when()', options) ?? DEFAULT_TIMEOUT_MS;
    const endMs = realNowMs() + limitMs;
    await this.refresh();
    while (!(await unlessCancelled(Promise.resolve(condition())))) {
      const leftMs = endMs - realNowMs();
      if (leftMs <= 0) throw await this.#timeout(`waited ${limitMs} ms of real time for ${what}`);
      const timeoutMs = Math.min(leftMs, RECHECK_MS);
      await this.#owner.call('whenNews', { timeoutMs, what }).catch((error: RedisTestClusterError) => {
        if (error.code !== 'TIMEOUT') throw error;
      });
    }
  }

  async refresh(): Promise<void> {
    await this.#owner.call('state');
  }

  async #stepUntil(condition: () => boolean | Promise<boolean>, limitMs: number): Promise<number | null> {
    await this.refresh();
    if (this.#owner.welcome.hasCommonClock) {
      // Keep skipped time from counting towards the test runner's timeouts during the whole wait. Time is
      // also skipped while the condition awaits a Redis client.
      const release = this.#owner.holdTimeouts();
      return await this.#sleepUntil(condition, limitMs).finally(release);
    }
    const { call, welcome } = this.#owner;
    const startMs = realNowMs();
    let tookMs = 0;
    const elapsedMs = (): number => (welcome.hasVirtualTime ? tookMs : Math.round(realNowMs() - startMs));
    const isNeeded = async (): Promise<boolean> => (await call('problem', { condition: 'ok' })) !== null;
    const asked = new UserCondition(condition, limitMs, {
      elapsedMs,
      // This process cannot count the nodes' events. Use the elapsed time as `eventCount`, so that every
      // advance of the clock counts as a new event.
      fastForward: welcome.hasVirtualTime
        ? { eventCount: elapsedMs, isNeeded, nextTurn: nextLoopTurn }
        : null,
    });
    for (;;) {
      const held = asked.holds();
      if (await unlessCancelled(Promise.resolve(held))) return elapsedMs();
      const limit = limitMs - elapsedMs();
      if (limit <= 0) return (await asked.holdsAfterAll()) ? tookMs : null;
      // A synchronous condition is checked again when the nodes report a change ('news'). An asynchronous one
      // may query anything, so it is checked after every step of the clock ('instant').
      const until = typeof held === 'boolean' ? 'news' : 'instant';
      tookMs += await call<number>('step', { until, limit });
    }
  }

  /**
   * Waits for a condition when this process and the cluster's process share one virtual clock. The condition
   * is checked after every step of the clock, and not only when a node changes. Time also passes between our
   * requests, and the condition may depend on state in this process.
   */
  async #sleepUntil(condition: () => boolean | Promise<boolean>, limitMs: number): Promise<number | null> {
    const startMs = await this.#owner.call<number>('steadyTime');
    const localStartMs = realNowMs();
    const asked = new UserCondition(condition, limitMs, {
      elapsedMs: () => realNowMs() - localStartMs,
      fastForward: null,
    });
    for (;;) {
      const answer = unlessCancelled(Promise.resolve(asked.holds()));
      // Set an ordinary timer, so that the clock can reach the deadline. `redis-test-cluster run` skips time
      // only towards a timer that keeps its process alive. This package's internal timers do not keep it
      // alive.
      const timer = setTimeout(() => undefined, Math.min(limitMs, LONGEST_DELAY_MS));
      const isMet = await answer.finally(() => clearTimeout(timer));
      const tookMs = (await this.#owner.call<number>('steadyTime')) - startMs;
      if (isMet) return tookMs;
      if (tookMs >= limitMs) return null;
      await this.#owner.call('step', { until: 'instant', limit: limitMs - tookMs });
    }
  }

  async #advanceInStep(totalMs: number, timers: FakeTimerStepper): Promise<void> {
    await this.#owner.call('advance', { duration: 0 });
    let elapsedMs = 0;
    while (elapsedMs < totalMs) {
      const toFake = timers.msToNext() ?? totalMs;
      const limit = Math.max(1, Math.min(toFake, totalMs - elapsedMs));
      const tookMs = await this.#owner.call<number>('step', { until: 'news', limit });
      await timers.advance(tookMs);
      elapsedMs += tookMs;
    }
    await this.#owner.call('advance', { duration: 0 });
  }

  async #timeout(message: string): Promise<RedisTestClusterError> {
    const events = await this.#owner.call<string>('timeline', { last: SHOWN_EVENTS });
    const failure = `${message}\nlast events (seed ${this.#owner.welcome.seed}):\n${events === '' ? '(none)' : events}`;
    const file = await this.#owner.call<string | null>('writeReport', { failure }).catch(() => null);
    return new RedisTestClusterError('TIMEOUT', file === null ? failure : `${failure}\nreport: ${file}`);
  }
}

function refuseTimers(call: string, options: object): void {
  if ('timers' in options)
    throwInvalidArgument(call, 'on a shared cluster only advance() takes the option timers');
}
