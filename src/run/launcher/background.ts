/**
 * Finds the processes of the command that no member has started itself: those that a shell has put in the background, that have
 * outlived their parent, or that an addon has started. It needs /proc.
 */
import { openSync, readdirSync, readSync } from 'node:fs';
import { procFile } from '../../cli/starters.js';

/** A process that ends during a search may have left a child that the list did not have yet. */
const MAX_SEARCHES = 3;
/** The positions of `vsize` and `startcode` among the numbers after the state in /proc/PID/stat. */
const [MEMORY_SIZE, CODE_START] = [19, 22];

interface Status {
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** The address of the program's code. It is '0' during exec(), and null for a kernel thread. */
  readonly code: string | null;
}

export class Background {
  readonly #own = statusOf(process.pid);
  readonly #mark: string;
  #lastPid = lastPid();
  #seen = new Set(this.isVisible ? allPids() : []);
  /** The processes of the command that are alive. */
  readonly #ours = new Set<number>();

  /** Call it before the command starts. @param mark a text that is in the environment of every process of the command. */
  constructor(mark: string) {
    this.#mark = mark;
  }

  get isVisible(): boolean {
    return this.#own !== null;
  }

  /**
   * @param members the pids of the members. @param children those of the children that they have started.
   * @returns the topmost processes that are neither; null if processes are coming and going.
   */
  find(members: ReadonlySet<number>, children: ReadonlySet<number>): number[] | null {
    if (!this.isVisible) return [];
    for (let searches = 1; !this.#search(members); searches++) if (searches === MAX_SEARCHES) return null;
    const found: number[] = [];
    let hasEnded = false;
    for (const pid of this.#ours) {
      if (members.has(pid) || children.has(pid)) continue;
      const status = statusOf(pid);
      if (status === null) hasEnded = this.#ours.delete(pid);
      else if (members.has(status.parent) || !this.#ours.has(status.parent)) found.push(pid);
    }
    // The child of a process that has ended may have had its pid, but no entry in /proc, during the search.
    if (hasEnded) this.#lastPid = 0;
    return hasEnded ? null : found;
  }

  /** @returns false if it has to be repeated. */
  #search(members: ReadonlySet<number>): boolean {
    const last = lastPid();
    if (last > 0 && last === this.#lastPid) return true;
    this.#lastPid = last;
    const pids = new Set(allPids());
    let isComplete = true;
    for (const pid of pids) {
      if (this.#seen.has(pid)) continue;
      const before = statusOf(pid);
      const isMarked = members.has(pid) || procFile(pid, 'environ').includes(this.#mark);
      const status = statusOf(pid);
      if (status === null) isComplete = false;
      else if (isMarked || this.#ours.has(status.parent) || this.#isAdopted(status)) this.#ours.add(pid);
      else if (this.#own?.code !== '0' && (status.code === '0' || status.code !== before?.code)) {
        // The environment reads as empty during exec(), so the next search looks again.
        pids.delete(pid);
        isComplete = false;
      }
    }
    for (const pid of this.#ours) if (!pids.has(pid)) this.#ours.delete(pid);
    this.#seen = pids;
    if (!isComplete) this.#lastPid = 0;
    return isComplete;
  }

  /** A program with an empty environment is still in the launcher's process group when its parent has ended. */
  #isAdopted({ parent, group, session }: Status): boolean {
    return group === this.#own?.group && (parent === 1 || statusOf(parent)?.session !== session);
  }
}

/** Null for a process that has ended. */
function statusOf(pid: number): Status | null {
  const [state, ...numbers] = /^\d+ \(.*\) (\w .*)/s.exec(procFile(pid, 'stat'))?.[1]?.split(' ') ?? [];
  const [parent = 0, group = 0, session = 0] = numbers.map(Number);
  const code = numbers[MEMORY_SIZE] === '0' ? null : (numbers[CODE_START] ?? null);
  return state === undefined || state === 'Z' ? null : { parent, group, session, code };
}

function allPids(): number[] {
  return readdirSync('/proc').map(Number).filter(Boolean);
}

let loadFile: number | undefined;
const loadText = Buffer.alloc(128);

/** That of the newest process or thread of the machine; 0 if it is unknown. It is read before every jump. */
function lastPid(): number {
  try {
    loadFile ??= openSync('/proc/loadavg', 'r');
    const size = readSync(loadFile, loadText, 0, loadText.length, 0);
    return Number(loadText.toString('latin1', 0, size).split(' ')[4]) || 0;
  } catch {
    return 0;
  }
}
