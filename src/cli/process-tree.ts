/** Reads the process tree: which process started this one (looking through npx), and which ones a command started. */
import { execFileSync } from 'node:child_process';
import { allPids, type PsRow, parsePsRows, psArguments, readProcFile, statusOf } from './process-list.js';

type Relations = Pick<PsRow, 'pid' | 'parent' | 'group'>;

interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

const NPX = /^npm exec\b|[\\/]npx-cli\.js\b/;
const SHELL = /^\S*sh -c |\bcmd(\.exe)?"? .*\/c /i;
/** Prints the rows of `ps`. Windows has no group, age or state to put into them. */
const WINDOWS_PROCESSES =
  "Get-CimInstance Win32_Process | ForEach-Object { '{0} {1} 0 0 ? {2}' -f $_.ProcessId, $_.ParentProcessId, $_.CommandLine }";

/** The parent's pid. Under npx, which outlives its caller, also the pids of npx and of that caller. */
export function parentPids(): number[] {
  const pids = [process.ppid];
  if (process.env['npm_command'] !== 'exec') return pids;
  const entryOf = process.platform === 'linux' ? linuxEntry : processTable();
  const parent = entryOf(process.ppid);
  const npx = parent !== undefined && SHELL.test(parent.command) ? entryOf(parent.parent) : parent;
  if (npx === undefined || !NPX.test(npx.command)) return pids;
  pids.push(npx.pid, npx.parent);
  // On Windows npx is a batch file, with a shell of its own.
  const caller = entryOf(npx.parent);
  if (process.platform === 'win32' && caller !== undefined && SHELL.test(caller.command))
    pids.push(caller.parent);
  return pids;
}

/**
 * A zombie (a process that has exited but has not been waited for) does not count on Linux. It has that state as soon
 * as its main thread has ended, but keeps its ports until the last thread has.
 */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
  return !/^State:\s+Z.*^Threads:\s+[01]$/ms.test(readProcFile(pid, 'status'));
}

/** Signals a process and its descendants. A process group would be simpler, but Node.js creates one only without the terminal. */
export function signalTree(root: number, signal: NodeJS.Signals): void {
  if (process.platform === 'win32') outputOf('taskkill', ['/pid', String(root), '/t', '/f']);
  for (const pid of withDescendants([root], parentTable())) signalProcess(pid, signal);
}

/**
 * The running processes of a command that leads a process group, also those whose parent has exited. On Linux, that
 * includes daemons that have left the group.
 * @param mark a text in the environment of the command; null to leave out those daemons.
 */
export function processesOfService(leader: number, mark: string | null): number[] {
  const table = parentTable();
  const roots = table.flatMap(({ pid, group }) =>
    group === leader || (mark !== null && pid !== process.pid && readProcFile(pid, 'environ').includes(mark))
      ? pid
      : [],
  );
  return withDescendants([leader, ...roots], table).filter(isRunning);
}

export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has exited already.
  }
}

function withDescendants(roots: readonly number[], table: readonly Relations[]): number[] {
  const tree = new Set(roots);
  for (const member of tree) for (const { pid, parent } of table) if (parent === member) tree.add(pid);
  return [...tree];
}

function parentTable(): Relations[] {
  if (process.platform === 'win32') return [];
  if (process.platform !== 'linux') return parsePsRows(outputOf('ps', psArguments('ucomm')));
  return allPids().flatMap((pid) => {
    const status = statusOf(pid);
    return status === null ? [] : { ...status, pid };
  });
}

function linuxEntry(pid: number): ProcessEntry | undefined {
  const parent = statusOf(pid)?.parent;
  if (parent === undefined) return undefined;
  return { pid, parent, command: readProcFile(pid, 'cmdline').replaceAll('\0', ' ') };
}

function processTable(): (pid: number) => ProcessEntry | undefined {
  const rows = parsePsRows(
    process.platform === 'win32'
      ? outputOf('powershell.exe', ['-NoProfile', '-NonInteractive', '-Command', WINDOWS_PROCESSES])
      : outputOf('ps', psArguments('args')),
  );
  return (pid) => {
    const row = rows.find((one) => one.pid === pid);
    return row && { ...row, command: row.title };
  };
}

/** Empty if the program is missing or fails; then only the parent is watched. */
function outputOf(program: string, args: readonly string[]): string {
  try {
    return execFileSync(program, args, {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: 10_000,
      maxBuffer: 2 ** 26,
      windowsHide: true,
    });
  } catch {
    return '';
  }
}
