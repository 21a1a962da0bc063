/** The controller that moves virtual time along with real time. The tests control the real time. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { ClockController } from '../../../src/server/io/clock-controller.js';
import { VirtualClock } from '../../../src/server/time/virtual-clock.js';

interface FakeTimer {
  readonly dueAtMs: number;
  readonly run: () => void;
}

/** The real time of these tests. */
const real = vi.hoisted(() => ({
  nowMs: 0,
  timers: new Set<FakeTimer>(),
  turns: [] as (() => void)[],
  delays: [] as number[],
}));

vi.mock('../../../src/runtime/natives.js', () => ({
  realNowMs: () => real.nowMs,
  startRealTimer(delayMs: number, run: () => void) {
    const timer = { dueAtMs: real.nowMs + delayMs, run };
    real.delays.push(delayMs);
    real.timers.add(timer);
    return { cancel: () => real.timers.delete(timer) };
  },
  nextLoopTurn: () =>
    new Promise<void>((resolve) => {
      real.turns.push(resolve);
    }),
}));

beforeEach(() => {
  real.nowMs = 1000.25;
  real.timers.clear();
  real.turns.length = 0;
  real.delays.length = 0;
});

const START = 1_000_000;

function newClockController(mode: 'flowing' | 'manual'): {
  clockController: ClockController;
  clock: VirtualClock;
  at: (dueAtMs: number, run?: () => void) => void;
  fired: string[];
} {
  const clock = new VirtualClock(START);
  const clockController = new ClockController(clock, mode);
  const fired: string[] = [];
  const at = (afterMs: number, run?: () => void): void => {
    clock.schedule(START + afterMs, () => {
      fired.push(`${afterMs}@${clock.nowMs() - START}`);
      run?.();
    });
  };
  return { clockController, clock, at, fired };
}

/** Real time passes: what is due fires in order. */
function pass(ms: number): void {
  const until = real.nowMs + ms;
  for (;;) {
    const next = [...real.timers].sort((a, b) => a.dueAtMs - b.dueAtMs)[0];
    if (next === undefined || next.dueAtMs > until) break;
    real.timers.delete(next);
    real.nowMs = Math.max(real.nowMs, next.dueAtMs);
    next.run();
  }
  real.nowMs = until;
}

/** A turn of the event loop. */
async function turn(): Promise<void> {
  for (const resolve of real.turns.splice(0)) resolve();
  await Promise.resolve();
  await Promise.resolve();
}

describe('a clock that follows real time', () => {
  it('fires virtual timers on time by means of real timers', () => {
    const { at, fired } = newClockController('flowing');
    at(10);
    at(30);
    at(30);
    pass(9);
    expect(fired).toEqual([]);
    pass(2);
    expect(fired).toEqual(['10@10']);
    pass(20);
    expect(fired).toEqual(['10@10', '30@30', '30@30']);
    expect(real.timers.size).toBe(0);
  });

  it('holds one real timer at most, for the earliest virtual one', () => {
    const { at } = newClockController('flowing');
    at(50);
    expect([...real.timers].map(({ dueAtMs }) => Math.round(dueAtMs - 1000.25))).toEqual([50]);
    at(80);
    expect([...real.timers].map(({ dueAtMs }) => Math.round(dueAtMs - 1000.25))).toEqual([50]);
    at(20);
    expect([...real.timers].map(({ dueAtMs }) => Math.round(dueAtMs - 1000.25))).toEqual([20]);
    expect(real.timers.size).toBe(1);
  });

  it('does not reset its real timer if socket data leaves the earliest virtual timer unchanged', () => {
    const { clockController, at } = newClockController('flowing');
    at(50);
    const { length } = real.delays;
    for (let input = 0; input < 10; input++) clockController.input(() => undefined);
    expect(real.delays.length).toBe(length);
  });

  it('catches up with real time before it handles an input', () => {
    const { clockController, clock, at, fired } = newClockController('flowing');
    at(5);
    real.nowMs += 7;
    let seen = 0;
    clockController.input(() => {
      seen = clock.nowMs() - START;
    });
    expect(fired).toEqual(['5@5']);
    expect(seen).toBe(7);
  });

  it('moves in whole milliseconds, and never backwards', () => {
    const { clockController, clock } = newClockController('flowing');
    real.nowMs += 1.9;
    clockController.sync();
    expect(clock.nowMs() - START).toBe(1);
    real.nowMs -= 1;
    clockController.sync();
    expect(clock.nowMs() - START).toBe(1);
  });

  it('sets a new real timer if the previous one fired too early', () => {
    const { at, fired } = newClockController('flowing');
    at(10);
    const [timer] = real.timers;
    real.timers.clear();
    real.nowMs += 9.5;
    timer!.run();
    expect(fired).toEqual([]);
    expect(real.timers.size).toBe(1);
    pass(2);
    expect(fired).toEqual(['10@10']);
  });

  it('catches up in order when the event loop was blocked for long', () => {
    const { at, fired } = newClockController('flowing');
    for (const afterMs of [10, 500, 20_000]) at(afterMs);
    const [timer] = real.timers;
    real.nowMs += 30_000;
    timer!.run();
    expect(fired).toEqual(['10@10', '500@500', '20000@20000']);
  });

  it("never sets a real timer beyond the runtime's maximum delay", () => {
    const { at, fired } = newClockController('flowing');
    at(2 ** 40);
    pass(60_000);
    expect(Math.max(...real.delays)).toBeLessThanOrEqual(2 ** 31 - 1);
    expect(real.delays.length).toBeLessThan(5);
    pass(2 ** 40);
    expect(fired).toEqual([`${2 ** 40}@${2 ** 40}`]);
  });

  it('continues from the time that a jump reached', async () => {
    const { clockController, clock, at, fired } = newClockController('flowing');
    at(10_000);
    at(20_000);
    clockController.jumpTo(START + 15_000);
    expect(fired).toEqual(['10000@10000']);
    await turn();
    pass(1000);
    clockController.sync();
    expect(clock.nowMs() - START).toBe(16_000);
    pass(4001);
    expect(fired).toEqual(['10000@10000', '20000@20000']);
  });

  it('ignores a jump to the past, and stays as far ahead of real time as before', async () => {
    const { clockController, clock } = newClockController('flowing');
    clockController.jumpTo(START + 5000);
    real.nowMs += 100;
    clockController.sync();
    clockController.jumpTo(START);
    await turn();
    real.nowMs += 100;
    clockController.sync();
    expect(clock.nowMs() - START).toBe(5200);
  });

  it('sets its real timer only once after many jumps, on the next turn of the event loop', async () => {
    const { clockController, at } = newClockController('flowing');
    for (let afterMs = 10; afterMs <= 1000; afterMs += 10) at(afterMs);
    const { length } = real.delays;
    for (let instant = 0; instant < 50; instant++) clockController.runNextInstant(START + 500);
    expect(real.delays.length).toBe(length);
    expect(real.timers.size).toBe(0);
    await turn();
    expect(real.delays.length).toBe(length + 1);
    expect(Math.round(real.delays.at(-1)!)).toBe(10);
  });

  it('runs only the timers of the next due time in runNextInstant()', () => {
    const { clockController, at, fired } = newClockController('flowing');
    at(10);
    at(10);
    at(20);
    expect(clockController.runNextInstant(START + 15)).toBe(true);
    expect(fired).toEqual(['10@10', '10@10']);
    expect(clockController.runNextInstant(START + 15)).toBe(false);
    expect(fired).toHaveLength(2);
  });

  it('stops in manual mode, and continues from there when it follows real time again', () => {
    const { clockController, clock, at, fired } = newClockController('flowing');
    at(30);
    pass(10);
    clockController.setMode('manual');
    expect(clockController.mode).toBe('manual');
    expect(clock.nowMs() - START).toBe(10);
    expect(real.timers.size).toBe(0);
    pass(1000);
    clockController.sync();
    expect(clock.nowMs() - START).toBe(10);
    clockController.setMode('flowing');
    pass(19);
    expect(fired).toEqual([]);
    pass(2);
    expect(fired).toEqual(['30@30']);
  });
});

