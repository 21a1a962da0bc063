/**
 * Decides when a drill must not skip time. A row that is due by a database's now() never comes due while the
 * date runs ahead, so the drill would not see the use that such rows cause, and would pass it when it breaks.
 */
import type { PendingCall } from '../../api/calls/pending-call.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { Kit } from '../../kit/components/kit.js';
import { describeLongLead } from './waiting-out.js';

/**
 * While this returns a sentence, no time may be skipped. All earlier lead must be waited out too, because even
 * a fraction of a second can hide a use.
 * @param clockInUse describes a statement that has calculated with a database's clock. One from before the drill
 * counts, because a prepared statement runs again without its text.
 */
export function whyDrillNeedsRealTime(kits: readonly Kit[], clockInUse: string | null): string | null {
  if (clockInUse === null || !kits.some(({ calls }) => calls.some(isDrill))) return null;
  return `The drill runs in real time, because the application has sent ${clockInUse}. Skipped time would hide work that is due by that clock.`;
}

/** Rejects the running drills, because the lead is too long to wait out. */
export function refuseDrills(kits: readonly Kit[], clockInUse: string, leadMs: number, remedy: string): void {
  const error = new RedisTestClusterError(
    'UNSUPPORTED',
    `drill(): the application has sent ${clockInUse}. ${describeLongLead('that database', leadMs)}, so the drill would miss work that is due by that clock. ${remedy}`,
  );
  for (const { calls } of kits) for (const call of calls.matching(isDrill)) call.cancel(error);
}

function isDrill({ method }: PendingCall): boolean {
  return method?.watchesApplication === true;
}
