/** What the operating system shows of the command's processes, including those in the background and those that an addon has started. */

/**
 * What a process is doing:
 * - `running`: one of its threads is computing, or it is stopped or exiting.
 * - `real-time`: it waits for a timer or the network, which clock jumps do not affect.
 * - `passive`: only its input or the end of a child can wake it.
 * - `asleep`: the table does not show what it waits for.
 */
export type OsProcessState = 'running' | 'real-time' | 'passive' | 'asleep';

export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly name: string;
  readonly state: OsProcessState;
}

export interface KnownProcesses {
  /** The pids to omit: processes that are connected to the launcher, and those that only wait for one. */
  readonly accounted: ReadonlySet<number>;
  /** The pids of the other children that the launcher and the connected processes have started. */
  readonly started: ReadonlySet<number>;
}

/**
 * A snapshot of the process table. It is `changing` if processes started or ended during the read, and
 * `unavailable` if the system has no table.
 */
export type ProcessTableSnapshot = readonly ProcessEntry[] | 'changing' | 'unavailable';

export interface ProcessTable {
  /** Whether reading the table takes too long to do before every clock jump. */
  readonly isSlow: boolean;
  read(known: KnownProcesses): ProcessTableSnapshot | Promise<ProcessTableSnapshot>;
}

export const SHELL_PROCESS_NAME = /^(sh|bash|dash|zsh|ash|ksh)$/;
const FILTER = /^(cat|tee|grep|sed|awk|head)$/;

/** Guesses the state of a sleeping process from its name, when its system call cannot be seen. */
export function guessStateFromName(name: string): OsProcessState {
  if (/^g?timeout$/.test(name)) return 'real-time';
  return SHELL_PROCESS_NAME.test(name) || FILTER.test(name) ? 'passive' : 'asleep';
}
