import type { HoldCause, SocketHoldKind } from '../../interception/waiting/cause.js';

type OwnKind =
  | 'other-clock'
  | 'computing'
  | 'short'
  | 'unseen'
  | 'starting'
  | 'call'
  | 'hang'
  | 'unasked'
  | 'timers';

/** A reason why idle time cannot be skipped now. The summary at the end of the run explains each kind. */
export interface ClockHold extends HoldCause<SocketHoldKind | 'work' | 'child' | 'database' | OwnKind> {
  /** The name of the process or thread that prevents the jump. */
  readonly who?: string | undefined;
}

/** Matches the process name of a real server, whose keys expire in real time. */
export const REDIS_PROCESS_NAME = /^(redis|valkey)-(server|sentinel)/;