describe('a manual clock', () => {
  it('moves by jumps only, whatever real time does', () => {
    const { clockController, clock, at, fired } = newClockController('manual');
    at(10);
    pass(60_000);
    clockController.input(() => undefined);
    expect(clock.nowMs()).toBe(START);
    expect(real.delays).toEqual([]);
    clockController.jumpTo(START + 10);
    expect(fired).toEqual(['10@10']);
  });

  it('immediately runs the timers that an input made due', () => {
    const { clockController, at, fired } = newClockController('manual');
    clockController.input(() => at(0));
    expect(fired).toEqual(['0@0']);
  });
});

describe('an input to the nodes (such as socket data)', () => {
  it.each(['flowing', 'manual'] as const)(
    'runs at once when it is nested in another input, on a %s clock',
    (mode) => {
      const { clockController } = newClockController(mode);
      const order: string[] = [];
      clockController.input(() => {
        order.push('outer begins');
        clockController.input(() => order.push('inner'));
        order.push('outer ends');
      });
      expect(order).toEqual(['outer begins', 'inner', 'outer ends']);
    },
  );

  it("that a timer triggers sees that timer's due time as the current time", () => {
    const { clockController, clock, at } = newClockController('flowing');
    const seen: number[] = [];
    at(5, () => clockController.input(() => seen.push(clock.nowMs() - START)));
    at(8);
    real.nowMs += 20;
    clockController.sync();
    expect(seen).toEqual([5]);
  });

  it('increments the traffic counter, whereas a jump of the clock does not', () => {
    const { clockController, at } = newClockController('manual');
    at(10);
    clockController.input(() => undefined);
    clockController.input(() => undefined);
    expect(clockController.traffic).toBe(2);
    clockController.jumpTo(START + 20);
    clockController.sync();
    expect(clockController.traffic).toBe(2);
  });

  it('leaves the clock working when it throws', () => {
    const { clockController, at, fired } = newClockController('flowing');
    at(10);
    expect(() =>
      clockController.input(() => {
        throw new Error('broken');
      }),
    ).toThrow('broken');
    pass(11);
    expect(fired).toEqual(['10@10']);
    const order: string[] = [];
    clockController.input(() => order.push('handled'));
    expect(order).toEqual(['handled']);
  });
});

describe('a clock that was stopped', () => {
  it('fires no more timers', async () => {
    const { clockController, clock, at, fired } = newClockController('flowing');
    at(10);
    clockController.jumpTo(START + 5);
    clockController.stop();
    await turn();
    expect(real.timers.size).toBe(0);
    at(20);
    pass(100);
    clockController.input(() => fired.push('input'));
    clockController.sync();
    clockController.jumpTo(START + 50);
    expect(clockController.runNextInstant(START + 50)).toBe(false);
    expect(fired).toEqual([]);
    expect(clock.nowMs() - START).toBe(5);
    expect(real.timers.size).toBe(0);
  });
});

it('a clock that follows real time reports isRunning only while socket data arrives less than 2 ms apart', () => {
  const { clockController, clock } = newClockController('flowing');
  const seen: boolean[] = [];
  for (const gapMs of [50, 0, 1, 0, 1, 2]) {
    real.nowMs += gapMs;
    clockController.input(() => seen.push(clock.isRunning));
  }
  expect(seen).toEqual([false, false, true, true, true, false]);
});
