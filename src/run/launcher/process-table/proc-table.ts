/** The process table of Linux. */
import { openSync, readlinkSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import { allPids, type ProcStatus, readProcFile, statusOf } from '../../../cli/process-list.js';
import { sleepingProcessState } from './proc-state.js';
import {
  type KnownProcesses,
  type ProcessEntry,
  type ProcessTable,
  type ProcessTableSnapshot,
  SHELL_PROCESS_NAME,
} from './process-table.js';

/**
 * The most scans of /proc in one attempt to list the processes. A scan may need repeating, because a process
 * that exits during it can leave a child that the scan missed.
 */
const MAX_SEARCHES = 3;

export function hasProcTable(): boolean {
  return statusOf(process.pid) !== null;
}

export class ProcTable implements ProcessTable {
  readonly isSlow = false;
  readonly #own = statusOf(process.pid);
  readonly #mark: string;
  #lastPid = lastPid();
  #seen = new Set(allPids());
  /** The pids of the running processes that belong to the user's command. */
  readonly #ours = new Set<number>();
  /** The total number of the command's processes that scans of /proc have discovered. */
  #found = 0;

  /**
   * Construct it before the command starts.
   * @param mark a text that is in the environment of every process of the command.
   */
  constructor(mark: string) {
    this.#mark = mark;
  }

  read({ accounted, started }: KnownProcesses): ProcessTableSnapshot {
    const ours = this.#ours;
    for (const pid of [...accounted, ...started]) ours.add(pid);
    if (!this.#update()) return 'changing';
    const pids = new Set([...ours].filter((pid) => !accounted.has(pid)));
    const entries: ProcessEntry[] = [];
    for (const pid of pids) {
      const status = statusOf(pid);
      // Drop the processes that have exited, but keep a zombie whose parent is in `pids`: that parent is
      // about to wake, so it must not look idle.
      if (status !== null && (status.letter !== 'Z' || pids.has(status.parent)))
        entries.push(entryOf(pid, status));
      else ours.delete(pid);
    }
    if (entries.length < pids.size) {
      // A process has exited, so force a new scan. It may have left a child that the last scan missed,
      // because a new process gets its pid before it appears in /proc.
      this.#lastPid = 0;
      return 'changing';
    }
    if (pids.size === 0) return entries;
    // /proc is scanned again, because a shell may have started a child since the scan and gone back to sleep.
    const found = this.#found;
    return this.#update() && found === this.#found ? entries : 'changing';
  }

  /** The command's processes, without their states, which take longer to read. */
  pids(): Iterable<number> {
    this.#update();
    return this.#ours;
  }

  /** Scans /proc until a scan is complete. Returns false if processes keep starting and ending. */
  #update(): boolean {
    for (let searches = 0; searches < MAX_SEARCHES; searches++) if (this.#search()) return true;
    return false;
  }

  /** Scans /proc for new processes of the command. Returns false if the scan has to be repeated. */
  #search(): boolean {
    const last = lastPid();
    if (last > 0 && last === this.#lastPid) return true;
    this.#lastPid = last;
    const pids = new Set(allPids());
    let isComplete = true;
    for (const pid of pids) {
      if (this.#seen.has(pid)) continue;
      const before = statusOf(pid);
      const isMarked = this.#ours.has(pid) || readProcFile(pid, 'environ').includes(this.#mark);
      const status = statusOf(pid);
      if (status !== null && (isMarked || this.#ours.has(status.parent) || this.#isAdopted(status))) {
        this.#ours.add(pid);
        this.#found++;
      } else if (status === null || status.letter === 'Z') isComplete = false;
      else if (this.#own?.code !== '0' && (status.code === '0' || status.code !== before?.code)) {
        // The process is in exec(), where its environment reads as empty. Forget it, so that the next scan
        // checks it.
        pids.delete(pid);
        isComplete = false;
      }
    }
    for (const pid of this.#ours) if (!pids.has(pid)) this.#ours.delete(pid);
    this.#seen = pids;
    if (!isComplete) this.#lastPid = 0;
    return isComplete;
  }

  /**
   * Whether a process is an orphan in the launcher's process group. This finds those with an empty
   * environment.
   */
  #isAdopted({ parent, group, session }: ProcStatus): boolean {
    return group === this.#own?.group && (parent === 1 || statusOf(parent)?.session !== session);
  }
}

function entryOf(pid: number, { parent, title, letter, threads }: ProcStatus): ProcessEntry {
  // Two kinds of process names are misleading, so check the executable for them. Node.js 24 calls itself
  // "MainThread". Our scripts that emulate programs such as redis-server use the real program's name.
  const name = /^(redis|valkey)-|MainThread$/.test(title)
    ? (interpreterOf(pid) ?? title.replace(/.*MainThread$/, 'node'))
    : title;
  return {
    pid,
    parent,
    name,
    state: letter === 'S' ? sleepingProcessState(pid, name, threads > 1) : 'running',
  };
}

/**
 * Returns `node` or the shell's name if that is the executable of a process, and otherwise null. This tells a
 * stand-in script from the real Redis program of the same name.
 */
function interpreterOf(pid: number): string | null {
  try {
    const path = readlinkSync(`/proc/${pid}/exe`);
    return path === process.execPath ? 'node' : (SHELL_PROCESS_NAME.exec(basename(path))?.[0] ?? null);
  } catch (error) {
    // /proc/PID/exe is missing while a process exits.
    return Object(error).code === 'ENOENT' ? 'node' : null;
  }
}

let loadFile: number | undefined;
const loadText = Buffer.alloc(128);

/**
 * Returns the pid of the machine's newest process or thread, or 0 if unknown. It is read before every jump.
 */
function lastPid(): number {
  try {
    loadFile ??= openSync('/proc/loadavg', 'r');
    const size = readSync(loadFile, loadText, 0, loadText.length, 0);
    return Number(loadText.toString('latin1', 0, size).split(' ')[4]) || 0;
  } catch {
    return 0;
  }
}
