/**
 * Decides whether child processes allow the clock to jump. Each must either be a member (a Node.js process or
 * thread that is connected to the launcher), or only wait for one. Any other program needs real time.
 */
import { basename } from 'node:path';
import { isRunning } from '../../cli/starters.js';
import type { Journal } from '../member/journal.js';
import { SERVICE } from '../member/programs.js';
import { type Answer, type Child, machineMs } from '../member/protocol.js';
import type { Hold } from './hold.js';
import { holdOfProgram, IdlePrograms } from './idle-programs.js';
import type { Member, MemberListener } from './members.js';
import { hasProcTable, ProcTable } from './process-table/proc-table.js';
import type { ProcessEntry, ProcessTable } from './process-table/process-table.js';
import { PsTable } from './process-table/ps-table.js';

/**
 * The file watcher that Jest starts if it is installed. It only answers Jest, so it prevents no clock jump.
 */
const WATCHER = 'watchman';
/** How long a snapshot from `ps` is reused at most: if it allows clock jumps, and if it does not. */
const [IDLE_READING_MS, BUSY_READING_MS] = [1000, 250];
const STARTING: Hold = { kind: 'starting', what: '' };

interface Started extends Child {
  /**
   * The process or thread that started the child. It is undefined for the user's command and for an orphan.
   */
  readonly starter?: Member;
  /** The real time at which the launcher learned of the child. It is undefined for the user's command. */
  readonly sinceMs?: number;
}

interface Verdict {
  readonly hold: Hold | null;
  /** The Node.js processes that have started other programs, and may wake them by writing to their input. */
  readonly starters: readonly (Member | undefined)[];
  /** Whether a program is waiting for input, so that the output of any Node.js process may wake it. */
  readonly hasReader: boolean;
  readonly untilMs: number;
}

export class Children implements MemberListener {
  readonly #journal: Journal;
  /** The reported children, keyed by spawn token. `parent` is the id of the thread that started the child. */
  readonly #known = new Map<string, Started & { readonly parent: string }>();
  /** The processes that no connected parent reports: the user's command, and those whose parent has ended. */
  readonly #orphans = new Set<Child>();
  readonly #table: ProcessTable;
  /**
   * Set once a script has started a background program. Without a process table, its end cannot be seen, so
   * it keeps the clock from jumping.
   */
  #unseen: Hold | null = null;
  #verdict: Verdict = { hold: STARTING, starters: [], hasReader: false, untilMs: 0 };
  /** The events since the process table was last read, which may make that snapshot outdated. */
  #changes = { hasChanged: false, hasPrinted: false, active: new Set<Member | undefined>() };
  #busySinceMs = 0;
  #maxHoldMs: number | null = null;

  /** Construct it before the user's command starts. `folder` is the run's temporary folder. */
  constructor(journal: Journal, folder: string) {
    this.#journal = journal;
    this.#table = openProcessTable(basename(folder));
    journal.onEntry((entry) => {
      if (entry.kind === 'background') this.#unseen ??= { kind: 'unseen', what: entry.name };
      if (entry.kind !== 'child') return;
      this.#known.set(entry.child.token, { ...entry.child, parent: entry.parent, sinceMs: machineMs() });
      this.#changes.hasChanged = true;
    });
  }

  addCommand(child: Child): void {
    this.#orphans.add(child);
  }

  onJoin(): void {
    this.#changes.hasChanged = true;
  }

  onAnswer(member: Member, { isActive, hasPrinted, offspring }: Answer): void {
    const changes = this.#changes;
    changes.hasChanged ||= offspring.join() !== member.answer?.offspring.join();
    changes.hasPrinted ||= hasPrinted;
    if (isActive) changes.active.add(member);
  }

  onLeave({ id }: Member): void {
    this.#changes.hasChanged = true;
    this.#journal.catchUp();
    for (const [token, child] of this.#known) {
      if (child.parent !== id) continue;
      this.#known.delete(token);
      if (child.pid !== null && isRunning(child.pid)) this.#orphans.add(child);
    }
  }

  /** Why a child process keeps the clock from jumping, as of the last scan(). It is null if none does. */
  get hold(): Hold | null {
    return this.#verdict.hold ?? (this.#changes.hasChanged ? STARTING : null);
  }

