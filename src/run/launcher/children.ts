/** Decides whether every process and thread that has been started is a member, or only waits for one. Any other runs in real time. */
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

/** Jest starts this daemon where it is installed. It only answers Jest. */
const WATCHER = 'watchman';
/** The real time for which the reading of a slow table is used at most, if it allows jumps and if it does not. */
const [IDLE_READING_MS, BUSY_READING_MS] = [1000, 250];
const STARTING: Hold = { kind: 'starting', what: '' };

interface Started extends Child {
  /** Undefined for the command, and for a process whose parent has ended. */
  readonly starter?: Member;
  /** The real time at which the launcher has heard of it. Undefined for the command. */
  readonly sinceMs?: number;
}

interface Verdict {
  readonly hold: Hold | null;
  /** The members that may wake a program by writing to it. */
  readonly starters: readonly (Member | undefined)[];
  /** Any member may wake a program by printing. */
  readonly hasReader: boolean;
  readonly untilMs: number;
}

export class Children implements MemberListener {
  readonly #journal: Journal;
  /** By token. `parent` is the id of a member. */
  readonly #known = new Map<string, Started & { readonly parent: string }>();
  /** The command itself, and the processes whose parent has ended. */
  readonly #orphans = new Set<Child>();
  readonly #table: ProcessTable;
  /** A script that has put a program in the background. Without a process table, the launcher cannot see it end. */
  #unseen: Hold | null = null;
  #verdict: Verdict = { hold: STARTING, starters: [], hasReader: false, untilMs: 0 };
  /** What has happened since the last reading began. */
  #news = { hasChanged: false, hasPrinted: false, active: new Set<Member | undefined>() };
  #busySinceMs = 0;
  #patienceMs: number | null = null;

  /** Call it before the command starts. @param folder that of the run. */
  constructor(journal: Journal, folder: string) {
    this.#journal = journal;
    this.#table = openProcessTable(basename(folder));
    journal.onEntry((entry) => {
      if (entry.kind === 'background') this.#unseen ??= { kind: 'unseen', what: entry.name };
      if (entry.kind !== 'child') return;
      this.#known.set(entry.child.token, { ...entry.child, parent: entry.parent, sinceMs: machineMs() });
      this.#news.hasChanged = true;
    });
  }

  addCommand(child: Child): void {
    this.#orphans.add(child);
  }

  onJoin(): void {
    this.#news.hasChanged = true;
  }

  onAnswer(member: Member, { isActive, hasPrinted, offspring }: Answer): void {
    const news = this.#news;
    news.hasChanged ||= offspring.join() !== member.answer?.offspring.join();
    news.hasPrinted ||= hasPrinted;
    if (isActive) news.active.add(member);
  }

  onLeave({ id }: Member): void {
    this.#news.hasChanged = true;
    this.#journal.catchUp();
    for (const [token, child] of this.#known) {
      if (child.parent !== id) continue;
      this.#known.delete(token);
      if (child.pid !== null && isRunning(child.pid)) this.#orphans.add(child);
    }
  }

  /** As of the last look(). */
  get hold(): Hold | null {
    return this.#verdict.hold ?? (this.#news.hasChanged ? STARTING : null);
  }

  /**
   * Call it when all members are idle.
   * @param patienceMs set once advance() has waited that long. A child that has run for as long no longer holds the clock.
   * @returns whether they have to be asked again: a program may have written to one before it fell asleep, or time has passed.
   */
  async look(members: readonly Member[], patienceMs: number | null): Promise<boolean> {
    this.#journal.catchUp();
    this.#news.hasChanged ||= patienceMs !== this.#patienceMs;
    this.#patienceMs = patienceMs;
    if (this.#table.isSlow && this.#isCurrent()) return false;
    if (this.#news.hasChanged || this.#verdict.hold === null) this.#busySinceMs = machineMs();
    this.#news = { hasChanged: false, hasPrinted: false, active: new Set() };
    const children = this.#childrenOf(members);
    const open = children.filter((child) => !isAwaited(child, members));
    const accounted = pidsOf([...members, ...children.filter((child) => !open.includes(child))]);
    const reading = await this.#table.read({ accounted, started: pidsOf(open) });
    const entries = typeof reading === 'string' ? [] : reading;
    const programs = new IdlePrograms(entries, members);
    let hold: Hold | null = null;
    for (const child of open) hold ??= this.#holdOf(child, entries, programs);
    if (reading === 'changing') hold ??= STARTING;
    if (reading === 'unavailable' && patienceMs === null) hold ??= this.#unseen;
    for (const root of programs.rootsBeside(accounted))
      hold ??= unlessService(programs.holdOf(root, patienceMs !== null));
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
    const { hasChanged, hasPrinted, active } = this.#news;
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
    // A thread or a synchronous child has no pid, and is pending work.
    const isProgram = pid !== null && waitsFor !== 'any';
    const isLeftBehind = isProgram && this.#patienceMs !== null && machineMs() - sinceMs >= this.#patienceMs;
    const entry = entries.find((one) => one.pid === pid);
    const hold =
      entry === undefined ? holdOfProgram(name, isLeftBehind) : programs.holdOf(entry, isLeftBehind);
    if (hold === null || this.#blocksForMember(child, programs)) return null;
    return { ...(waitsFor === 'any' ? STARTING : hold), who: starter?.name };
  }

  /** The pid of a synchronous child is unknown, so it is checked with the programs in the background. */
  #blocksForMember({ token, starter }: Started, programs: IdlePrograms): boolean {
    if (!starter?.answer?.isBlocked || token !== starter.answer.offspring.at(-1)) return false;
    return programs.leadsToMember(starter.pid, pidsOf([...this.#known.values()]));
  }
}

function openProcessTable(mark: string): ProcessTable {
  if (process.platform === 'win32') return { isSlow: false, read: () => 'unavailable' };
  return hasProcTable() ? new ProcTable(mark) : new PsTable(mark);
}

/** Whether the child is a member, or its command shows that it only waits for one that has joined. */
function isAwaited({ token, pid, waitsFor }: Child, members: readonly Member[]): boolean {
  // After process.execve(), the child has another token.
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
