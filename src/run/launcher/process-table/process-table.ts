/** What the operating system shows of the command's processes, including those in the background and those that an addon has started. */

/**
 * - `running`: one of its threads is computing, or it is stopped or ending.
 * - `real-time`: it waits for a timer or the network, which no jump reaches.
 * - `passive`: only its input or the end of a child can wake it.
 * - `asleep`: the table does not show what it waits for.
 */
export type ProcessState = 'running' | 'real-time' | 'passive' | 'asleep';

export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly name: string;
  readonly state: ProcessState;
}

export interface KnownProcesses {
  /** The members, and the children that only wait for one. The table leaves them out. */
  readonly accounted: ReadonlySet<number>;
  /** The other children of the members and of the launcher. */
  readonly started: ReadonlySet<number>;
}

/** `changing`: processes began or ended during the reading. `unavailable`: the system has no table. */
export type Reading = readonly ProcessEntry[] | 'changing' | 'unavailable';

export interface ProcessTable {
  /** A reading takes too long to precede every jump. */
  readonly isSlow: boolean;
  read(known: KnownProcesses): Reading | Promise<Reading>;
}

export const SHELL = /^(sh|bash|dash|zsh|ash|ksh)$/;
const FILTER = /^(cat|tee|grep|sed|awk|head)$/;

/** For a sleeping process whose system call cannot be seen. The standard tools of Unix are known by name. */
export function sleepingStateOf(name: string): ProcessState {
  if (/^g?timeout$/.test(name)) return 'real-time';
  return SHELL.test(name) || FILTER.test(name) ? 'passive' : 'asleep';
}
