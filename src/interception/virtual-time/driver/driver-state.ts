/**
 * The read-only state of the loop that moves the virtual clock, for its helpers and for the slow-clock
 * warnings.
 */
import type { PendingWork } from '../../waiting/real-work.js';
import type { SlowCause, SlowCauseKind } from '../speed/causes.js';
import type { DriverOptions } from './driver-options.js';

export interface DriverState {
  readonly options: DriverOptions;
  readonly steadyMs: number;
  /** How many rounds (iterations) the clock driver's loop has made since the application was last idle. */
  readonly rounds: number;
  /** Whether the application has been busy for so long that the test's waits end without it becoming idle. */
  readonly isNeverIdle: boolean;
  /** Whether the virtual clock is running at real speed instead of jumping. */
  readonly isFlowing: boolean;
  /** Whether a timer, a wait of the test or a blocked client needs time to pass. */
  readonly isTimeAwaited: boolean;
  /** The time until the next timer is due or a wait of the test ends. */
  readonly msToNextWakeUp: number;
}

/** The pending work and open connections that currently keep the clock from jumping. */
export interface JumpObstacles {
  readonly work: readonly PendingWork<SlowCauseKind>[];
  /**
   * The entries of `work` that stop the clock for up to `maxHold`. The remaining entries make the clock run
   * at real speed.
   */
  readonly holding: readonly PendingWork<SlowCauseKind>[];
  /** The peers that can act at any time, and so make the clock run at real speed. */
  readonly peers: readonly SlowCause[];
  /** Why the clock must run at real speed, whatever the application does. */
  readonly demand: SlowCause | null;
  /** Whether the virtual clock is stopped to wait for real work, such as file I/O. */
  readonly isHeld: boolean;
}
