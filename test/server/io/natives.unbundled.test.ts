/** The runtime's real timers, while a test fakes the global ones. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import * as natives from '../../../src/runtime/natives.js';

type Natives = typeof natives;

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const EVERYTHING = {
  toFake: [
    'setTimeout',
    'clearTimeout',
    'setInterval',
    'clearInterval',
    'setImmediate',
    'clearImmediate',
    'Date',
    'performance',
    'queueMicrotask',
  ],
} satisfies NonNullable<Parameters<typeof vi.useFakeTimers>[0]>;

/** Loads a fresh copy of the module. */
async function loadAnew(): Promise<Natives> {
  vi.resetModules();
  return await import('../../../src/runtime/natives.js');
}

function timerFires({ startRealTimer }: Natives, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    startRealTimer(delayMs, resolve);
  });
}

describe('native timers and clocks that were captured before timers are faked', () => {
  it('keep running while everything is faked', async () => {
    vi.useFakeTimers({ ...EVERYTHING, now: 0 });
    const before = natives.realNowMs();
    await timerFires(natives, 5);
    await natives.nextLoopTurn();
    expect(natives.realNowMs() - before).toBeGreaterThanOrEqual(4);
    expect(before).toBeGreaterThan(Date.UTC(2024, 0));
    expect(Date.now()).toBe(0);
  });

  it('do not see a faked date', () => {
    vi.setSystemTime(0);
    expect(Date.now()).toBeLessThan(1000);
    expect(natives.realNowMs()).toBeGreaterThan(Date.UTC(2024, 0));
  });

  it('never fall behind the wall clock through rounding or slow drift', async () => {
    const real = Date.now;
    let aheadMs = 0;
    vi.stubGlobal(
      'Date',
      class extends Date {
        override getTime(): number {
          return real() + aheadMs;
        }
      },
    );
    const { realNowMs } = await loadAnew();
    for (const drift of [0, 3, 40, 99]) {
      aheadMs = drift;
      const beforeMs = real();
      expect(realNowMs()).toBeGreaterThanOrEqual(beforeMs + drift - 1);
    }
    aheadMs = 3_600_000;
    expect(realNowMs()).toBeLessThan(real() + 1000);
  });

  it('do not get ahead of the wall clock when the thread pauses while they read it', async () => {
    const real = Date.now;
    vi.stubGlobal(
      'Date',
      class extends Date {
        override getTime(): number {
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
          return real();
        }
      },
    );
    const { realNowMs } = await loadAnew();
    realNowMs();
    expect(realNowMs()).toBeLessThan(real() + 15);
  });

  it('do not call a Date.now() that the test has replaced', () => {
    const before = natives.realNowMs();
    const now = vi.spyOn(Date, 'now').mockImplementation(() => natives.realNowMs() + 50);
    expect(natives.realNowMs()).toBeGreaterThanOrEqual(before);
    expect(now).not.toHaveBeenCalled();
  });

  it('do not report nextTick as faked when only other timers are', () => {
    expect([natives.isNextTickFaked()]).toEqual([false]);
    vi.useFakeTimers(EVERYTHING);
    expect([natives.isNextTickFaked()]).toEqual([false]);
  });

  it('detect that nextTick is faked, however it was replaced', () => {
    const spy = vi.spyOn(process, 'nextTick').mockImplementation(() => undefined);
    const faked = natives.isNextTickFaked();
    spy.mockRestore();
    expect(faked).toBe(true);
    expect(natives.isNextTickFaked()).toBe(false);
  });

  it('can cancel a timer', async () => {
    const fired: string[] = [];
    const timer = natives.startRealTimer(0, () => fired.push('cancelled'));
    timer.cancel();
    timer.cancel();
    await timerFires(natives, 2);
    expect(fired).toEqual([]);
  });
});

describe('native timers and clocks that are captured while timers are faked', () => {
  it('are still the real ones', async () => {
    const realTime = Date.now();
    vi.useFakeTimers({ ...EVERYTHING, now: 0 });
    const late = await loadAnew();
    const now = late.realNowMs();
    expect(Math.abs(now - realTime)).toBeLessThan(5000);
    await timerFires(late, 5);
    await late.nextLoopTurn();
    expect(late.realNowMs()).toBeGreaterThan(now);
    vi.useRealTimers();
    const before = Date.now();
    expect(late.realNowMs()).toBeGreaterThan(before - 50);
    expect(late.realNowMs()).toBeLessThan(Date.now() + 50);
  });

  it('return the real date when only Date is faked', async () => {
    const realTime = Date.now();
    vi.useFakeTimers({ toFake: ['Date'], now: 0 });
    const late = await loadAnew();
    expect(Math.abs(late.realNowMs() - realTime)).toBeLessThan(5000);
  });

  it('detect that nextTick was faked, and later that it was restored', async () => {
    const original = process.nextTick;
    const fake = Object.assign((...args: Parameters<typeof process.nextTick>) => original(...args), {
      clock: { _nextTick: original },
    }) as typeof process.nextTick;
    process.nextTick = fake;
    const late = await loadAnew();
    const whileFaked = late.isNextTickFaked();
    process.nextTick = original;
    expect(whileFaked).toBe(true);
    expect(late.isNextTickFaked()).toBe(false);
  });
});
