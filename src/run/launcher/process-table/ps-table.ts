/** The process table of systems without /proc. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { type PsRow, parsePsRows, psArguments } from '../../../cli/process-list.js';
import {
  guessStateFromName,
  type KnownProcesses,
  type ProcessEntry,
  type ProcessTable,
  type ProcessTableSnapshot,
} from './process-table.js';

/**
 * Matches the `ps` state of a sleeping process: S, or I after 20 s on macOS, without the E of an exiting one.
 */
const SLEEPING = /^[SI][^E]*$/;
/**
 * The distance between two pids that indicates a wraparound: about half of Linux's default range of 32768.
 */
const MAX_PID_DISTANCE = 16_000;

interface Row extends ProcessEntry, Pick<PsRow, 'group' | 'age'> {
  readonly isZombie: boolean;
}

/** Runs `ps` and returns its output, which is empty if it has failed. */
export type PsRunner = (args: readonly string[]) => Promise<string>;

export class PsTable implements ProcessTable {
  readonly isSlow = true;
  readonly #mark: string;
  readonly #ps: PsRunner;
  /** The pids of the processes that belong to the user's command. */
  readonly #ours = new Set<number>();
  /** The pids of processes whose environment shows that they do not belong to the command. */
  readonly #others = new Set<number>();
  /** The pids and states of the previous snapshot as a string, to detect changes. */
  #listed = '';

  /** @param mark a text that is in the environment of every process of the command. */
  constructor(mark: string, ps: PsRunner = runPs) {
    this.#mark = mark;
    this.#ps = ps;
  }

  async read({ accounted, started }: KnownProcesses): Promise<ProcessTableSnapshot> {
    const rows = rowsIn(await this.#ps(psArguments('ucomm')));
    if (!rows.has(process.pid)) return 'unavailable';
    const ours = this.#ours;
    for (const pid of [...accounted, ...started]) if (rows.has(pid)) ours.add(pid);
    const count = ours.size;
    for (const pids of [ours, this.#others]) for (const pid of pids) if (!rows.has(pid)) pids.delete(pid);
    // The output of `ps` counts as incomplete if one of the command's processes has just exited. That process
    // may have left a child that `ps` has missed.
    const isComplete = ours.size === count && (await this.#adoptOrphans(rows));
    for (const pid of ours) for (const row of rows.values()) if (row.parent === pid) ours.add(row.pid);
    const isListed = (pid: number): boolean => ours.has(pid) && !accounted.has(pid);
    const entries = [...rows.values()].filter(
      (row) => isListed(row.pid) && (!row.isZombie || isListed(row.parent)),
    );
    // Trust the output of `ps` only if it is the same twice in a row. `ps` first lists the pids and then
    // reads their states. A shell that starts a child in between looks idle, and the child is missing.
    const listed = entries.map(({ pid, state }) => [pid, state === 'passive']).join();
    const isStable = listed === this.#listed;
    this.#listed = listed;
    return isComplete && isStable ? entries : 'changing';
  }

  /** Finds the processes of the command that have outlived their parent. @returns false if the reading has to be repeated. */
  async #adoptOrphans(rows: ReadonlyMap<number, Row>): Promise<boolean> {
    const own = rows.get(process.pid) as Row;
    const reapers = new Set([1, own.parent]);
    for (const pid of reapers) reapers.add(rows.get(pid)?.parent ?? 1);
    const unknown: number[] = [];
    for (const { pid, parent, group, age, isZombie } of rows.values()) {
      const isNew = age < own.age || (age === own.age && isLaterPid(pid, own.pid));
      if (!isNew || isZombie || !reapers.has(parent) || this.#ours.has(pid) || this.#others.has(pid))
        continue;
      if (this.#ours.has(group) || (parent === 1 && group === own.group)) this.#ours.add(pid);
      else unknown.push(pid);
    }
    if (unknown.length === 0) return true;
    const args = ['-ww', '-o', 'pid=', '-o', 'command=', '-p', [own.pid, ...unknown].join()];
    // `ps` prints the environment with `-E` on macOS, and with `e` elsewhere.
    const lines = ((await this.#ps(['-E', ...args])) || (await this.#ps(['e', ...args]))).split('\n');
    for (const pid of unknown) {
      const line = lines.find((one) => Number.parseInt(one, 10) === pid) ?? '';
      if (line.includes(this.#mark)) this.#ours.add(pid);
      // Count the process as unrelated, unless it is new and shows no PATH: it may be in exec(), where its
      // environment reads as empty.
      else if (/ PATH=/.test(line) || (rows.get(pid) as Row).age > 0) this.#others.add(pid);
    }
    return unknown.every((pid) => this.#ours.has(pid) || this.#others.has(pid));
  }
}

/**
 * Whether `pid` was assigned after `other`, allowing for wraparound. Both must have started within a second.
 */
function isLaterPid(pid: number, other: number): boolean {
  return Math.abs(pid - other) < MAX_PID_DISTANCE ? pid > other : pid < other;
}

function rowsIn(output: string): Map<number, Row> {
  const rows = new Map<number, Row>();
  for (const { letters, title, ...row } of parsePsRows(output)) {
    // On Linux, Node.js 24 shows under the name of its first thread, "MainThread".
    const name = title.replace(/.*MainThread$/, 'node');
    const state = SLEEPING.test(letters) ? guessStateFromName(name) : 'running';
    rows.set(row.pid, { ...row, name, state, isZombie: letters.startsWith('Z') });
  }
  return rows;
}

/** Runs `ps` asynchronously, because the launcher's thread also serves the nodes. */
function runPs(args: readonly string[]): Promise<string> {
  return new Promise<string>((resolve) => {
    const options = { timeout: 10_000, maxBuffer: 2 ** 26 };
    execFile(existsSync('/bin/ps') ? '/bin/ps' : 'ps', args, options, (error, output) =>
      resolve(error === null ? output : ''),
    );
    // In a sandbox that forbids ps, execFile() throws.
  }).catch(() => '');
}
