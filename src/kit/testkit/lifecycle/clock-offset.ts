/** The offset between the nodes' date and the real date, which our own work between tests must not change. */
import { realNowMs } from '../../../runtime/natives.js';
import type { Core } from '../core.js';
import type { Time } from '../time/time.js';

type Parts = Core & { readonly time: Time };

/**
 * Runs a fast-forward, and then sets the nodes' date back, unless the application's Date has moved with it.
 */
export async function keepingClockOffset(kit: Parts, fastForward: () => Promise<unknown>): Promise<void> {
  const offsetMs = clockOffsetOf(kit);
  await fastForward();
  if (offsetMs !== null) kit.pump.shift(Math.min(0, offsetMs - (clockOffsetOf(kit) ?? offsetMs)));
}

/** How far the clock of built-in nodes is ahead of the real date; null unless it flows with real time. */
export function clockOffsetOf({ isStopped, backend, pump, time }: Parts): number | null {
  if (isStopped || backend.kind !== 'built-in' || pump.mode !== 'flowing' || time.hasCommonClock) return null;
  return Math.round(time.now() - realNowMs());
}
