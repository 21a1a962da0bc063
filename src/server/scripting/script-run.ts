/** The interface between a running script and its node. */
import type { ByteString } from '../resp/byte-string.js';
import type { Reply } from '../resp/reply.js';

/** The flags of redis.set_repl(): propagate to the AOF, to replicas, or both. */
export const ReplicationFlag = { none: 0, aof: 1, replicas: 2, all: 3 } as const;

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

export const LOG_LEVELS: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];

/** The script yielded. ScriptEnvironment.resume() continues it. */
export const SUSPENDED = Symbol('suspended');

/** A command that the script may not run. The script gets the text, which INFO errorstats already counts. */
export interface CallRefusal {
  readonly refusal: ByteString;
}

export interface ScriptRun {
  /** Set by redis.setresp(). */
  protocol: 2 | 3;
  /** Set by redis.set_repl(). */
  replicationFlags: number;
  /** Checks and runs a command for redis.call() or redis.pcall(). */
  call(argv: readonly ByteString[]): Reply | CallRefusal;
  /** Whether ACLs let the script's user run the command; null if there is no such command. */
  mayRun(argv: readonly ByteString[]): boolean | null;
  log(level: LogLevel, text: ByteString): void;
  /** Polled while the script runs. @returns true if it should yield. */
  isInterrupted(): boolean;
  /** Whether the script has run too long without being able to yield. */
  isStuck(): boolean;
  /** Real time since the script began. */
  readonly elapsedMs: number;
  /** Whether SCRIPT KILL or FUNCTION KILL has killed the script. */
  readonly isKilled: boolean;
}
