/** The fake timers of a test (vitest, jest, sinon, node:test), moved in step with the time of a cluster. */
import { RedisTestClusterError } from '../../base/error.js';
import { isNextTickFaked, keepProcessAliveUntil, startRealTimer } from '../../runtime/natives.js';
import { threadGlobals } from '../../runtime/thread.js';

export const EXCLUDE_NEXT_TICK_ADVICE =
  "Exclude it from the fake timers: vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date'] }), jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] })";

/** @throws RedisTestClusterError FAKED_TIMERS when process.nextTick is faked: streams do not move without it. */
export function assertSocketsCanWork(call: string): void {
  if (!isNextTickFaked()) return;
  const advice =
    call === 'inVirtualTime()'
      ? 'Turn the fake timers off: the real ones run in virtual time here.'
      : EXCLUDE_NEXT_TICK_ADVICE;
  throw new RedisTestClusterError(
    'FAKED_TIMERS',
    `${call}: process.nextTick is faked, so sockets cannot work. ${advice}`,
  );
}

/**
 * Like assertSocketsCanWork(), for running nodes. The check is skipped in Jest, which fakes nextTick only on
 * a copy of `process`, which sockets do not use.
 */
export function assertOpenSocketsCanWork(call: string): void {
  if (process === threadGlobals.process) assertSocketsCanWork(call);
}

/** Ports open and close through process.nextTick. If that is faked, its callbacks are run until `work` has ended. */
export function withFakeTicksFlushed<Result>(work: Promise<Result>): Promise<Result> {
  const { clock } = threadGlobals.process.nextTick as { readonly clock?: FakeClock };
  if (clock === undefined) return work;
  const run = (): void => {
    timer = startRealTimer(1, run);
    clock.runMicrotasks?.();
  };
  let timer = startRealTimer(1, run);
  return keepProcessAliveUntil(work).finally(() => timer.cancel());
}

/** The clock object that the package @sinonjs/fake-timers attaches to the functions it replaces. */
export interface FakeClock {
  readonly now?: number;
  /** The waiting callbacks of process.nextTick. */
  readonly jobs?: readonly unknown[];
  runMicrotasks?(): void;
  clearTimeout?(id: unknown): void;
  /** The pending timers by id. This is a Map since fake-timers 15. */
  readonly timers?: Pick<ReadonlyMap<unknown, FakeTimer>, 'values'> | Readonly<Record<string, FakeTimer>>;
}

interface FakeTimer {
  readonly id: unknown;
  readonly callAt: number;
  readonly immediate?: boolean;
  readonly func: () => void;
}

export function timersOf({ timers = {} }: FakeClock): FakeTimer[] {
  // `instanceof Map` would fail in Jest, where the Map comes from another realm.
  return typeof timers.values === 'function' ? [...timers.values()] : Object.values(timers);
}

/** Whether Jest's legacy fake timers are on. They also mock clearInterval(), which a mere spy rarely does. */
export function areLegacyJestTimersOn(): boolean {
  const { setTimeout, setInterval, clearInterval } = globalThis;
  return [setTimeout, setInterval, clearInterval].every((timer) => Object(timer)._isMockFunction === true);
}

export class FakeTimerStepper {
  readonly #timers: Readonly<Record<string, unknown>>;
  #hasWarned = false;

  constructor(timers: object) {
    this.#timers = timers as Record<string, unknown>;
  }

  /** Advances the fake timers, firing those that become due. */
  async advance(ms: number): Promise<void> {
    const ofRunner = this.#isLegacyJest() ? 'advanceTimersByTime' : 'advanceTimersByTimeAsync';
    await this.#move(ms, ofRunner, 'tickAsync', 'tick');
  }

  skip(ms: number): void {
    void this.#move(ms, 'advanceTimersByTime', 'tick', 'advanceTimersByTimeAsync', 'tickAsync');
  }

  /** @param names candidate methods; the first that the fake timers have is called. */
  #move(ms: number, ...names: readonly string[]): unknown {
    if (this.#isJestWithRealTimers()) {
      if (this.#hasWarned) return undefined;
      this.#hasWarned = true;
    }
    const move = names.map((name) => this.#timers[name]).find((method) => typeof method === 'function');
    return move?.call(this.#timers, ms);
  }

  /** The time until the next fake timer; null if there is none, undefined if these timers do not expose it. */
  msToNext(): number | null | undefined {
    const clock = this.#clock();
    if (clock?.now === undefined) return this.#isJestWithRealTimers() ? null : undefined;
    let earliest = Number.POSITIVE_INFINITY;
    for (const { callAt } of timersOf(clock)) earliest = Math.min(earliest, callAt);
    return earliest === Number.POSITIVE_INFINITY ? null : Math.max(0, earliest - clock.now);
  }

  /**
   * Whether this is Jest without useFakeTimers(). Jest then warns each time its timers are advanced, and one
   * warning is enough.
   */
  #isJestWithRealTimers(): boolean {
    return 'isolateModules' in this.#timers && this.#clock() === undefined && !this.#isLegacyJest();
  }

  /** Whether these are Jest's legacy timers, which have no asynchronous methods. */
  #isLegacyJest(): boolean {
    return 'isolateModules' in this.#timers && this.#clock() === undefined && areLegacyJestTimersOn();
  }

  #clock(): FakeClock | undefined {
    const own = this.#timers as FakeClock;
    if (typeof own.now === 'number') return own;
    const faked = [globalThis.setTimeout, globalThis.setInterval, globalThis.setImmediate, globalThis.Date];
    for (const candidate of faked) {
      const { clock } = Object(candidate) as { readonly clock?: FakeClock };
      if (typeof clock?.now === 'number') return clock;
    }
    return undefined;
  }
}

/** Whether the fake timers of sinon, Jest or vitest are on. A fake Date alone does not count. */
export function areTimeoutsFaked(): boolean {
  // Read the timers from globalThis. Fake timers can delete a global that a test has spied on, and the bare
  // name would then throw a ReferenceError.
  const { setTimeout, setInterval } = globalThis;
  return Object(setTimeout).clock !== undefined || Object(setInterval).clock !== undefined;
}

/** Whether `mock.timers` of node:test or the legacy fake timers of Jest are on. */
export function areTimeoutsMocked(): boolean {
  const timers = [globalThis.setTimeout, globalThis.setInterval].map(Object);
  return timers.some(({ name }) => name === 'bound #createTimer') || areLegacyJestTimersOn();
}

/**
 * Whether the fake timers of sinon, Jest or vitest move to their next timer in each turn of the event loop.
 * The loop is then never idle, so virtual time cannot jump, and runs at real speed instead.
 */
export function areTimersSelfAdvancing(): boolean {
  const { setTimeout, setInterval, setImmediate, performance } = globalThis;
  const candidates = [setTimeout, setInterval, setImmediate, globalThis.Date, performance, process.hrtime];
  return candidates.some((faked) => Object(faked).clock?.tickMode?.mode === 'nextAsync');
}
