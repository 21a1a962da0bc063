/** Reads from /proc what a sleeping process waits for. */
import { readdirSync, readlinkSync } from 'node:fs';
import { readProcFile } from '../../../cli/process-list.js';
import { guessStateFromName, type OsProcessState } from './process-table.js';

interface SystemCall {
  /** The number of the system call on x64. `arm64` is absent if that architecture lacks the call. */
  readonly x64: number;
  readonly arm64?: number;
  /** What the system call waits for. With `input`, its first argument is a file descriptor. */
  readonly awaits: 'child' | 'input' | 'event';
  /** The index of the timeout among the system call's arguments. */
  readonly timeoutAt?: number;
}

/** The system calls in which a program can wait without a timer. */
const CALLS: Readonly<Record<string, SystemCall>> = {
  wait4: { x64: 61, arm64: 260, awaits: 'child' },
  waitid: { x64: 247, arm64: 95, awaits: 'child' },
  read: { x64: 0, arm64: 63, awaits: 'input' },
  readv: { x64: 19, arm64: 65, awaits: 'input' },
  splice: { x64: 275, arm64: 76, awaits: 'input' },
  pause: { x64: 34, awaits: 'event' },
  rt_sigsuspend: { x64: 130, arm64: 133, awaits: 'event' },
  rt_sigtimedwait: { x64: 128, arm64: 137, awaits: 'event', timeoutAt: 2 },
  futex: { x64: 202, arm64: 98, awaits: 'event', timeoutAt: 3 },
  poll: { x64: 7, awaits: 'event', timeoutAt: 2 },
  ppoll: { x64: 271, arm64: 73, awaits: 'event', timeoutAt: 2 },
  select: { x64: 23, awaits: 'event', timeoutAt: 4 },
  pselect6: { x64: 270, arm64: 72, awaits: 'event', timeoutAt: 4 },
  epoll_wait: { x64: 232, awaits: 'event', timeoutAt: 3 },
  epoll_pwait: { x64: 281, arm64: 22, awaits: 'event', timeoutAt: 3 },
  epoll_pwait2: { x64: 441, arm64: 441, awaits: 'event', timeoutAt: 3 },
};
/** Matches a timeout argument that means "wait forever": a null pointer, or -1 milliseconds. */
const NO_TIMEOUT = /^0x(0|f{8}|f{16})$/;

/**
 * Finds out what a process waits for when its main thread is asleep. Only the main thread's system call is
 * checked for a timeout, because the idle threads of a thread pool always wait with one.
 */
export function sleepingProcessState(pid: number, name: string, hasThreads: boolean): OsProcessState {
  if (hasThreads && !areThreadsAsleep(pid)) return 'running';
  if (readProcFile(pid, 'timers') !== '') return 'real-time';
  const { arch } = process;
  const [number = '', ...args] = readProcFile(pid, 'syscall').trim().split(' ');
  if (number === 'running') return 'running';
  // Guess the state from the process name if the system call is unknown. Do so for Node.js too, because even
  // an idle `node --watch` waits with a timeout, for its garbage collector.
  if (number === '' || name === 'node' || (arch !== 'x64' && arch !== 'arm64'))
    return guessStateFromName(name);
  const call = Object.values(CALLS).find((one) => one[arch] === Number(number));
  if (call === undefined) return 'real-time';
  if (call.timeoutAt !== undefined && !NO_TIMEOUT.test(args[call.timeoutAt] ?? '')) return 'real-time';
  if (call.awaits === 'input' && !isInput(pid, Number(args[0]))) return 'real-time';
  return hasThreads || call.awaits === 'event' ? guessStateFromName(name) : 'passive';
}

function areThreadsAsleep(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).every((id) =>
      /\) S [^)]*$/.test(readProcFile(pid, `task/${id}/stat`)),
    );
  } catch {
    return false;
  }
}

/** Whether a file descriptor is standard input or a pipe, as opposed to a socket. */
function isInput(pid: number, fd: number): boolean {
  try {
    return fd === 0 || !readlinkSync(`/proc/${pid}/fd/${fd}`).startsWith('socket:');
  } catch {
    return false;
  }
}