  /**
   * Checks the process table for programs that prevent a clock jump. Call it when all members are idle.
   * @param maxHoldMs set once advance() has waited this long. A child that has run for as long is then
   * ignored.
   * @returns whether the members must be polled again, because a program may have written to one before it
   * went to sleep, or time has passed.
   */
  async scan(members: readonly Member[], maxHoldMs: number | null): Promise<boolean> {
    this.#journal.catchUp();
    this.#changes.hasChanged ||= maxHoldMs !== this.#maxHoldMs;
    this.#maxHoldMs = maxHoldMs;
    if (this.#table.isSlow && this.#isCurrent()) return false;
    if (this.#changes.hasChanged || this.#verdict.hold === null) this.#busySinceMs = machineMs();
    this.#changes = { hasChanged: false, hasPrinted: false, active: new Set() };
    const children = this.#childrenOf(members);
    const open = children.filter((child) => !isAwaited(child, members));
    const accounted = pidsOf([...members, ...children.filter((child) => !open.includes(child))]);
    const reading = await this.#table.read({ accounted, started: pidsOf(open) });
    const entries = typeof reading === 'string' ? [] : reading;
    const programs = new IdlePrograms(entries, members);
    let hold: Hold | null = null;
    for (const child of open) hold ??= this.#holdOf(child, entries, programs);
    if (reading === 'changing') hold ??= STARTING;
    if (reading === 'unavailable' && maxHoldMs === null) hold ??= this.#unseen;
    for (const root of programs.rootsBeside(accounted))
      hold ??= unlessService(programs.holdOf(root, maxHoldMs !== null));
    const nowMs = machineMs();
    this.#verdict = {
      hold,
      starters: open.map(({ starter }) => starter),
      hasReader: programs.hasReader,
      // The longer a program has been working, the less often it is checked.
      untilMs:
        nowMs +
        (hold === null ? IDLE_READING_MS : Math.min(BUSY_READING_MS, (nowMs - this.#busySinceMs) / 4)),
    };
    return this.#table.isSlow || (hold === null && entries.length > 0);
  }

  #isCurrent(): boolean {
    const { hold, starters, hasReader, untilMs } = this.#verdict;
    const { hasChanged, hasPrinted, active } = this.#changes;
    const mayHaveWoken = (hasReader && hasPrinted) || starters.some((starter) => active.has(starter));
    return !hasChanged && machineMs() < untilMs && (hold !== null || !mayHaveWoken);
  }

  #childrenOf(members: readonly Member[]): Started[] {
    for (const child of this.#orphans)
      if (!isAwaited(child, members) && !isRunning(child.pid as number)) this.#orphans.delete(child);
    const children = members.flatMap((starter) =>
      (starter.answer?.offspring ?? []).map(
        (token): Started => ({
          token,
          pid: null,
          name: 'a child',
          waitsFor: 'none',
          ...this.#known.get(token),
          starter,
        }),
      ),
    );
    return [...children, ...this.#orphans];
  }

  #holdOf(child: Started, entries: readonly ProcessEntry[], programs: IdlePrograms): Hold | null {
    const { pid, name, waitsFor, starter, sinceMs = 0 } = child;
    // After `maxHold`, advance() stops waiting for external programs. It keeps waiting for worker threads and
    // synchronous children, which have no pid here.
    const isProgram = pid !== null && waitsFor !== 'any';
    const isLeftBehind = isProgram && this.#maxHoldMs !== null && machineMs() - sinceMs >= this.#maxHoldMs;
    const entry = entries.find((one) => one.pid === pid);
    const hold =
      entry === undefined ? holdOfProgram(name, isLeftBehind) : programs.holdOf(entry, isLeftBehind);
    if (hold === null || this.#blocksForMember(child, programs)) return null;
    return { ...(waitsFor === 'any' ? STARTING : hold), who: starter?.name };
  }

  /**
   * Whether this is a synchronous child, as of spawnSync(), with a Node.js descendant that is connected to
   * the launcher. Its pid is unknown, so the search starts at its blocked parent.
   */
  #blocksForMember({ token, starter }: Started, programs: IdlePrograms): boolean {
    if (!starter?.answer?.isBlocked || token !== starter.answer.offspring.at(-1)) return false;
    return programs.leadsToMember(starter.pid, pidsOf([...this.#known.values()]));
  }
}

function openProcessTable(mark: string): ProcessTable {
  if (process.platform === 'win32') return { isSlow: false, read: () => 'unavailable' };
  return hasProcTable() ? new ProcTable(mark) : new PsTable(mark);
}

/** Whether the child is connected to the launcher, or only waits for a descendant that is. */
function isAwaited({ token, pid, waitsFor }: Child, members: readonly Member[]): boolean {
  // The pid is compared too, because a child has another spawn token after process.execve().
  return members.some(
    (member) =>
      member.pid === pid ||
      (member.token === token && (waitsFor === 'any' || (waitsFor === 'child' && member.parentPid === pid))),
  );
}

function unlessService(hold: Hold | null): Hold | null {
  return hold !== null && (SERVICE.test(hold.what) || hold.what === WATCHER) ? null : hold;
}

function pidsOf(processes: readonly Pick<Child, 'pid'>[]): Set<number> {
  return new Set(processes.flatMap(({ pid }) => pid ?? []));
}
