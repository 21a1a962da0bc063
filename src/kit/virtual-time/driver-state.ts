/** What the driver shows to the parts that watch it. */
import type { Work } from '../waiting/real-work.js';
import type { DriverOptions } from './driver-options.js';
import type { SlowCause, SlowKind } from './speed/causes.js';

export interface DriverState {
  readonly options: DriverOptions;
  readonly steadyMs: number;
  /** Since the application was last quiet. */
  readonly rounds: number;
  /** The application has not been quiet for so long that the test's waits end regardless. */
  readonly isRestless: boolean;
  /** The clock runs at real speed. */
  readonly isFlowing: boolean;
  /** Whether a slow clock delays anyone. */
  readonly isTimeAwaited: boolean;
  /** Until the next timer is due or a wait of the test ends. */
  readonly msToNextWakeUp: number;
}

/** What keeps the clock from jumping in one round. */
export interface Obstacles {
  readonly work: readonly Work<SlowKind>[];
  /** The part of the work that stops the clock, until `maxHold` is used up. The rest means real speed. */
  readonly holding: readonly Work<SlowKind>[];
  /** They can act at any time, which means real speed. */
  readonly peers: readonly SlowCause[];
  /** Why the scope wants real speed, whatever the application does. */
  readonly demand: SlowCause | null;
  /** The clock stands still. */
  readonly isHeld: boolean;
}
