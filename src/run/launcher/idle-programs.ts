/** Decides from one reading of the process table whether the programs that are not members only wait for members. */
import { type Hold, REDIS_PROGRAM } from './hold.js';
import type { Member } from './members.js';
import { type ProcessEntry, SHELL } from './process-table/process-table.js';

export class IdlePrograms {
  readonly #entries: readonly ProcessEntry[];
  readonly #members: readonly Pick<Member, 'pid' | 'parentPid'>[];

  constructor(entries: readonly ProcessEntry[], members: readonly Pick<Member, 'pid' | 'parentPid'>[]) {
    this.#entries = entries;
    this.#members = members;
  }

  /** The topmost programs. Those below a child whose command shows that it only waits are left out. */
  rootsBeside(accounted: ReadonlySet<number>): ProcessEntry[] {
    return this.#entries.filter(
      ({ parent }) =>
        this.#members.some(({ pid }) => pid === parent) ||
        !(accounted.has(parent) || this.#entries.some(({ pid }) => pid === parent)),
    );
  }

  /** Whether a program waits for input, which a member's output may be. */
  get hasReader(): boolean {
    return this.#entries.some(({ pid, state }) => state === 'passive' && !this.leadsToMember(pid));
  }

  /** Whether a member descends from this process. @param except children that do not count. */
  leadsToMember(ancestor: number, except: ReadonlySet<number> = new Set()): boolean {
    return (
      this.#members.some(({ pid, parentPid }) => parentPid === ancestor && !except.has(pid)) ||
      this.#entries.some(
        ({ pid, parent }) => parent === ancestor && !except.has(pid) && this.leadsToMember(pid),
      )
    );
  }

  /** Null if the program and all its descendants are idle. @param isLeftBehind only a real Redis and a new member count. */
  holdOf({ pid, name, state }: ProcessEntry, isLeftBehind: boolean): Hold | null {
    for (const entry of this.#entries) {
      const hold = entry.parent === pid ? this.holdOf(entry, isLeftBehind) : null;
      if (hold !== null) return hold;
    }
    const isWrapper = this.leadsToMember(pid);
    // A sleeping program without a member below it may be a server or a compiler, with timers of its own.
    if (state === 'passive' || (state === 'asleep' && isWrapper)) return null;
    // These are on their way to the next member.
    const isStarting = name === 'node' || (state === 'running' && (isWrapper || SHELL.test(name)));
    return isStarting ? { kind: 'starting', what: name } : holdOfProgram(name, isLeftBehind);
  }
}

export function holdOfProgram(name: string, isLeftBehind: boolean): Hold | null {
  return isLeftBehind && !REDIS_PROGRAM.test(name) ? null : { kind: 'child', what: name };
}
