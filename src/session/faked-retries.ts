/** A client that loses its connection under fake timers sets a fake timer to reconnect, which is lost when they are turned off. */
import type { Kit } from '../kit/testkit/kit.js';
import { LIBRARIES } from '../runtime/libraries.js';
import { type FakeClock, timersOf } from '../server/io/fake-timers.js';

/** A client of a cluster or of Sentinels opens several connections in a row, each after a process.nextTick() that may be faked too. */
const PASSES = 8;

/** Fires those timers, if the fake timers of sinon, Jest or vitest are on. Their date and their other timers stay as they are. */
export async function fireFakedRetries({ time }: Kit): Promise<void> {
  const { clock } = Object(globalThis.setTimeout) as { readonly clock?: FakeClock };
  if (clock === undefined) return;
  for (let pass = 0; pass < PASSES; pass++) {
    // A client may have yet to hear that its connection is closed.
    await time.settle();
    for (const { id, func } of timersOf(clock)) {
      if (!LIBRARIES.ioredis.retry.test(String(func))) continue;
      clock.clearTimeout?.(id);
      func();
    }
    clock.runMicrotasks?.();
  }
}
