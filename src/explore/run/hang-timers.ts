/** Decides when the user's code counts as hung. */
import { RedisTestClusterError } from '../../base/error.js';
import type { VirtualTimeScope } from '../../interception/virtual-time/scope.js';
import { type RealTimer, startRealTimer } from '../../runtime/natives.js';
import { FAULTS } from '../faults.js';
import type { PlannedFault } from '../schedule.js';
import type { ExploredTopology } from '../topologies.js';
import type { RunFailure } from '../trace.js';
import type { RunClock } from './run-clock.js';

/** A scenario that waits this much virtual time is taken to hang forever. */
export const HANG_LIMIT_MS = 300_000;
const LONGEST_TIMER_MS = 2 ** 31 - 2;

interface Limits {
  /** Names the code in the timeout message, such as "The scenario". */
  readonly what: string;
  /** The timeout, measured on the clients' clock. */
  readonly timeoutMs: number;
  /** The time that the faults take. It extends the timeout, but the message does not include it. */
  readonly extraMs: number;
  /** The limit in real time for a run in virtual time. */
  readonly realTimeoutMs: number;
}

/** The time that faults take themselves, which does not count towards a hang. */
export function faultsDurationMs(
  faults: readonly PlannedFault[],
  clock: RunClock,
  { failoverStages }: ExploredTopology,
): number {
  const one = ({ kind, wait }: PlannedFault): number => {
    if (FAULTS[kind].isOutage || (kind === 'failover' && failoverStages.length > 0))
      return clock.outageMs + clock.reconnectMs;
    return kind === 'late-reply' ? clock.delayMs : (wait?.ms ?? 0);
  };
  return faults.reduce((sum, fault) => sum + one(fault), 0);
}

/**
 * Starts the timers that call `onHang` when the code takes too long.
 * @param scope null if the run is not in virtual time.
 */
export function startHangTimers(
  { what, timeoutMs, extraMs, realTimeoutMs }: Limits,
  clock: RunClock,
  scope: VirtualTimeScope | null,
  onHang: (failure: RunFailure) => void,
): RealTimer[] {
  const hang = (limit: string, details: Pick<RunFailure, 'needsMs' | 'hasHeldClock'> = {}): void => {
    const error = new RedisTestClusterError('TIMEOUT', `${what} did not finish within ${limit}`);
    onHang({ source: 'hang', error, ...details });
  };
  const delayMs = Math.min(timeoutMs + extraMs, LONGEST_TIMER_MS);
  if (scope === null) return [startRealTimer(delayMs, () => hang(`${timeoutMs} ms (runTimeout).`))];
  const realMs = Math.min(realTimeoutMs, LONGEST_TIMER_MS);
  return [
    startRealTimer(realMs, () => {
      scope.isOverdue = true;
      hang(`${realMs} ms of real time.\n${scope.describePending()}`, { hasHeldClock: true });
    }),
    // Report the hang in a microtask, so that this timer is not listed as pending.
    clock.after(delayMs, () =>
      queueMicrotask(() =>
        hang(
          `${timeoutMs} ms of virtual time (runTimeout).\n${scope.describePending()}`,
          timeoutMs >= HANG_LIMIT_MS ? { needsMs: Number.POSITIVE_INFINITY } : {},
        ),
      ),
    ),
  ];
}
