import type { Cause, SocketKind } from '../../kit/waiting/cause.js';

type OwnKind = 'computing' | 'short' | 'unseen' | 'starting' | 'call' | 'hang' | 'timers';

/** Why the common clock may not jump now. The summary has a remedy for each kind. */
export interface Hold extends Cause<SocketKind | 'work' | 'child' | 'database' | OwnKind> {
  /** The name of the process or thread that prevents the jump. */
  readonly who?: string | undefined;
}

/** Matches the process name of a real server, whose keys expire in real time. */
export const REDIS_PROGRAM = /^(redis|valkey)-(server|sentinel)/;
