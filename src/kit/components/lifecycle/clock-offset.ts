/** The offset between the nodes' date and the real date, which our own work between tests must not change. */
import { realNowMs } from '../../../runtime/natives.js';
import type { DeploymentState } from '../deployment-state.js';
import type { DeploymentTime } from '../time/time.js';

type KitSubset = DeploymentState & { readonly time: DeploymentTime };

/**
 * Runs a fast-forward, and then sets the nodes' date back, unless the application's Date has moved with it.
 */
export async function keepingClockOffset(kit: KitSubset, fastForward: () => Promise<unknown>): Promise<void> {
  const offsetMs = clockOffsetOf(kit);
  await fastForward();
  if (offsetMs !== null) kit.clockController.shift(Math.min(0, offsetMs - (clockOffsetOf(kit) ?? offsetMs)));
}

/** How far the clock of built-in nodes is ahead of the real date; null unless it flows with real time. */
export function clockOffsetOf({ isStopped, backend, clockController, time }: KitSubset): number | null {
  if (isStopped || backend.kind !== 'built-in' || clockController.mode !== 'flowing' || time.hasCommonClock)
    return null;
  return Math.round(time.now() - realNowMs());
}
